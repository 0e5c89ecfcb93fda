package client_test

import (
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/transport"
)

// builtIn returns a client whose own transport reaches node a of the network.
func (n *network) builtIn(t *testing.T, o client.Options) *client.Client {
	t.Helper()
	o.Endpoints = []string{"http://a:1"}
	c, err := client.New(o)
	if err != nil {
		t.Fatal(err)
	}
	c.Transport().DialContext, c.Transport().Proxy = n.dial, nil
	t.Cleanup(c.Close)
	return c
}

func TestConnectionLastsFromRenewalToRenewal(t *testing.T) {
	authority, err := transport.NewAuthority("test", transport.Validity{For: 2 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.IssueNode("desk", transport.Validity{For: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		options client.Options
		pause   time.Duration
		dials   int
	}{
		"a third of the default lease": {pause: 100 * time.Second, dials: 1},
		"just before a node closes it": {pause: 115 * time.Second, dials: 3},
		"with a client certificate":    {client.Options{Certificate: pair.Certificate, Key: pair.Key}, 75 * time.Second, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork(t, map[string][]step{"a:1": {fine(instance)}})
			c := n.builtIn(t, test.options)
			for range 3 {
				if _, err := c.CreateInstance(t.Context(), "themis", "lyon", nil); err != nil {
					t.Fatal(err)
				}
				<-time.After(test.pause)
			}
			if n.dials != test.dials {
				t.Errorf("%s: %d connections, want %d", name, n.dials, test.dials)
			}
		})
	}
}

// When a laptop changes its network, all its idle connections die without a word. That costs one attempt, not one each.
func TestDeadConnectionsCostOneAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const kept = 4
		var n *network
		// Only a connection that is made afterwards gets an answer.
		moved := func(w http.ResponseWriter, r *http.Request) {
			n.mu.Lock()
			dead := n.dials == kept
			n.mu.Unlock()
			if dead {
				hang(w, r)
				return
			}
			fine(instance)(w, r)
		}
		n = newNetwork(t, map[string][]step{"a:1": append(slices.Repeat([]step{after(time.Second, fine(instance))}, kept), moved)})
		c := n.builtIn(t, client.Options{})
		var all sync.WaitGroup
		for range kept {
			all.Go(func() { _, _ = c.CreateInstance(t.Context(), "themis", "lyon", nil) })
		}
		all.Wait()
		<-time.After(time.Minute)
		a, err := c.CreateInstance(t.Context(), "themis", "lyon", nil)
		if err != nil || a.Meta.Attempts != 2 {
			t.Errorf("%d attempts, want 2: %v", meta(a).Attempts, err)
		}
	})
}
