package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Proof is how somebody proved who he is.
type Proof string

// The proofs.
const (
	// ByProcess is a node itself, which its certificate proves to the others.
	ByProcess Proof = "process"
	// ByFile is a token of a node's configuration.
	ByFile Proof = "file"
	// ByToken is an API token.
	ByToken Proof = "token"
	// ByCertificate is a client's certificate.
	ByCertificate Proof = "certificate"
	// ByIssuer is a token that an issuer of OpenID Connect signed.
	ByIssuer Proof = "oidc"
	// ByLicenseKey is a license key that the cluster signed, of any revision.
	ByLicenseKey Proof = "license-key"
)

// Principal is who asks, as a node found out. The zero value may do nothing.
type Principal struct {
	Kind Proof
	// ID is a token's number, a certificate's name, issuer and subject of OpenID Connect (IssuedID), or who of the configuration.
	ID    string
	Role  Role
	Scope Scope
	// Users are further spellings of Scope.User (rule N1), in lower case.
	Users []string
	// Person is the name under which somebody has seats, as an issuer vouches for it. It gives no right to anything else.
	Person string
	// ExpiryMs is when an API token ends; 0 if it does not, and for other proofs.
	ExpiryMs int64
}

// LicenseeOf is whoever shows the license key of an instance.
func LicenseeOf(serial uint64) Principal {
	return Principal{Kind: ByLicenseKey, ID: "instance-" + strconv.FormatUint(serial, 10), Role: Licensee, Scope: Scope{Instance: serial}}
}

// Lacks says why the principal does not have a right even within its scope; empty if it has.
func (p Principal) Lacks(r Right) string {
	switch {
	case r == MaySeeNames && p.Scope.Names:
	case p.Scope.Only != "" && !slices.Contains(tasks[p.Scope.Only].rights, r):
		return "it is for " + p.Scope.Only + " only"
	case p.Scope.Customer != "" && slices.Contains(ofCustomer, r):
	case !p.Role.Has(r):
		return lacks(r)
	case p.Scope.ReadOnly && !slices.Contains(readOnly, r):
		return "its token is read-only"
	}
	return ""
}

// tokenActor begins the actor of an API token; its number follows.
const tokenActor = "token-"

// Actor is the name under which the principal's requests are remembered and audited (rule E1). No two principals share one.
func (p Principal) Actor() string {
	switch p.Kind {
	case ByToken:
		return tokenActor + p.ID
	case ByCertificate:
		return "cert-" + p.ID
	case ByIssuer:
		return issuedActor(p.ID)
	}
	return p.ID
}

// Check refuses whom no certificate and no issuer can prove somebody to be.
func (p Principal) Check() error {
	if p.Kind == ByIssuer {
		issuer, subject, _ := strings.Cut(p.ID, "#")
		if _, err := IssuedID(issuer, subject); err != nil {
			return err
		}
	}
	return errors.Join(CheckRole(p.Role, p.Scope), signed.CheckName("actor", p.Actor()))
}

const (
	// MaxIssuer is the longest name of an issuer, in bytes.
	MaxIssuer = 256
	// maxSubject is the longest subject, in bytes (OpenID Connect Core 1.0, section 2).
	maxSubject = 255
)

// IssuedID is the Principal.ID of a subject of an issuer. Issuers are URLs without a fragment, so that no two have the same.
func IssuedID(issuer, subject string) (string, error) {
	if len(issuer) > MaxIssuer || strings.Contains(issuer, "#") {
		return "", fmt.Errorf("issuer: %d bytes are more than %d, or it has a #", len(issuer), MaxIssuer)
	}
	if len(subject) > maxSubject {
		return "", fmt.Errorf("subject: %d bytes are more than %d", len(subject), maxSubject)
	}
	err := errors.Join(signed.CheckText("issuer", issuer, MaxIssuer), signed.CheckText("subject", subject, maxSubject))
	return issuer + "#" + subject, err
}

// shownSubject is how much of a subject its actor shows, in bytes.
const shownSubject = 38

// issuedActor keeps to the grammar of actors: what can be shown of the subject, for whoever reads the audit trail, and 80 bits of
// a hash of issuer and subject, by which no two are the same.
func issuedActor(id string) string {
	_, subject, _ := strings.Cut(id, "#")
	shown := []byte(subject[:min(len(subject), shownSubject)])
	for i, c := range shown {
		if !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '.' || c == '-') {
			shown[i] = '_'
		}
	}
	sum := sha256.Sum256([]byte(id))
	return "oidc-" + string(shown) + "-" + hex.EncodeToString(sum[:10])
}

// Verdict is what is known of whether somebody may do something.
type Verdict int

// The verdicts.
const (
	Denied Verdict = iota
	Granted
	// Unseen: it depends on something that the view does not have. Where the view is the leader's, that is a no.
	Unseen
)

// target is what a command reaches, as far as scopes tell it apart.
type target struct {
	right Right
	// serial is an instance's, site that of something new.
	serial uint64
	pool   string
	site   string
	// contract is the one that is read, asked about, or drawn on by something new.
	contract string
	// fresh: it makes what it names. relabels: it changes the site.
	fresh, relabels bool
	// rejects: it answers a license request in the vendor's place.
	rejects bool
	// lease and ticket lead to a pool.
	lease, ticket uint64
	user          string
	// held: without the secret handle the command comes to nothing, so that it may name what is not there (any more).
	held bool
}

// Judge says whether a principal may have a command decided, and if not, why. It is the same function for the node
// that is asked, which may be behind (Unseen), and for the leader, which decides. Bodies that are malformed in
// themselves pass: the state refuses them.
func (v *View) Judge(p Principal, body *fsmpb.Body) (Verdict, string) {
	// Whoever could read something can be named as its reader.
	if p.Role == Root || p.Role != "" && body.GetNoteAccess() != nil {
		return Granted, ""
	}
	if items := body.GetBulk().GetItems(); body.GetBulk() != nil {
		if reason := p.Lacks(MayHaveSeats); reason != "" {
			return Denied, reason
		}
		all := Granted
		for _, item := range items {
			switch verdict, reason := v.judge(p, targetOf(item, v)); verdict {
			case Denied:
				return Denied, reason
			case Unseen:
				all = Unseen
			}
		}
		return all, ""
	}
	if outlives(p, body) {
		return Denied, "its token expires, and this would outlive it"
	}
	return v.judge(p, targetOf(body, v))
}

// outlives reports a command by which a temporary token would gain something that lasts longer (rule R1).
func outlives(p Principal, body *fsmpb.Body) bool {
	made := body.GetCreateToken()
	return p.ExpiryMs != 0 && (body.GetExportSigningKey() != nil || made != nil && (made.ExpiryMs == 0 || made.ExpiryMs > p.ExpiryMs))
}

// MayReach says whether a principal may read an instance, pool, lease or ticket. Leases and tickets that have ended
// are everybody's, so that whoever had one learns of its end; nothing else that is not there is anybody's.
func (v *View) MayReach(p Principal, r Reach) bool {
	verdict, _ := v.judge(p, target{right: r.Right, serial: r.Instance, contract: r.Contract, pool: r.Pool, lease: r.Lease, ticket: r.Ticket, user: r.User, held: r.Lease != 0 || r.Ticket != 0})
	return verdict == Granted
}

// Reach names what is read: one of the fields besides Right, or none of them if the right has no scope.
type Reach struct {
	Right         Right
	Instance      uint64
	Contract      string
	Pool          string
	Lease, Ticket uint64
	User          string
}

// Scoped reports whether the role reaches a part of things only.
func (p Principal) Scoped() bool {
	return p.Role == SiteOperator || p.Role == OfInstance || p.Role == Licensee || p.Role == OfClient || p.Scope.Site+p.Scope.Customer != ""
}

func lacks(r Right) string { return "it lacks the right " + string(r) }

func (v *View) judge(p Principal, t target) (Verdict, string) {
	if reason := p.Lacks(t.right); reason != "" {
		return Denied, reason
	}
	if !p.Scoped() || t.right == MaySelf {
		return Granted, ""
	}
	switch p.Role {
	case OfInstance, Licensee:
		return v.judgeInstance(p, t)
	case OfClient:
		return v.judgeClient(p, t)
	}
	return v.judgeSite(p, t)
}

func (v *View) judgeInstance(p Principal, t target) (Verdict, string) {
	if t.contract != "" {
		if i, ok := v.instances.get(p.Scope.Instance); !ok || i.Contract != t.contract {
			return Denied, "it is not the contract of its instance"
		}
	} else if t.serial != p.Scope.Instance {
		return Denied, "it is not its instance"
	}
	return Granted, ""
}

func (v *View) judgeClient(p Principal, t target) (Verdict, string) {
	pool, user, seen := v.poolOfTarget(t)
	switch {
	case !seen && t.held:
		return Granted, ""
	case !seen, !slices.Contains(p.Scope.Pools, pool):
		return Denied, "it is not one of its pools"
	case p.Scope.User != "" && user != "" && lower(user) != lower(p.Scope.User) && !slices.Contains(p.Users, lower(user)):
		return Denied, "it is for another user"
	case t.right == MayEndSeats && p.Scope.User == "":
		return Denied, "only a token for one user ends that user's seats without their handle"
	}
	return Granted, ""
}

// Covers reports whether a principal's site and customer, if it has any, take in what belongs to a site and a contract.
func (v *View) Covers(p Principal, site, contract string) bool {
	if p.Scope.Site != "" && site != p.Scope.Site {
		return false
	}
	c, ok := v.contracts.get(contract)
	return p.Scope.Customer == "" || ok && c.Doc.Customer == p.Scope.Customer
}

// CoversPool is Covers for a pool that exists.
func (v *View) CoversPool(p Principal, name string) bool {
	x, ok := v.pools.get(name)
	return ok && v.Covers(p, x.Site, x.Contract)
}

func (v *View) judgeSite(p Principal, t target) (Verdict, string) {
	switch {
	case t.relabels, t.fresh && p.Scope.Site == "" && v.hasOtherSite(t.pool, t.site):
		return Denied, "a site is given and taken by operators"
	case t.rejects:
		return Denied, "it may withdraw a request, but not reject it"
	case slices.Contains(ofCustomer, t.right), t.right == MayReadShares:
		return sited(t.contract != "", false, v.Covers(p, p.Scope.Site, t.contract))
	case t.fresh && !v.Covers(p, t.site, t.contract):
		return Denied, "it is not for its site or customer"
	case t.serial != 0:
		i, ok := v.instances.get(t.serial)
		return sited(ok, t.held, ok && v.Covers(p, i.Site, i.Contract))
	}
	pool, _, seen := v.poolOfTarget(t)
	_, ok := v.pools.get(pool)
	if t.fresh && !ok {
		return Granted, ""
	}
	return sited(seen && ok, t.held, v.CoversPool(p, pool))
}

func (v *View) hasOtherSite(pool, site string) bool {
	x, ok := v.pools.get(pool)
	return ok && x.Site != site
}

func sited(seen, held, own bool) (Verdict, string) {
	switch {
	case own, !seen && held:
		return Granted, ""
	case !seen:
		return Unseen, "it is not there, or not of its site or customer"
	}
	return Denied, "it is not of its site or customer"
}

// poolOfTarget finds pool and user that a target is about.
func (v *View) poolOfTarget(t target) (pool, user string, seen bool) {
	switch {
	case t.lease != 0:
		l, refusal := v.lease(t.lease)
		if refusal != nil {
			return "", "", false
		}
		return v.poolNumbered(l.pool).Name, l.User, true
	case t.ticket != 0:
		x, refusal := v.ticket(t.ticket)
		if refusal != nil {
			return "", "", false
		}
		return v.poolNumbered(x.pool).Name, x.Ask.User, true
	}
	return t.pool, t.user, t.pool != ""
}

// targetOf says which right a command needs, and what it reaches. Only root may send a kind that is not listed.
//
//nolint:cyclop,funlen // One case for each kind is the whole list of who may send what.
func targetOf(body *fsmpb.Body, v *View) target {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_PutShare, *fsmpb.Body_ForgetPerson, *fsmpb.Body_PutSettings, *fsmpb.Body_SetResponsible, *fsmpb.Body_PutWebhook, *fsmpb.Body_DeleteWebhook, *fsmpb.Body_ResendDelivery, *fsmpb.Body_TestNotice:
		return target{right: MayAdminister}
	case *fsmpb.Body_PutContract:
		return target{right: MayLoadContracts}
	case *fsmpb.Body_ChangeVendorKeys:
		return target{right: MayChangeVendorKeys}
	case *fsmpb.Body_NoteSetback:
		return target{right: MaySelf}
	case *fsmpb.Body_AddSigningKey, *fsmpb.Body_RetireSigningKey, *fsmpb.Body_ExportSigningKey:
		return target{right: MayAdminister}
	case *fsmpb.Body_CreateToken, *fsmpb.Body_RevokeToken, *fsmpb.Body_LimitToken:
		return target{right: MayMakeTokens}
	case *fsmpb.Body_OpenLicenseRequest:
		return target{right: MayOpenRequests, contract: k.OpenLicenseRequest.GetContract()}
	case *fsmpb.Body_CloseLicenseRequest:
		t := target{right: MayCloseRequests, rejects: !k.CloseLicenseRequest.GetWithdrawn()}
		if r, ok := v.requests.get(k.CloseLicenseRequest.GetId()); ok {
			t.contract = r.Contract
		}
		return t
	case *fsmpb.Body_AddReported:
		return target{right: MayActivate, serial: k.AddReported.GetSerial()}
	case *fsmpb.Body_ForgetReport:
		return target{right: MayActivate, serial: k.ForgetReport.GetSerial()}
	case *fsmpb.Body_CreateInstance:
		return target{right: MayManageInstances, fresh: true, site: k.CreateInstance.GetSite(), contract: k.CreateInstance.GetContract()}
	case *fsmpb.Body_ResizeInstance:
		return target{right: MayManageInstances, serial: k.ResizeInstance.GetSerial(), relabels: k.ResizeInstance.Site != nil}
	case *fsmpb.Body_RemoveInstance:
		return target{right: MayManageInstances, serial: k.RemoveInstance.GetSerial()}
	case *fsmpb.Body_ActivateInstance:
		// A key that is none is refused by the state.
		key, err := signed.VerifyLicenseKey(k.ActivateInstance.GetKey(), v.meta.SigningKeys)
		if err != nil {
			return target{right: MaySelf}
		}
		return target{right: MayActivate, serial: key.Serial}
	case *fsmpb.Body_CreateAccount:
		return target{right: MayKeepAccounts, serial: k.CreateAccount.GetSerial()}
	case *fsmpb.Body_BlockAccount:
		return target{right: MayKeepAccounts, serial: k.BlockAccount.GetSerial()}
	case *fsmpb.Body_UnblockAccount:
		return target{right: MayKeepAccounts, serial: k.UnblockAccount.GetSerial()}
	case *fsmpb.Body_MoveAccount:
		return target{right: MayKeepAccounts, serial: k.MoveAccount.GetSerial()}
	case *fsmpb.Body_DeleteAccount:
		return target{right: MayKeepAccounts, serial: k.DeleteAccount.GetSerial()}
	case *fsmpb.Body_RenameAccount:
		return target{right: MayKeepAccounts, serial: k.RenameAccount.GetSerial()}
	case *fsmpb.Body_PutProfile:
		return target{right: MayKeepAccounts, serial: k.PutProfile.GetSerial()}
	case *fsmpb.Body_ImportAccounts:
		return target{right: MayKeepAccounts, serial: k.ImportAccounts.GetSerial()}
	case *fsmpb.Body_StageAccounts:
		return target{right: MayKeepAccounts, serial: k.StageAccounts.GetSerial()}
	case *fsmpb.Body_DropStaged:
		return target{right: MayKeepAccounts, serial: k.DropStaged.GetSerial()}
	case *fsmpb.Body_SyncAccounts:
		return target{right: MayKeepAccounts, serial: k.SyncAccounts.GetSerial()}
	case *fsmpb.Body_PutPool:
		spec := k.PutPool.GetPool()
		return target{right: MayManagePools, pool: spec.GetName(), site: spec.GetSite(), contract: spec.GetContract(), fresh: true}
	case *fsmpb.Body_ActivatePool:
		return target{right: MayManagePools, pool: k.ActivatePool.GetPool()}
	case *fsmpb.Body_DeletePool:
		return target{right: MayManagePools, pool: k.DeletePool.GetPool()}
	case *fsmpb.Body_Revoke:
		return target{right: MayEndSeats, lease: k.Revoke.GetLease()}
	case *fsmpb.Body_Checkout:
		return target{right: MayHaveSeats, pool: k.Checkout.GetPool(), user: k.Checkout.GetUser()}
	case *fsmpb.Body_Renew:
		return target{right: MayHaveSeats, lease: k.Renew.GetLease(), held: true}
	case *fsmpb.Body_CheckIn:
		return target{right: MayHaveSeats, lease: k.CheckIn.GetLease(), held: true}
	case *fsmpb.Body_ConvertProject:
		return target{right: MayHaveSeats, pool: k.ConvertProject.GetPool(), held: true}
	case *fsmpb.Body_KeepTicket:
		return target{right: MayHaveSeats, ticket: k.KeepTicket.GetTicket(), held: true}
	case *fsmpb.Body_ClaimOffer:
		return target{right: MayHaveSeats, ticket: k.ClaimOffer.GetTicket(), held: true}
	case *fsmpb.Body_LeaveQueue:
		return target{right: MayHaveSeats, ticket: k.LeaveQueue.GetTicket(), held: true}
	case *fsmpb.Body_ReturnBorrow:
		b, err := signed.VerifyBorrow(k.ReturnBorrow.GetToken(), v.meta.SigningKeys)
		if err != nil {
			return target{right: MaySelf}
		}
		return target{right: MayHaveSeats, pool: b.Pool, user: b.User}
	}
	return target{right: "none"}
}

// Forbid is the refusal for who may not.
func Forbid(p Principal, reason string) *fsmpb.Refusal {
	return refuse(Forbidden, "role", string(p.Role), "reason", reason)
}
