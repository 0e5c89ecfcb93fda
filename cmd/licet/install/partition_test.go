package install_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

// S3, S5, S6: a program of Paris starts while its node is down, comes home, and keeps its seat when the node leaves.
func TestSeatComesHomeAndIsHandedOver(t *testing.T) {
	t.Parallel()
	sites := threeSites(t)
	first, paris := sites[0], sites[2]
	first.want(0, `"ride_out":14400`, "pool", "create", "rig", "--resources", "1", "-o", "json")
	first.want(0, "", "group", "create", "--replace", "site-paris", "--network", "127.0.0.0/8")
	first.want(0, "", "group", "create", "--replace", "site-lion", "--network", "192.0.2.0/24")
	first.says("no node responds at site lion", "doctor")
	paris.stop()
	c, err := client.New(client.Options{
		Endpoints: []string{first.url(), sites[1].url(), paris.url()}, CA: first.read("ca.pem"), Token: first.token(),
		Timeout: patience,
	})
	check(t, err)
	defer c.Close()
	seat, err := c.Hold(t.Context(), apiv1.Checkout{Pool: "rig", Product: "rig", User: "ann", Client: "ws", TTL: 30})
	check(t, err)
	defer seat.Close()
	await := func(what string, is func(apiv1.Lease) bool) {
		t.Helper()
		eventually(t, what, func() error {
			a, err := c.Lease(t.Context(), seat.Lease().ID)
			if err == nil && !is(a.Value) {
				err = fmt.Errorf("%+v", a.Value)
			}
			return err
		})
	}
	await("it has looked for its node", func(l apiv1.Lease) bool { return l.Renewals > 0 })
	first.says("1 of 1 seat in use would be lost if a network partition isolated the user's site: the program renews at another site's node", "status")
	paris.start()
	await("it is at home", func(l apiv1.Lease) bool { return l.Anchor == "paris" })
	paris.followsLeader()
	paris.want(command.ExitRefused, "its node paris is reachable", "cluster", "mark-down", "paris")

	paris.removed = true
	paris.want(0, "left the cluster", "cluster", "leave")
	paris.stop()
	first.want(command.ExitRefused, "nothing_anchored", "cluster", "mark-down", "paris", "-o", "json")
	check(t, seat.Confirm(t.Context()))
	first.want(0, "", "pool", "update", "rig", "--ride-out", "0")
	first.says("these pools have no partition grace period: rig", "doctor")
}
