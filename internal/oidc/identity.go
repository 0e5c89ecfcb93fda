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
	// Groups are all of the person's groups whose names are valid in a pool's rules, including groups that grant no
	// role. To save space, a caller may drop the groups that no pool refers to.
	Groups []string `json:",omitempty"`
}

type identityKey struct{}

// WithIdentity makes [Issuer.Principal] use an identity in place of the token. Only code in this
// process can set it, so an identity is no credential on the network.
func WithIdentity(ctx context.Context, identity *Identity) context.Context {
	return context.WithValue(ctx, identityKey{}, identity)
}

// Identify verifies a token and returns its identity. Errors are *Error.
func (i *Issuer) Identify(ctx context.Context, token string) (*Identity, error) {
	identity, failure := i.identifyWithAllClaims(ctx, token)
	if failure != nil {
		return nil, failure
	}
	return i.trimClaims(identity), nil
}

// identifyWithAllClaims verifies a token. The identity has all of its claims.
func (i *Issuer) identifyWithAllClaims(ctx context.Context, token string) (*Identity, *Error) {
	id, failure := i.verifyToken(ctx, token)
	if failure != nil {
		return nil, failure
	}
	identity := &Identity{Subject: id.Subject, Ends: id.Expiry.Unix()}
	signature, err := jose.ParseSignedCompact(token, algorithms)
	if err == nil {
		identity.Key = signature.Signatures[0].Header.KeyID
		err = id.Claims(&identity.Claims)
	}
	if err != nil {
		return nil, i.invalidTokenError(err)
	}
	return identity, nil
}

// callerIdentity authenticates a request by the identity in its context, or else by its token.
func (i *Issuer) callerIdentity(ctx context.Context, token string) (*Identity, *Error) {
	identity, _ := ctx.Value(identityKey{}).(*Identity)
	switch {
	case identity != nil:
		return i.revalidate(ctx, identity)
	case len(token) > MaxTokenBytes:
		return nil, unauthorized(newTokenHint, "The token is too long: %d bytes, and the limit is %d.",
			len(token), MaxTokenBytes)
	case !IsLoginToken(token):
		return i.identifyWithAllClaims(ctx, token)
	}
	identity, failure := i.verifyLoginToken(token)
	if failure != nil {
		return nil, failure
	}
	return i.revalidate(ctx, identity)
}

// revalidate checks that an identity has not expired, and that the issuer still lists its key.
func (i *Issuer) revalidate(ctx context.Context, identity *Identity) (*Identity, *Error) {
	if ends := time.Unix(identity.Ends, 0); i.options.Now().After(ends) {
		return nil, expiredError(ends)
	}
	listsKey := func(t *metadata) bool {
		return identity.Key == "" || slices.ContainsFunc(t.keys, func(k jose.JSONWebKey) bool {
			return k.KeyID == identity.Key
		})
	}
	meta, failure := i.cachedMetadata(ctx)
	if failure == nil && !listsKey(meta) {
		// The key may be newer than this node's cache.
		meta, failure = i.awaitFetch(ctx)
	}
	if failure == nil && !listsKey(meta) {
		failure = i.invalidTokenError(errUnknownKey)
	}
	return identity, failure
}

// trimClaims returns a copy of an identity with only the claims that determine the role and the user's name.
func (i *Issuer) trimClaims(identity *Identity) *Identity {
	// The claim of groups keeps only the groups that grant a role.
	var groups []any
	if findClaim(identity.Claims, i.options.GroupClaim) != nil {
		// Keep an empty claim distinct from a missing one, because the two get different error messages.
		groups = []any{}
	}
	keptClaims := []string{i.options.UserClaim, emailVerifiedClaim}
	for _, r := range i.rolesOf(identity.Claims) {
		groups = append(groups, r.Group)
		keptClaims = append(keptClaims, r.UserClaim)
	}
	trimmed := *identity
	trimmed.Groups = i.groupsOf(identity)
	trimmed.Claims = map[string]any{i.options.GroupClaim: groups}
	for _, name := range keptClaims {
		if value := findClaim(identity.Claims, name); value != nil {
			trimmed.Claims[name] = value
		}
	}
	return &trimmed
}
