package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
)

// A principal is an authenticated caller. Its role gives it rights, and its scope may limit those rights to one site,
// customer, instance or user, or to some pools. A target describes a command or a read: the right that it needs, and
// the objects that it touches. A View is a node's copy of the state, which may lag behind the leader's.

// AuthResult is the result of an authorisation check.
type AuthResult int

// The results.
const (
	Denied AuthResult = iota
	Granted
	// Undecided means that the answer depends on a row that the view does not have. On the leader,
	// this counts as Denied.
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
	if moves := body.GetMoveSeats(); moves != nil {
		return v.authoriseMoves(p, moves)
	}
	if outlivesToken(p, body) {
		return Denied, "a token that expires can't export a private key, or create a token that outlives it"
	}
	// The token of a vendor's online shop may send the commands that fulfil an order (rule M10).
	if p.Scope.Only == roles.OnlyShop && shopMaySend(body) {
		return Granted, ""
	}
	return v.authoriseTarget(p, targetOf(body, v))
}

// authoriseItems grants a command with several items only if it grants each of them.
func (v *View) authoriseItems(p roles.Principal, right roles.Right, items []*fsmpb.Body) (AuthResult, string) {
	if reason := p.DenialReason(right); reason != "" {
		return Denied, reason
	}
	overall := Granted
	for _, item := range items {
		switch result, reason := v.authoriseTarget(p, targetOf(item, v)); result {
		case Denied:
			return Denied, reason
		case Undecided:
			overall = Undecided
		}
	}
	return overall, ""
}

// authoriseMoves lets a principal move seats only between pools that it may change.
func (v *View) authoriseMoves(p roles.Principal, cmd *fsmpb.MoveSeats) (AuthResult, string) {
	if reason := p.DenialReason(roles.MayManagePools); reason != "" {
		return Denied, reason
	}
	for _, m := range cmd.Moves {
		destination := target{right: roles.MayManagePools, pool: m.GetTo()}
		if result, reason := v.authoriseTarget(p, destination); result != Granted {
			return result, reason
		}
		if m.GetFrom() == "" {
			continue // the seats are in no pool yet
		}
		source := target{right: roles.MayManagePools, pool: m.GetFrom()}
		if result, reason := v.authoriseTarget(p, source); result != Granted {
			return result, reason
		}
	}
	return Granted, ""
}

// outlivesToken reports whether an expiring token asks for something that would last longer than itself (rule R1).
func outlivesToken(p roles.Principal, body *fsmpb.Body) bool {
	if p.ExpiryMs == 0 {
		return false
	}
	if token := body.GetCreateToken(); token != nil {
		return token.ExpiryMs == 0 || token.ExpiryMs > p.ExpiryMs
	}
	return body.GetExportSigningKey() != nil
}

// MayRead reports whether a principal may read an instance, contract, pool, lease or ticket. The
// scope is not checked for a lease or ticket that has ended, so that its holder can learn of the
// end. Other missing objects are outside every scope.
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
	// A checkout that names no pool has a choice, which describes the pools from which licet may pick one.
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
	if t.poolChoice == nil {
		poolInScope := exists && v.ScopeCoversPool(p.Scope, pool)
		if !poolInScope {
			return Denied, "the caller has no access to this pool"
		}
	}
	return authoriseClientForUser(p, t, user)
}

// authoriseClientForUser checks that a client may act for the user of a request, lease or ticket.
func authoriseClientForUser(p roles.Principal, t target, user string) (AuthResult, string) {
	actsAsHolder := t.needsHandle && t.right == roles.MayHaveSeats
	limitedToUser := p.Scope.User != ""
	switch {
	case user == seats.UnnamedUser && actsAsHolder:
		// A node has granted this seat during a network partition, and the cluster may not know yet to whom (rule S10).
		return Granted, ""
	case limitedToUser && user != "" && !isOwnUser(p, user):
		return Denied, "the caller is limited to a different user"
	case t.right == roles.MayEndSeats && !limitedToUser:
		return Denied, "releasing a seat without its handle requires a token for that user"
	}
	return Granted, ""
}

// isOwnUser reports whether user is one of the spellings of the principal's user.
func isOwnUser(p roles.Principal, user string) bool {
	user = plain.Lower(user)
	return user == plain.Lower(p.Scope.User) || slices.Contains(p.Users, user)
}

// authoriseVendor limits a vendor to its own contracts, requests and keys (rule V2).
func (v *View) authoriseVendor(p roles.Principal, t target) (AuthResult, string) {
	ownVendor, ok := v.VendorOfPrincipal(p)
	if !ok {
		return Undecided, "the caller's vendor has not been added, or has been removed"
	}
	// The target of a license request has no contract if this view doesn't have the request.
	closesUnknownRequest := t.right == roles.MayCloseRequests && t.contract == ""
	if closesUnknownRequest && v.HasVendorRecords() {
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
