package oidc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

func (i *Issuer) hasGroups(identity *Identity) bool {
	return findClaim(identity.Claims, i.options.GroupClaim) != nil
}

// addMissingClaims asks the provider's UserInfo endpoint if an identity lacks the user's name or groups, and logs a
// failure. Okta returns groups and email_verified only from there.
func (i *Issuer) addMissingClaims(ctx context.Context, tokens Tokens, identity *Identity) *Error {
	meta := i.cache.Load()
	p, _ := i.principalOfIdentity(identity) // a user without a role has a name too
	if p.Person != "" && i.hasGroups(identity) || meta.discovery.URLs[userInfoEndpoint] == "" {
		return nil
	}

	failure := unauthorized("Try again in a minute.", "The identity provider's UserInfo endpoint can't be used.")
	claims, reply, err := i.fetchUserInfo(ctx, meta, tokens.AccessToken)
	switch {
	case err != nil:
		failure.cause = err
		if refusal := responseError(reply, nil); refusal == nil || IsTemporary(refusal) {
			failure.retryAfter = min(max(reply.retryAfter, firstRetryPause), maxRetryPause)
		}
		if reply.Status == http.StatusTooManyRequests || reply.Status > http.StatusNotImplemented {
			failure.code = "not_ready"
			failure.text = fmt.Sprintf("The identity provider's UserInfo endpoint is busy (status %d).", reply.Status)
		}
	case claims["sub"] != identity.Subject: // OpenID Connect Core 1.0, section 5.3.2
		failure.cause = errors.New("its subject differs from the token's")
	default:
		identity.addClaims(claims)
		return nil
	}
	i.options.Log.Warn("the identity provider's UserInfo endpoint can't be used",
		"reason", truncateError(failure.cause))
	return failure
}

// isBusy reports whether the UserInfo endpoint has asked for patience. e may be nil. A new sign-in then fails, and
// after any other failure it goes on with the ID token's claims, because some nodes can never use that endpoint.
func (e *Error) isBusy() bool { return e != nil && e.code == "not_ready" }

// fetchUserInfo replaces go-oidc's request, which hides the status, and fails for a user with several addresses.
func (i *Issuer) fetchUserInfo(
	ctx context.Context, meta *metadata, accessToken string,
) (claims map[string]any, reply Reply, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, meta.discovery.URLs[userInfoEndpoint], http.NoBody)
	if err != nil {
		return nil, reply, err
	}
	r.Header.Set("Authorization", "Bearer "+accessToken)
	if reply, err = roundTrip(i.client, r); err != nil {
		return nil, reply, err
	}
	if reply.Status != http.StatusOK {
		return nil, reply, fmt.Errorf("status %d: %s", reply.Status, reply.Body)
	}

	body := []byte(reply.Body)
	if !json.Valid(body) { // a provider may sign its response
		keys := keySet{metadata: &metadata{keys: meta.keys, algorithms: algorithms}}
		if body, err = keys.VerifySignature(ctx, strings.TrimSpace(reply.Body)); err != nil {
			return nil, reply, fmt.Errorf("its response is neither JSON nor a valid token: %w", err)
		}
	}
	err = json.Unmarshal(body, &claims)
	return claims, reply, err
}

// addClaims adds those of the claims that the identity lacks. It may change the map.
func (identity *Identity) addClaims(extra map[string]any) {
	// email_verified only applies to the address that came with it.
	email, _ := identity.Claims["email"].(string)
	switch extraEmail, _ := extra["email"].(string); {
	case email == "":
		delete(identity.Claims, emailVerifiedClaim) // the address will come from extra, so the flag must too
	case extra["email"] != nil && extra["email"] != "" && !strings.EqualFold(email, extraEmail):
		delete(extra, emailVerifiedClaim) // the identity's address stays, and the flag is about another one
	}
	for name, value := range extra {
		if findClaim(identity.Claims, name) == nil {
			identity.Claims[name] = value
		}
	}
}
