package pace

import (
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestLongWorkSharesHalfAProcessor(t *testing.T) {
	for _, x := range []struct {
		busy bool
		jobs int
		want time.Duration
	}{{false, 3, 100 * timeSlice}, {true, 1, 200 * timeSlice}, {true, 3, 600 * timeSlice}} {
		synctest.Test(t, func(t *testing.T) {
			var p Pacer
			var jobs sync.WaitGroup
			began := time.Now()
			if x.busy {
				p.MarkBusy(began)
			}
			for range x.jobs {
				jobs.Go(func() {
					w := p.Writer(io.Discard)
					for range 100 {
						<-time.After(timeSlice) // the work, in virtual time
						fmt.Fprint(w, "row")
					}
				})
			}
			jobs.Wait()
			if took := time.Since(began); took != x.want {
				t.Errorf("%+v: took %s", x, took)
			}
		})
	}
}
