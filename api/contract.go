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

// This file loads and reads contracts, the signed documents in which a vendor grants seats and named users. A
// contract may come with a binding, a second signed document that ties it to one cluster.

// These values tell convert.Contract whether to include the signed document.
const (
	withSignedDocument    = true
	withoutSignedDocument = false
)

// listContracts handles GET /v1/contracts. It lists contracts, sorted by id.
func (s *service) listContracts(c *call) (*response, error) {
	after := c.query.Text("after", signed.CheckContractName)
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	readable := func(x accounts.ContractStatus) bool {
		return v.MayRead(c.principal, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: x.Key()})
	}
	keyOf := func(x accounts.ContractStatus) string { return x.Key() }
	found := fetchMatching(after, limit, v.Contracts, keyOf, readable)
	shortfalls := shortfallsOf(v, c.principal, found)
	toAPI := func(x accounts.ContractStatus) apiv1.Contract {
		out := convert.Contract(v, x, withoutSignedDocument)
		out.Shortfalls = shortfalls[x.Key()]
		return out
	}
	var page apiv1.ContractList
	page.Contracts, page.Next = buildPage(found, limit, toAPI, func(x apiv1.Contract) string { return x.ID })
	return okResponse(page), nil
}

// lookUpContract looks up the contract named in the path.
func (s *service) lookUpContract(c *call) (*fsm.View, accounts.ContractStatus, error) {
	id := c.PathValue("id")
	v, err := s.readView(c)
	if err != nil {
		return nil, accounts.ContractStatus{}, err
	}
	contract, found := v.Contract(id)
	if !found {
		return nil, contract, contractNotFound(id)
	}
	return v, contract, nil
}

// getContract handles GET /v1/contracts/{id}. It returns a contract.
func (s *service) getContract(c *call) (*response, error) {
	v, contract, err := s.lookUpContract(c)
	if err != nil {
		return nil, err
	}
	out := convert.Contract(v, contract, withSignedDocument)
	out.CustomerDiffersFrom = similarContractsOfOtherCustomers(v, c.principal, contract.Contract)
	return okResponse(out), nil
}

// staleRevisionProblem is the error for a revision of a contract that arrived after a higher one, and so doesn't take
// effect (rule C3).
func staleRevisionProblem(v *fsm.View, status *fsmpb.ContractStatus, revision uint64) error {
	current := status.Revision
	if stored := v.ContractNamed(status.Id); stored != nil {
		current = v.HighestRevisionNumber(stored)
	}
	stale := refusals.New(refusals.RevisionStale, "contract", status.Id, "revision", revision, "current", current)
	return problems.FromRefusal(stale)
}

// putContract handles POST /v1/contracts. It imports a signed contract, or a new revision of one.
func (s *service) putContract(c *call) (*response, error) {
	document := c.form.Document("document", signed.ContractKinds()...)
	binding := c.form.AttachedDocument("document", signed.BindingKind)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v, err := s.localView(c)
	if err != nil {
		return nil, err
	}
	command := &fsmpb.PutContract{
		Document:        document,
		Binding:         binding,
		Waits:           true, // a revision that starts later leaves the current one in force until then
		ReplacesRevoked: true, // any valid revision may replace one whose key is revoked
		Rules:           contracts.RulesForContract(document),
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: command}}
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, s.withUnknownKeyAdvice(err)
	}
	result := outcome.GetContract()
	v = s.viewAfterContractImport(c, v, body, outcome.Index)
	// The response describes the revision that was sent, which may not be in force yet, so build it from the document.
	accepted, err := v.PreviewContract(document, binding, s.Node.Wall().UnixMilli())
	if err != nil {
		return nil, fmt.Errorf("the contract accepted at index %d: %w", outcome.Index, err)
	}
	if result.Revision != accepted.Doc.Revision {
		// The command succeeds even for an outdated revision, because the cluster records that revision's dates.
		return nil, staleRevisionProblem(v, result, accepted.Doc.Revision)
	}
	status := s.importedContractStatus(v, accepted, result)
	out := convert.Contract(v, status, withSignedDocument)
	out.Dropped = result.Dropped          // the revisions that this one has cancelled
	out.Losses = s.previewLosses(c, body) // the seats that pools would lose
	out.CustomerDiffersFrom = similarContractsOfOtherCustomers(v, c.principal, status.Contract)
	if c.dryRun && hasRight(c.principal, roles.MayList) {
		out.MustRemove = unlicensedUsers(v, status.Contract) // how many active users would be left without a license
	}
	return okResponse(out), nil
}

// viewAfterContractImport returns a view that includes the import at the given log index, so that vendor keys and
// product use are up to date. If there is no such view, it falls back to v.
func (s *service) viewAfterContractImport(c *call, v *fsm.View, body *fsmpb.Body, index uint64) *fsm.View {
	if updatedView, err := s.viewAt(c.ctx, index); err == nil {
		v = updatedView
	}
	dryRunCommand, err := fsm.NewCommand(c.actor, c.requestID, body)
	if err != nil || !c.dryRun {
		return v
	}
	// A dry run changes nothing, so apply the command to a copy of the state. The response then shows how
	// pools with several contracts would redistribute their seats.
	return v.After(dryRunCommand, body, s.Node.Wall().UnixMilli())
}

// importedContractStatus combines an accepted contract with the result of its import.
func (s *service) importedContractStatus(
	v *fsm.View, accepted *contracts.Contract, result *fsmpb.ContractStatus,
) accounts.ContractStatus {
	if stored, found := v.Contract(accepted.Key()); found && stored.Document == accepted.Document {
		// Prefer the stored contract: it may have a binding from an earlier import, which this request lacks.
		accepted = stored.Contract
	}
	startsLater := accepted.Doc.Start.After(s.Node.Wall())
	status := accounts.ContractStatus{
		Contract:   accepted,
		NotStarted: startsLater,
		Allocated:  base.QuantitiesFromProto(result.Allocated),
		Ended:      result.Ended,
	}
	if stored, found := v.Contract(accepted.Key()); found && stored.UserGrant != nil {
		// A new revision can resize the allocations of the contract's instances. The outcome has the allocations
		// from before that step, so use the stored ones.
		status.Allocated = stored.Allocated
	}
	return status
}

func contractNotFound(id string) error {
	fact := &fsmpb.Fact{Name: "contract", Value: &fsmpb.Fact_Text{Text: id}}
	return problems.FromRefusal(&fsmpb.Refusal{Code: string(refusals.ContractNotFound), Facts: []*fsmpb.Fact{fact}})
}
