package replica

import (
	"crypto/ed25519"
	"io"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// signaturesPerBatch is how many signatures one goroutine checks.
const signaturesPerBatch = 256

type signature struct {
	key            ed25519.PublicKey
	message, value []byte
}

// readSnapshot is fsm.Restore on all processors. Checking the contracts' signatures is more than half of the work for a
// vendor with many buyers, and the state machine itself has no goroutines.
func readSnapshot(source io.Reader) (*fsm.State, error) {
	processors := make(chan struct{}, runtime.GOMAXPROCS(0))
	var checks errgroup.Group
	startChecking := func(batch []signature) {
		checks.Go(func() error {
			processors <- struct{}{}
			defer func() { <-processors }()
			return checkSignatures(batch)
		})
	}

	var batch []signature
	processors <- struct{}{} // one is for reading
	state, err := fsm.RestoreWith(source, func(key ed25519.PublicKey, message, value []byte) bool {
		batch = append(batch, signature{key, message, value})
		if len(batch) == signaturesPerBatch {
			startChecking(batch)
			batch = nil
		}
		return true
	})
	<-processors
	startChecking(batch)

	if err := checks.Wait(); err != nil {
		return nil, err
	}
	return state, err
}

func checkSignatures(batch []signature) error {
	for _, s := range batch {
		if !ed25519.Verify(s.key, s.message, s.value) {
			return store.Damaged(signed.ErrSignature)
		}
	}
	return nil
}
