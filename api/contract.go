package api

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/customers"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A contract may come with a binding, a second signed document that ties it to one cluster.

func (s *service) listContracts(c *call) (any, error) {
	after := c.query.Text("after", signed.CheckContractName)
	limit := c.query.PageSize()
	product := c.query.Name("product")
	attention := c.query.Bool("attention")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	var found []accounts.ContractStatus
	s.withRoutineCustomers(c, v, attention, func(known customers.Current) {
		known.AscendContracts(v, after, func(x *contracts.Contract) bool {
			_, hasProduct := x.Doc.Products[product]
			if x.SharedResources == nil && (hasProduct || product == "") &&
				v.MayRead(c.principal, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: x.Key()}) {
				status, _ := v.Contract(x.Key())
				found = append(found, status)
			}
			return len(found) <= limit && c.ctx.Err() == nil
		})
	})

	var page apiv1.ContractList
	page.Contracts, page.Next, err = buildPage(c.ctx, found, limit, convert.ContractsIn(v, c.principal, found),
		func(x apiv1.Contract) string { return x.ID })
	for i, x := range page.Contracts {
		page.Contracts[i] = s.withBalances(v, x)
		page.Contracts[i].Orders = nil
	}
	return page, err
}

func (s *service) getContract(c *call, v *fsm.View) (any, error) {
	contract, found := v.Contract(c.PathValue("id"))
	if !found {
		return nil, contractNotFound(c.PathValue("id"))
	}
	out := s.withBalances(v, convert.ContractWithDocument(v, contract))
	out.SoldTo = convert.SoldTo(v, c.principal, contract.Key())
	out.CustomerDiffersFrom = similarContractsOfOtherCustomers(v, c.principal, contract.Contract)
	return out, nil
}

func readContractCommand(f *request.Form) *fsmpb.PutContract {
	return &fsmpb.PutContract{
		Document:        f.Document("document", signed.ContractKinds()...),
		Binding:         f.Binding("document"),
		Waits:           true, // a revision that starts later leaves the current one in force until then
		ReplacesRevoked: true, // any valid revision may replace one whose key is revoked
	}
}

func (s *service) putContract(c *call) (any, error) {
	command := readContractCommand(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	before, err := s.localView(c)
	if err != nil {
		return nil, err
	}
	command.Rules = contracts.RulesForContract(command.Document)
	if err := s.meanCustomerOfDocument(c, before, command); err != nil {
		return nil, err
	}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, withUnknownKeyAdvice(err)
	}
	result := outcome.GetContract()
	v := s.viewWithChange(c, command, outcome)
	// The response describes the revision that was sent, which may not be in force yet, so build it from the document.
	accepted, err := v.PreviewContract(command.Document, command.Binding, s.nowMs())
	if err != nil {
		return nil, fmt.Errorf("the contract accepted at index %d: %w", outcome.Index, err)
	}
	if result.Revision != accepted.Doc.Revision {
		// A higher revision came first. The command still succeeds, because the cluster records the dates (rule C3).
		current := result.Revision
		if stored := v.ContractNamed(result.Id); stored != nil {
			current = v.HighestRevisionNumber(stored)
		}
		return nil, problems.FromRefusal(refusals.New(refusals.RevisionStale,
			"contract", result.Id, "revision", accepted.Doc.Revision, "current", current))
	}
	status := s.importedContractStatus(v, accepted, result)
	out := s.withBalances(v, convert.ContractWithDocument(v, status))
	out.SoldTo = convert.SoldTo(v, c.principal, status.Key())
	out.Dropped = result.Dropped             // the revisions that this one has cancelled
	out.Losses = s.previewLosses(c, command) // the seats that pools would lose
	out.CustomerDiffersFrom = similarContractsOfOtherCustomers(v, c.principal, status.Contract)
	if hasRight(c.principal, roles.MayList) {
		out.UserWarnings = convert.UrgentUserWarnings(v, status.Contract, true)
		if c.dryRun {
			out.MustRemove = unlicensedUsers(v, status.Contract)
		}
	}
	shortfalls := convert.Shortfalls(v, c.principal, []accounts.ContractStatus{status})[status.Key()]
	name := v.ContractNames(c.principal)(status.Key())
	out.Warnings = warnings.Shortfalls(name, shortfalls)
	if shortfalls != nil {
		out.Warnings = append(out.Warnings, warnings.FullPool(v, c.principal, v.ContractNamed(status.Key()), name)...)
	}
	out.Warnings = append(out.Warnings, warnings.GapsInContract(v, c.principal, status.Contract)...)
	out.Warnings = append(out.Warnings, warnings.Unbound(status.Contract)...)
	out.Warnings = append(out.Warnings, warnings.OtherSigner(before, status.Contract, out.SoldTo != "")...)
	return out, nil
}

// meanCustomerOfDocument is meanCustomer for a document that has yet to be verified, and may have been erased.
func (s *service) meanCustomerOfDocument(c *call, v *fsm.View, command *fsmpb.PutContract) error {
	if !v.HostsCustomers() {
		return nil
	}
	v = s.latestView(c) // the customer may just have been added through another node
	contract, err := v.PreviewContract(command.Document, command.Binding, s.nowMs())
	if err != nil {
		return nil //nolint:nilerr // the state machine says what is wrong with the document
	}
	if isErasedOrder(v, contract, new(fsmpb.Order)) {
		return invalidFieldProblem("document", "Have it signed with a higher revision, or with another id.",
			"This revision of contract %s was erased with its customer.", contract.Doc.ID)
	}
	return s.meanCustomer(c, v, contract, command)
}

func (s *service) importedContractStatus(
	v *fsm.View, accepted *contracts.Contract, result *fsmpb.ContractStatus,
) accounts.ContractStatus {
	stored, found := v.Contract(accepted.Key())
	if found && stored.Document == accepted.Document {
		// Prefer the stored contract: it may have a binding from an earlier import, which this request lacks.
		accepted = stored.Contract
	}
	status := accounts.ContractStatus{
		Contract:   accepted,
		NotStarted: accepted.Doc.Start.After(s.Node.Wall()),
		Allocated:  base.QuantitiesFromProto(result.Allocated),
		Ended:      result.Ended,
	}
	if found && stored.UserGrant != nil {
		// The outcome has the allocations from before a new revision resized them.
		status.Allocated = stored.Allocated
	}
	return status
}

func contractNotFound(id string) error {
	return problems.FromRefusal(refusals.New(refusals.ContractNotFound, "contract", id))
}

// This part translates between the names by which callers know contracts and the keys under which the state keeps them
// (rule V2). Two vendors may use the same contract id, so the contract that a caller names "c-17" may have the key
// "VENDOR:c-17". Names in a request are resolved to keys before a handler sees them, and withContractNames turns the
// keys in the response back into names. A cluster without vendor records has only one vendor, and needs no prefixes.

// latestView returns a view of the state that is as up to date as the request demands. If that fails, it returns the
// node's local view. The handler's own read or write will then report the error.
func (s *service) latestView(c *call) *fsm.View {
	if c.pinnedView != nil {
		return c.pinnedView
	}
	if v, _, err := s.Node.Read(c.ctx, c.consistency); err == nil {
		return v
	}
	return s.Node.View()
}

func (s *service) contractKey(c *call, name string) (string, error) {
	if signed.CheckContractName("contract", name) != nil {
		return name, nil //nolint:nilerr // the handler says what is wrong with it
	}
	v := s.Node.View()
	if _, found := v.Contract(name); !found || v.HasVendorRecords() {
		// This node may be behind. The contract, or another vendor's with the same id, may just have been loaded.
		v = s.latestView(c)
	}
	key, refusal := v.ContractKey(c.principal, name)
	if refusal != nil {
		return "", problems.FromRefusal(refusal)
	}
	return key, nil
}

// resolveContractInURL replaces the contract's name in the path or the query with its key.
func (s *service) resolveContractInURL(c *call, rt *route) error {
	if strings.HasPrefix(rt.path, "/v1/contracts/{id}") {
		key, err := s.contractKey(c, c.PathValue("id"))
		c.SetPathValue("id", key)
		if c.scopeTarget != nil {
			c.scopeTarget.Contract = key // the caller's access will be checked against this contract
		}
		return err
	}
	if name := c.query.Values.Get("contract"); name != "" {
		key, err := s.contractKey(c, name)
		c.query.Values.Set("contract", key)
		return err
	}
	return nil
}

func (s *service) resolveContractsInCommand(c *call, body *fsmpb.Body) (err error) {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_CreateInstance:
		k.CreateInstance.Contract, err = s.contractKey(c, k.CreateInstance.Contract)
		return err
	case *fsmpb.Body_OpenLicenseRequest:
		k.OpenLicenseRequest.Contract, err = s.contractKey(c, k.OpenLicenseRequest.Contract)
		return err
	}
	for _, put := range request.PutPoolCommands(body) {
		if err := s.resolvePoolContracts(c, put); err != nil {
			return err
		}
	}
	return nil
}

// resolvePoolContracts resolves the contracts of a pool. It looks up an unqualified id among the contracts of the
// pool's vendor first, so that a pool file keeps working when another vendor uses the same id.
func (s *service) resolvePoolContracts(c *call, command *fsmpb.PutPool) (err error) {
	pool := command.Pool
	v := s.Node.View()
	if contracts.IsResourceContract(pool.Contract) {
		return nil // shared resources have no vendor's contract
	}
	currentContract := ""
	if current, refusal := v.FindPool(pool.Name); refusal == nil && !command.Create {
		currentContract = current.Contract
	}
	if pool.Contract, err = s.contractKeyOfSameVendor(c, currentContract, pool.Contract); err != nil {
		return err
	}
	for i, name := range pool.MoreContracts {
		if pool.MoreContracts[i], err = s.contractKeyOfSameVendor(c, pool.Contract, name); err != nil {
			return err
		}
	}
	return nil
}

// contractKeyOfSameVendor is like contractKey, but prefers the vendor of the contract whose key is sibling, unless that
// is empty. For example, with the sibling "V:a", the name "b" means "V:b" if that contract exists.
func (s *service) contractKeyOfSameVendor(c *call, sibling, name string) (string, error) {
	if v := s.Node.View(); sibling != "" && !strings.Contains(name, ":") {
		key := strings.TrimSuffix(sibling, contracts.ContractID(sibling)) + name
		if _, found := v.Contract(key); found {
			return key, nil
		}
	}
	return s.contractKey(c, name)
}

// withContractNames replaces the keys in a response with the names by which the caller knows the contracts.
func (s *service) withContractNames(c *call, body any) any {
	v := s.Node.View()
	if body == nil || !v.HasVendorRecords() {
		return body
	}
	nameOf := v.ContractNames(c.principal)
	editKey := func(key *string) { *key = nameOf(*key) }
	editContract := func(x *apiv1.Contract) {
		x.ID = nameOf(x.ID)
		editEach(x.AddsUpWith, editKey)
		editEach(x.SeparateFrom, editKey)
		editEach(x.CustomerDiffersFrom, editKey)
	}
	editInstance := func(x *apiv1.Instance) { x.Contract = nameOf(x.Contract) }
	editRequest := func(x *apiv1.LicenseRequest) { x.Contract = nameOf(x.Contract) }
	editPool := func(x *apiv1.Pool) {
		x.Definition.Contract = nameOf(x.Definition.Contract)
		editEach(x.Definition.MoreContracts, editKey)
		if x.Shrinks != nil {
			editKey(&x.Shrinks.Contract) // Supply points to the same struct
		}
		if x.Supply != nil {
			editEach(x.Supply.Contracts, func(y *apiv1.PoolContract) { y.Contract = nameOf(y.Contract) })
		}
	}
	editQuota := func(x *apiv1.Share) { x.Contract = nameOf(x.Contract) }
	editCustomer := func(x *apiv1.Customer) {
		x.Contract = nameOf(x.Contract)
		if x.Details != nil {
			editEach(x.Details.Contracts, editContract)
		}
	}
	// Only the call that matches the body's type has an effect.
	editBody(&body, editContract)
	editBody(&body, editInstance)
	editBody(&body, editRequest)
	editBody(&body, editPool)
	editBody(&body, editQuota)
	editBody(&body, func(x *apiv1.Found) { editEach(x.Contracts, editKey) })
	editBody(&body, func(x *apiv1.ContractList) { editEach(x.Contracts, editContract) })
	editBody(&body, func(x *apiv1.InstanceList) { editEach(x.Instances, editInstance) })
	editBody(&body, func(x *apiv1.LicenseRequestList) { editEach(x.Requests, editRequest) })
	editBody(&body, func(x *apiv1.PoolList) { editEach(x.Pools, editPool) })
	editBody(&body, func(x *apiv1.PoolChange) { editPool(&x.Pool) })
	editBody(&body, func(x *apiv1.PoolBatchResult) {
		editEach(x.Pools, func(change *apiv1.PoolChange) { editPool(&change.Pool) })
	})
	editBody(&body, func(x *apiv1.CustomerSetup) {
		x.Contract = nameOf(x.Contract)
		editEach(x.Pools, editPool)
		if x.InForce != nil {
			editContract(x.InForce)
		}
	})
	editBody(&body, func(x *apiv1.CustomerContracts) { editEach(x.Contracts, editContract) })
	editBody(&body, editCustomer)
	editBody(&body, func(x *apiv1.CustomerList) { editEach(x.Customers, editCustomer) })
	editBody(&body, func(x *apiv1.ShareList) { editEach(x.Shares, editQuota) })
	editBody(&body, func(x *apiv1.ContractUsage) { x.Contract = nameOf(x.Contract) })
	editBody(&body, func(x *apiv1.Responsible) { x.Contract = nameOf(x.Contract) })
	editBody(&body, func(x *apiv1.NoticeList) {
		editEach(x.Notices, func(n *apiv1.Notice) { n.Contract = nameOf(n.Contract) })
	})
	return body
}

// editBody changes a response's body if it has the type T.
func editBody[T any](body *any, change func(*T)) {
	if _, ok := (*body).(T); !ok {
		return
	}
	// edited escapes to the heap, so it is declared only once the type is known to match.
	edited := (*body).(T)
	change(&edited)
	*body = edited
}

func editEach[T any](list []T, change func(*T)) {
	for i := range list {
		change(&list[i])
	}
}

// unlicensedUsers returns how many of today's active users have no license once a loaded revision starts (rule C4).
func unlicensedUsers(v *fsm.View, revision *contracts.Contract) map[string]uint64 {
	group := v.GroupOf(revision.Key()) // the contracts whose named users add up
	granted := group.UsersAt(max(revision.StartMs(), v.Now.WallMs))
	// When the last contract ends, the instances stop, and removing users doesn't help.
	if len(granted) == 0 && revision.HasEnded(v.Now) {
		return nil
	}
	var active base.Quantities
	for _, key := range group.Keys() {
		active = active.Plus(v.ActiveAccounts(key))
	}
	return active.ExcessOver(granted).Map()
}

// similarContractsOfOtherCustomers helps to find a misspelled customer name. For a contract without instances, it
// returns the contracts for the same vendor and application that name another customer (rule I8). It ignores
// hosted customers, who must not learn of each other (rule M1).
func similarContractsOfOtherCustomers(v *fsm.View, p roles.Principal, contract *contracts.Contract) (keys []string) {
	hasInstances := func(x *contracts.Contract) bool { return len(v.InstancesInGroupOf(x.Key(), 0, 1)) > 0 }
	hosted := p.Scope.Customer != "" || v.IsHosted(contract.Customer())
	if contract.Doc.Application == "" || hosted || hasInstances(contract) {
		return nil
	}
	v.AscendContracts("", func(other *contracts.Contract) bool {
		sameApplication := other.Vendor == contract.Vendor && other.Doc.Application == contract.Doc.Application
		sameCustomer := other.Key() == contract.Key() || other.Customer() == contract.Customer()
		if !sameApplication || sameCustomer || v.IsHosted(other.Customer()) {
			return true
		}
		readable := v.MayRead(p, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: other.Key()})
		if readable && (!other.HasEnded(v.Now) || hasInstances(other)) {
			keys = append(keys, other.Key())
		}
		return true
	})
	return keys
}

// This part serves site quotas (shares, in the API), which limit how much of a contract one site may use.

func (s *service) listShares(c *call, v *fsm.View) (any, error) {
	contract, found := v.Contract(c.PathValue("id"))
	if !found {
		return nil, contractNotFound(c.PathValue("id"))
	}
	list := apiv1.ShareList{Shares: []apiv1.Share{}}
	for _, x := range v.SiteQuotasOfContract(contract.Key()) {
		if v.Covers(c.principal, x.Site, contract.Key()) {
			list.Shares = append(list.Shares, convert.SiteQuota(v, x))
		}
	}
	return list, nil
}

func (s *service) putShare(c *call) (any, error) {
	share := &fsmpb.ShareRecord{Areas: c.form.Quantities("areas", 0), Products: c.form.Quantities("products", 0)}
	return s.runSiteQuotaCommand(c, &fsmpb.PutShare{Share: share})
}

func (s *service) removeShare(c *call) (any, error) {
	return s.runSiteQuotaCommand(c, &fsmpb.PutShare{Share: new(fsmpb.ShareRecord), Remove: true})
}

func (s *service) runSiteQuotaCommand(c *call, command *fsmpb.PutShare) (any, error) {
	command.Share.Contract = c.PathValue("id")
	command.Share.Site = c.PathValue("site")
	if err := signed.CheckName("site", command.Share.Site); err != nil {
		c.form.Rejectf("site", "%s", request.ClipError(err))
	}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	out := convert.SiteQuota(s.viewAfter(c, outcome), contracts.SiteQuotaFromProto(outcome.GetShare()))
	if command.Remove {
		out.Contract = command.Share.Contract
		out.Site = command.Share.Site
		out.Revision = store.AbsentRevision
	} else {
		out.Warnings = warnings.AfterPutQuota(out)
	}
	return out, nil
}
