package proxy

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// rejectPasswords plays a proxy on one connection, and calls count for each password.
func rejectPasswords(conn net.Conn, scheme string, count func()) {
	defer conn.Close()
	if scheme == "socks5" {
		count()
		for _, reply := range []string{"\x05\x02", "\x01\x01"} { // asks for a password, and rejects it
			_, _ = conn.Read(make([]byte, 512))
			_, _ = io.WriteString(conn, reply)
		}
		return
	}
	for requests := bufio.NewReader(conn); ; {
		if _, err := http.ReadRequest(requests); err != nil {
			return
		}
		count()
		_, _ = io.WriteString(conn, "HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n")
	}
}

func TestRejectedPasswordIsSentRarely(t *testing.T) {
	for _, x := range []struct{ proxy, node string }{{"http", "https"}, {"http", "http"}, {"socks5", "https"}} {
		synctest.Test(t, func(t *testing.T) {
			defer passwords.Clear()
			start := time.Now()
			var minutes []int
			dial := func(context.Context, string, string) (net.Conn, error) {
				near, far := net.Pipe()
				go rejectPasswords(far, x.proxy, func() { minutes = append(minutes, int(time.Since(start).Minutes())) })
				return near, nil
			}
			// Each client asks twice.
			ask := func() {
				transport, _ := NewTransport(&http.Transport{DialContext: dial}, x.proxy+"://ann:old@proxy.test:1")
				for range 2 {
					r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, x.node+"://lyon.test", nil)
					_, err := transport.RoundTrip(r) //nolint:bodyclose // there is never a response
					if e, ok := errors.AsType[*Error](err); !ok || !strings.Contains(e.Advice(), "PASSWORD") {
						t.Errorf("%v: got %v, want advice about the password", x, err)
					}
				}
			}

			for ; time.Since(start) < 2*time.Hour; time.Sleep(20 * time.Second) { //nolint:forbidigo // simulated time
				if int(time.Since(start).Minutes()) == 30 {
					RetryPasswords()
				}
				var clients sync.WaitGroup
				for range 3 {
					clients.Go(ask)
				}
				clients.Wait()
			}
			if want := []int{0, 1, 9, 30, 90}; !slices.Equal(minutes, want) {
				t.Errorf("%v: the password was sent in the minutes %v, want %v", x, minutes, want)
			}
		})
	}
}
