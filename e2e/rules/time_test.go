package rules_test

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/fsm/fsmpb"
)

func (p *player) cmdAt(ts *testscript.TestScript, args []string) {
	p.advance(ts, rules.Time(ts, args[0]), p.outage)
	p.outage = 0
}

func (p *player) cmdNodeClock(ts *testscript.TestScript, args []string) {
	p.setClock(ts, rules.Time(ts, args[0]))
}

func (p *player) cmdOutage(ts *testscript.TestScript, args []string) {
	d, err := time.ParseDuration(args[0])
	ts.Check(err)
	p.outage = d
}

func (p *player) cmdLeader(ts *testscript.TestScript, args []string) {
	p.elect(ts, rules.Number(ts, args[0]), p.outage > 0)
}

func (p *player) cmdRestart(ts *testscript.TestScript, _ []string) { p.restart(ts) }

func (p *player) cmdBackup(ts *testscript.TestScript, _ []string) {
	p.backup.Reset()
	_, err := p.client(ts, tokenOf("operator")).Backup(p.ctx, &p.backup)
	ts.Check(err)
}

func (p *player) cmdRestore(ts *testscript.TestScript, _ []string) { p.restore(ts, p.backup.Bytes()) }

func (p *player) cmdTell(ts *testscript.TestScript, _ []string) { p.postNotices(ts) }

// machine is for the words that no client can send to a cluster.
func (p *player) machine(ts *testscript.TestScript) *machine {
	m, ok := p.target.(*machine)
	if !ok {
		ts.Check(errStateOnly)
	}
	return m
}

func (p *player) cmdStampedIn(ts *testscript.TestScript, args []string) {
	p.machine(ts).stamped = rules.Number(ts, args[0])
}

func (p *player) initialise(ts *testscript.TestScript, _ []string) send {
	return func(context.Context, *client.Client) (reply, error) {
		return replyOf(p.machine(ts).proposeOwn(initialisation()))
	}
}

func (p *player) expire(ts *testscript.TestScript, _ []string) send {
	dry := p.dry
	return func(context.Context, *client.Client) (reply, error) { return p.target.expire(ts, dry) }
}

// end is what an expiry ended, or the change of a pool.
type end struct {
	leases, offers, tickets []uint64
	contracts, pools        uint64
	more                    bool
}

func endOf(x *fsmpb.Expired) *end {
	return &end{
		leases: x.GetLeases(), offers: x.GetOffers(), tickets: x.GetTickets(), contracts: x.GetContracts(),
		pools: x.GetPools(), more: x.GetMore(),
	}
}

// cmdEnded wants all leases, offers and tickets named or counted; contracts and pools may be left out.
func (p *player) cmdEnded(ts *testscript.TestScript, args []string) {
	want := map[string]string{}
	if args[0] != "nothing" {
		want = rules.Pairs(ts, args)
	}
	if p.ended == nil {
		ts.Fatalf("the last write was neither an expiry nor the change of a pool")
	}
	expect := func(what string, got []uint64, id func(*seat) uint64) {
		if n, err := strconv.Atoi(want[what]); err == nil {
			rules.Expect(ts, what+" ended", len(got), n)
			return
		}
		p.expectIDs(ts, what, got, strings.Split(want[what], ","), id)
	}
	expect("leases", p.ended.leases, func(x *seat) uint64 { return x.lease })
	expect("offers", p.ended.offers, func(x *seat) uint64 { return x.ticket })
	expect("tickets", p.ended.tickets, func(x *seat) uint64 { return x.ticket })
	for what, got := range map[string]uint64{"contracts": p.ended.contracts, "pools": p.ended.pools} {
		if n, ok := want[what]; ok {
			rules.Expect(ts, what+" ended", fmt.Sprint(got), n)
		}
	}
	rules.Expect(ts, "more is due", rules.YesNo(p.ended.more), cmp.Or(want["more"], "no"))
}

func (p *player) cmdClock(ts *testscript.TestScript, args []string) {
	clock := p.status(ts)
	for name, value := range rules.Pairs(ts, args) {
		switch name {
		case "wall":
			rules.Expect(ts, "wall clock", clock.Clock.UTC(), rules.Time(ts, value))
		case "lease":
			rules.Expect(ts, "lease clock", time.UnixMilli(clock.LeaseClockMs).UTC(), rules.Time(ts, value))
		default:
			ts.Fatalf("clock %s", name)
		}
	}
}

// cmdDue looks into the state: what is due next is the leader's business, and no interface tells it.
func (p *player) cmdDue(ts *testscript.TestScript, args []string) {
	got, want := "nothing", args[0]
	if ms, ok := p.view(ts).NextDue(); ok {
		got = time.UnixMilli(ms).UTC().Format(time.RFC3339)
	}
	if want != "nothing" {
		want = rules.Time(ts, want).Format(time.RFC3339)
	}
	rules.Expect(ts, "next due", got, want)
}
