package rules_test

import (
	"cmp"
	"context"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
)

func (p *player) blockDormant(ts *testscript.TestScript, args []string) send {
	serial, days := p.serialOf(ts, args[0]), uint32(rules.Number(ts, args[1]))
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.BlockDormant(ctx, serial, days))
	}
}

func (p *player) dormancyRule(ts *testscript.TestScript, args []string) send {
	serial := p.serialOf(ts, args[0])
	if args[1] == "off" {
		return func(ctx context.Context, c *client.Client) (reply, error) {
			return replied(c.RemoveDormancyRule(ctx, serial))
		}
	}
	days := uint32(rules.Number(ts, args[1]))
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.SetDormancyRule(ctx, serial, days))
	}
}

func (p *player) cmdDormant(ts *testscript.TestScript, args []string) {
	a, err := p.reader(ts).Accounts(p.ctx, p.serialOf(ts, args[0]), client.AccountPage{},
		client.DormantFor(uint32(rules.Number(ts, args[1]))))
	ts.Check(err)
	var names []string
	for _, x := range a.Value.Accounts {
		names = append(names, x.Name)
	}
	rules.Expect(ts, "dormant accounts", cmp.Or(strings.Join(names, ","), "nobody"), args[2])
}

func (p *player) exemptAccount(ts *testscript.TestScript, args []string) send {
	serial, change := p.serialOf(ts, args[0]), apiv1.AccountChange{Exempt: new(args[2] != "off")}
	if args[2] != "off" && args[2] != "always" {
		change.ExemptUntil = new(rules.Time(ts, args[2]))
	}
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ChangeAccount(ctx, serial, args[1], change))
	}
}
