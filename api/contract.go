package api

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) listContracts(c *call) (*answer, error) {
	after := c.query.Text("after", signed.CheckContractName)
	limit := c.query.PageSize()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	readable := func(x accounts.ContractStatus) bool {
		return v.MayReach(c.principal, fsm.Reach{Right: roles.MayReadContracts, Contract: x.Key()})
	}
	found := visible(after, limit, v.Contracts, func(x accounts.ContractStatus) string { return x.Key() }, readable)
	shortfalls := shortfallsOf(v, c.principal, found)
	show := func(x accounts.ContractStatus) apiv1.Contract {
		out := convert.Contract(v, x, false)
		out.Shortfalls = shortfalls[x.Key()]
		return out
	}
	var page apiv1.ContractList
	page.Contracts, page.Next = pageOf(found, limit, show, func(x apiv1.Contract) string { return x.ID })
	return ok(page), nil
}

// contract looks up the contract named in the path.
func (s *service) contract(c *call) (*fsm.View, accounts.ContractStatus, error) {
	id := c.PathValue("id")
	v, err := s.view(c)
	if err != nil {
		return nil, accounts.ContractStatus{}, err
	}
	x, found := v.Contract(id)
	if !found {
		return nil, x, noContract(id)
	}
	return v, x, nil
}

func (s *service) getContract(c *call) (*answer, error) {
	v, x, err := s.contract(c)
	if err != nil {
		return nil, err
	}
	out := convert.Contract(v, x, true)
	out.CustomerDiffersFrom = customerDiffersFrom(v, c.principal, x.Contract)
	return ok(out), nil
}

// replacedRevision is the error for an overtaken revision of which the cluster has only noted the dates (rule C3).
func replacedRevision(v *fsm.View, x *fsmpb.ContractStatus, revision uint64) error {
	current := x.Revision
	if stored := v.ContractNamed(x.Id); stored != nil {
		current = v.TopRevision(stored)
	}
	return problems.FromRefusal(refusals.New(refusals.RevisionStale, "contract", x.Id, "revision", revision, "current", current))
}

func (s *service) putContract(c *call) (*answer, error) {
	document := c.form.Document("document", signed.ContractKinds()...)
	binding := c.form.AttachedDocument("document", signed.BindingKind)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v, err := s.identity(c)
	if err != nil {
		return nil, err
	}
	command := &fsmpb.PutContract{
		Document:        document,
		Binding:         binding,
		Waits:           true,
		ReplacesRevoked: true,
		Rules:           contracts.RulesForContract(document),
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: command}}
	o, err := s.decide(c, body)
	if err != nil {
		return nil, s.adviseAdmission(err)
	}
	x := o.GetContract()
	// Use a view that includes this write if possible, so that vendor keys and product use are up
	// to date.
	if after, err := s.viewAt(c.ctx, o.Index); err == nil {
		v = after
	}
	if tried, err := fsm.NewCommand(c.actor, c.requestKey, body); err == nil && c.dryRun {
		// Pools with several contracts redistribute their seats among them.
		v = v.After(tried, body, s.Node.Wall().UnixMilli())
	}
	accepted, err := v.PreviewContract(document, binding, s.Node.Wall().UnixMilli())
	if err != nil {
		return nil, fmt.Errorf("the contract accepted at index %d: %w", o.Index, err)
	}
	if x.Revision != accepted.Doc.Revision {
		return nil, replacedRevision(v, x, accepted.Doc.Revision)
	}
	if now, found := v.Contract(accepted.Key()); found && now.Document == accepted.Document {
		// The same document may have been stored earlier, with a binding.
		accepted = now.Contract
	}
	waits := accepted.Doc.Start.After(s.Node.Wall())
	status := accounts.ContractStatus{
		Contract:  accepted,
		Waits:     waits,
		Allocated: base.QuantitiesFromProto(x.Allocated),
		Ended:     x.Ended,
	}
	if now, found := v.Contract(accepted.Key()); found && now.UserGrant != nil {
		// The outcome has the allocations from before the instances followed the contract.
		status.Allocated = now.Allocated
	}
	out := convert.Contract(v, status, true)
	out.Dropped = x.Dropped
	out.Losses = s.losses(c, body)
	out.CustomerDiffersFrom = customerDiffersFrom(v, c.principal, accepted)
	if c.dryRun && c.principal.WhyNot(roles.MayList) == "" {
		out.MustRemove = usersBeyond(v, accepted)
	}
	return ok(out), nil
}

func noContract(id string) error {
	fact := &fsmpb.Fact{Name: "contract", Value: &fsmpb.Fact_Text{Text: id}}
	return problems.FromRefusal(&fsmpb.Refusal{Code: string(refusals.ContractNotFound), Facts: []*fsmpb.Fact{fact}})
}
