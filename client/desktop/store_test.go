package desktop

import (
	"errors"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// K4: programs that start together all find their borrow and keep its mark, and a borrow that is
// returned meanwhile is gone. Only Windows makes this hard, so TestWindowsJob runs it under Wine, too.
func TestProgramsShareTheStore(t *testing.T) {
	s := Store{t.TempDir()}
	kept := Entry{Lease: apiv1.Lease{ID: 1, Borrow: true}}
	// Wine lacks the call with which TempDir would remove the directory.
	defer func() {
		kept.Remove()
		if err := os.Remove(s.dir); err != nil {
			t.Errorf("%v; it has %q", err, s.fileNames())
		}
	}()
	for range 40 {
		returned := Entry{Lease: apiv1.Lease{ID: 2, Borrow: true}}
		if err := errors.Join(s.save(&kept), s.save(&returned)); err != nil {
			t.Fatal(err)
		}
		reader, err := os.Open(returned.path)
		if err != nil {
			t.Fatal(err)
		}
		var programs sync.WaitGroup
		programs.Go(returned.Remove)
		for range 4 {
			programs.Go(func() {
				if all := s.All(); len(all) == 0 || all[0].Lease.ID != 1 {
					t.Errorf("the borrow is not among the %d entries", len(all))
				}
				reader.Close()
				e, mark := kept, client.FileMark(kept.clockMarkPath())
				stored := mark.Store([]byte(time.Now().String()))
				_, loaded := mark.Load()
				if err := errors.Join(stored, loaded, s.save(&e)); err != nil {
					t.Error(err)
				}
			})
		}
		programs.Wait()
		if returned.Exists() {
			t.Error("the borrow that was returned is still there")
		}
	}
}
