package transport

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// Role says whether a certificate belongs to a node or to a client.
type Role string

// The roles that a certificate can carry.
const (
	// RoleNode gives access to Raft and to the RPCs between nodes.
	RoleNode Role = "node"
	// RoleClient is for clients of the HTTP API, and gives no access to the nodes' port.
	RoleClient Role = "client"
)

// A certificate describes its holder with URIs of these schemes. Two different things are called a role there. In this
// package, Role is only "node" or "client". A client's role in the API, such as "auditor", is called its access.
const (
	// roleScheme gives the Role and the name, as in licet:node:paris.
	roleScheme = "licet"
	// siteScheme gives a node's site, as in licet-site:france. It is a separate scheme, so that versions without sites
	// ignore it.
	siteScheme = "licet-site"
	// accessScheme gives a client's access, as in licet-role:auditor.
	accessScheme = "licet-role"
)

// The errors for a certificate whose licet URIs are missing or invalid.
var (
	ErrNoRole        = errors.New("certificate has no licet role")
	ErrSeveralRoles  = errors.New("certificate has more than one licet role")
	ErrUnknownRole   = errors.New("certificate has a malformed or unknown licet role")
	ErrInvalidAccess = errors.New("certificate has an invalid licet-role URI: only a client certificate may have " +
		"one, and it must be well-formed and the only one")
	ErrInvalidSite = errors.New("certificate has an invalid licet-site URI: only a node certificate may have one, " +
		"and it must be well-formed and the only one")
)

// accessGrammar checks only the syntax of an access, such as "client?pool=cad". The API checks its meaning.
var accessGrammar = lazy.Regexp(`^[a-z-]{1,32}(\?[A-Za-z0-9=&%+._~-]+)?$`)

var nameGrammar = lazy.Regexp(`^[a-z0-9][a-z0-9-]{0,62}$`)

// Identity describes the holder of a certificate. It is stored in URI subject alternative names: exactly one
// licet:node:<id> or licet:client:<name>, and optionally licet-site:<site> for a node or licet-role:<role> for a
// client.
type Identity struct {
	Role Role
	Name string
	// Site is the site at which the node may run. It is empty if the certificate allows any.
	Site string
	// Access is a client's API role with its scope: the text after "licet-role:". It may be empty.
	Access string
}

// String returns the identity's URIs, separated by spaces.
func (i Identity) String() string {
	text := roleScheme + ":" + string(i.Role) + ":" + i.Name
	if i.Site != "" {
		text += " " + siteScheme + ":" + i.Site
	}
	if i.Access != "" {
		text += " " + accessScheme + ":" + i.Access
	}
	return text
}

// AllowsSite reports whether the certificate allows its node to run at a site.
func (i Identity) AllowsSite(site string) bool { return i.Site == "" || i.Site == site }

// IdentityOf reads the identity from a certificate, without verifying the certificate. URIs of other schemes are
// ignored. The error is ErrNoRole, ErrSeveralRoles (also for a repeated role), ErrUnknownRole, ErrInvalidSite or
// ErrInvalidAccess.
func IdentityOf(certificate *x509.Certificate) (Identity, error) {
	roles := urisOf(certificate, roleScheme)
	if len(roles) == 0 {
		return Identity{}, ErrNoRole
	}
	if len(roles) > 1 {
		return Identity{}, ErrSeveralRoles
	}
	identity, err := parseIdentity(roles[0])
	if err != nil {
		return Identity{}, err
	}
	identity, err = identity.withAccess(urisOf(certificate, accessScheme))
	if err != nil {
		return Identity{}, err
	}
	return identity.withSite(urisOf(certificate, siteScheme))
}

// withSite adds the site, which only nodes have.
func (i Identity) withSite(sites []string) (Identity, error) {
	if len(sites) == 0 {
		return i, nil
	}
	i.Site = strings.TrimPrefix(sites[0], siteScheme+":")
	if len(sites) > 1 || i.Role != RoleNode || !nameGrammar().MatchString(i.Site) {
		return Identity{}, ErrInvalidSite
	}
	return i, nil
}

// withAccess adds the access from a certificate's licet-role URIs. Only a client may have such a URI, and only one.
func (i Identity) withAccess(uris []string) (Identity, error) {
	if len(uris) == 0 {
		return i, nil
	}
	i.Access = strings.TrimPrefix(uris[0], accessScheme+":")
	if len(uris) > 1 || i.Role != RoleClient || !accessGrammar().MatchString(i.Access) {
		return Identity{}, ErrInvalidAccess
	}
	return i, nil
}

func parseIdentity(uri string) (Identity, error) {
	kind, name, _ := strings.Cut(strings.TrimPrefix(uri, roleScheme+":"), ":")
	identity := Identity{Role: Role(kind), Name: name}
	knownRole := identity.Role == RoleNode || identity.Role == RoleClient
	if !knownRole || !nameGrammar().MatchString(name) {
		return Identity{}, ErrUnknownRole
	}
	return identity, nil
}

func urisOf(certificate *x509.Certificate, scheme string) []string {
	var texts []string
	for _, uri := range certificate.URIs {
		if uri.Scheme == scheme {
			texts = append(texts, uri.String())
		}
	}
	return texts
}

// uris validates the identity, and returns the URIs for its certificate.
func (i Identity) uris() ([]*url.URL, error) {
	if !nameGrammar().MatchString(i.Name) {
		return nil, fmt.Errorf("invalid %s name %q: use 1 to 63 characters from a-z, 0-9 and -, not starting with -",
			i.Role, i.Name)
	}
	uris := []*url.URL{{Scheme: roleScheme, Opaque: string(i.Role) + ":" + i.Name}}
	if i.Access != "" {
		if i.Role != RoleClient || !accessGrammar().MatchString(i.Access) {
			return nil, fmt.Errorf("%s %s can't have the API role %.80q", i.Role, i.Name, i.Access)
		}
		role, scope, _ := strings.Cut(i.Access, "?")
		uris = append(uris, &url.URL{Scheme: accessScheme, Opaque: role, RawQuery: scope})
	}
	switch {
	case i.Site == "":
		return uris, nil
	case i.Role != RoleNode:
		return nil, fmt.Errorf("%s %s can't have a site; only nodes have one", i.Role, i.Name)
	case !nameGrammar().MatchString(i.Site):
		return nil, fmt.Errorf("invalid site %q: use 1 to 63 characters from a-z, 0-9 and -, not starting with -",
			i.Site)
	}
	return append(uris, &url.URL{Scheme: siteScheme, Opaque: i.Site}), nil
}
