package fsm

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
)

// target says what a command needs and touches. A caller may send the command if their role has the right, and their
// scope (such as one site, or some pools) covers the objects in the other fields. Each kind of command sets only a few
// fields. For example, revoking lease 7 sets right and leaseID, and the scope must cover the pool of lease 7.
type target struct {
	right roles.Right
	// instanceSerial identifies an instance, which is an installation of an application.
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
	// leaseID and ticketID name a lease or a ticket (a queued request). The scope must cover its pool.
	leaseID, ticketID uint64
	// user is the person for whom a seat is requested or borrowed.
	user string
	// poolChoice stands in place of pool if licet is to choose one.
	poolChoice *fsmpb.Choice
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
	return target{pool: cmd.GetPool(), user: cmd.GetUser(), poolChoice: cmd.GetChoice()}
}

// projectTarget is for switching a project's seat to another product. The command includes the handle of one of the
// project's leases.
func projectTarget(_ *View, cmd *fsmpb.ConvertProject) target {
	return target{pool: cmd.GetPool(), needsHandle: true}
}

func leaseTarget(_ *View, cmd *fsmpb.Revoke) target { return target{leaseID: cmd.GetLease()} }

func heldLeaseTarget[C interface{ GetLease() uint64 }](_ *View, cmd C) target {
	return target{leaseID: cmd.GetLease(), needsHandle: true}
}

func heldTicketTarget[C interface{ GetTicket() uint64 }](_ *View, cmd C) target {
	return target{ticketID: cmd.GetTicket(), needsHandle: true}
}

// borrowTarget returns the pool and the user of a borrow token. That is no API token, but the signed proof of a seat
// that was borrowed for offline use.
func borrowTarget[C interface{ GetToken() string }](v *View, cmd C) target {
	b, err := signed.VerifyBorrow(cmd.GetToken(), v.Meta.SigningKeys)
	if err != nil {
		return invalidDocumentTarget()
	}
	if v.PoolDefinition(b.Pool) == nil {
		// The pool was deleted, or lost in a restore, so no scope covers it. The signed token serves as the handle.
		return target{needsHandle: true}
	}
	return target{pool: b.Pool, user: b.User}
}

func groupTarget(_ *View, cmd *fsmpb.ChangeGroup) target { return target{customer: cmd.GetCustomer()} }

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

func blockTarget(_ *View, cmd *fsmpb.BlockPerson) target { return target{customer: cmd.GetCustomer()} }
