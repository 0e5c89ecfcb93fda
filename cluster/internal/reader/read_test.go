package reader

import (
	"testing"

	"github.com/licet/licet/cluster/internal/coretest"
	"github.com/licet/licet/cluster/internal/failure"
)

// Confirmed leadership is not enough for a read if this node hasn't opened the term. A node that
// lost leadership and was re-elected may have missed the writes in between.
func TestProofOfAnotherTerm(t *testing.T) {
	rd := &Reader{core: coretest.New(t)}
	term := rd.core.Raft.CurrentTerm()
	for opened, served := range map[uint64]bool{0: false, term - 1: false, term: true} {
		rd.core.LeaderTerm.Store(opened)
		_, err := rd.readIndexAsLeader(t.Context(), "", 0)
		if served != (err == nil) || err != nil && err.Kind != failure.NotLeader {
			t.Errorf("with term %d opened and term %d proved: %v", opened, term, err)
		}
	}
}
