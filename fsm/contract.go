package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A vendor changes a contract by signing a new, numbered revision of it. Suppose that revision 1 is in force, and
// revision 3 arrives, a renewal for next January. Revision 3 is pending until then. If revision 2 arrives afterwards,
// it was overtaken. The contract's backlog records the loaded revisions and when they arrived, so that licet can replay
// them as if 2 had come just before 3.
//
//	present    the revision in force before the command, or nil for a new contract
//	next       the revision that arrives
//	prior      the stored revision that next follows or repeats, which may be a pending one

// putContract imports a contract or its next revision (rules C2, C3, C4). The result describes next as it was stored,
// and the audit trail gets its difference from prior.
func (s *State) putContract(o *fsmpb.Outcome, cmd *fsmpb.PutContract, next *contracts.Contract) {
	present, exists := s.ContractTable.Get(next.Key())
	prior, refusal := s.checkNewRevision(present, next, cmd.ReplacesRevoked)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	backlog := s.BacklogWith(present, next) // a copy, which is stored only on success
	if exists && s.RepeatsRevision(prior, next) {
		// Importing the same revision again changes nothing.
		o.Result = s.accounts().ContractResult(prior)
		return
	}
	mayBePending := cmd.Waits && exists // the API sets Waits, so that a revision waits for its start date
	resultRevision := next              // the revision that the result describes
	var dropped []uint64                // the numbers of the revisions that next cancels
	switch {
	case s.IsOvertaken(present, next), mayBePending && s.HasRule(rules.RenewalsSurviveRevisions):
		// The normal case for an existing contract: next takes effect now, or joins the pending revisions.
		dropped, o.Refusal = s.scheduleRevision(present, next, backlog)
		if o.Refusal != nil {
			return
		}
		inForce := s.ContractNamed(next.Key())
		// If next was overtaken, a higher revision may already have replaced it.
		resultRevision = cmp.Or(inForce.RevisionWithDocument(next.Document), inForce)
	case mayBePending && s.CanWaitForStart(present, next, s.Now):
		// Only old log entries get here. Their rules keep a single pending revision.
		s.contracts().SetNextRevision(present, next)
	default:
		// The contract is new, or the revision doesn't wait.
		s.replaceContract(present, next)
	}
	s.contracts().SetBacklog(next.Key(), backlog)
	s.contracts().RecordShop(present, next, cmd.Shop)
	if exists && s.seats().Recorder.Outcome != nil {
		o.Before, o.After = store.Difference(prior.Version(), resultRevision.Version())
	}
	o.Result = s.accounts().ContractResult(resultRevision)
	o.GetContract().Dropped = dropped
}

// checkNewRevision checks the signer, the number and the customer of next, and returns the stored revision that next
// follows or repeats. With replacesRevoked, any number may follow a revision whose signing key has been revoked.
func (s *State) checkNewRevision(
	present, next *contracts.Contract, replacesRevoked bool,
) (*contracts.Contract, *fsmpb.Refusal) {
	if s.SignerRevoked(next) {
		return nil, refusals.New(refusals.VendorKeyRevoked, "key", next.Signer)
	}
	refusal := cmp.Or(
		s.VendorRemovedRefusal(next.Vendor),
		contracts.IDLengthRefusal(next),
		contracts.KeyLimitRefusal(s.VendorKeysOf(next.Vendor), next),
	)
	if refusal != nil {
		return nil, refusal
	}
	prior, refusal := s.checkRevisionOrder(present, next, replacesRevoked)
	if refusal != nil {
		return nil, refusal
	}
	// A revision for another customer would hand them the contract's pools, people and history (rule M2).
	if present != nil && s.tokens().SeparatesCustomers(present.Customer(), s.CustomerFor(next)) {
		return nil, refusals.New(refusals.CustomerDiffers, "what", "Contract "+next.Key())
	}
	for _, p := range s.ContractPools(next.Key()) {
		if err := s.CheckPoolLimits(p.Pool, next); err != nil && s.HasRule(rules.LimitsFitLargeCustomers) {
			return nil, refusals.BadInput(err)
		}
	}
	return prior, nil
}

// checkRevisionOrder is the part of checkNewRevision that checks whether next may follow the stored revisions.
func (s *State) checkRevisionOrder(
	present, next *contracts.Contract, replacesRevoked bool,
) (prior *contracts.Contract, refusal *fsmpb.Refusal) {
	if s.IsOvertaken(present, next) {
		// The revision has only arrived late, so its low number is acceptable.
		return present, s.CheckOvertaken(present, next)
	}
	prior, refusal = s.PriorRevision(present, next)
	if refusal == nil {
		refusal = s.CheckRevision(prior, next, replacesRevoked)
	}
	if refusal.GetCode() == string(refusals.RevisionStale) && s.HasRule(rules.RevisionsMayArriveLate) {
		// A vendor's online shop treats revision_stale as success. That would lose a purchase if the cluster has never
		// seen next, and next grants something that present doesn't. LowerRevisionRefusal then reports a conflict.
		return prior, s.LowerRevisionRefusal(present, next)
	}
	return prior, refusal
}

// ContractKey returns the key (base.ContractKey) of the contract that a principal means by ID or VENDOR:ID (rule V2).
// It refuses a bare id that several vendors use. A name that matches no contract is returned unchanged.
func (v *View) ContractKey(p roles.Principal, name string) (string, *fsmpb.Refusal) {
	if vendor, id, qualified := strings.Cut(name, ":"); qualified {
		if row, ok := v.FindVendor(vendor); ok {
			return base.ContractKey(row.ID, id), nil
		}
		return name, nil
	}
	if vendor, ok := v.soleVendor(p); ok {
		return base.ContractKey(vendor, name), nil
	}
	vendors := v.VendorsWithContract(p, name)
	if len(vendors) == 0 && p.Scope.Customer == "" {
		// The last signed usage report of a contract is often fetched after its vendor has been removed.
		for _, vendor := range v.AllVendors() {
			if _, ok := v.ShelfTable.Get(base.ContractKey(vendor.ID, name)); ok {
				vendors = append(vendors, vendor)
			}
		}
	}
	switch len(vendors) {
	case 0:
		return name, nil
	case 1:
		return base.ContractKey(vendors[0].ID, name), nil
	}
	choices := lists.Map(vendors, func(row *contracts.VendorRow) string { return row.Name + ":" + name })
	return "", refusals.New(refusals.ContractAmbiguous, "contract", name, "choices", strings.Join(choices, ", "))
}

// ContractNames returns the reverse of ContractKey: a function that gives the name by which a principal knows a
// contract. A principal who deals with only one vendor sees bare ids. Everybody else sees VENDOR:ID, except that the
// first vendor's contracts keep their bare ids as long as those are unambiguous.
func (v *View) ContractNames(p roles.Principal) func(key string) string {
	if _, ok := v.soleVendor(p); ok {
		return contracts.ContractID
	}
	// Cache the names, because many rows of a list have the same contract.
	names := map[string]string{}
	return func(key string) string {
		if key == "" || contracts.VendorOf(key) != "" {
			return key // only the first vendor's keys lack a vendor, and so can be ambiguous
		}
		if _, ok := names[key]; !ok {
			names[key] = v.nameOfFirstVendorContract(p, key)
		}
		return names[key]
	}
}

// nameOfFirstVendorContract returns the contract's bare id if ContractKey resolves it to this contract, and otherwise
// VENDOR:ID. If that is too long, VENDOR is the short alias that always names the first vendor.
func (v *View) nameOfFirstVendorContract(p roles.Principal, id string) string {
	name := id
	if resolved, _ := v.ContractKey(p, id); resolved != id {
		name = v.VendorName("") + ":" + id
	}
	if len(name) > signed.MaxName {
		name = contracts.FirstVendor + ":" + id
	}
	return name
}

// soleVendor returns the only vendor that a principal deals with, if it is a vendor or is limited to one instance.
func (v *View) soleVendor(p roles.Principal) (id string, ok bool) {
	if p.Role == roles.Vendor {
		// A scope that names no vendor stands for the first vendor.
		id, _ = v.VendorIDByName(cmp.Or(p.Scope.Vendor, contracts.FirstVendor))
		return id, true
	}
	if i, ok := v.InstanceTable.Get(p.Scope.Instance); ok {
		return contracts.VendorOf(i.Contract), true
	}
	return "", false
}

// replaceContract puts next into force in place of old, which is nil for a new contract. next is a new revision, or the
// same revision with a new signature.
//
// Say that revision 2 raises 10 seats to 15. The vendor's document says nothing of what has happened in this cluster,
// so next first inherits that from old. Then next is stored. Only after that can the pools see the 5 new seats, and
// offer them to tickets.
func (s *State) replaceContract(old, next *contracts.Contract) {
	next.InheritTrial(old, s.Now.WallMs) // a revision doesn't restart a running trial
	if len(next.Doc.Extra) > 0 {
		next.ApplyExtraSeats(s.Now.WallMs) // counts the temporary seats that are valid now
	}
	s.contracts().AssignCustomer(old, next)
	contracts.InheritGroup(old, next) // its named users still add up with those of the same contracts
	if old != nil {
		s.carryOverContractHistory(old, next)
		s.contracts().IndexContract(store.Remove, old) // drops old's index entries and deadlines
	}
	next.Ended = s.Now.WallMs >= next.EndsMs()
	if old != nil && old.HasEnded(s.Now) && !next.Ended {
		// End the leases and tickets that are left in ended pools, or next would make them valid again (rule K2).
		for _, p := range s.ContractPools(next.Key()) {
			if s.PoolHasEnded(p) {
				s.seats().DrainFully(p, new(fsmpb.PoolChanged))
			}
		}
	}
	s.contracts().SetContract(next)
	s.seats().RematchForNewCustomer(old, next) // group names in the pools' rules refer to the customer's groups
	s.applyContractToPools(next)
	pooling.MarkRevision(s.seats(), old, next) // notes the products that the revision adds, which may need pools
	s.accounts().AnswerLicenseRequests(next)   // closes the requests for more licenses that it answers
}

// carryOverContractHistory records what must be remembered of the revision old when next replaces it.
func (s *State) carryOverContractHistory(old, next *contracts.Contract) {
	s.contracts().RememberHighestRevision(old, next) // so that an outdated document can't be loaded again
	s.rememberFormerRevision(old, next)              // so that setting the clock back can undo a renewal
	s.contracts().RememberPast(old, next)            // so that a purchase doesn't change last month's costs
	s.contracts().NoteReductions(old, next)          // to tell which seats were borrowed before a reduction
	s.contracts().NoteUnchangedValues(old, next)     // so that a renewal doesn't undo another contract's upgrade
	s.usage().FreezePastOverdrafts(old, next)        // a past use of 12 seats stays 2 too many, although next has 15
	s.leases().ForgetTrialMoves(old, next)           // so that a purchase starts with all its moves
	next.Backlog = old.Backlog                       // so that the revisions can be scheduled again
	next.DateChanges = old.DateChanges
	// New dates make the contract's license keys outdated. That doesn't apply to a contract that shares its named
	// users with a group of contracts (UserGrant), because its keys have the group's dates.
	datesChanged := !next.Doc.Expiry.Equal(old.Doc.Expiry) || next.Doc.GraceDays != old.Doc.GraceDays
	if datesChanged && next.UserGrant == nil {
		next.DateChanges++
	}
}

// applyContractToPools marks a changed contract's ended pools, drops impossible tickets, and offers any new seats.
func (s *State) applyContractToPools(c *contracts.Contract) {
	for _, p := range s.ContractPools(c.Key()) {
		s.restock(p, true)
	}
	s.seats().MarkContractsChanged(c.Key())
	s.seats().WakeContracts(c.Key())
}

// scheduleRevision puts arrived into force, or among the pending revisions (rule C3). It returns the numbers of the
// renewals that arrived cancels. backlog includes arrived.
//
// The revisions form a list, linked through Next. present is the first of the list so far, and head is the first
// afterwards. If present is revision 1, then a revision 2 for next year leaves it in force, and one with more seats
// today replaces it.
func (s *State) scheduleRevision(
	present, arrived *contracts.Contract, backlog *fsmpb.Backlog,
) (dropped []uint64, refusal *fsmpb.Refusal) {
	head, presentStays := s.Schedule(present, arrived, s.Now)
	if s.IsOvertaken(present, arrived) {
		head, refusal = s.contracts().ReplayBacklog(present, arrived, backlog)
		if refusal != nil {
			return nil, refusal
		}
		presentStays = head.Document == present.Document
	}
	if len(head.PendingDocuments()) > contracts.MaxWaiting {
		return nil, refusals.BadInput(fmt.Errorf("contract %s has reached its limit of %d pending revisions; "+
			"apply this one after the first of them has started", arrived.Key(), contracts.MaxWaiting))
	}
	// head may cancel the pending renewals, and also a renewal that has started, if head is for the term before it.
	renewals := present.PendingRevisions()
	if arrived.Doc.Sale != nil {
		renewals = present.PendingDocuments() // a sale has all the periods that are still paid for
	}
	if s.HasRule(rules.RevisionsMayArriveLate) && arrived.Doc.Sale == nil && head.ExpiresBeforeRenewal(present, s.Now) {
		renewals = slices.Insert(renewals, 0, present)
	}
	if presentStays {
		s.contracts().SetNextRevision(present, head.Next)
		return cancelledRenewals(renewals, head.Next, arrived), nil
	}
	now := s.Now.WallMs
	if s.HasRule(rules.RevisionsMayArriveLate) && present.StartMs() <= now && now < head.StartMs() {
		// The contract has no seats until head starts. Suppose that the vendor refunds this year, and then sells next
		// year. present is still running if the refund arrived out of order, or no Expire command has applied it yet.
		present = s.endContractNow(present)
	}
	s.replaceContract(present, head)
	return cancelledRenewals(renewals, head, arrived), nil
}

// cancelledRenewals returns the numbers of the renewals that are missing from kept, a linked list of revisions. A
// renewal with the same number as arrived doesn't count, because arrived takes its place.
func cancelledRenewals(renewals []*contracts.Contract, kept, arrived *contracts.Contract) (numbers []uint64) {
	for _, renewal := range renewals {
		if renewal.Doc.Revision != arrived.Doc.Revision && kept.RevisionWithDocument(renewal.Document) == nil {
			numbers = append(numbers, renewal.Doc.Revision)
		}
	}
	return slices.Compact(numbers) // the periods of a sale have one number
}

// endContractNow ends a contract that is about to be replaced, and returns the ended contract. Its leases move to other
// contracts or end. replaceContract later drains the pools that have no other contract.
func (s *State) endContractNow(c *contracts.Contract) *contracts.Contract {
	if !c.HasEnded(s.Now) {
		c = store.Edit(c)
		c.Doc = store.Edit(c.Doc)
		c.Doc.Expiry = s.Now.Wall()
		c.Doc.GraceDays = 0
		c.Next = nil
		s.contracts().SetContract(c)
	}
	// Do what an Expire command does at the end of a contract. Its result is not needed.
	discarded := new(fsmpb.Expired)
	s.applyDeadline(base.Deadline{Kind: base.ContractEnds, Name: c.Key()}, discarded)
	for _, p := range s.ContractPools(c.Key()) {
		if !s.PoolHasEnded(p) {
			s.seats().SettleStock(p, discarded)
		}
	}
	return s.ContractNamed(c.Key())
}

// putSiteQuota sets or removes a site's quota, which limits how many of a contract's named users (by area) and seats
// (by product) the site can have. A site that is already above its new quota keeps what it has, but can't grow. The
// stored formats call a quota a share.
func (s *State) putSiteQuota(cmd *fsmpb.PutShare) (fsmpb.Result, *fsmpb.Refusal) {
	areas, areasErr := base.ParseAreas("areas", cmd.Share.GetAreas())
	products, productsErr := base.ParseAreas("products", cmd.Share.GetProducts())
	quota := &contracts.SiteQuota{
		Contract: cmd.Share.GetContract(),
		Site:     cmd.Share.GetSite(),
		Areas:    areas,
		Products: products,
	}
	err := errors.Join(contracts.CheckVendorContract(quota.Contract), signed.CheckName("site", quota.Site), areasErr,
		productsErr)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	c, ok := s.ContractTable.Get(quota.Contract)
	if !ok {
		return nil, refusals.New(refusals.ContractNotFound, "contract", quota.Contract)
	}
	if cmd.Remove {
		s.accounts().MarkGroupForReview(quota.Contract)
		s.DeleteRow(&s.SiteQuotaTable, store.NameKey(quota.Contract, quota.Site))
		s.seats().RestockSite(quota)
		return nil, nil
	}
	if err := s.CheckSiteQuota(c, quota); err != nil {
		return nil, refusals.BadInput(err)
	}
	s.SetRow(&s.SiteQuotaTable, store.NameKey(quota.Contract, quota.Site), quota)
	s.seats().RestockSite(quota)
	return &fsmpb.Outcome_Share{Share: quota.Proto()}, nil
}

// An order is a contract that a vendor's shop loads for a hosted customer, with a request to put its seats into
// pools. Package pooling chooses and resizes the pools.
//
// A pool "follows" its contracts if it grows and shrinks with them automatically (rule P11). A command first marks the
// contracts and pools that it affects, in FollowMarks. pooling.Settle then updates the pools, and clears the marks.

func rulesForPutContract(cmd *fsmpb.PutContract) uint32 {
	if cmd.GetCustomer() != "" {
		return max(cmd.Rules, uint32(rules.BuyersAreOneCustomer))
	}
	if cmd.GetShop() != "" {
		return max(cmd.Rules, uint32(rules.ContractsKnowTheirShop))
	}
	if cmd.GetOrder().GetPreparedFrom() != 0 || len(cmd.GetOrder().GetPurchases()) > 0 {
		return max(cmd.Rules, uint32(rules.OrdersAddUp))
	}
	if len(cmd.GetOrder().GetReferences()) > 0 {
		return max(cmd.Rules, uint32(rules.OrdersHaveReferences))
	}
	if cmd.GetOrder() != nil {
		return max(cmd.Rules, uint32(rules.PoolsFollowContracts))
	}
	return cmd.GetRules()
}

// putContractOrOrder loads a contract. For an order it also puts the seats into pools, and changes nothing if either
// step fails (rule M11).
func (s *State) putContractOrOrder(o *fsmpb.Outcome, cmd *fsmpb.PutContract) {
	if cmd.Order != nil {
		if err := pooling.CheckOrder(cmd.Order); err != nil {
			o.Refusal = refusals.BadInput(err)
			return
		}
	}
	next, err := s.VerifyContract(cmd.Document, cmd.Binding)
	if err != nil {
		o.Refusal = contracts.RefuseDocument(refusals.DocumentInvalid, err)
		return
	}
	s.MeanCustomer(next, cmd.Customer)
	if cmd.Order == nil {
		s.putContract(o, cmd, next)
		return
	}

	o.Refusal = s.OvertakenOrderRefusal(next, cmd.Order)
	if o.Refusal != nil {
		return
	}
	isRepeat := s.ContractNamed(next.Key()).HasOrder(next, cmd.Order)

	// Try the order on a copy first, because the requested pool can only be checked after the contract is loaded.
	dryRun := s.View().Fork()
	dryRun.Command = s.Command
	o.Refusal = dryRun.placeOrder(new(fsmpb.Outcome), cmd, next)
	if o.Refusal == nil {
		o.Refusal = s.placeOrder(o, cmd, next)
	}
	if o.Refusal == nil && !isRepeat {
		s.contracts().RecordOrder(next.Key(), cmd.Order)
	}
}

// placeOrder loads an order's contract and updates the pools. It may have changed the state even if it fails, but
// leaves next as it is.
func (s *State) placeOrder(o *fsmpb.Outcome, cmd *fsmpb.PutContract, next *contracts.Contract) *fsmpb.Refusal {
	old := s.ContractNamed(next.Key()) // nil for a new contract
	if old != nil && old.HasRevision(next.Doc.Revision) && old.UsedByPool {
		// The shop has sent the order again. Leave the pools alone: administrators may have changed them since.
		s.putContract(o, cmd, store.Edit(next))
		return o.Refusal
	}
	// A pool starts to follow only if it has all seats of its contracts, so decide that before the contracts change.
	pooling.StartFollowing(s.seats(), s.CustomerFor(next))
	s.putContract(o, cmd, store.Edit(next))
	if o.Refusal != nil {
		return o.Refusal
	}
	pooling.ResumeSales(s.seats(), next.Key())
	pooling.MarkOrder(s.seats(), old, next, s.tokens().WithSeller(cmd.Order, old, next))
	return pooling.Settle(s.seats())
}

// resizeFollowingPools updates the pools for any marks that the current command has left.
func (s *State) resizeFollowingPools() {
	if len(s.seats().FollowMarks) > 0 {
		// Settle fails only if an order can't have its pool. placeOrder has settled any new order, so a failure here
		// concerns an earlier one, and must not fail this command. The health checks show what is missing.
		_ = pooling.Settle(s.seats())
	}
}

// removeVendor removes a vendor with its tokens, and moves its contracts to an archive, the shelf (rule V3). It scans
// all contracts and tokens, which is acceptable for such a rare command.
func (s *State) removeVendor(cmd *fsmpb.RemoveVendor) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.ActiveVendor(cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	ofAnotherVendor := func(c *contracts.Contract) bool { return c.Vendor != old.ID }
	vendorContracts := slices.DeleteFunc(s.ContractTable.Values(), ofAnotherVendor)
	if refusal := s.vendorInUseRefusal(old, vendorContracts); refusal != nil {
		return nil, refusal
	}
	vendor := store.Edit(old)
	vendor.RemovedMs = s.Now.WallMs
	status := s.VendorStatus(vendor)
	for _, c := range vendorContracts {
		s.dropContract(c)
		s.contracts().ShelveContract(c)
		status.Contracts++
	}
	for _, token := range s.TokenTable.Values() {
		if vendorID, ok := s.VendorOfPrincipal(token.Principal()); ok && vendorID == vendor.ID {
			s.tokens().RevokeUnchecked(token)
			status.Tokens++
		}
	}
	s.contracts().SetVendor(vendor)
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

// vendorInUseRefusal refuses to remove a vendor if one of its contracts still has a pool or an instance.
func (t *tables) vendorInUseRefusal(vendor *contracts.VendorRow, vendorContracts []*contracts.Contract) *fsmpb.Refusal {
	for _, c := range vendorContracts {
		name := vendor.Name + ":" + c.Doc.ID
		if pools := t.ContractPools(c.Key()); len(pools) > 0 {
			return refusals.New(refusals.VendorInUse,
				"vendor", vendor.Name, "contract", name, "what", "pool", "which", pools[0].Name)
		}
		instances := store.RowsOwned(t.InstanceTable, t.InstancesByContract, []string{c.Key()}, 0, 1)
		if len(instances) > 0 {
			return refusals.New(refusals.VendorInUse,
				"vendor", vendor.Name, "contract", name, "what", "instance", "which", instances[0].Serial)
		}
	}
	return nil
}

// dropContract deletes a contract without pools and instances, together with its license requests,
// quotas, contact address and the records of its notifications.
func (s *State) dropContract(c *contracts.Contract) {
	s.dropRequestsAndContact(c.Key())
	s.DeleteWithPrefix(&s.SiteQuotaTable, store.NameKey(c.Key(), ""))
	for _, kind := range []notices.NoticeKind{notices.ContractExpires, notices.GraceBegun, notices.ContractOver} {
		sent := &sentNotice{Kind: kind, Name: c.Key()}
		s.DeleteRow(&s.sentNotices, sent.key())
	}
	s.contracts().IndexContract(store.Remove, c)
	s.contracts().CountSeatDefinitions(store.Remove, c)
	s.DeleteRow(&s.ContractTable, c.Key())
}

func (s *State) dropRequestsAndContact(contract string) {
	open, closed := s.LicenseRequestsOf(contract)
	for _, r := range slices.Concat(open, closed) {
		s.accounts().DropLicenseRequest(r)
	}
	s.DeleteRow(&s.ContactTable, contract)
}
