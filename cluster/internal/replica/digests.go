package replica

import (
	"sync"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/store"
)

// keptDigests is the number of recent entries whose digest a node remembers. Under load, two nodes
// are rarely at the same index.
const keptDigests = 1024

// Digests holds a replica's digests (checksums of the whole state) after its most recent entries, so that nodes can
// compare their states. It is safe for concurrent use.
type Digests struct {
	mu   sync.Mutex
	ring [keptDigests]indexedDigest
}

func (d *Digests) record(v *fsm.View) {
	latest := indexedDigest{v.Index(), v.Digest()}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ring[latest.index%keptDigests] = latest
}

// At returns the digest after an entry in hex, or "" if it is no longer known.
func (d *Digests) At(index uint64) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if kept := d.ring[index%keptDigests]; index != 0 && kept.index == index {
		return kept.digest.String()
	}
	return ""
}

type indexedDigest struct {
	index  uint64
	digest store.Digest
}
