package convert

import (
	"cmp"
	"crypto/ed25519"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// Contract converts a contract for a list, without its signed document.
func Contract(v *fsm.View, contract accounts.ContractStatus) apiv1.Contract {
	doc := contract.Doc
	out := apiv1.Contract{
		ID:               contract.Key(),
		Vendor:           VendorName(v, contract.Vendor),
		Revision:         doc.Revision,
		Customer:         doc.Customer,
		Email:            doc.Email,
		Start:            doc.Start,
		Expiry:           doc.Expiry,
		GraceDays:        doc.GraceDays,
		Ends:             doc.Ends(),
		Ended:            contract.Ended,
		Areas:            make(map[string]apiv1.ContractArea, len(doc.Users)),
		Products:         make(map[string]apiv1.Product, len(doc.Products)),
		VendorKey:        contract.Signer,
		VendorKeyRevoked: contract.KeyRevoked,
		ClusterKey:       contract.BoundKeyID(),
		Unproven:         contract.BindingUnproven,
		Waits:            contract.NotStarted,
		TrialDays:        doc.TrialDays,
		Application:      doc.Application,
		Values:           doc.Values,
	}
	for _, key := range v.GroupOf(out.ID).Keys() {
		if key != out.ID {
			out.AddsUpWith = append(out.AddsUpWith, key)
		}
	}
	out.Replaced = pooling.IsReplaced(&v.Tables, contract.Contract)
	out.RenewalDue = new(contract.Term().Expiry())
	if v.IsHosted(contract.Customer()) {
		out.CustomerID = contract.Customer()
	}
	addFutureRevisions(&out, contract)
	addContractAreas(&out, contract)
	for _, p := range v.Products(contract.Contract) {
		out.Products[p.Name] = contractProductOf(doc, p)
		out.OverAllocated = out.OverAllocated || p.Overpromised > 0
	}
	return out
}

// ContractWithDocument is like Contract, and adds the signed document.
func ContractWithDocument(v *fsm.View, contract accounts.ContractStatus) apiv1.Contract {
	out := Contract(v, contract)
	out.Document = contract.Document
	out.SeparateFrom = v.UnintentionallySeparateFrom(out.ID)
	out.Orders = SignedOrders(contract.Doc)
	return out
}

// SignedOrders returns the orders of a contract's sale, if it has one.
func SignedOrders(doc *signed.Contract) []apiv1.SignedOrder {
	if doc.Sale == nil {
		return nil
	}
	return List(doc.Sale.Orders, func(o signed.Order) apiv1.SignedOrder {
		out := apiv1.SignedOrder{
			Reference: o.Reference, Product: doc.Sale.Product, Placed: o.Placed, Start: o.Start, Trial: o.Trial,
			Seats: o.Seats, AddedSeats: o.AddedSeats, AddedUses: o.AddedUses, Values: o.Values,
			State: apiv1.SignedOrderState(cmp.Or(o.State, "paid")),
		}
		if !o.End.IsZero() {
			out.End = &o.End
		}
		return out
	})
}

// addFutureRevisions puts the first of the future revisions into Next, and the others into Later.
func addFutureRevisions(out *apiv1.Contract, contract accounts.ContractStatus) {
	for pending := contract.Next; pending != nil; pending = pending.Next {
		next := apiv1.NextRevision{
			Revision: pending.Doc.Revision,
			Start:    pending.Doc.Start,
			Expiry:   pending.Doc.Expiry,
			Ends:     pending.Doc.Ends(),
		}
		if out.Next == nil {
			out.Next = &next
		} else {
			out.Later = append(out.Later, next)
		}
	}
}

// addContractAreas adds the named users of each area, and sets OverAllocated if an area has more than it was granted.
func addContractAreas(out *apiv1.Contract, contract accounts.ContractStatus) {
	doc := contract.Doc
	// Begin with all users free, and then replace the areas that have allocations.
	for area, maximum := range doc.Users {
		out.Areas[area] = apiv1.ContractArea{Max: maximum, Free: maximum, Overdraft: doc.UserOverdraft[area]}
	}
	for _, allocated := range contract.Allocated {
		maximum := doc.Users[allocated.Name]
		covered := min(maximum, allocated.N) // the allocated users that the contract grants
		area := apiv1.ContractArea{
			Max:       maximum,
			Overdraft: doc.UserOverdraft[allocated.Name],
			Allocated: allocated.N,
			Free:      maximum - covered,
			Over:      allocated.N - covered,
		}
		out.Areas[allocated.Name] = area
		out.OverAllocated = out.OverAllocated || area.Over > 0
	}
}

func contractProductOf(doc *signed.Contract, product pools.ProductStatus) apiv1.Product {
	out := apiv1.Product{
		Model:     apiv1.Model(product.Model),
		Quantity:  product.Quantity,
		Overdraft: product.Overdraft,
		Promised:  product.Promised,
		Used:      product.Used,
		Over:      product.Overpromised,
		Overdrawn: product.Overdrawn,
		Terms:     noun.TermsOf(doc.Terms[product.Name]),
	}
	if until, limited := doc.Updates[product.Name]; limited {
		out.UpdatesUntil = &until
	}
	if a, counted := doc.Uses[product.Name]; counted {
		out.Uses = new(noun.AllowanceOf(a))
	}
	var extra []apiv1.ExtraSeats
	for _, grant := range doc.Extra {
		if grant.Product == product.Name {
			extra = append(extra, apiv1.ExtraSeats{Quantity: grant.Quantity, Start: grant.Start, Expiry: grant.Expiry})
		}
	}
	out.Extra = OptionalList(extra)
	return out
}

// SiteQuota converts a site's quota of a contract (a share, in the API), and adds how much of it is used.
func SiteQuota(v *fsm.View, quota *contracts.SiteQuota) apiv1.Share {
	out := apiv1.Share{
		Contract: quota.Contract,
		Site:     quota.Site,
		Lines:    []apiv1.ShareLine{},
		Revision: quota.Revision(),
	}
	addLines := func(of string, limits, used base.Quantities) {
		for _, limit := range limits {
			line := apiv1.ShareLine{Of: of, Name: limit.Name, Share: limit.N, Taken: used.Get(limit.Name)}
			out.Lines = append(out.Lines, line)
		}
	}
	usedAreas, usedProducts := v.UsedOfQuota(quota)
	addLines("area", quota.Areas, usedAreas)
	addLines("product", quota.Products, usedProducts)
	return out
}

// Price converts the price of the product with the given key, which includes the vendor.
func Price(v *fsm.View, key string, cents uint64) apiv1.Price {
	// The key has the form VENDOR:PRODUCT, like a contract's key. Those of the cluster's first vendor have no prefix.
	return apiv1.Price{
		Product:  contracts.ContractID(key),
		Vendor:   cmp.Or(v.VendorName(contracts.VendorOf(key)), contracts.FirstVendor),
		Cents:    cents,
		Currency: v.Settings().Currency,
		From:     termBound(v.PriceTermsOf(key).Latest().FromMs),
	}
}

// Vendor converts a vendor whose contracts the cluster accepts, or once accepted.
func Vendor(status *fsmpb.VendorStatus) apiv1.Vendor {
	return apiv1.Vendor{
		Name:      status.GetName(),
		Keys:      append([]string{}, status.GetKeys()...),
		Admitted:  OptionalTime(status.GetAdmittedMs()),
		Removed:   OptionalTime(status.GetRemovedMs()),
		Contracts: status.GetContracts(),
		Tokens:    status.GetTokens(),
		Revision:  fsm.VendorRevision(status.GetName()),
	}
}

// VendorName returns a vendor's name, or "" in a cluster that has only its unnamed first vendor.
func VendorName(v *fsm.View, id string) string {
	if !v.HasVendorRecords() {
		return ""
	}
	return v.VendorName(id)
}

// VendorNameOfRole is like VendorName, for the vendor that a role acts for.
func VendorNameOfRole(v *fsm.View, role roles.Role, scope roles.Scope) string {
	if role != roles.Vendor {
		return ""
	}
	return cmp.Or(scope.Vendor, VendorName(v, ""))
}

// VendorKeys returns the keys of the vendors that a principal may know of, unless they are removed.
func VendorKeys(v *fsm.View, p roles.Principal) ([]apiv1.VendorKey, error) {
	list := []apiv1.VendorKey{}
	for _, vendor := range v.Vendors(p) {
		if vendor.RemovedMs != 0 {
			continue
		}
		for _, k := range vendor.AllKeys {
			key, err := VendorKey(k)
			if err != nil {
				return nil, err
			}
			key.Vendor = VendorName(v, vendor.ID)
			list = append(list, *key)
		}
	}
	return list, nil
}

// VendorKey converts a vendor's public key, with its limits and who added or revoked it.
func VendorKey(key base.VendorKey) (*apiv1.VendorKey, error) {
	text, err := signed.EncodePublicKey(key.Key)
	out := &apiv1.VendorKey{
		ID:          key.ID(),
		Pem:         string(text),
		State:       apiv1.VendorKeyStateInForce,
		Name:        key.Name,
		AddedBy:     key.AddedBy,
		AddedWith:   key.AddedWithKeyID,
		RevokedBy:   key.RevokedBy,
		RevokedWith: key.RevokedWithKeyID,
		SpareRecord: key.SpareRecord(),
	}
	if limits := key.SigningLimits(); limits != nil {
		out.Limits = &apiv1.VendorKeyLimits{
			Customers: limits.Customers,
			Users:     limits.Users,
			Products:  limits.Products,
			Until:     limits.Until,
		}
	}
	if key.AddedWithKeyID != "" {
		out.Added = new(Time(key.AddedMs))
	}
	if key.Revoked() {
		out.Revoked = new(Time(key.RevokedMs))
		out.State = apiv1.VendorKeyStateRevoked
	}
	return out, err
}

// PublicKeys encodes keys as PEM, each with its id.
func PublicKeys(keys []ed25519.PublicKey) ([]apiv1.PublicKey, error) {
	list := make([]apiv1.PublicKey, len(keys))
	for i, key := range keys {
		text, err := signed.EncodePublicKey(key)
		if err != nil {
			return nil, err
		}
		list[i] = apiv1.PublicKey{ID: signed.KeyID(key), Pem: string(text)}
	}
	return list, nil
}

// UsageReport builds the usage document for a contract and a month.
func UsageReport(v *fsm.View, contract *contracts.Contract, from, until time.Time) *signed.Usage {
	report := &signed.Usage{
		Cluster:  v.ClusterID(),
		Contract: contract.Doc.ID,
		From:     from,
		Until:    until,
		Products: map[string]signed.ProductUsage{},
		Areas:    map[string]signed.AreaUsage{},
	}
	addMeteredLines(report, v, contract)
	// Lines are ranked by their overdraft, and then by their peak.
	productUse := func(x signed.ProductUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	areaUse := func(x signed.AreaUsage) []uint64 { return []uint64{x.Overdraft, x.Peak} }
	// Only a vendor who has signed a larger contract is sure to read a larger report.
	keepMostUsed(report.Products, max(signed.MaxProducts, len(contract.Doc.Products)), productUse)
	keepMostUsed(report.Areas, signed.MaxAreas, areaUse)
	// The report has details only for the part of the month in which the cluster recorded them.
	since, ok := v.DetailedSince()
	switch {
	case !ok || !since.Before(until):
		report = report.Plain() // drops the details
	case since.After(from):
		report.DetailedFrom = new(since.Truncate(time.Second))
	default:
		report.DetailedFrom = &from
	}
	if report.DetailedFrom != nil {
		report.Uses, report.UsesMayBeLow = v.Uses.Bill(contract, base.MonthOf(from), until.UnixMilli())
		keepMostUsed(report.Uses, signed.MaxProducts, func(x signed.CountedUsage) []uint64 { return []uint64{x.Used} })
	}
	for _, product := range contract.Doc.CountedProducts() {
		if report.Products[product].Peak == 0 {
			delete(report.Products, product)
		}
	}
	markUsageSetback(report, v, from, until)
	return report
}

// addMeteredLines adds a line for each product, and for each area of named users, that was metered in the month.
func addMeteredLines(report *signed.Usage, v *fsm.View, contract *contracts.Contract) {
	for _, metered := range v.Metered(contract, base.MonthOf(report.From), report.Until) {
		overdraft := metered.Billable(contract)
		if product, ok := metered.UnitsOf(); ok {
			// A product's units are metered separately, and listed after its seats. Add them to the same line.
			usage := report.Products[product]
			usage.PeakUnits = metered.Peak
			usage.UnitSeconds = metered.SeatMs / 1000
			report.Products[product] = usage
		} else if metered.Area {
			report.Areas[metered.Product] = signed.AreaUsage{Peak: metered.Peak, Overdraft: overdraft}
		} else {
			report.Products[metered.Product] = signed.ProductUsage{
				Peak:            metered.Peak,
				Overdraft:       overdraft,
				SeatSeconds:     metered.SeatMs / 1000,
				EarlyReturns:    metered.EarlyReturns,
				ReturnedSeconds: metered.ReturnedSeconds,
				FreedDark:       metered.FreedSiteDown,
			}
		}
	}
}

// markUsageSetback sets report.SetBack if the month's numbers may be wrong, because the cluster's clock was set back or
// the cluster went back to an older state. The two cases share a field, because released verifiers reject unknown
// fields. The last clock setback is reported, unless the state went back too.
func markUsageSetback(report *signed.Usage, v *fsm.View, from, until time.Time) {
	for _, setback := range v.ClockSetbacks().InMonth(base.MonthOf(from)) {
		report.SetBack = new(Time(setback.ToMs).Truncate(time.Second))
	}
	if stateSetback := v.DataRollback(); stateSetback != nil {
		at := Time(stateSetback.WallMs).Truncate(time.Second)
		if !at.Before(from) && at.Before(until) {
			report.SetBack = &at
		}
	}
}

// keepMostUsed drops the least used lines of a usage report until verifiers accept their number.
// Several revisions together can have more lines than one contract may have.
func keepMostUsed[T any](lines map[string]T, maximum int, use func(T) []uint64) {
	names := slices.Sorted(maps.Keys(lines))
	slices.SortStableFunc(names, func(a, b string) int { return slices.Compare(use(lines[b]), use(lines[a])) })
	for _, name := range names[min(maximum, len(names)):] {
		delete(lines, name)
	}
}

// Instance converts an instance for the API, without its license key.
func Instance(instance accounts.InstanceStatus) apiv1.Instance {
	excess := instance.Excess()
	out := apiv1.Instance{
		Serial:          instance.Serial,
		Contract:        instance.Contract,
		Name:            instance.Name,
		Site:            instance.Site,
		Note:            instance.Note,
		DormantDays:     instance.DormantDays,
		SendersDisagree: instance.Disputed,
		State:           apiv1.InstanceStateActive,
		Areas:           instanceAreas(instance, excess),
		KeyRevision:     instance.KeyRevision,
		Revision:        instance.Revision(),
		Expiry:          instance.Expiry,
		GraceDays:       instance.GraceDays,
		Ends:            instance.LicenseKey("").Ends(),
		Created:         Time(instance.CreatedMs),
	}
	for _, report := range instance.Senders {
		out.Senders = append(out.Senders, apiv1.SenderReport{
			Sender:   report.Sender,
			Active:   base.QuantitiesFromProto(report.Active).Map(),
			Reported: Time(report.ReportedMs),
		})
	}
	if instance.ActivatedMs != 0 {
		out.Activated = new(Time(instance.ActivatedMs))
		out.ActivatedRevision = &instance.ActivatedRevision
	}
	switch {
	case instance.Ended:
		out.State = apiv1.InstanceStateEnded
	case len(excess) > 0:
		out.State = apiv1.InstanceStateOverAllocation
	case instance.ActivatedMs == 0:
		out.State = apiv1.InstanceStateNotActivated
	}
	return out
}

// instanceAreas combines an instance's quantities by area. excess has the number of users that each area must remove.
func instanceAreas(instance accounts.InstanceStatus, excess base.Quantities) map[string]apiv1.InstanceArea {
	areas := make(map[string]apiv1.InstanceArea, len(instance.Allocation))
	for _, quantity := range instance.Allocation {
		areas[quantity.Name] = apiv1.InstanceArea{Allocation: quantity.N}
	}
	for _, quantity := range instance.Active {
		areas[quantity.Name] = apiv1.InstanceArea{
			Allocation: instance.Allocation.Get(quantity.Name),
			Active:     &quantity.N,
			MustRemove: excess.Get(quantity.Name),
		}
	}
	for _, quantity := range instance.Blocked {
		area := areas[quantity.Name]
		if area.Active == nil {
			area.Active = new(uint64) // an area with only blocked users shows 0 active ones
		}
		area.Blocked = quantity.N
		areas[quantity.Name] = area
	}
	// Adjusted has the areas whose effective limit is below or above their allocation.
	for _, quantity := range instance.AdjustedLimits {
		area := areas[quantity.Name]
		if quantity.N < area.Allocation {
			area.Limit = &quantity.N
		} else {
			area.Overdraft = quantity.N - area.Allocation
		}
		areas[quantity.Name] = area
	}
	return areas
}

// InstanceWithShortages is like Instance, and adds how many users wait for a license in each area, or will lose one.
func InstanceWithShortages(v *fsm.View, instance accounts.InstanceStatus) apiv1.Instance {
	out := Instance(instance)
	for name, area := range out.Areas {
		shortage := v.Shortage(instance.Serial, name)
		area.Waiting = shortage.Waiting
		area.Shrinks = areaShrinking(v, instance.Contract, name)
		area.ShortSince = OptionalTime(shortage.SinceMs)
		out.Areas[name] = area
	}
	return out
}

func areaShrinking(v *fsm.View, contract, area string) *apiv1.AreaShrinking {
	drop := v.NextUserDrop(contract, area)
	if drop == nil {
		return nil
	}
	return &apiv1.AreaShrinking{At: drop.Ends(), To: drop.Limit, Active: drop.Active, Trial: drop.IsTrial()}
}

// UserWarnings returns the problems of the named users in a revision's group of contracts, from its start on.
func UserWarnings(v *fsm.View, revision *contracts.Contract) (list []apiv1.UserWarning) {
	group := v.GroupOf(revision.Key())
	if len(group) == 0 {
		return nil
	}
	for _, area := range group.Users(v.Now) {
		if shrinks := areaShrinking(v, revision.Key(), area.Name); shrinks != nil {
			list = append(list, apiv1.UserWarning{Area: area.Name, Shrinks: shrinks})
		}
	}
	for _, area := range v.UndeliveredUsers(revision.Key(), max(revision.StartMs(), v.Now.WallMs)) {
		list = append(list, apiv1.UserWarning{Area: area.Name, Unallocated: area.N})
	}
	return list
}

// LicenseRequest converts a customer's request for more seats or named users.
func LicenseRequest(r *accounts.LicenseRequest) apiv1.LicenseRequest {
	return apiv1.LicenseRequest{
		ID:       r.ID,
		Contract: r.Contract,
		Area:     cmp.Or(r.Area, r.Product), // the API requires an area, so a request for seats repeats its product
		Seats:    r.Seats,
		From:     r.From,
		Note:     r.Note,
		State:    r.StateName(),
		Opened:   Time(r.OpenedMs),
		Closed:   OptionalTime(r.ClosedMs),
		Revision: r.Revision,
		Answer:   r.Answer,
		Product:  r.Product,
	}
}

// Purchase converts one purchase of an order.
func Purchase(x *fsmpb.Purchase) apiv1.Purchase {
	return apiv1.Purchase{
		Reference: x.Reference, Opens: x.Opens, Seats: x.Seats, TotalSeats: x.TotalSeats, Seconds: x.Seconds,
		FormerTerms: x.FormerTerms,
	}
}
