package rules_test

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/internal/display/noun"
)

const rfc3339 = time.RFC3339

func (p *player) createPool(ts *testscript.TestScript, args []string) send {
	d := apiv1.PoolDefinition{Name: args[0], Contract: args[1], Products: map[string]apiv1.PoolProduct{}}
	describePool(ts, &d, args[2:])
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.CreatePool(ctx, d))
	}
}

func (p *player) activatePool(_ *testscript.TestScript, args []string) send {
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ActivatePool(ctx, args[0]))
	}
}

func (p *player) deactivatePool(_ *testscript.TestScript, args []string) send {
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.DeactivatePool(ctx, args[0]))
	}
}

func (p *player) moveSeats(ts *testscript.TestScript, args []string) send {
	var moves []apiv1.SeatMove
	for _, arg := range args[1:] {
		x := strings.Split(arg+":0:0", ":")
		moves = append(moves, apiv1.SeatMove{
			From: x[0], To: x[1], Seats: rules.Number(ts, x[2]), FromRevision: rules.Number(ts, x[3]),
			ToRevision: rules.Number(ts, x[4]),
		})
	}
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.MoveSeats(ctx, args[0], moves...))
	}
}

func (p *player) deletePool(_ *testscript.TestScript, args []string) send {
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.DeletePool(ctx, args[0], len(args) > 1))
	}
}

func (p *player) changePool(ts *testscript.TestScript, args []string) send {
	name, rest := args[0], args[1:]
	var expected uint64
	if len(rest) > 0 && strings.HasPrefix(rest[0], "if-revision=") {
		expected, rest = rules.Number(ts, strings.TrimPrefix(rest[0], "if-revision=")), rest[1:]
	}
	d := p.definition(ts, name)
	describePool(ts, &d, rest)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ReplacePool(ctx, d, client.IfRevision(expected)))
	}
}

// cmdRevision has later lines name the revision of a pool.
func (p *player) cmdRevision(ts *testscript.TestScript, args []string) {
	a, err := p.reader(ts).Pool(p.ctx, args[0])
	ts.Check(err)
	ts.Setenv(args[1], fmt.Sprint(a.Value.Revision))
}

// definition is a pool's present one; a pool that is not there has next to none.
func (p *player) definition(ts *testscript.TestScript, name string) apiv1.PoolDefinition {
	a, err := p.reader(ts).Pool(p.ctx, name)
	if client.CodeOf(err) == apiv1.CodePoolNotFound {
		return apiv1.PoolDefinition{Name: name, Contract: "none", Products: map[string]apiv1.PoolProduct{}}
	}
	ts.Check(err)
	return a.Value.Definition
}

// describePool reads from left to right: products= comes before what is said of a product.
func describePool(ts *testscript.TestScript, d *apiv1.PoolDefinition, args []string) {
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		if !ok {
			ts.Fatalf("%q is not name=value", arg)
		}
		if describeWho(ts, d, name, value) || describeSeats(ts, d, name, value) {
			continue
		}
		if name, product, of := strings.Cut(name, "."); of {
			describeProduct(ts, d, name, product, value)
			continue
		}
		switch name {
		case "products":
			setProducts(d, strings.Split(value, ","))
		case "contract":
			d.Contract = value
		case "more-contracts":
			d.MoreContracts = strings.FieldsFunc(value, func(c rune) bool { return c == ',' })
		case "size":
			d.Size = rules.Number(ts, value)
		case "shared":
			d.Shared = value == "yes"
		case "idle-always":
			d.IdleAlways = value == "yes"
		case "mail-offers":
			d.MailOffers = value == "yes"
		case "valid-until":
			d.ValidUntil = nil
			if value != "never" {
				at := rules.Time(ts, value)
				d.ValidUntil = &at
			}
		default:
			if !describeLimit(ts, d, name, value) && !restrict(&d.Restriction, name, value) {
				ts.Fatalf("a pool has no %s", name)
			}
		}
	}
}

// describeLimit takes any number of a pool, by the name of its field.
func describeLimit(ts *testscript.TestScript, d *apiv1.PoolDefinition, name, value string) bool {
	field := noun.PoolDefinitionFields.Named(strings.ReplaceAll(name, "-", "_"))
	if field == nil || field.Kind != noun.KindNumber {
		return false
	}
	field.Set(d, rules.Seconds(ts, value))
	return true
}

// setProducts keeps what was said of products that stay.
func setProducts(d *apiv1.PoolDefinition, names []string) {
	old := d.Products
	d.Products = map[string]apiv1.PoolProduct{}
	for _, name := range names {
		d.Products[name] = old[name]
	}
}

func describeProduct(ts *testscript.TestScript, d *apiv1.PoolDefinition, name, product, value string) {
	product, reservation, _ := strings.Cut(product, ".")
	x, ok := d.Products[product]
	if !ok {
		ts.Fatalf("products= names no %s", product)
	}
	switch name {
	case "cap":
		x.Cap = rules.Number(ts, value)
	case "days":
		x.MaxCheckoutDays = uint32(rules.Number(ts, value))
	case "seat":
		x.Seat = value
	case "sessions":
		x.Sessions = uint32(rules.Number(ts, value))
	case "idle-after":
		x.IdleAfter = rules.Seconds(ts, value)
	case "low-water":
		x.LowWater = rules.Number(ts, value)
	case "reserve":
		x.Reservations = append(x.Reservations, reservationOf(ts, reservation, value))
	case "borrow-include-machines":
		restrict(&x.BorrowRestriction, "include-machines", value)
	case "unreserve":
		x.Reservations = nil
	default:
		if !restrict(&x.Restriction, name, value) {
			ts.Fatalf("a product of a pool has no %s", name)
		}
	}
	d.Products[product] = x
}

// reservationOf reads 2:ann@example.org,*.example.net,group:devs.
func reservationOf(ts *testscript.TestScript, name, value string) apiv1.Reservation {
	seats, list, _ := strings.Cut(value, ":")
	w := whom(list)
	return apiv1.Reservation{
		Name: name, Seats: rules.Number(ts, seats), Users: w.Users, Domains: w.Domains, Groups: w.Groups,
		Machines: w.Machines, Networks: w.Networks,
	}
}

func restrict(r **apiv1.Restriction, name, value string) bool {
	if *r == nil {
		*r = new(apiv1.Restriction)
	}
	list, ok := map[string]*[]string{
		"include-domains": &(*r).IncludeDomains, "exclude-domains": &(*r).ExcludeDomains,
		"include-emails": &(*r).IncludeEmails, "exclude-emails": &(*r).ExcludeEmails,
		"exclude-users": &(*r).ExcludeUsers, "exclude-groups": &(*r).ExcludeGroups,
		"include-machines": &(*r).IncludeMachines, "exclude-machines": &(*r).ExcludeMachines,
		"include-networks": &(*r).IncludeNetworks, "exclude-networks": &(*r).ExcludeNetworks,
	}[name]
	if ok {
		*list = strings.FieldsFunc(value, func(c rune) bool { return c == ',' })
	}
	return ok
}

func (p *player) cmdPoolState(ts *testscript.TestScript, args []string) {
	rules.Expect(ts, "pool "+args[0], p.poolState(ts, args[0]), args[1])
}

func (p *player) poolState(ts *testscript.TestScript, name string) string {
	a, err := p.reader(ts).Pool(p.ctx, name)
	if client.CodeOf(err) == apiv1.CodePoolNotFound {
		return "gone"
	}
	ts.Check(err)
	if a.Value.State == apiv1.PoolStateDeleting {
		return "gone"
	}
	return string(a.Value.State)
}

func (p *player) cmdSeats(ts *testscript.TestScript, args []string) {
	pool, product, of := strings.Cut(args[0], "/")
	a, err := p.reader(ts).Pool(p.ctx, pool)
	ts.Check(err)
	use := a.Value.Use
	got := map[string]uint64{"used": use.Used, "offered": use.Offered, "waiting": use.Waiting}
	if of {
		x := use.Products[product]
		got = map[string]uint64{"used": x.Used, "offered": x.Offered, "waiting": x.Waiting, "borrowed": x.Borrowed}
	}
	for name, value := range rules.Pairs(ts, args[1:]) {
		n, ok := got[name]
		if !ok {
			ts.Fatalf("the seats of %s are not %s", args[0], name)
		}
		rules.Expect(ts, args[0]+" "+name, n, rules.Number(ts, value))
	}
}

func (p *player) cmdProject(ts *testscript.TestScript, args []string) {
	pool, project, _ := strings.Cut(args[0], "/")
	list, err := p.reader(ts).Projects(p.ctx, pool, "", 1000)
	ts.Check(err)
	got, connections := "closed", uint64(0)
	for _, x := range list.Value.Projects {
		if x.Project == project {
			got, connections = x.Product, x.Connections
		}
	}
	rules.Expect(ts, "project "+args[0], got, args[1])
	for _, value := range rules.Pairs(ts, args[2:]) {
		rules.Expect(ts, "connections to "+args[0], connections, rules.Number(ts, value))
	}
}

// usageOf is that of the present hour.
func (p *player) usageOf(ts *testscript.TestScript, name string) apiv1.UsageHour {
	pool, product, _ := strings.Cut(name, "/")
	hour := p.now().Truncate(time.Hour)
	a, err := p.reader(ts).Usage(p.ctx, client.UsageOf{Pool: pool, Product: product, From: hour, To: hour.Add(time.Hour)})
	ts.Check(err)
	if len(a.Value.Hours) != 1 {
		ts.Fatalf("the usage of %s has %d hours instead of the present one", name, len(a.Value.Hours))
	}
	return a.Value.Hours[0]
}

func (p *player) cmdHighWater(ts *testscript.TestScript, args []string) {
	rules.Expect(ts, "high water of "+args[0], p.usageOf(ts, args[0]).HighWater, rules.Number(ts, args[1]))
}

func (p *player) cmdDenials(ts *testscript.TestScript, args []string) {
	expectQuantities(ts, "denials of "+args[0], p.usageOf(ts, args[0]).Denials, args[1:])
}

// noteEnd keeps what the last write ended.
func (p *player) noteEnd() {
	p.ended, _ = p.last.value.(*end)
	if x, ok := p.last.value.(apiv1.PoolChange); ok {
		p.ended = &end{leases: x.Leases, tickets: x.Tickets}
	}
}

// cmdAffected names the users who, as a dry run told, keep seats that they could not get any more.
func (p *player) cmdAffected(ts *testscript.TestScript, args []string) {
	users := []string{}
	for _, name := range args {
		if name != "nobody" {
			users = append(users, name+"@example.org")
		}
	}
	x, ok := p.last.value.(apiv1.PoolChange)
	if !ok {
		ts.Fatalf("the last answer is no change of a pool: %+v", p.last)
	}
	rules.Expect(ts, "affected users", fmt.Sprint(x.Users), fmt.Sprint(users))
}
