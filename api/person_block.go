package api

import (
	"cmp"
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
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

var errDomainBlock = errors.New("a block is for one person; to exclude a domain, use a pool's access rules")

// blockPerson blocks a person in all pools and instances, or in those of one customer (rule R7).
func (s *service) blockPerson(c *call) (any, error) { return s.changeBlock(c, false) }

func (s *service) unblockPerson(c *call) (any, error) { return s.changeBlock(c, true) }

func (s *service) changeBlock(c *call, unblock bool) (any, error) {
	name := names.Key(c.form.Text("name", request.CheckPerson))
	var startsMs int64
	if c.query.Values.Has("starts") {
		startsMs = max(1, c.query.Time("starts", time.Time{}).UnixMilli()) // 0 would mean at once
	}
	if err := cmp.Or(c.form.Finish(), c.query.Err()); err != nil {
		return nil, err
	}
	if startsMs != 0 {
		err := s.requireSupport(c, rules.BlocksHaveDates, "a date for a block", "block the person on the day itself")
		if err != nil {
			return nil, err
		}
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
	outcome, err := s.submit(c, &fsmpb.BlockPerson{
		User: name, Users: names.Spellings(name)[1:], Customer: c.customer, Lift: unblock, StartsMs: startsMs,
	})
	if err != nil {
		return nil, err
	}
	v := s.viewAfter(c, outcome).ForCustomer(c.customer)
	change := outcome.GetBlock()
	out := convertBlockChange(v, name, change)
	switch {
	case unblock:
		out.Warnings = warnings.AfterUnblock(v, change, out)
	case startsMs != 0 && !change.GetAlready():
		out.Starts = convert.OptionalTime(startsMs)
		out.Warnings = slices.Concat(namesakes, warnings.AfterScheduling(v, change, out, s.Node.Wall()))
	default:
		out.AtRisk = s.seatsAtRisk(c, outcome)
		out.Warnings = slices.Concat(namesakes, warnings.OfflineAccess(v, change, out, s.Node.Wall()),
			warnings.AfterBlock(v, change, name))
	}
	return out, nil
}

// convertBlockChange replaces the ids of instances and tokens with their names.
func convertBlockChange(v *fsm.View, name string, change *fsmpb.BlockChanged) apiv1.BlockChange {
	out := apiv1.BlockChange{
		Name:        name,
		Customer:    v.Customer(),
		Leases:      change.GetLeases(),
		Tickets:     change.GetTickets(),
		Pools:       change.GetUnreserved(),
		FormerStart: convert.OptionalTime(change.GetFormerStartsMs()),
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
