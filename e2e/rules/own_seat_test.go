package rules_test

import (
	"fmt"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// describeSeats reads seats=a,b,7 and out.SEAT=REASON. It reports whether the setting is one of these.
func describeSeats(ts *testscript.TestScript, d *apiv1.PoolDefinition, name, value string) bool {
	if seat, ok := strings.CutPrefix(name, "out."); ok {
		d.Seats = noun.DefinedResources(*d)
		d.Seats[noun.FindResource(d.Seats, seat)].OutOfService = &value
		return true
	}
	if name != "seats" {
		return false
	}
	d.Seats = nil
	for _, seat := range strings.FieldsFunc(value, func(c rune) bool { return c == ',' }) {
		x := apiv1.OwnSeat{Name: seat}
		if strings.Trim(seat, "0123456789") == "" {
			x = apiv1.OwnSeat{Number: uint32(rules.Number(ts, seat))}
		}
		d.Seats = append(d.Seats, x)
		d.Size = uint64(len(d.Seats))
	}
	return true
}

func (p *player) cmdOwnSeats(ts *testscript.TestScript, args []string) {
	pool, err := p.reader(ts).Pool(p.ctx, args[0])
	ts.Check(err)
	leases, err := p.reader(ts).Leases(p.ctx, client.LeasePage{Pool: args[0]})
	ts.Check(err)
	var got []string
	for _, x := range noun.ResourcesOf(pool.Value, leases.Value.Leases) {
		user, _, _ := strings.Cut(x.Lease.User, "@")
		got = append(
			got,
			humanize.JoinNonEmpty(
				"!",
				humanize.JoinNonEmpty("=", humanize.JoinNonEmpty(":", fmt.Sprint(x.Number), x.Name), user),
				x.Reason(),
			),
		)
	}
	rules.Expect(ts, "seats of "+args[0], strings.Join(got, " "), strings.Join(args[1:], " "))
}
