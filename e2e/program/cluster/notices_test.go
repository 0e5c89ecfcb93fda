package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// TestNoticesSurviveTheLeader (A6): limits stop somebody in many instances while leaders are killed, and webhook and
// mail server fail now and then. Each notice reaches both at least once, in order, and nothing is left over.
func TestNoticesSurviveTheLeader(t *testing.T) {
	t.Parallel()
	x := StartInbox(t)
	c := StartCluster(t, Setup{
		Prepare: func(n *Node) {
			n.Cluster.Write("receivers.pem", x.Authority)
			n.Cluster.Write("mail-password", "secret\n")
		},
		Set: map[string]string{
			"webhooks.ca": "receivers.pem", "mail.ca": "receivers.pem", "mail.server": x.MailAt,
			"mail.from": "licet@acme.example",
			"mail.user": "licet", "mail.password_file": "mail-password",
		},
	})
	x.Trust(t, c.On(c.Follower(), "cluster", "keys", "--out", "-"))
	const each = 20
	c.PutContract("load", 1_000_000)
	c.On(c.Follower(), "settings", "webhook", "create", "ops", x.Hook.URL, "--kinds", "seat_limit_reached")
	// stop has so many instances with one seat each refuse a second account.
	made := 0
	stop := func() {
		for range each {
			made++
			i, err := c.Client.CreateInstance(t.Context(), "load", fmt.Sprint("i", made),
				apiv1.Quantities{"primary": 1})
			if err != nil {
				t.Fatal(err)
			}
			for n, name := range []string{"first", "second"} {
				_, err := c.Client.CreateAccount(t.Context(), i.Value.Serial,
					apiv1.AccountCreation{Name: name, Area: "primary"})
				if (err == nil) != (n == 0) {
					t.Fatalf("account %s: %v", name, err)
				}
			}
		}
	}
	for range 2 {
		stop()
		before := x.Arrived(t)
		Eventually(t, "deliveries are under way", func() error {
			if n := x.Arrived(t); n <= before {
				return fmt.Errorf("%d notices arrived", n)
			}
			return nil
		})
		leader := c.Leader()
		leader.Kill()
		stop()
		leader.Start()
		c.WaitReady(leader)
	}
	Eventually(t, "all notices arrived", func() error {
		if n := x.Arrived(t); n != made {
			return fmt.Errorf("%d of %d", n, made)
		}
		return nil
	})
	Eventually(t, "nothing waits any more", func() error {
		if out := c.On(c.Follower(), "settings", "notification", "deliveries", "--state", "waiting"); strings.Count(out,
			"\n") > 1 {
			return fmt.Errorf("%s", out)
		}
		return nil
	})
	x.Tested(t, c)
	c.Settled()
}
