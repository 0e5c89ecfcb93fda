package desktop

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// K12: if several logins start a program at once on a machine's seat, exactly as many run as the seat allows.
func TestLoginsStartAtOnce(t *testing.T) {
	const allowed = 2
	borrow := &signed.Borrow{Cluster: rand.Text(), Count: 1, Lock: &signed.Lock{Sessions: allowed}}
	logins := make([]Entry, 8)
	for i := range logins {
		path := filepath.Join(t.TempDir(), "1.json")
		logins[i] = Entry{Lease: apiv1.Lease{AllLogins: true}, verifiedBorrow: borrow, path: path}
	}
	t.Cleanup(func() { _ = os.Remove(filepath.Join(machineDirectory(), logins[0].slotKey()+".turn")) })
	for range 20 {
		slots := make(chan *programSlot, len(logins))
		var programs sync.WaitGroup
		for _, login := range logins {
			programs.Go(func() {
				slot, err := login.acquireSlot(t.Context(), 1, Entry{}, nil)
				if err == nil {
					slots <- slot
				} else if !errors.Is(err, errBorrowBusy) {
					t.Error(err)
				}
			})
		}
		programs.Wait()
		close(slots)
		if len(slots) != allowed {
			t.Errorf("%d programs run, want %d", len(slots), allowed)
		}
		for slot := range slots {
			slot.release()
		}
	}
}
