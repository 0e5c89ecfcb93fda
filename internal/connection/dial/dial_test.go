package dial

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestLookupFailsFollowsDNSWithoutADial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan error)
		d := Dialer{Lookup: func(context.Context, string) ([]string, error) { return nil, <-results }}
		d.Prefetch(t.Context(), "lyon")
		for _, err := range []error{nil, new(net.DNSError), nil} {
			d.LookupFails(t.Context(), "lyon")
			results <- err
			synctest.Wait()
			if fails := d.LookupFails(t.Context(), "lyon"); fails != (err != nil) {
				t.Errorf("got %t after the result %v", fails, err)
			}
			<-time.After(recheckInterval)
		}
	})
}
