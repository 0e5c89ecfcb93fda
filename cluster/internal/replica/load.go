package replica

import (
	"crypto/ed25519"
	"io"
	"runtime"

	"github.com/hdevalence/ed25519consensus"
	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// signaturesPerBatch is how many signatures are checked together, which takes half the time of checking each.
const signaturesPerBatch = 256

// readSnapshot is fsm.Restore on all processors. Checking the contracts' signatures is more than half of the work for a
// vendor with many buyers, and the state machine itself has no goroutines.
//
// A batch also accepts a few unusual encodings that ed25519.Verify rejects. Only the key's owner can make those, so
// they let nobody forge a contract.
func readSnapshot(source io.Reader) (*fsm.State, error) {
	processors := make(chan struct{}, runtime.GOMAXPROCS(0))
	var checks errgroup.Group
	startChecking := func(batch ed25519consensus.BatchVerifier) {
		checks.Go(func() error {
			processors <- struct{}{}
			defer func() { <-processors }()
			if !batch.Verify() {
				return store.Damaged(signed.ErrSignature)
			}
			return nil
		})
	}

	var batch ed25519consensus.BatchVerifier
	count := 0
	processors <- struct{}{} // one is for reading
	state, err := fsm.RestoreWith(source, func(key ed25519.PublicKey, message, signature []byte) bool {
		batch.Add(key, message, signature)
		count++
		if count%signaturesPerBatch == 0 {
			startChecking(batch)
			batch = ed25519consensus.NewPreallocatedBatchVerifier(signaturesPerBatch)
		}
		return true
	})
	<-processors
	if count%signaturesPerBatch != 0 { // an empty batch counts as invalid
		startChecking(batch)
	}

	if err := checks.Wait(); err != nil {
		return nil, err
	}
	return state, err
}
