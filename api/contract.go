package api

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listContracts(c *call) (*answer, error) {
	after := c.query.name("after", signed.CheckContractName)
	limit := c.query.limit()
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
		out := contractOf(v, x, false)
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
	out := contractOf(v, x, true)
	out.CustomerDiffersFrom = customerDiffersFrom(v, c.principal, x.Contract)
	return ok(out), nil
}

// replacedRevision is the error for an overtaken revision of which the cluster has only noted the dates (rule C3).
func replacedRevision(v *fsm.View, x *fsmpb.ContractStatus, revision uint64) error {
	current := x.Revision
	if stored := v.ContractNamed(x.Id); stored != nil {
		current = v.TopRevision(stored)
	}
	return refusal(refusals.New(refusals.RevisionStale, "contract", x.Id, "revision", revision, "current", current))
}

func (s *service) putContract(c *call) (*answer, error) {
	document := c.form.document("document", signed.ContractKinds()...)
	binding := c.form.attachedDocument("document", signed.BindingKind)
	if err := c.form.done(); err != nil {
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
	out := contractOf(v, status, true)
	out.Dropped = x.Dropped
	out.Losses = s.losses(c, body)
	out.CustomerDiffersFrom = customerDiffersFrom(v, c.principal, accepted)
	if c.dryRun && c.principal.WhyNot(roles.MayList) == "" {
		out.MustRemove = usersBeyond(v, accepted)
	}
	return ok(out), nil
}

// contractOf converts a contract for the API. If whole is set, it includes the signed document.
func contractOf(v *fsm.View, c accounts.ContractStatus, whole bool) apiv1.Contract {
	doc := c.Doc
	x := apiv1.Contract{
		ID:               c.Key(),
		Vendor:           shownVendor(v, c.Vendor),
		Revision:         doc.Revision,
		Customer:         doc.Customer,
		Email:            doc.Email,
		Start:            doc.Start,
		Expiry:           doc.Expiry,
		GraceDays:        doc.GraceDays,
		Ends:             doc.Ends(),
		Ended:            c.Ended,
		Areas:            make(map[string]apiv1.ContractArea, len(doc.Users)),
		Products:         make(map[string]apiv1.Product, len(doc.Products)),
		VendorKey:        c.Signer,
		VendorKeyRevoked: c.KeyRevoked,
		ClusterKey:       c.BoundTo(),
		Unproven:         c.Unproven,
		Waits:            c.Waits,
		TrialDays:        doc.TrialDays,
		Application:      doc.Application,
		Values:           doc.Values,
	}
	for _, key := range v.GroupOf(x.ID).Keys() {
		if key != x.ID {
			x.AddsUpWith = append(x.AddsUpWith, key)
		}
	}
	_, x.Replaced = v.UsersAfter(x.ID)
	x.Replaced = x.Replaced || v.IsConverted(c.Contract)
	if v.IsHosted(c.Customer()) {
		x.CustomerID = c.Customer()
	}
	for w := c.Next; w != nil; w = w.Next {
		next := apiv1.NextRevision{
			Revision: w.Doc.Revision,
			Start:    w.Doc.Start,
			Expiry:   w.Doc.Expiry,
			Ends:     w.Doc.Ends(),
		}
		if x.Next == nil {
			x.Next = &next
		} else {
			x.Later = append(x.Later, next)
		}
	}
	for area, most := range doc.Users {
		x.Areas[area] = apiv1.ContractArea{Max: most, Free: most, Overdraft: doc.UserOverdraft[area]}
	}
	for _, used := range c.Allocated {
		most := doc.Users[used.Name]
		area := apiv1.ContractArea{
			Max:       most,
			Overdraft: doc.UserOverdraft[used.Name],
			Allocated: used.N,
			Free:      most - min(most, used.N),
			Over:      used.N - min(most, used.N),
		}
		x.Areas[used.Name] = area
		x.OverAllocated = x.OverAllocated || area.Over > 0
	}
	for _, p := range v.Products(c.Contract) {
		x.Products[p.Name] = contractProductOf(doc, p)
		x.OverAllocated = x.OverAllocated || p.Over > 0
	}
	if whole {
		x.Document = c.Document
		x.SeparateFrom = v.SeparateFrom(x.ID)
	}
	return x
}

// contractProductOf converts one product of a contract for the API.
func contractProductOf(doc *signed.Contract, p seats.ProductStatus) apiv1.Product {
	line := apiv1.Product{
		Model:     apiv1.Model(p.Model),
		Quantity:  p.Quantity,
		Overdraft: p.Overdraft,
		Promised:  p.Promised,
		Used:      p.Used,
		Over:      p.Over,
		Overdrawn: p.Overdrawn,
		Terms:     noun.TermsOf(doc.Terms[p.Name]),
	}
	if until, limited := doc.Updates[p.Name]; limited {
		line.UpdatesUntil = &until
	}
	var extra []apiv1.ExtraSeats
	for _, more := range doc.Extra {
		if more.Product == p.Name {
			extra = append(extra, apiv1.ExtraSeats{Quantity: more.Quantity, Start: more.Start, Expiry: more.Expiry})
		}
	}
	if extra != nil {
		line.Extra = &extra
	}
	return line
}

func noContract(id string) error {
	fact := &fsmpb.Fact{Name: "contract", Value: &fsmpb.Fact_Text{Text: id}}
	return refusal(&fsmpb.Refusal{Code: string(refusals.ContractNotFound), Facts: []*fsmpb.Fact{fact}})
}
