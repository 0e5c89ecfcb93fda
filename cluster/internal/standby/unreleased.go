package standby

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"

	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/atomicfile"
)

// A standby seat is a lease that a node checks out in advance, to grant it during a network partition. Its handle is
// the secret that lets a client use the lease, and its field Holder is the hash of the handle.
//
// A node that stops without a quorum can't release its unused standby seats. It saves the hashes of their secret
// handles in a file, so that it can release them after its next start. The handles themselves are destroyed, so
// even an old copy of the file is safe. Without the file, the leases simply expire.

func (k *Keeper) unreleasedFile() string {
	return filepath.Join(k.core.Options.DataDir, "standby.unused")
}

// saveUnreleased destroys the remaining handles, and then saves the hashes of all seats that are not released yet.
func (k *Keeper) saveUnreleased() {
	k.updateMu.Lock()
	defer k.updateMu.Unlock()
	k.mu.Lock()
	for _, spare := range k.unusedSeats {
		k.hashesToRelease = append(k.hashesToRelease, spare.Holder)
	}
	k.unusedSeats = nil
	k.mu.Unlock()
	if len(k.hashesToRelease) == 0 {
		return
	}
	if err := atomicfile.Write(k.unreleasedFile(), bytes.Join(k.hashesToRelease, nil)); err != nil {
		k.core.Log.Warn("unused standby seats will stay taken for a few minutes after the next start", "reason", err)
	}
}

// loadUnreleased queues the seats in the file for release, and deletes the file.
func (k *Keeper) loadUnreleased() {
	if hashes, err := os.ReadFile(k.unreleasedFile()); err == nil {
		k.hashesToRelease = slices.Collect(slices.Chunk(hashes, seats.HandleHashSize))
		_ = os.Remove(k.unreleasedFile()) // a second release has no effect
	}
}
