package roles

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// AuthMethod is the method by which a principal authenticated.
type AuthMethod string

// The authentication methods.
const (
	// ByProcess is a node itself. It authenticates to other nodes with its certificate.
	ByProcess AuthMethod = "process"
	// ByFile is a token from a node's configuration.
	ByFile AuthMethod = "file"
	// ByToken is an API token.
	ByToken AuthMethod = "token"
	// ByCertificate is a client certificate.
	ByCertificate AuthMethod = "certificate"
	// ByIssuer is a token signed by an OpenID Connect issuer.
	ByIssuer AuthMethod = "oidc"
	// ByLicenseKey is a license key that the cluster signed. Any revision of the key is accepted.
	ByLicenseKey AuthMethod = "license-key"
)

// Principal is an authenticated caller. The zero value has no rights.
type Principal struct {
	Kind AuthMethod
	// ID depends on Kind. It is a token's id, a certificate's name, an IssuedID, or a name from the
	// node's configuration.
	ID    string
	Role  Role
	Scope Scope
	// Users holds other spellings of Scope.User, in lower case (rule N1).
	Users []string
	// Person is the user name that an issuer vouches for. It gives access only to that user's own seats.
	Person string
	// Groups are those that an issuer vouches for (rule W2). Only the node that received the request has them.
	Groups []string
	// ExpiryMs is when the API token expires. It is 0 for a token without expiry and for other authentication methods.
	ExpiryMs int64
}

// LicenseeOf returns the principal for a caller who presents an instance's license key.
func LicenseeOf(serial uint64) Principal {
	return Principal{
		Kind:  ByLicenseKey,
		ID:    "instance-" + strconv.FormatUint(serial, 10),
		Role:  Licensee,
		Scope: Scope{Instance: serial},
	}
}

// DenialReason returns the reason why the principal lacks a right, or "" if it has the right. It doesn't check whether
// a particular object, such as a pool, is within the principal's scope.
func (p Principal) DenialReason(r Right) string {
	switch {
	case r == MaySeeNames && p.Scope.Names:
		return "" // --names adds this right, whatever the role
	case p.Scope.Only != "" && !slices.Contains(tasks[p.Scope.Only].rights, r):
		// Scope.Only limits the caller to one task, such as reports, and that task doesn't include the right.
		return "the caller is limited to " + p.Scope.Only
	case r == MayReadPeople && p.hasAsCustomerAdmin(r) && !p.Scope.Names:
		// This caller sees pseudonyms instead of names. A named person's history would reveal which pseudonyms are
		// theirs (rule R5).
		return "seeing people's names requires a token created with --names"
	case p.hasAsCustomerAdmin(r):
		return ""
	case !p.Role.Has(r):
		return `it lacks the permission "` + string(r) + `"`
	case p.Scope.ReadOnly && !slices.Contains(readOnlyRights, r):
		return "the token is read-only"
	}
	return ""
}

// hasAsCustomerAdmin reports whether the principal has a right as a customer's administrator, which is a site
// operator whose scope names a customer. Some rights also require that the scope covers all of the customer's sites.
func (p Principal) hasAsCustomerAdmin(r Right) bool {
	if p.Role != SiteOperator || p.Scope.Customer == "" {
		return false
	}
	if slices.Contains(CustomerRights, r) {
		return true
	}
	return p.Scope.Site == "" && slices.Contains(WholeCustomerRights, r)
}

// Scoped reports whether a scope limits what the principal can access.
func (p Principal) Scoped() bool {
	switch p.Role {
	case SiteOperator, Instance, Licensee, Client, Vendor:
		return true
	}
	return p.Scope.Site != "" || p.Scope.Customer != ""
}

// MayRevoke reports whether a principal may revoke the leases of a user for whom it may check out.
func (p Principal) MayRevoke() bool {
	// A client token that isn't bound to one user can claim any user's name.
	isSharedClient := p.Role == Client && p.Scope.User == ""
	return p.DenialReason(MayEndSeats) == "" && !isSharedClient
}

// MayChoose reports whether a Choice is within the principal's scope. A checkout that names no pool has a Choice,
// which describes the pools from which licet may pick one.
func (p Principal) MayChoose(c *fsmpb.Choice) bool {
	if p.Role != Client {
		return c.Site == p.Scope.Site && c.Customer == p.Scope.Customer
	}
	// A client must list pools of its scope, because an empty list would allow all pools.
	outOfScope := func(pool string) bool { return !slices.Contains(p.Scope.Pools, pool) }
	return c.Customer == p.Scope.Customer && len(c.Pools) > 0 && !slices.ContainsFunc(c.Pools, outOfScope)
}

// Forbid builds the refusal for a principal who lacks permission.
func Forbid(p Principal, reason string) *fsmpb.Refusal {
	return refusals.New(refusals.Forbidden, "role", string(p.Role), "reason", reason)
}

// TokenActorPrefix is the prefix of an API token's actor name. The token's id follows it.
const TokenActorPrefix = "token-"

// Actor returns the name under which the principal's requests are remembered and audited (rule E1).
// No two principals have the same name.
func (p Principal) Actor() string {
	switch p.Kind {
	case ByToken:
		return TokenActorPrefix + p.ID
	case ByCertificate:
		return "cert-" + p.ID
	case ByIssuer:
		return IssuedActor(p.ID)
	}
	return p.ID
}

// Check validates the id, role and scope of a principal that comes from a certificate or an issuer.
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
	// MaxIssuer is the maximum length of an issuer's name, in bytes.
	MaxIssuer = 256
	// maxSubject is the maximum length of a subject, in bytes (OpenID Connect Core 1.0, section 2).
	maxSubject = 255
)

// IssuedID returns the Principal.ID for an OpenID Connect subject: issuer#subject. An issuer's URL
// has no fragment, so the id is unambiguous.
func IssuedID(issuer, subject string) (string, error) {
	if len(issuer) > MaxIssuer || strings.Contains(issuer, "#") {
		return "", fmt.Errorf("issuer: it has %d bytes; it must have at most %d, and no #", len(issuer), MaxIssuer)
	}
	if len(subject) > maxSubject {
		return "", fmt.Errorf("subject: %d bytes exceed the limit of %d", len(subject), maxSubject)
	}
	err := errors.Join(
		signed.CheckText("issuer", issuer, MaxIssuer),
		signed.CheckText("subject", subject, maxSubject),
	)
	return issuer + "#" + subject, err
}

// shownSubjectBytes is how many bytes of a subject appear in its actor name.
const shownSubjectBytes = 38

// IssuedActor builds a valid actor name for an IssuedID. The name holds a readable part of the
// subject for the audit trail. An 80-bit hash of issuer and subject makes it unique.
func IssuedActor(id string) string {
	_, subject, _ := strings.Cut(id, "#")
	shown := []byte(subject[:min(len(subject), shownSubjectBytes)])
	for i, c := range shown {
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !alphanumeric && c != '.' && c != '-' {
			shown[i] = '_'
		}
	}
	const hashBytes = 10
	sum := sha256.Sum256([]byte(id))
	return "oidc-" + string(shown) + "-" + hex.EncodeToString(sum[:hashBytes])
}
