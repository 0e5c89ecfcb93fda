package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
)

// AuthResult is the result of an authorisation check.
type AuthResult int

// The results.
const (
	Denied AuthResult = iota
	Granted
	// Undecided means that the view lacks the object, perhaps because it lags. On the leader, this counts as Denied.
	Undecided
)

// Authorise decides whether a principal may send a command, and returns the reason if not. The
// receiving node calls it first, and may get Undecided if its view lags. The leader calls it again and
// has the last word. Malformed bodies pass, because the state machine refuses them.
func (v *View) Authorise(p roles.Principal, body *fsmpb.Body) (AuthResult, string) {
	if p.Role == roles.Root {
		return Granted, ""
	}
	// NoteAccess records a read in the audit trail. Any role may send it, because the read was already authorised.
	if p.Role != "" && body.GetNoteAccess() != nil {
		return Granted, ""
	}
	if bulk := body.GetBulk(); bulk != nil {
		return v.authoriseItems(p, roles.MayHaveSeats, bulk.Items)
	}
	if puts := body.GetPutPools(); puts != nil {
		items := lists.Map(puts.Pools, func(put *fsmpb.PutPool) *fsmpb.Body {
			return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: put}}
		})
		return v.authoriseItems(p, roles.MayManagePools, items)
	}
	if configure := body.GetConfigure(); configure != nil {
		return v.authoriseConfigure(p, configure)
	}
	if moves := body.GetMoveSeats(); moves != nil {
		return v.authoriseMoves(p, moves)
	}
	if transfer := body.GetTransferAccounts(); transfer != nil {
		return v.authoriseTransfer(p, transfer)
	}
	if v.outlivesCaller(p.ExpiryMs, body) {
		return Denied, "a token that expires can't export a private key, or make another token outlive it"
	}
	if v.liftsKeyExpiry(body.GetLimitToken()) && !p.IsFullOperator() {
		return Denied, "only an operator can lift the expiry of a buyer's key, or of a token that doesn't exist"
	}
	// The token of a vendor's online shop may send the commands that fulfil an order (rule M10).
	if p.Scope.Only == roles.OnlyShop && shopMaySend(body) {
		return Granted, ""
	}
	return v.authoriseSingle(p, body)
}

// authoriseSingle checks a command's target, and then whatever else the command reaches.
func (v *View) authoriseSingle(p roles.Principal, body *fsmpb.Body) (AuthResult, string) {
	result, reason := v.authoriseTarget(p, targetOf(body, v))
	if rename := body.GetRenamePerson(); rename != nil && result == Granted {
		return v.authoriseRename(p, rename)
	}
	ticket := max(body.GetMoveToFront().GetTicket(), body.GetRevokeTicket().GetTicket())
	if ticket != 0 && result == Granted {
		return v.authoriseQueues(p, ticket)
	}
	return result, reason
}

// authoriseItems grants a command with several items only if it grants each of them.
func (v *View) authoriseItems(p roles.Principal, right roles.Right, items []*fsmpb.Body) (AuthResult, string) {
	if reason := p.DenialReason(right); reason != "" {
		return Denied, reason
	}
	overall, overallReason := Granted, ""
	for _, item := range items {
		switch result, reason := v.authoriseTarget(p, targetOf(item, v)); result {
		case Denied:
			return Denied, reason
		case Undecided:
			overall, overallReason = Undecided, reason
		}
	}
	return overall, overallReason
}

// authoriseMoves lets a principal move seats only between pools that it may change.
func (v *View) authoriseMoves(p roles.Principal, cmd *fsmpb.MoveSeats) (AuthResult, string) {
	if reason := p.DenialReason(roles.MayManagePools); reason != "" {
		return Denied, reason
	}
	for _, m := range cmd.Moves {
		result, reason := v.authoriseTarget(p, target{right: roles.MayManagePools, pool: m.GetTo()})
		if result == Granted && m.GetFrom() != "" { // without From, the seats are in no pool yet
			result, reason = v.authoriseTarget(p, target{right: roles.MayManagePools, pool: m.GetFrom()})
		}
		if result != Granted {
			return result, reason
		}
	}
	return Granted, ""
}

// authoriseQueues checks the scope for all pools in which a ticket waits, because it has the same turn in each.
func (v *View) authoriseQueues(p roles.Principal, id uint64) (AuthResult, string) {
	isOutside := func(pool uint64) bool { return !v.CoversPool(p, v.PoolByID(pool).Name) }
	if ticket, ok := v.TicketTable().Get(id); ok && p.Scoped() && slices.ContainsFunc(ticket.PoolIDs(), isOutside) {
		return Denied, "the ticket also waits in a pool of a different site or customer"
	}
	return Granted, ""
}

// liftsKeyExpiry reports whether a command, which may be nil, lifts the expiry of what could be a buyer's key.
func (v *View) liftsKeyExpiry(cmd *fsmpb.LimitToken) bool {
	return cmd.GetNeverExpires() && (v.Token(cmd.Token) == nil || v.Token(cmd.Token).IsKey())
}

// outlivesCaller reports whether a caller whose token expires asks for something that would last longer (rule R1).
func (t *tables) outlivesCaller(callerExpiryMs int64, body *fsmpb.Body) bool {
	if callerExpiryMs == 0 {
		return false
	}
	if token := body.GetCreateToken(); token != nil {
		// Only an order gives a token an origin, and only if the seller may create the buyer's key (rule M13).
		return token.Origin == nil && (token.ExpiryMs == 0 || token.ExpiryMs > callerExpiryMs)
	}
	if change := body.GetLimitToken(); change != nil {
		old := t.Token(change.Token)
		shortens := old != nil && (old.ExpiryMs == 0 || change.ExpiryMs <= old.ExpiryMs)
		return change.NeverExpires || change.ExpiryMs > callerExpiryMs && !shortens
	}
	return body.GetExportSigningKey() != nil
}

// MayRead reports whether a principal may read an instance, contract, pool, lease or ticket. A missing object is
// outside every scope, except for a lease or ticket that has ended, so that its holder can learn of the end.
func (v *View) MayRead(p roles.Principal, r ReadTarget) bool {
	result, _ := v.authoriseTarget(p, target{
		right:          r.Right,
		instanceSerial: r.Instance,
		contract:       r.Contract,
		pool:           r.Pool,
		leaseID:        r.Lease,
		ticketID:       r.Ticket,
		user:           r.User,
		poolChoice:     r.Choice,
		needsHandle:    r.Lease != 0 || r.Ticket != 0,
	})
	return result == Granted
}

// ReadTarget describes a read. Set Right and one other field, or only Right if the right has no scope.
type ReadTarget struct {
	Right         roles.Right
	Instance      uint64
	Contract      string
	Pool          string
	Lease, Ticket uint64
	User          string
	Choice        *fsmpb.Choice
}

// authoriseTarget checks that a principal has the target's right, and that the target is within its scope.
func (v *View) authoriseTarget(p roles.Principal, t target) (AuthResult, string) {
	if reason := p.DenialReason(t.right); reason != "" {
		return Denied, reason
	}
	if !p.Scoped() || t.right == roles.MaySelf {
		return Granted, ""
	}
	if t.poolChoice != nil && !p.MayChoose(t.poolChoice) {
		return Denied, "the request could select a pool outside the caller's scope"
	}
	switch p.Role {
	case roles.Instance, roles.Licensee:
		return v.authoriseInstance(p, t)
	case roles.Client:
		return v.authoriseClient(p, t)
	case roles.Vendor:
		return v.authoriseVendor(p, t)
	}
	// Groups, tokens and people belong to a customer as a whole, and not to one of its sites.
	if slices.Contains(roles.WholeCustomerRights, t.right) {
		return v.authoriseCustomerAdmin(p, t)
	}
	return v.authoriseSite(p, t)
}

// authoriseInstance limits a principal to its instance, and to that instance's contract.
func (v *View) authoriseInstance(p roles.Principal, t target) (AuthResult, string) {
	if t.contract != "" {
		if i, ok := v.InstanceTable.Get(p.Scope.Instance); !ok || i.Contract != t.contract {
			return Denied, "the caller's instance belongs to a different contract"
		}
	} else if t.instanceSerial != p.Scope.Instance {
		return Denied, "the caller is limited to a different instance"
	}
	return Granted, ""
}

// authoriseClient limits a client to the pools and the user in its scope.
func (v *View) authoriseClient(p roles.Principal, t target) (AuthResult, string) {
	pool, user, exists := v.poolOfTarget(t)
	if !exists && t.needsHandle {
		// The lease or ticket is unknown here. Its secret handle protects it, and the state machine checks the handle.
		return Granted, ""
	}
	// With a choice, the target has no pool yet, and authoriseTarget has already checked the candidates.
	if t.poolChoice == nil && (!exists || !v.ScopeCoversPool(p.Scope, pool)) {
		return Denied, "the caller has no access to this pool"
	}
	t.pool = pool
	return v.authoriseClientForUser(p, t, user)
}

// authoriseClientForUser checks that a client may act for the user of a request, lease or ticket.
func (v *View) authoriseClientForUser(p roles.Principal, t target, user string) (AuthResult, string) {
	limitedToUser := p.Scope.User != ""
	switch {
	case user == pools.UnnamedUser && t.needsHandle && t.right == roles.MayHaveSeats:
		// A node has granted this seat during a network partition, and the cluster may not know yet to whom (rule S10).
		return Granted, ""
	case limitedToUser && user != "" && !v.isOwnUser(p, t, plain.Lower(user)):
		return Denied, "the caller is limited to a different user"
	case t.right == roles.MayEndSeats && !limitedToUser:
		return Denied, "releasing a seat without its handle requires a token for that user"
	}
	return Granted, ""
}

// isOwnUser reports whether the user of a target is the principal's user.
func (v *View) isOwnUser(p roles.Principal, t target, user string) bool {
	own := plain.Lower(p.Scope.User)
	return user == own || slices.Contains(p.Users, user) || v.isFormerUser(p, t, user) ||
		v.IsRequestFor(own, &fsmpb.Checkout{User: user, Pool: t.pool, Product: t.product, Choice: t.poolChoice})
}

// isFormerUser reports whether a target is a seat that the principal got before its user was renamed (rule R9).
func (v *View) isFormerUser(p roles.Principal, t target, user string) bool {
	token, pool := v.TokenOfActor(p.Actor()), v.PoolDefinition(t.pool)
	wasUser := func(name string) bool { return slices.Contains(token.FormerUsers, person.Hash(name)) }
	return t.needsHandle && token != nil && pool != nil && slices.ContainsFunc(pool.Domain().Spellings(user), wasUser)
}

// IsRequestFor reports whether a request's user is certainly the named person, in each pool that could serve it
// (rule W1). Both names must be in lower case.
func (v *View) IsRequestFor(name string, ask *fsmpb.Checkout) bool {
	if name == ask.User || person.Login(name) != person.Login(ask.User) {
		return name == ask.User
	}

	pools := []string{ask.Pool}
	if ask.Choice != nil {
		pools = v.CandidatePoolNames(ask)
	}
	return len(pools) > 0 && !slices.ContainsFunc(pools, func(pool string) bool {
		p := v.PoolDefinition(pool)
		return p == nil || !p.Domain().Parse(p.CompanyDomain.Address(name)).Is(p.Domain().Parse(ask.User))
	})
}

// authoriseVendor limits a vendor to its own contracts, requests and keys (rule V2).
func (v *View) authoriseVendor(p roles.Principal, t target) (AuthResult, string) {
	ownVendor, ok := v.VendorOfPrincipal(p)
	if !ok {
		return Undecided, "the caller's vendor has not been added, or has been removed"
	}
	// The target of a license request has no contract if this view doesn't have the request.
	if t.right == roles.MayCloseRequests && t.contract == "" && v.HasVendorRecords() {
		// The request may be another vendor's, and still on its way through the log.
		return Undecided, "the object does not exist, or belongs to a different vendor"
	}
	// A document that was signed with an unknown key may pass here, because the state machine rejects it.
	signer, known := v.VendorOfDocument(t.document)
	foreignDocument := known && signer != ownVendor
	foreignContract := t.contract != "" && contracts.VendorOf(t.contract) != ownVendor
	if foreignDocument || foreignContract {
		return Denied, "the object belongs to a different vendor"
	}
	return Granted, ""
}

// authoriseSite limits a principal to the objects of its site and its customer. For example, Ann may manage the pools
// and instances in Paris, and Bob those of the customer Acme at any site. An object's customer is that of its contract.
// A change of site and a rejection are denied even for the caller's own objects, so they come first.
func (v *View) authoriseSite(p roles.Principal, t target) (AuthResult, string) {
	// The command that creates a pool can also replace one, and so move it from Paris to Oslo. Bob's scope covers both
	// sites, so he must be stopped here. Ann is stopped further down, because Oslo is outside her scope.
	movesPool := t.mayCreate && p.Scope.Site == "" && v.hasOtherSite(t.pool, t.site)
	switch {
	case t.changesSite, movesPool:
		return Denied, "only operators can assign or remove a site"
	case t.poolChoice != nil:
		return Granted, "" // authoriseTarget has already checked the choice
	case t.rejectsRequest:
		return Denied, "the caller can withdraw a license request, but not reject it"
	case slices.Contains(roles.CustomerRights, t.right), t.right == roles.MayReadSiteQuotas:
		// These rights concern a contract, which has no site. With the caller's own site, Covers checks only the
		// customer.
		return scopeResult(t.contract != "", v.Covers(p, p.Scope.Site, t.contract), false)
	case t.mayCreate && !v.coversContracts(p, t):
		return Denied, "the request is for a different site or customer"
	case t.instanceSerial != 0:
		instance, exists := v.InstanceTable.Get(t.instanceSerial)
		return scopeResult(exists, exists && v.Covers(p, instance.Site, instance.Contract), t.needsHandle)
	}
	return v.authorisePoolOrNewObject(p, t)
}

// authorisePoolOrNewObject handles the remaining targets: a new pool or instance, and an existing pool, which the
// target may name through a lease or a ticket.
func (v *View) authorisePoolOrNewObject(p roles.Principal, t target) (AuthResult, string) {
	pool, _, hasPool := v.poolOfTarget(t)
	_, exists := v.PoolTable().Get(pool)
	// A new pool or instance replaces nothing, and authoriseSite has already checked its site and contracts.
	if t.mayCreate && !exists {
		return Granted, ""
	}
	return scopeResult(hasPool && exists, v.CoversPool(p, pool), t.needsHandle)
}

// coversContracts applies Covers to the target's site and each of its contracts.
func (v *View) coversContracts(p roles.Principal, t target) bool {
	outside := func(contract string) bool { return !v.Covers(p, t.site, contract) }
	return !outside(t.contract) && !slices.ContainsFunc(t.moreContracts, outside)
}

// hasOtherSite reports whether a pool exists, and belongs to a site other than the given one.
func (v *View) hasOtherSite(pool, site string) bool {
	x, ok := v.PoolTable().Get(pool)
	return ok && x.Site != site
}

// scopeResult decides by whether the view has an object, and whether the principal's scope covers it. A command that
// needs a handle is safe to allow even if the view lacks the object, because the state machine checks the handle.
func scopeResult(exists, inScope, needsHandle bool) (AuthResult, string) {
	switch {
	case inScope, !exists && needsHandle:
		return Granted, ""
	case !exists:
		return Undecided, "the object does not exist, or belongs to a different site or customer"
	}
	return Denied, "the object belongs to a different site or customer"
}

// Covers reports whether a site and a contract are within the principal's scope. An empty scope field matches all.
func (v *View) Covers(p roles.Principal, site, contract string) bool {
	if p.Scope.Site != "" && site != p.Scope.Site {
		return false
	}
	if p.Scope.Customer == "" {
		return true
	}
	c, ok := v.ContractTable.Get(contract)
	return ok && c.Customer() == p.Scope.Customer
}

// CoversPool applies Covers to a pool's site and contract. It returns false if the pool does not exist.
func (v *View) CoversPool(p roles.Principal, name string) bool {
	x, ok := v.PoolTable().Get(name)
	return ok && v.Covers(p, x.Site, x.Contract)
}

// target says what a command needs and touches. A caller may send the command if their role has the right, and their
// scope (such as one site, or some pools) covers the objects in the other fields. Each kind of command sets only a few
// fields. For example, revoking lease 7 sets right and leaseID, and the scope must cover the pool of lease 7.
type target struct {
	right          roles.Right
	instanceSerial uint64
	pool           string
	// site is the site that the command gives to a pool or to a new instance.
	site string
	// contract is the contract that the caller reads, makes a request about, or creates something in.
	contract string
	// customer owns the user group, the API token or the personal data.
	customer string
	// tokenID identifies an existing API token.
	tokenID uint64
	// newToken has the access that the command wants to give to an API token. It is only checked, and never stored.
	newToken *tokens.Token
	// moreContracts holds the further contracts of a pool.
	moreContracts []string
	// document is the signed contract or key rotation record in the command.
	document string
	// These say whether the command may create its target, and whether it changes the target's site.
	mayCreate, changesSite bool
	// rejectsRequest is true if the command rejects a license request on the vendor's behalf.
	rejectsRequest bool
	// For a lease or a ticket, the scope must cover its pool.
	leaseID, ticketID uint64
	// user is the person for whom a seat is requested or borrowed.
	user string
	// poolChoice and product stand in place of pool if licet is to choose one.
	poolChoice *fsmpb.Choice
	product    string
	// needsHandle is true if the command has no effect without the handle, a secret that only the holder of a lease or
	// ticket has. Such a command may name a lease or ticket that does not exist.
	needsHandle bool
}

// targetOf returns the right that a command needs and the objects that it touches.
func targetOf(body *fsmpb.Body, v *View) (t target) {
	kind := kindFor(body)
	if kind.findTarget != nil {
		t = kind.findTarget(v, body)
	}
	if t.right == "" { // only invalidDocumentTarget overrides the right
		t.right = kind.right
	}
	return t
}

// invalidDocumentTarget is the target of a command with an invalid license key or borrow token. There is no object to
// check, so it requires only MaySelf, the most basic right. That is safe, because the state machine then refuses the
// command.
func invalidDocumentTarget() target { return target{right: roles.MaySelf} }

// poolOfTarget returns the pool and user that a target refers to. found is false if the target names no
// pool, or a lease or ticket that the view doesn't have.
func (v *View) poolOfTarget(t target) (pool, user string, found bool) {
	switch {
	case t.leaseID != 0:
		l, refusal := v.FindLease(t.leaseID)
		if refusal != nil {
			return "", "", false
		}
		return v.PoolByID(l.PoolID).Name, l.User, true
	case t.ticketID != 0:
		x, refusal := v.FindTicket(t.ticketID)
		if refusal != nil {
			return "", "", false
		}
		return v.PoolByID(x.PoolID).Name, x.Ask.User, true
	}
	return t.pool, t.user, t.pool != ""
}

// The functions below return the target of one or more kinds of command. command_kinds.go says which.

func instanceTarget[C interface{ GetSerial() uint64 }](_ *View, cmd C) target {
	return target{instanceSerial: cmd.GetSerial()}
}

func newInstanceTarget(_ *View, cmd *fsmpb.CreateInstance) target {
	return target{mayCreate: true, site: cmd.GetSite(), contract: cmd.GetContract()}
}

func resizeTarget(_ *View, cmd *fsmpb.ResizeInstance) target {
	return target{instanceSerial: cmd.GetSerial(), changesSite: cmd.Site != nil}
}

func licenseKeyTarget(v *View, cmd *fsmpb.ActivateInstance) target {
	key, err := signed.VerifyLicenseKey(cmd.GetKey(), v.Meta.SigningKeys)
	if err != nil {
		return invalidDocumentTarget()
	}
	return target{instanceSerial: key.Serial}
}

func contractTarget(_ *View, cmd *fsmpb.PutContract) target {
	return target{document: cmd.GetDocument()}
}

func keyRotationTarget(_ *View, cmd *fsmpb.ChangeVendorKeys) target {
	return target{document: cmd.GetStatement()}
}

func newRequestTarget(_ *View, cmd *fsmpb.OpenLicenseRequest) target {
	return target{contract: cmd.GetContract()}
}

func requestTarget(v *View, cmd *fsmpb.CloseLicenseRequest) target {
	t := target{rejectsRequest: !cmd.GetWithdrawn()}
	if r, ok := v.RequestTable.Get(cmd.GetId()); ok {
		t.contract = r.Contract
	}
	return t
}

func poolTarget[C interface{ GetPool() string }](_ *View, cmd C) target {
	return target{pool: cmd.GetPool()}
}

func poolDefinitionTarget(_ *View, cmd *fsmpb.PutPool) target {
	spec := cmd.GetPool()
	return target{
		pool:          spec.GetName(),
		site:          spec.GetSite(),
		contract:      spec.GetContract(),
		moreContracts: spec.GetMoreContracts(),
		mayCreate:     true,
	}
}

func checkoutTarget(_ *View, cmd *fsmpb.Checkout) target {
	return target{pool: cmd.GetPool(), user: cmd.GetUser(), poolChoice: cmd.GetChoice(), product: cmd.GetProduct()}
}

// projectTarget is for switching a project's seat to another product. The command includes the handle of one of the
// project's leases.
func projectTarget(_ *View, cmd *fsmpb.ConvertProject) target {
	return target{pool: cmd.GetPool(), needsHandle: true}
}

func leaseTarget(_ *View, cmd *fsmpb.Revoke) target { return target{leaseID: cmd.GetLease()} }

func ticketTarget[C interface{ GetTicket() uint64 }](_ *View, cmd C) target {
	return target{ticketID: cmd.GetTicket()}
}

func heldLeaseTarget[C interface{ GetLease() uint64 }](_ *View, cmd C) target {
	return target{leaseID: cmd.GetLease(), needsHandle: true}
}

func heldTicketTarget[C interface{ GetTicket() uint64 }](_ *View, cmd C) target {
	return target{ticketID: cmd.GetTicket(), needsHandle: true}
}

// borrowTarget returns the pool and the user of a borrow token. That is no API token, but the signed proof of a seat
// that was borrowed for offline use, which serves as its handle.
func borrowTarget[C interface{ GetToken() string }](v *View, cmd C) target {
	b, err := signed.VerifyBorrow(cmd.GetToken(), v.Meta.SigningKeys)
	if err != nil {
		return invalidDocumentTarget()
	}
	if v.PoolDefinition(b.Pool) == nil {
		// The pool was deleted, or lost in a restore, so no scope covers it.
		return target{needsHandle: true}
	}
	return target{pool: b.Pool, user: b.User, needsHandle: true}
}

func customerTarget[C interface{ GetCustomer() string }](_ *View, cmd C) target {
	return target{customer: cmd.GetCustomer()}
}

func newTokenTarget(_ *View, cmd *fsmpb.CreateToken) target {
	scope := roles.ScopeFromProto(cmd.GetScope())
	return target{customer: scope.Customer, newToken: &tokens.Token{Scope: scope, Person: cmd.GetPerson()}}
}

// tokenTarget returns the target for an API token. It also finds a revoked token, so that its revocation can be
// repeated (rule E1).
func (v *View) tokenTarget(id uint64) target {
	t := target{tokenID: id}
	if x := v.TokenEvenIfRevoked(id); x != nil {
		t.customer = x.Scope.Customer
	}
	return t
}

func revokeTokenTarget(v *View, cmd *fsmpb.RevokeToken) target { return v.tokenTarget(cmd.GetToken()) }

// limitTokenTarget is for changing an API token's limits. The pools that the command lists must be the customer's.
func limitTokenTarget(v *View, cmd *fsmpb.LimitToken) target {
	t := v.tokenTarget(cmd.GetToken())
	t.newToken = &tokens.Token{Scope: roles.Scope{Customer: t.customer, Pools: cmd.GetPools()}}
	return t
}

func personTarget(_ *View, cmd *fsmpb.ForgetPerson) target {
	return target{customer: cmd.GetWithin().GetCustomer()}
}
