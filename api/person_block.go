package api

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// This file blocks and unblocks a person in all pools and instances, for example when they leave the company.

var errDomainBlock = errors.New("name: a block is for one person; to exclude a domain, use a pool's access rules")

// blockPerson handles POST /v1/people/block. It blocks a person in all pools and instances, or in those of one
// customer (rule R7).
func (s *service) blockPerson(c *call) (*response, error) { return s.changeBlock(c, false) }

// unblockPerson handles POST /v1/people/unblock. It lifts a person's block, but doesn't give back their tokens,
// reservations or named-user licenses.
func (s *service) unblockPerson(c *call) (*response, error) { return s.changeBlock(c, true) }

// changeBlock blocks the person named in the body, or unblocks them if unblock is set.
func (s *service) changeBlock(c *call, unblock bool) (*response, error) {
	name := names.Key(c.form.Text("name", request.Normalised(plain.CheckLine)))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := request.Malformed(request.FaultsOf("name", accountlist.CheckPasted(name))); err != nil {
		return nil, err
	}
	if strings.HasPrefix(name, "@") || strings.HasPrefix(name, "*") {
		return nil, request.Malformed(request.FaultsOf("name", errDomainBlock))
	}
	// Look for other people with this login first, because the block ends the leases that reveal them.
	namesakes := warnings.Namesakes(s.Node.View().ForCustomer(c.customer), name)
	// Older versions stored names without normalising them. The first spelling is name itself.
	otherSpellings := names.Spellings(name)[1:]
	cmd := &fsmpb.BlockPerson{User: name, Users: otherSpellings, Customer: c.customer, Lift: unblock}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: cmd}})
	if err != nil {
		return nil, err
	}
	v := s.viewAfter(c, outcome).ForCustomer(c.customer)
	out := convertBlockChange(v, name, outcome.GetBlock())
	if unblock {
		out.Warnings = warnings.AfterUnblock(outcome.GetBlock(), out)
	} else {
		out.Warnings = slices.Concat(namesakes, warnings.OfflineAccess(v, outcome.GetBlock(), out, s.Node.Wall()),
			warnings.AfterBlock(v, outcome.GetBlock(), name))
	}
	return okResponse(out), nil
}

// convertBlockChange converts the result of a block for the API, with names in place of the ids of instances and
// tokens.
func convertBlockChange(v *fsm.View, name string, change *fsmpb.BlockChanged) apiv1.BlockChange {
	out := apiv1.BlockChange{
		Name:     name,
		Customer: v.Customer(),
		Leases:   change.GetLeases(),
		Tickets:  change.GetTickets(),
		Pools:    change.GetUnreserved(),
	}
	for _, serial := range change.GetInstances() {
		if instance, refusal := v.Instance(serial); refusal == nil {
			out.Instances = append(out.Instances, instance.Name)
		}
	}
	for _, id := range change.GetTokens() {
		if token := v.TokenEvenIfRevoked(id); token != nil {
			out.Tokens = append(out.Tokens, token.Name)
		}
	}
	for _, id := range change.GetKeptLeases() {
		if lease, refusal := v.Lease(id); refusal == nil {
			out.KeptLeases = append(out.KeptLeases, convert.Lease(lease))
		}
	}
	return out
}

// listBlocks handles GET /v1/people/blocked. It lists the people who are blocked, in no particular order.
func (s *service) listBlocks(c *call) (*response, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	found := v.Blocks(after, limit+1)
	toAPI := func(b *accounts.Block) apiv1.Block {
		since := time.UnixMilli(b.SinceMs).UTC()
		return apiv1.Block{Name: b.User, Customer: b.Customer, Since: since, ByOperator: b.ByOperator}
	}
	// The API's type lacks the hash, so the cursor comes from the stored block that is last on the page.
	lastKey := func(apiv1.Block) string { return accounts.BlockKey(found[limit-1].Customer, found[limit-1].Hash) }
	var page apiv1.BlockList
	page.Blocks, page.Next = buildPage(found, limit, toAPI, lastKey)
	return okResponse(page), nil
}
