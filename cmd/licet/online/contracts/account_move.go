package contracts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
)

// accountMove moves named users from one instance to another. That takes several requests, so it first creates the
// users at the target, where a failure changes nothing.
type accountMove struct {
	ctx      context.Context
	client   *client.Client
	from, to uint64
	users    []apiv1.Account
	// With --with-licenses, the source's allocation goes from before to lowered, and the target's to raised.
	before, lowered, raised apiv1.Quantities
}

// moveAccounts moves users to the instance of --to, and to newArea unless that is empty.
func moveAccounts(s *command.Session, newArea string) error {
	from, fromErr := readSerial(s)
	to, toErr := ResolveSerial(s, s.String("to"))
	if err := cmp.Or(fromErr, toErr); err != nil {
		return err
	}
	users, err := readNamedAccounts(s, from)
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	move := accountMove{ctx: s.Ctx(), client: c, from: from, to: to, users: users}
	withLicenses := s.Bool("with-licenses")
	if withLicenses {
		if err := move.planLicenses(); err != nil {
			return err
		}
	}
	var list []accountlist.Account
	for _, user := range users {
		// A license isn't free for the target until its user has left the source.
		list = append(list, accountlist.Account{
			Name: user.Name, Area: cmp.Or(newArea, user.Area), ExternalID: user.ExternalID,
			Blocked: withLicenses || user.State != apiv1.AccountStateActive,
		})
	}
	created, err := createAccounts(s, s.String("to"), to, list)
	if err != nil {
		return err
	}
	if !created.DryRun {
		if err := move.finish(withLicenses); err != nil {
			return err
		}
	}
	move.noteLastingBlocks(s)
	return command.PrintAnswer(s, created, func(p *command.Page, _ apiv1.Imported) {
		p.Confirm("move", "%s from instance %s to %s", humanize.Plural(len(users), "user"), s.Args[0], s.String("to"))
		if withLicenses && !created.DryRun {
			p.Line("`licet instance key` prints each instance's new license key.")
		}
	})
}

// finish completes a move whose users exist in both instances.
func (m accountMove) finish(withLicenses bool) error {
	if withLicenses {
		if err := m.moveLicenses(); err != nil {
			return errors.Join(err, m.deleteFrom(m.to))
		}
	}
	err := m.deleteFrom(m.from)
	if withLicenses {
		// Activate the users even after a failure, because some may have left the source.
		err = errors.Join(err, m.activate())
	}
	return err
}

// noteLastingBlocks names the users whose block would have ended by itself. An import can only block for good.
func (m accountMove) noteLastingBlocks(s *command.Session) {
	for _, user := range m.users {
		if user.Dormant || user.Reason == "limit" {
			s.Note("%s is dormant or waiting for a license, and has to be unblocked after the move: "+
				"`licet account unblock %d %[1]s`", user.Name, m.to)
		}
	}
}

// planLicenses plans to move one license for each active user. It fails if the target can't have the licenses even
// after the source has given them up, because an overfull contract or site would not give them back (rule I1).
func (m *accountMove) planLicenses() error {
	source, sourceErr := m.client.Instance(m.ctx, m.from)
	target, targetErr := m.client.Instance(m.ctx, m.to)
	if err := cmp.Or(sourceErr, targetErr); err != nil {
		return err
	}
	m.before, m.lowered, m.raised = allocationOf(source.Value), allocationOf(source.Value), allocationOf(target.Value)
	moved := apiv1.Quantities{}
	for _, user := range m.users {
		if user.State == apiv1.AccountStateActive && m.lowered[user.Area] > 0 {
			m.lowered[user.Area]--
			m.raised[user.Area]++
			moved[user.Area]++
		}
	}
	// Try each area by itself, because an error names only the first obstacle.
	for _, area := range slices.Sorted(maps.Keys(moved)) {
		if excess := target.Value.Areas[area].MustRemove; excess > 0 {
			return command.Failf(command.ExitRefused, "Block users there, or give the instance more licenses first.",
				"instance %d has %s too many in area %s", m.to, humanize.Plural(excess, "user"), area)
		}
		_, err := m.client.ResizeInstance(client.WithDryRun(m.ctx), m.to, apiv1.Quantities{area: m.raised[area]})
		if isOnlyFull(err) { // the source may make room in the contract, but its users still count at their site
			err = m.checkQuota(target.Value, area, moved[area])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isOnlyFull reports whether err says that a contract is full, but not over-allocated.
func isOnlyFull(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	if !ok || e.Code != apiv1.CodeContractExhausted {
		return false
	}
	allocated, _ := e.Facts["allocated"].Int()
	granted, _ := e.Facts["max"].Int()
	return allocated <= granted
}

// checkQuota fails if the target's site has no room for more licenses, in the quotas that the caller may read.
func (m accountMove) checkQuota(target apiv1.Instance, area string, more uint64) error {
	contracts := []string{target.Contract}
	if contract, err := m.client.Contract(m.ctx, target.Contract); err == nil {
		contracts = append(contracts, contract.Value.AddsUpWith...)
	}
	var lines []apiv1.ShareLine
	for _, contract := range contracts {
		if list, err := m.client.Shares(m.ctx, contract); err == nil {
			i := slices.IndexFunc(list.Value.Shares, func(x apiv1.Share) bool { return x.Site == target.Site })
			if i >= 0 {
				lines = append(lines, list.Value.Shares[i].Lines...)
			}
		}
	}
	var taken, quota uint64
	for _, line := range lines {
		if line.Of == "area" && line.Name == area {
			taken += line.Taken
			quota += line.Share
		}
	}
	if lines == nil || taken+more <= quota {
		return nil
	}
	return command.Failf(command.ExitRefused, "Raise the quota with `licet contract quota set`, or move fewer users.",
		"site %s has %d licenses in area %s, and its quota of %d has no room for %d more",
		target.Site, taken, area, quota, more)
}

// moveLicenses changes both allocations. If the target can't have the licenses, the source gets them back.
func (m accountMove) moveLicenses() error {
	if _, err := m.client.ResizeInstance(m.ctx, m.from, m.lowered); err != nil {
		return err
	}
	_, err := m.client.ResizeInstance(m.ctx, m.to, m.raised)
	if err == nil {
		return nil
	}
	outcome := "has its licenses back"
	if _, undoErr := m.client.ResizeInstance(m.ctx, m.from, m.before); undoErr != nil {
		outcome = "has kept its users, but not their licenses"
	}
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Next += fmt.Sprintf(" Instance %d %s. `licet instance key %[1]d` prints its new key.", m.from, outcome)
	}
	return err
}

func (m accountMove) deleteFrom(serial uint64) error {
	return m.each("are now in both instances", fmt.Sprint("delete ", serial), func(user apiv1.Account) error {
		_, err := m.client.DeleteAccount(m.ctx, serial, user.Name)
		return err
	})
}

func (m accountMove) activate() error {
	change := apiv1.AccountChange{State: new(apiv1.AccountStateActive)}
	wasBlocked := func(user apiv1.Account) bool { return user.State != apiv1.AccountStateActive }
	m.users = slices.DeleteFunc(slices.Clone(m.users), wasBlocked)
	return m.each("have moved, but are blocked", fmt.Sprint("unblock ", m.to), func(user apiv1.Account) error {
		_, err := m.client.ChangeAccount(m.ctx, m.to, user.Name, change)
		return err
	})
}

// each takes a step for each user. If one fails, the error names the remaining users, their state, and the verb of
// `licet account` that takes the step by hand.
func (m accountMove) each(state, verb string, step func(apiv1.Account) error) error {
	for i, user := range m.users {
		if err := step(user); err != nil {
			var remaining []string
			for _, user := range m.users[i:] {
				remaining = append(remaining, user.Name)
			}
			failure, _ := command.AsFailure(err)
			failure.Next = fmt.Sprintf("These users %s: %s. Run `licet account %s NAME` for each.",
				state, strings.Join(remaining, ", "), verb)
			return failure
		}
	}
	return nil
}
