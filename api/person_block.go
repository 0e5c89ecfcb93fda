package api

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// checkOnePerson accepts a login or an address, but neither a pasted list nor a domain.
func checkOnePerson(field, name string) error {
	if err := request.CheckPerson(field, name); err != nil {
		return err
	}
	name = names.Key(name)
	return cmp.Or(accountlist.CheckPasted(name), plain.ErrorIf(person.Login(name) == "" || strings.HasPrefix(name, "*"),
		"%s: it must be one person's; for a domain, use a pool's access rules", field))
}

// blockPerson blocks a person in all pools and instances, or in those of one customer (rule R7).
func (s *service) blockPerson(c *call) (any, error) { return s.changeBlock(c, false) }

func (s *service) unblockPerson(c *call) (any, error) { return s.changeBlock(c, true) }

func (s *service) changeBlock(c *call, unblock bool) (any, error) {
	name := names.Key(c.form.Text("name", checkOnePerson))
	var startsMs int64
	if c.query.Values.Has("starts") {
		startsMs = max(1, c.query.Time("starts", time.Time{}).UnixMilli()) // 0 would mean at once
	}
	exact, everywhere := c.query.Bool("exact"), c.query.Bool("everywhere")
	if err := cmp.Or(c.form.Finish(), c.query.Err()); err != nil {
		return nil, err
	}
	if !unblock {
		if err := s.checkBlockedName(c, name, exact, everywhere); err != nil {
			return nil, err
		}
	}

	// Older versions stored names without normalising them. The first spelling is name itself.
	command := &fsmpb.BlockPerson{
		User: name, Users: names.Spellings(name)[1:], Customer: c.customer, Lift: unblock, StartsMs: startsMs,
	}
	before := s.Node.View().ForCustomer(c.customer) // the block ends the leases that reveal namesakes
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}

	v := s.viewAfter(c, outcome).ForCustomer(c.customer)
	change := outcome.GetBlock()
	out := convert.BlockChange(v, name, change)
	if unblock {
		out.Warnings = warnings.AfterUnblock(v, change, out)
		return out, nil
	}
	warnings.AddReach(&out, before, s.viewWithChange(c, command, outcome).ForCustomer(c.customer))
	if startsMs != 0 && !change.GetAlready() {
		out.Starts = convert.OptionalTime(startsMs)
		out.Warnings = append(out.Warnings, warnings.AfterScheduling(v, change, out, s.Node.Wall())...)
		return out, nil
	}
	out.AtRisk = s.seatsAtRisk(c, outcome)
	out.Warnings = slices.Concat(out.Warnings, warnings.OfflineAccess(v, change, out, s.Node.Wall()),
		warnings.AfterBlock(v, change, name))
	return out, nil
}

func (s *service) listBlocks(c *call) (any, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	found := v.Blocks(after, limit+1)
	toAPI := func(b *accounts.Block) apiv1.Block {
		return apiv1.Block{
			Name: b.User, Customer: b.Customer, ByOperator: b.ByOperator,
			Since: convert.Time(b.FromMs()), Scheduled: !b.InForce(s.nowMs()),
		}
	}
	// The API's type lacks the hash, so the cursor comes from the stored block that is last on the page.
	lastKey := func(apiv1.Block) string { return accounts.BlockKey(found[limit-1].Customer, found[limit-1].Hash) }
	var page apiv1.BlockList
	page.Blocks, page.Next, err = buildPage(c.ctx, found, limit, toAPI, lastKey)
	return page, err
}
