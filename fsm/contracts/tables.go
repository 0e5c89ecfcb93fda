package contracts

import (
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Tables holds vendors, contracts and hosted customers. Its methods answer queries.
type Tables struct {
	base.Tables

	// VendorTable is keyed by vendor id. ShelfTable holds the contracts of removed vendors.
	VendorTable store.Table[string, *VendorRow]
	ShelfTable  store.Table[string, *ShelvedContract]
	// ContractTable is keyed by Contract.Key.
	ContractTable store.Table[string, *Contract]
	// SiteQuotaTable holds the quotas that limit a site's use of a contract. It is keyed by contract and site.
	SiteQuotaTable store.Table[string, *SiteQuota]
	// CustomerTable holds the hosted customers, whom a vendor serves from its own cluster. It is keyed by customer id.
	CustomerTable store.Table[string, *Customer]

	// The remaining fields are derived from the rows.

	// KeyOwners maps the id of a vendor's key to the vendor.
	KeyOwners store.Ordered[string, string]
	// ContractsByCustomer holds the keys of each customer's contracts.
	ContractsByCustomer store.Index[store.OwnedName]
	// ownContracts holds the keys of the contracts whose customer has no record, and so isn't hosted.
	ownContracts store.Ordered[string, struct{}]
	// contractsByGroup holds the keys of the contracts of each Group.
	contractsByGroup store.Ordered[string, groupKeys]
	// seatDefinitions counts the vendors' contracts by product, and by what they mean by a seat of it.
	seatDefinitions store.Ordered[string, uint64]
	// Trials holds the keys of the trial contracts.
	Trials store.Ordered[string, struct{}]
	// counted holds the keys of the contracts that have a counted product.
	counted store.Ordered[string, struct{}]
	// countedProducts counts those contracts by base.ProductKey.
	countedProducts store.Ordered[string, uint64]
	// customerNames finds a hosted customer by name. In each entry, Owner is the customer's name and Name is their id.
	customerNames store.Index[store.OwnedName]
	// CustomerRefs counts each customer's API tokens and user groups, by customer id. A customer becomes hosted with
	// the first of these (rule M1).
	CustomerRefs store.Ordered[string, uint64]
	// suspendedCustomers holds the ids of the suspended customers.
	suspendedCustomers store.Ordered[string, struct{}]
	// stoppedCustomers counts the suspended and removed customers. While it is 0, the renewal of a lease doesn't have
	// to look up its customer.
	stoppedCustomers int
}

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("vendorTable", 180, &s.VendorTable, s.loadVendor)
	v.Table("shelfTable", 181, &s.ShelfTable, s.contractLoader(s.ShelveContract))
	v.Table("contractTable", 2, &s.ContractTable, s.contractLoader(s.SetContract))
	v.Table("siteQuotaTable", 100, &s.SiteQuotaTable, s.loadSiteQuota)
	v.Table("customerTable", 190, &s.CustomerTable, store.Unchecked(s.SetCustomer))
	v.Map("keyOwners", &s.KeyOwners)
	v.Index("contractsByCustomer", &s.ContractsByCustomer, store.OwnedName.Less)
	v.Map("ownContracts", &s.ownContracts)
	v.Map("contractsByGroup", &s.contractsByGroup)
	v.Map("seatDefinitions", &s.seatDefinitions)
	v.Map("trials", &s.Trials)
	v.Map("counted", &s.counted)
	v.Map("countedProducts", &s.countedProducts)
	v.Index("customerNames", &s.customerNames, store.OwnedName.Less)
	v.Map("customerRefs", &s.CustomerRefs)
	v.Map("suspendedCustomers", &s.suspendedCustomers)
	v.Value("stoppedCustomers", &s.stoppedCustomers)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

// ContractTables returns the part of larger tables that this package has.
func (t *Tables) ContractTables() *Tables { return t }

// Message returns the record that stands for the contract in a snapshot. It implements store.Row. Two fields have
// other names in the record: DateChanges is stored as Terms, and ExtrasAppliedMs as LinesMs.
func (c *Contract) Message(*store.Encoder) store.Message {
	r := &fsmpb.ContractRecord{
		Document:       c.Document,
		Period:         c.Period,
		Terms:          c.DateChanges,
		Ended:          c.Ended,
		Binding:        c.Binding,
		TrialMs:        c.TrialStartMs,
		LinesMs:        c.ExtrasAppliedMs,
		Former:         c.Former,
		Past:           c.Past,
		FormerPools:    c.FormerPools.Proto(),
		Absences:       c.Absences,
		Backlog:        c.Backlog,
		Own:            c.SharedResources,
		Customer:       c.customerID,
		Pooled:         c.UsedByPool,
		Order:          c.Order,
		Shop:           c.Shop,
		Sales:          c.Sales,
		ValuesSince:    c.valuesSince.Proto(),
		ReducedAfter:   c.ReducedAfterLease.Proto(),
		Joined:         c.ChosenGroup,
		UserGrant:      c.UserGrant,
		Highest:        c.HighestReplaced.Number,
		HighestSigner:  c.HighestReplaced.signer,
		HighestContent: c.HighestReplaced.contentHash,
	}
	for before, w := c, c.Next; w != nil; before, w = w, w.Next {
		switch {
		case w.Period > 0 && w.Document == before.Document:
			r.Later = append(r.Later, &fsmpb.ContractRecord{Period: w.Period})
		case w.Period > 0 || before != c:
			r.Later = append(r.Later, &fsmpb.ContractRecord{Document: w.Document, Binding: w.Binding, Period: w.Period})
		default:
			r.NextDocument, r.NextBinding = w.Document, w.Binding
		}
	}
	return r
}

// contractLoader reads contracts from a snapshot, and passes them to put, which stores them in the right table: either
// with the ordinary contracts, or with the "shelved" ones, whose vendors have been removed.
func (s *State) contractLoader(put func(*Contract)) func(*fsmpb.ContractRecord) error {
	return func(r *fsmpb.ContractRecord) error {
		c, err := s.ContractFromRecord(r, s.CheckLoadedSignature)
		if err != nil {
			return store.Damaged(err)
		}
		if _, ok := s.ContractOrShelved(c.Key()); ok {
			return store.Damaged(fmt.Errorf("contract %s appears twice", c.Key()))
		}
		put(c)
		return nil
	}
}

// ContractFromRecord rebuilds a contract with its pending revisions, and verifies their documents again.
func (t *Tables) ContractFromRecord(r *fsmpb.ContractRecord, check signed.SignatureCheck) (*Contract, error) {
	if r.Own != nil {
		return NewResourceContract(r.Own), nil // the company's shared resources have no signed document
	}
	stored := []*fsmpb.LoadedRevision{{Document: r.Document, Binding: r.Binding, Period: r.Period}}
	if r.NextDocument != "" {
		stored = append(stored, &fsmpb.LoadedRevision{Document: r.NextDocument, Binding: r.NextBinding})
	}
	for _, w := range r.Later {
		stored = append(stored,
			&fsmpb.LoadedRevision{Document: w.GetDocument(), Binding: w.GetBinding(), Period: w.GetPeriod()})
	}
	revisions, err := t.verifyRevisions(check, stored)
	if err != nil {
		return nil, err
	}
	c := linkRevisions(revisions)
	c.ChosenGroup = r.Joined
	c.UserGrant = r.UserGrant
	c.DateChanges = r.Terms
	c.Ended = r.Ended
	c.Former = r.Former
	c.Past = r.Past
	c.FormerPools = base.QuantitiesFromProto(r.FormerPools)
	c.Absences = r.Absences
	c.Backlog = r.Backlog
	c.ReducedAfterLease = base.QuantitiesFromProto(r.ReducedAfter)
	c.customerID = r.Customer
	c.UsedByPool = r.Pooled
	c.Order = r.Order
	c.Shop = r.Shop
	c.Sales = r.Sales
	c.valuesSince = base.QuantitiesFromProto(r.ValuesSince)
	c.ApplyExtraSeats(r.LinesMs)
	if r.TrialMs != 0 {
		c.BeginTrial(r.TrialMs)
	}
	c.HighestReplaced = signedRevision{Number: r.Highest, signer: r.HighestSigner, contentHash: r.HighestContent}
	return c, nil
}

// verifyRevisions verifies stored revisions. One without a document is a further period of the one before it.
func (t *Tables) verifyRevisions(check signed.SignatureCheck, stored []*fsmpb.LoadedRevision) ([]*Contract, error) {
	var verified *Contract
	list := make([]*Contract, len(stored))
	for i, x := range stored {
		var err error
		if x.Document != "" || i == 0 {
			verified, err = t.verifyContract(check, x.Document, x.Binding)
		}
		if err == nil {
			list[i], err = verified.OnlyPeriod(x.Period)
		}
		if err != nil {
			return nil, err
		}
	}
	return list, nil
}
