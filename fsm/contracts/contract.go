package contracts

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Contract is one revision of a contract that the cluster has accepted. It is immutable once it is stored.
//
// A vendor changes or renews a contract by signing a revision with a higher number. A revision whose start date lies
// ahead is pending, and waits in Next. A contract "expires" on its expiry date, but "ends" only after its grace period.
type Contract struct {
	// Doc is the parsed contract and Document is its signed text. For a trial, Doc.Expiry is the end of the trial.
	Doc      *signed.Contract
	Document string
	// Period says which of a sale's periods Doc has, from 0 (rule M14).
	Period uint32
	// Vendor is the id of the contract's vendor. It is empty for the cluster's first vendor.
	Vendor string
	// CachedKey caches the result of Key, to save a concatenation in each checkout. It is empty for the first vendor.
	CachedKey string
	// SharedResources describes the company's shared resources, such as test rigs. Their contract has no signed
	// Document (rule V4). It is nil in a vendor's contract.
	SharedResources *fsmpb.OwnSeats
	// productNames has the keys of Doc.Products, sorted.
	productNames []string
	// common is for AllowTheSame.
	common commonCapability
	// Users is Doc.Users as a sorted list: the number of named users in each area.
	Users base.Quantities
	// ChosenGroup links a hosted customer's contracts that name no application. The named users of contracts with the
	// same value add up (rule I8).
	ChosenGroup string
	// UserGrant records the contract's Group, and the totals and dates that were last applied to the group's instances.
	// It is nil if the contract has never had named users, and before rules.InstancesFollowContracts.
	UserGrant *fsmpb.UserGrant
	// DateChanges counts the changes to expiry or grace. Each change gives the license keys a new revision (rule I4).
	DateChanges uint64
	// Signer is the id of the vendor key that signed Document.
	Signer string
	// Ended is set once an Expire command has applied the contract's end (rules C5, D4).
	Ended bool
	// Binding ties the contract to one cluster. It is empty if the contract is valid on any cluster (rule C6).
	Binding string
	// BoundKey is the cluster key that Binding names.
	BoundKey ed25519.PublicKey
	// TrialStartMs is when the trial began. It is 0 if the contract is not a trial, or is a pending revision.
	TrialStartMs int64
	// Extra seats are granted for only a part of the contract's term. ExtrasAppliedMs is the wall time up to which
	// their starts and ends have been applied (rule D4).
	ExtrasAppliedMs int64
	// extraSeats caches the extra seats in force at ExtrasAppliedMs by product, so that a checkout need not scan
	// Doc.Extra.
	extraSeats map[string]uint64
	// Next is the revision that waits for its start date, or nil (rule C3). Its own Next waits behind it.
	Next *Contract
	// HighestReplaced is set if a pending renewal has replaced a revision with a higher number. It identifies that
	// revision, so that it can't be loaded again.
	HighestReplaced signedRevision
	// Backlog has the recent revisions, in case a lower one arrives late (rule C3) or the clock is set back (rule D5).
	Backlog *fsmpb.Backlog
	// ReducedAfterLease maps each product whose quantity a revision has reduced to the id of the last lease that was
	// granted before the reduction (rule C4).
	ReducedAfterLease base.Quantities
	// Former is the last revision with an earlier start, or nil. Reports use it, and so does a setback that can't
	// replay the backlog (rule D5).
	Former *fsmpb.ContractRecord
	// Past is what the replaced revisions granted, or nil. FormerPools has the wall times at which pools stopped
	// drawing on the contract, and Absences the times before they began. Only reports use them (rule C12).
	Past        *fsmpb.PastSeats
	FormerPools base.Quantities
	Absences    []*fsmpb.PoolAbsence
	// customerID is the id of the hosted customer. It is empty if the id equals Doc.Customer.
	customerID string
	// UsedByPool is set once a pool has used the contract. If a shop then repeats its order, the seats are not put into
	// a pool again, even if the first pool has been deleted.
	UsedByPool bool
	// Order is the latest order of a hosted customer that brought a revision, or nil (rule M11).
	Order *fsmpb.Order
	// Shop names the shop that has sold the contract, and is empty if none has (rule M10). It is nil in a contract from
	// before rules.ContractsKnowTheirShop.
	Shop *string
	// Sales holds what the vendor has sold of the contract with fixed pools that have been deleted (rule M5).
	Sales []*fsmpb.Sale
	// valuesSince maps each custom value that this revision only repeats to the start of the one that set it.
	valuesSince base.Quantities
	store.Hashed
}

// Customer returns the id of the contract's customer (rule M1).
func (c *Contract) Customer() string {
	if c.customerID != "" {
		return c.customerID
	}
	return c.Doc.Customer
}

// Key returns the name under which the state keeps the contract: the id in its document for the
// cluster's first vendor, and VENDOR:ID for any other. Only signed documents use the bare id.
func (c *Contract) Key() string {
	if c.CachedKey != "" {
		return c.CachedKey
	}
	return c.Doc.ID
}

// VendorOf returns the id of the vendor in a contract's key. It is empty for the cluster's first vendor.
func VendorOf(contract string) string {
	if vendor, _, hasVendor := strings.Cut(contract, ":"); hasVendor {
		return vendor
	}
	return ""
}

// ContractID returns the id that a contract has in signed documents, given its key.
func ContractID(contract string) string {
	if _, id, hasVendor := strings.Cut(contract, ":"); hasVendor {
		return id
	}
	return contract
}

// StartMs returns the start of this revision, in Unix milliseconds.
func (c *Contract) StartMs() int64 { return c.Doc.Start.UnixMilli() }

// EndsMs returns the deadline at which the state closes the contract, and ends its leases (rule C5). Any pending
// revision that follows without a gap postpones that, even a refund. Term says how long the customer can rely on it.
func (c *Contract) EndsMs() int64 {
	for c.isContinued() {
		c = c.Next
	}
	return c.Doc.Ends().UnixMilli()
}

// isContinued reports whether a pending revision follows without a gap, by starting before the grace period is over.
func (c *Contract) isContinued() bool {
	return c.Next != nil && c.Next.StartMs() <= c.Doc.Ends().UnixMilli()
}

// HasEnded reports whether expiry and grace have passed, even if no Expire command has applied that yet (rule C5).
func (c *Contract) HasEnded(now base.Clock) bool { return c.Ended || now.WallMs >= c.EndsMs() }

// Version returns the terms that the audit trail compares when a revision replaces another.
func (c *Contract) Version() *fsmpb.Version {
	var products base.Quantities
	for _, name := range c.productNames {
		products = append(products, base.Quantity{Name: name, N: c.Doc.Products[name].Quantity})
	}
	terms := &fsmpb.ContractTerms{
		Revision:  c.Doc.Revision,
		StartMs:   c.Doc.Start.UnixMilli(),
		ExpiryMs:  c.Doc.Expiry.UnixMilli(),
		GraceDays: c.Doc.GraceDays,
		Areas:     c.Users.Proto(),
		Products:  products.Proto(),
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Contract{Contract: terms}}
}

// HasRevision reports whether the revision with this number is in force or pending. c may be nil.
func (c *Contract) HasRevision(number uint64) bool {
	return c != nil && (c.Doc.Revision == number || c.Next.HasRevision(number))
}

// HasRevisionFrom is like HasRevision, but any higher number counts too.
func (c *Contract) HasRevisionFrom(number uint64) bool {
	return c != nil && (c.Doc.Revision >= number || c.Next.HasRevisionFrom(number))
}

// ContractNamed returns the contract with a key, or nil.
func (t *Tables) ContractNamed(key string) *Contract {
	return t.ContractTable.Row(key)
}

// UnendedContract returns the contract with a key, or a refusal if there is none or it has ended.
func (t *Tables) UnendedContract(key string) (*Contract, *fsmpb.Refusal) {
	c, ok := t.ContractTable.Get(key)
	switch {
	case !ok:
		return nil, refusals.New(refusals.ContractNotFound, "contract", key)
	case c.HasEnded(t.Now):
		return nil, t.DateRefusal(c, t.GroupOf(key).Timeline(allAreas))
	}
	return c, nil
}

// StartedContract is like UnendedContract, but also refuses a contract that has not started.
func (t *Tables) StartedContract(key string) (*Contract, *fsmpb.Refusal) {
	c, refusal := t.UnendedContract(key)
	if refusal == nil && t.Now.WallMs < c.StartMs() {
		return nil, t.DateRefusal(c, t.GroupOf(key).Timeline(allAreas))
	}
	return c, refusal
}

// DateRefusal refuses a request because its contract has ended, or has not started (rule C5). timeline has the periods
// that would serve the request, and the refusal says when the next one starts.
func (t *Tables) DateRefusal(c *Contract, timeline Timeline) *fsmpb.Refusal {
	next, startMs := c, c.StartMs()
	later := timeline.Without(func(p Period) bool { return p.FromMs <= t.Now.WallMs })
	namesStart := len(later) > 0 && t.HasRule(rules.DenialsNameTheNextStart)
	if namesStart {
		first := slices.MinFunc(later, func(a, b Period) int { return cmp.Compare(a.FromMs, b.FromMs) })
		next, startMs = first.Revision, first.FromMs
	}

	start := time.UnixMilli(startMs).UTC().Format(time.RFC3339)
	if !c.HasEnded(t.Now) {
		return refusals.New(refusals.ContractPending, "contract", next.Key(), "start", start)
	}
	refusal := c.EndedRefusal()
	if namesStart {
		refusal.Facts = append(refusal.Facts, refusals.New("", "start", start).Facts...)
	}
	return refusal
}

// EndedRefusal returns the refusal that says when the contract ended.
func (c *Contract) EndedRefusal() *fsmpb.Refusal {
	end := time.UnixMilli(c.EndsMs()).UTC()
	return refusals.New(refusals.ContractEnded, "contract", c.Key(), "end", end.Format(time.RFC3339))
}

// SetContract stores a contract and updates the indexes. It also lists the contract in ChangedContracts, so that the
// current command goes on to update the contract's instances.
func (s *State) SetContract(c *Contract) {
	old := s.SetRow(&s.ContractTable, c.Key(), c)
	if old != nil {
		s.IndexContract(store.Remove, old)
	}
	if old == nil || old.Doc != c.Doc {
		s.CountSeatDefinitions(store.Remove, old)
		s.CountSeatDefinitions(store.Add, c)
	}
	s.IndexContract(store.Add, c)
	s.ChangedContracts = append(s.ChangedContracts, c.Key())
}

// IndexContract adds a contract to the indexes and deadlines, or removes it from them.
func (s *State) IndexContract(direction store.Direction, c *Contract) {
	s.UpdateIndex(&s.ContractsByCustomer, direction, store.OwnedName{Owner: c.Customer(), Name: c.Key()})
	isOwn := s.CustomerTable.Row(c.Customer()) == nil
	s.SetOrDelete(direction == store.Add && isOwn, &s.ownContracts, c.Key(), struct{}{})
	s.SetOrDelete(direction == store.Add && c.Doc.TrialDays > 0, &s.Trials, c.Key(), struct{}{})
	s.SetOrDelete(direction == store.Add && len(c.Doc.Uses) > 0, &s.counted, c.Key(), struct{}{})
	if c.UserGrant != nil {
		s.indexGroup(direction, c)
	}
	index := func(deadline base.Deadline) { s.UpdateIndex(&s.Deadlines, direction, deadline) }
	if c.Next != nil {
		index(base.Deadline{Ms: c.Next.StartMs(), Kind: base.ContractRenews, Name: c.Key()})
	}
	if !c.Ended {
		index(base.Deadline{Ms: c.EndsMs(), Kind: base.ContractEnds, Name: c.Key()})
	}
	if ms := c.UserGrant.GetDueMs(); ms != 0 {
		index(base.Deadline{Ms: ms, Kind: base.NamedUsersChange, Name: c.Key()})
	}
	if ms, ok := c.nextExtraChange(); ok && !c.Ended {
		index(base.Deadline{Ms: ms, Kind: base.ExtraSeatsChange, Name: c.Key()})
	}
}

// A trial is a contract that lasts for Doc.TrialDays from when it takes effect on the cluster, and at most until its
// expiry date. Later revisions of the contract don't restart it.

// BeginTrial starts a trial at wall time ms, and moves the expiry to the end of the trial if that
// is earlier. It does nothing for other contracts.
func (c *Contract) BeginTrial(ms int64) {
	if c.Doc.TrialDays == 0 {
		return
	}
	c.TrialStartMs = ms
	doc := store.Edit(c.Doc)
	start := time.UnixMilli(ms).UTC().Truncate(time.Second) // times in documents are whole seconds
	if end := start.AddDate(0, 0, int(doc.TrialDays)); end.Before(doc.Expiry) {
		doc.Expiry = end
	}
	c.Doc = doc
}

// InheritTrial sets the start of the trial of c, which replaces old at wall time ms. old is nil for a new contract.
func (c *Contract) InheritTrial(old *Contract, ms int64) {
	switch {
	case c.TrialStartMs != 0:
		// The trial has already begun.
	case old != nil && old.TrialStartMs != 0:
		c.BeginTrial(old.TrialStartMs)
	default:
		c.BeginTrial(max(ms, c.StartMs()))
	}
}

// ResourceContractKey returns the key of the contract behind a pool of shared resources, such as test rigs (rule V4).
func ResourceContractKey(pool string) string { return base.ContractKey(OwnVendor, pool) }

// IsResourceContract reports whether a contract's key belongs to a pool of shared resources.
func IsResourceContract(contract string) bool { return VendorOf(contract) == OwnVendor }

// NewResourceContract builds the unsigned contract that lets a pool of shared resources work like any other pool. The
// contract has no binding, so its seats come without proofs.
func NewResourceContract(own *fsmpb.OwnSeats) *Contract {
	doc := &signed.Contract{
		ID:       own.Pool,
		Revision: 1,
		Customer: OwnVendor,
		Start:    time.Unix(0, 0).UTC(),
		Expiry:   signed.Never,
		Products: map[string]signed.Product{own.Product: {Model: signed.Floating, Quantity: own.Seats}},
	}
	return &Contract{
		Vendor: OwnVendor, CachedKey: ResourceContractKey(own.Pool), SharedResources: own, Doc: doc,
		productNames: []string{own.Product},
	}
}

// CheckVendorContract validates the key of a contract that must come from a vendor.
func CheckVendorContract(key string) error {
	if err := signed.CheckContractName("contract", key); err != nil || !IsResourceContract(key) {
		return err
	}
	return fmt.Errorf("contract: %s belongs to a resource pool, and can't be used anywhere else", key)
}

// RulesForContract returns the revision of the state machine's rules that introduced a document's format, or 0 for the
// original, plain format (rule C1).
func RulesForContract(document string) uint32 {
	switch signed.Kind(document) {
	case signed.SaleContractKind, signed.CountedContractKind:
		return rules.Revision11
	case signed.ApplicationContractKind:
		return rules.Revision7
	case signed.MovesContractKind:
		return rules.Revision6
	case signed.TermsContractKind:
		return rules.Revision4
	case signed.FullContractKind:
		return rules.Revision1
	}
	return 0
}

// VerifyContract verifies a contract document (rule C2) and its optional binding (rule C6), and returns the contract
// and its later periods without storing them. It accepts signatures by revoked keys, so callers must check for those.
func (t *Tables) VerifyContract(document, binding string) (*Contract, error) {
	return t.verifyContract(ed25519.Verify, document, binding)
}

func (t *Tables) verifyContract(check signed.SignatureCheck, document, binding string) (*Contract, error) {
	verify := check.VerifyContract
	if t.Meta.Rules < RulesForContract(document) {
		// The cluster's rules don't allow this format yet. Use the verifier that knows only the plain format, so that
		// this node rejects the document with the same error as the earliest versions of licet.
		verify = signed.VerifyPlainContract
	}
	vendor, _ := t.VendorOfDocument(document)
	keys := t.VendorKeysOf(vendor).PublicKeys()
	err := t.CheckRaisedLimit("bytes in a contract", len(document), signed.MaxDocument, signed.MaxLargeDocument)
	if err != nil {
		return nil, err
	}
	doc, signer, err := verify(document, keys)
	if err != nil {
		return nil, err
	}
	err = t.CheckRaisedLimit("products in a contract", len(doc.Products), signed.MaxProducts, signed.MaxLargeProducts)
	if err != nil {
		return nil, err
	}

	c := &Contract{
		Doc:      doc,
		Vendor:   vendor,
		Document: strings.TrimSpace(document),
		Signer:   signer,
		Users:    base.QuantitiesOf(doc.Users),
		Binding:  strings.TrimSpace(binding),
	}
	c.productNames = slices.Sorted(maps.Keys(doc.Products))
	c.common = t.commonCapabilityOf(c)
	if vendor != "" { // the cluster's first vendor has no id
		c.CachedKey = base.ContractKey(vendor, doc.ID)
	}
	if err := c.verifyBinding(check, keys); err != nil {
		return nil, err
	}
	c.linkPeriods()
	return c, nil
}

// verifyBinding sets BoundKey, if the contract has a binding.
func (c *Contract) verifyBinding(check signed.SignatureCheck, keys []ed25519.PublicKey) error {
	if c.Binding == "" {
		return nil
	}
	bound, signer, err := check.VerifyBinding(c.Binding, keys)
	if err != nil {
		return fmt.Errorf("binding: %w", err)
	}
	// Without this check, anybody with a vendor key could reuse a binding that was signed for another contract.
	if signer != c.Signer || bound.Contract != c.Doc.ID {
		return fmt.Errorf("%w: the binding is for contract %s, signed by %s, and not for %s, signed by %s",
			signed.ErrMalformed, bound.Contract, signer, c.Doc.ID, c.Signer)
	}
	c.BoundKey = bound.PublicKey()
	return nil
}

// AsSigned returns a copy of a revision with only the fields that VerifyContract sets, except Next.
func (c *Contract) AsSigned() *Contract {
	return &Contract{
		Doc: c.Doc, Document: c.Document, Vendor: c.Vendor, CachedKey: c.CachedKey, Users: c.Users,
		productNames: c.productNames, Signer: c.Signer, Binding: c.Binding, BoundKey: c.BoundKey, Period: c.Period,
		common: c.common,
	}
}

// PreviewContract verifies a document and its binding, and returns the contract that an import at wall time
// nowMs would create.
func (t *Tables) PreviewContract(document, binding string, nowMs int64) (*Contract, error) {
	// Work on a copy that has the given time and the newest rules.
	preview := *t
	preview.Now = preview.Now.Tick(nowMs, 0)
	preview.Meta = store.Edit(preview.Meta)
	preview.Meta.Rules = rules.Newest
	c, err := preview.VerifyContract(document, binding)
	if err != nil {
		return nil, err
	}
	c.BeginTrial(max(preview.Now.WallMs, c.StartMs())) // has no effect unless the contract is a trial
	c.ApplyExtraSeats(preview.Now.WallMs)
	return c, nil
}

// IDLengthRefusal refuses a contract whose key, VENDOR:ID, would be longer than a name may be.
func IDLengthRefusal(c *Contract) *fsmpb.Refusal {
	if c.Vendor == "" {
		return nil // the contracts of the cluster's first vendor are stored under their plain ids
	}
	// If the first vendor has a contract with the same id, users must call that one "first:ID". So that must fit too.
	prefixLen := max(len(c.Vendor), len(FirstVendor)) + len(":")
	maxLen := max(signed.MaxName-prefixLen, 0)
	if len(c.Doc.ID) <= maxLen {
		return nil
	}
	return refusals.BadInput(fmt.Errorf("id: it has %d bytes, but a contract id of vendor %s can have at most %d; "+
		"ask the vendor for a shorter one", len(c.Doc.ID), c.Vendor, maxLen))
}

// KeyLimitRefusal refuses a contract that exceeds the limits of the vendor key that signed it.
func KeyLimitRefusal(keys base.VendorKeys, c *Contract) *fsmpb.Refusal {
	i := keys.IndexOf(c.Signer)
	if i < 0 || keys[i].LimitsStatement == nil {
		return nil
	}
	excess := keys[i].SigningLimits().Exceeded(c.Doc)
	if excess == nil {
		return nil
	}
	return refusals.New(refusals.VendorKeyLimited, "key", c.Signer, "name", keys[i].Name,
		"what", excess.What, "asked", excess.Asked, "allowed", excess.Allowed)
}

// RefuseDocument turns a verification error into a refusal, whose reason must be the same in every build.
func RefuseDocument(code refusals.Code, err error) *fsmpb.Refusal {
	reason := "malformed"
	switch {
	case errors.Is(err, signed.ErrUnknownKey):
		reason = "unknown_key"
	case errors.Is(err, signed.ErrSignature):
		reason = "signature"
	}
	r := refusals.New(code, "reason", reason)
	r.Hint = err.Error()
	return r
}
