package client_test

import (
	"context"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/client"
)

// forgotten is a connection that drops all data once the network has changed, as after a VPN's reconnection.
type forgotten struct {
	net.Conn
	network *atomic.Int32
	born    int32
}

func (c forgotten) Write(b []byte) (int, error) {
	if c.network.Load() != c.born {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestSilentHTTP2ConnectionIsReplaced(t *testing.T) {
	for name, call := range map[string]func(context.Context, *client.Client) error{
		"call": func(ctx context.Context, c *client.Client) error { return second(c.Settings(ctx)) },
		"events": func(ctx context.Context, c *client.Client) error {
			for _, err := range c.Events(ctx, client.EventFilter{}) {
				return err
			}
			return errors.New("no event")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.ProtoMajor != 2:
					t.Errorf("the client speaks %s", r.Proto)
				case r.URL.Path == "/v1/events":
					answer(200, "text/event-stream", "id: 1\ndata: {}\n\n")(w, r)
				default:
					fine("{}")(w, r)
				}
			}))
			proxy.EnableHTTP2 = true
			proxy.StartTLS()
			defer proxy.Close()
			ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})
			c := must(client.New(client.Options{Endpoints: []string{proxy.URL}, CA: ca, Attempt: 500 * time.Millisecond}))
			defer c.Close()
			var network atomic.Int32
			c.Transport().DialContext = func(ctx context.Context, kind, address string) (net.Conn, error) {
				conn, err := new(net.Dialer).DialContext(ctx, kind, address)
				return forgotten{conn, &network, network.Load()}, err
			}
			for range 2 {
				if err := call(t.Context(), c); err != nil {
					t.Fatal(err)
				}
				network.Add(1)
			}
		})
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// A call that ends just as an attempt begins has sent nothing, so its outcome is known.
func TestWriteThatWasNeverSentIsNotInDoubt(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the node got a request")
	}))
	defer node.Close()
	ctx, cancel := context.WithCancel(t.Context())
	endCall := func() string { cancel(); return "token" }
	c := must(client.New(client.Options{Endpoints: []string{node.URL}, CurrentToken: endCall}))
	defer c.Close()
	if _, err := c.ActivatePool(ctx, "desk"); client.CodeOf(err) != client.CodeUnreachable {
		t.Errorf("got %v, want the code unreachable", err)
	}
}
