package oidc

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// A login token is to `licet login` what the session cookie is to the console: an Identity that a node has
// verified, and that every node accepts until the ID token expires. It is a JSON Web Token with this header.
var loginHeader = base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"HS256","typ":"licet-login-v1"}`)) + "."

// maxLoginClaimsBytes keeps a login token within the 8 KB that nginx allows a header by default.
const maxLoginClaimsBytes = 5000

type loginClaims struct {
	Issuer   string   `json:"iss"`
	Subject  string   `json:"sub"`
	Expiry   int64    `json:"exp"`
	Identity Identity `json:"identity"`
}

// IsLoginToken reports whether a token claims to come from [Issuer.LoginToken], and not from the provider.
func IsLoginToken(token string) bool { return strings.HasPrefix(token, loginHeader) }

// LoginToken returns a bearer token that has the same role as a console session with these tokens. It returns the
// ID token itself if that has all the necessary claims.
//
// usedByPool reports whether any pool refers to a group; other groups are dropped if the token gets too large.
// complete is false if the access token doesn't match or the UserInfo endpoint failed, so that the token may lack a
// role. Errors are *Error.
func (i *Issuer) LoginToken(
	ctx context.Context, tokens Tokens, usedByPool func(group string) bool,
) (token string, complete bool, err error) {
	identity, failure := i.identifyWithAllClaims(ctx, tokens.IDToken)
	if failure != nil {
		return "", false, failure
	}
	// Limit the number of logins that wait for the provider at the same time.
	pending := i.pendingLogins.Add(1)
	defer i.pendingLogins.Add(-1)
	if pending > maxWaiting {
		return "", false, i.unavailableError(firstRetryPause)
	}
	fromIDToken := i.trimClaims(identity)
	if i.accessTokenMatches(ctx, tokens) {
		userInfoErr := i.addMissingClaims(ctx, tokens, identity)
		complete = userInfoErr == nil
	}
	identity = i.trimClaims(identity)
	nothingAdded := reflect.DeepEqual(identity, fromIDToken)
	if nothingAdded && len(tokens.IDToken) <= MaxTokenBytes {
		return tokens.IDToken, complete, nil
	}
	token, failure = i.signLogin(i.loginPayload(identity, usedByPool))
	if failure != nil {
		return "", false, failure
	}
	return token, complete, nil
}

// loginPayload encodes the claims of a login token. If they are too large, it drops the groups that no pool uses.
func (i *Issuer) loginPayload(identity *Identity, usedByPool func(group string) bool) string {
	claims := loginClaims{i.options.IssuerURL, identity.Subject, identity.Ends, *identity}
	text, _ := json.Marshal(claims) // all of it came from JSON
	if len(text) > maxLoginClaimsBytes {
		unused := func(group string) bool { return !usedByPool(group) }
		claims.Identity.Groups = slices.DeleteFunc(identity.Groups, unused)
		text, _ = json.Marshal(claims)
	}
	return base64.RawURLEncoding.EncodeToString(text)
}

// accessTokenMatches checks the access token against its hash in the ID token, if there is one. Without the check, a
// person could present their access token for another application, and gain the groups that they have there.
func (i *Issuer) accessTokenMatches(ctx context.Context, t Tokens) bool {
	id, failure := i.verifyToken(ctx, t.IDToken)
	matches := failure == nil
	if matches && id.AccessTokenHash != "" {
		matches = id.VerifyAccessToken(t.AccessToken) == nil
	}
	if !matches {
		i.options.Log.Warn("the access token of a login doesn't match the at_hash claim of its ID token")
	}
	return matches
}

// signLogin returns the whole login token for a payload: the header, the payload and the signature.
func (i *Issuer) signLogin(payload string) (string, *Error) {
	key, err := i.options.LoginKey()
	if err != nil {
		return "", &Error{
			code: "not_ready", text: "This node doesn't have the cluster's keys yet.",
			nextStep: "Try again, or use another node.", retryAfter: firstRetryPause,
		}
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(loginHeader + payload))
	return loginHeader + payload + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)), nil
}

// verifyLoginToken returns the identity in a genuine login token, which may have expired.
func (i *Issuer) verifyLoginToken(token string) (*Identity, *Error) {
	payload, _, _ := strings.Cut(strings.TrimPrefix(token, loginHeader), ".")
	expected, failure := i.signLogin(payload)
	if failure != nil {
		return nil, failure
	}
	var claims loginClaims
	text, _ := base64.RawURLEncoding.DecodeString(payload) // a damaged payload fails the checks below
	valid := hmac.Equal([]byte(token), []byte(expected)) && json.Unmarshal(text, &claims) == nil
	if !valid || claims.Issuer != i.options.IssuerURL {
		return nil, unauthorized("Run `licet login` again.", "The token is not a login of this cluster.")
	}
	return &claims.Identity, nil
}
