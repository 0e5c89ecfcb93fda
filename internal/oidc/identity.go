package oidc

import (
	"context"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// Identity is what a session remembers of a verified token: only the claims that determine the role and the
// person, and the person's groups. A caller that stores an Identity must protect it against changes.
type Identity struct {
	Subject string
	// Ends is the token's expiry, in seconds since 1970.
	Ends int64
	// Key is the id of the key that signed the token, if the token names one.
	Key    string
	Claims map[string]any
	// Groups are the person's groups that a pool could name, even if they have no role. A caller that is
	// short of space may drop the groups that no pool names.
	Groups []string `json:",omitempty"`
}

type identityKey struct{}

// WithIdentity makes [Issuer.Principal] use an identity in place of the token. Only code in this
// process can set it, so an identity is no credential on the network.
func WithIdentity(ctx context.Context, who *Identity) context.Context {
	return context.WithValue(ctx, identityKey{}, who)
}

// Identify verifies a token and returns its identity. Errors are *Error.
func (i *Issuer) Identify(ctx context.Context, token string) (*Identity, error) {
	who, fault := i.identify(ctx, token)
	if fault != nil {
		return nil, fault
	}
	return i.reduced(who), nil
}

// identify verifies a token. The identity has all of its claims.
func (i *Issuer) identify(ctx context.Context, token string) (*Identity, *Error) {
	id, fault := i.verified(ctx, token)
	if fault != nil {
		return nil, fault
	}
	who := &Identity{Subject: id.Subject, Ends: id.Expiry.Unix()}
	signature, err := jose.ParseSignedCompact(token, algorithms)
	if err == nil {
		who.Key = signature.Signatures[0].Header.KeyID
		err = id.Claims(&who.Claims)
	}
	if err != nil {
		return nil, i.refusal(err)
	}
	return who, nil
}

// caller returns the identity of the context if it is still good, or else that of the token.
func (i *Issuer) caller(ctx context.Context, token string) (*Identity, *Error) {
	who, _ := ctx.Value(identityKey{}).(*Identity)
	switch {
	case who != nil:
		return i.stillValid(ctx, who)
	case len(token) > MaxToken:
		return nil, refuse(anotherToken, "The token is too long: %d bytes, and the limit is %d.", len(token), MaxToken)
	case !IsLoginToken(token):
		return i.identify(ctx, token)
	}
	who, fault := i.openLogin(token)
	if fault != nil {
		return nil, fault
	}
	return i.stillValid(ctx, who)
}

// stillValid checks that an identity has not expired, and that the issuer still lists its key.
func (i *Issuer) stillValid(ctx context.Context, who *Identity) (*Identity, *Error) {
	if ends := time.Unix(who.Ends, 0); i.options.Now().After(ends) {
		return nil, ended(ends)
	}
	listed := func(t *trust) bool {
		return who.Key == "" || slices.ContainsFunc(t.keys, func(k jose.JSONWebKey) bool { return k.KeyID == who.Key })
	}
	known, fault := i.current(ctx)
	if fault == nil && !listed(known) {
		known, fault = i.ask(ctx)
	}
	if fault == nil && !listed(known) {
		fault = i.refusal(errUnknownKey)
	}
	return who, fault
}

// reduced drops the claims that decide nothing.
func (i *Issuer) reduced(who *Identity) *Identity {
	var groups []any
	if find(who.Claims, i.options.Claim) != nil {
		// The error for a person without a role says whether the claim was missing.
		groups = []any{}
	}
	names := []string{i.options.UserClaim, verifiedClaim}
	for _, r := range i.rolesOf(who.Claims) {
		groups = append(groups, r.Group)
		names = append(names, r.UserClaim)
	}
	small := *who
	small.Groups = i.groupsOf(who)
	small.Claims = map[string]any{i.options.Claim: groups}
	for _, name := range names {
		if value := find(who.Claims, name); value != nil {
			small.Claims[name] = value
		}
	}
	return &small
}
