package api

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

var errNoPerson = errors.New("name: a block is for one person; to exclude a domain, use a pool's access rules")

func (s *service) blockPerson(c *call) (*answer, error) { return s.changeBlock(c, false) }

func (s *service) unblockPerson(c *call) (*answer, error) { return s.changeBlock(c, true) }

func (s *service) changeBlock(c *call, lift bool) (*answer, error) {
	name := names.Key(c.form.checked("name", typed(plain.CheckLine)))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	if err := malformed(faultOf("name", accountlist.CheckPasted(name))); err != nil {
		return nil, err
	}
	if strings.HasPrefix(name, "@") || strings.HasPrefix(name, "*") {
		return nil, malformed(faultOf("name", errNoPerson))
	}
	// The block ends the leases that show who else has this login.
	namesakes := namesakeWarnings(s.Node.View().Of(c.customer), name)
	spellings := names.Spellings(name)
	cmd := &fsmpb.BlockPerson{User: name, Users: spellings[1:], Customer: c.customer, Lift: lift}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: cmd}})
	if err != nil {
		return nil, err
	}
	v := s.viewAfter(c, o).Of(c.customer)
	out := blockChangeOf(v, name, o.GetBlock())
	if lift {
		out.Warnings = unblockWarnings(o.GetBlock(), out)
	} else {
		out.Warnings = slices.Concat(namesakes, offlineWarnings(v, o.GetBlock(), out, s.Node.Wall()),
			blockWarnings(v, o.GetBlock(), name))
	}
	return ok(out), nil
}

func blockChangeOf(v *fsm.View, name string, x *fsmpb.BlockChanged) apiv1.BlockChange {
	out := apiv1.BlockChange{
		Name: name, Customer: v.Customer(), Leases: x.GetLeases(), Tickets: x.GetTickets(), Pools: x.GetUnreserved(),
	}
	for _, serial := range x.GetInstances() {
		if i, gone := v.Instance(serial); gone == nil {
			out.Instances = append(out.Instances, i.Name)
		}
	}
	for _, id := range x.GetTokens() {
		if token := v.TokenEvenIfRevoked(id); token != nil {
			out.Tokens = append(out.Tokens, token.Name)
		}
	}
	for _, id := range x.GetKeptLeases() {
		if l, gone := v.Lease(id); gone == nil {
			out.KeptLeases = append(out.KeptLeases, leaseOf(l))
		}
	}
	return out
}

func (s *service) listBlocks(c *call) (*answer, error) {
	after := c.query.name("after", plain.CheckLine)
	limit := c.query.limit()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	found := v.Blocks(after, limit+1)
	show := func(b *accounts.Block) apiv1.Block {
		since := time.UnixMilli(b.SinceMs).UTC()
		return apiv1.Block{Name: b.User, Customer: b.Customer, Since: since, ByOperator: b.ByOperator}
	}
	lastKey := func(apiv1.Block) string { return accounts.BlockKey(found[limit-1].Customer, found[limit-1].Hash) }
	var page apiv1.BlockList
	page.Blocks, page.Next = pageOf(found, limit, show, lastKey)
	return ok(page), nil
}
