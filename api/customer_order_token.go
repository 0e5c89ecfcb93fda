package api

import (
	"crypto/sha256"
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
)

// This file creates the API tokens of a hosted customer when the vendor's shop sends an order for them. The shop may
// repeat an order, and must then get the same tokens and secrets again.

// createTokens ensures that the customer has an administrator's token, and a token for desktops if the contract
// has seats.
func (o *order) createTokens() error {
	if o.revisionHasEnded() {
		return nil // a refund needs no tokens
	}
	administrator, desktops := o.tokenCommands()
	if err := o.ensureToken(administrator); err != nil {
		return err
	}
	if len(o.contract.Doc.Products) == 0 {
		return nil
	}
	return o.ensureToken(desktops)
}

// tokenCommands returns the commands that create the administrator's token and the desktops' token.
func (o *order) tokenCommands() (administrator, desktops *fsmpb.CreateToken) {
	// A token must not outlive the token that created it (rule R1).
	expiryMs := o.call.principal.ExpiryMs
	administrator = &fsmpb.CreateToken{
		Name:     "administrator",
		Role:     string(roles.SiteOperator),
		Scope:    &fsmpb.TokenScope{Customer: o.customer, Names: true},
		ExpiryMs: expiryMs,
		Person:   o.adminSignInName,
	}
	desktops = &fsmpb.CreateToken{
		Name:       "desktops",
		Role:       string(roles.Client),
		Scope:      &fsmpb.TokenScope{Customer: o.customer, Pools: []string{roles.AllPools}},
		ExpiryMs:   expiryMs,
		MaxLeases:  tokens.DefaultMaxLeases,
		MaxTickets: tokens.DefaultMaxTickets,
	}
	return administrator, desktops
}

// ensureToken creates a token unless the customer has one with the same role. Even a revoked token can count, so that
// repeating an order doesn't undo a revocation.
func (o *order) ensureToken(command *fsmpb.CreateToken) error {
	customerView := o.plannedState.ForCustomer(o.customer)
	now := o.Node.Wall().UnixMilli()
	isEquivalent := func(token *tokens.Token) bool {
		isRestricted := token.Scope.Site != "" || token.Scope.Only != ""
		return string(token.Role) == command.Role && !isRestricted && !o.shouldReplaceToken(token, now)
	}
	allTokens := slices.Concat(customerView.Tokens(0, math.MaxInt), customerView.RevokedTokens(0, math.MaxInt))
	if slices.ContainsFunc(allTokens, isEquivalent) {
		return nil
	}
	secret, err := o.deriveSecret(command, now)
	if err != nil {
		return err
	}
	if signsInWithSecret := command.Person == ""; signsInWithSecret {
		hash := sha256.Sum256(secret)
		command.Hash = hash[:]
	}
	return o.addStep(o.stepID(command.Name), &fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: command}})
}

// shouldReplaceToken reports whether the customer needs a new token in place of an existing one. A new order replaces
// a token that has expired or was revoked, but a repeated order normally doesn't.
func (o *order) shouldReplaceToken(token *tokens.Token, nowMs int64) bool {
	isRevoked := token.RevokedMs != 0
	if !o.alreadyLoaded {
		return isRevoked || token.Expired(nowMs)
	}
	// Removing a customer revokes their tokens. If the customer has since returned, they need new ones.
	return isRevoked && token.RevokedMs <= o.customerRecord().GetReturnedMs()
}

// deriveSecret computes the secret of a token that is created at the time ms. The state has only a hash, so this is
// how any node can return the same secret to a repeated order.
//
// The secret depends on the hour, so that a leaked secret can't come back once the cluster has forgotten its
// revocation. Other tokens derive their secrets from request ids, which can't contain a space, so the prefix "order "
// rules out a collision.
func (o *order) deriveSecret(command *fsmpb.CreateToken, ms int64) ([]byte, error) {
	return o.Node.TokenSecret(o.call.actor, "order "+o.stepID(command.Name, ms/hourMs))
}

// findCreatedToken returns the token that this caller has created with this document, now or earlier, or nil. It
// recognises the token by deriving its secret again. A person's token has no secret, and is found by their name.
func (o *order) findCreatedToken(command *fsmpb.CreateToken) (out *apiv1.Token, err error) {
	personal := o.plannedState.TokenOfPerson(command.Person)
	if personal != nil && personal.Scope.Customer == o.customer && personal.Name == command.Name {
		return new(o.convertToken(personal)), nil
	}
	for _, token := range o.plannedState.ForCustomer(o.customer).Tokens(0, math.MaxInt) {
		if token.Name != command.Name {
			continue
		}
		// The secret depends on the hour on the node that derived it, but CreatedMs is the leader's time.
		// So also try the hour before and the hour after.
		for ms := token.CreatedMs - hourMs; ms <= token.CreatedMs+hourMs; ms += hourMs {
			secret, err := o.deriveSecret(command, ms)
			if err != nil {
				return nil, err
			}
			if sha256.Sum256(secret) == token.Hash {
				out = new(o.convertToken(token))
				out.Token = o.call.secretUnlessDryRun(connection.TokenText(token.ID, secret))
			}
		}
	}
	return out, nil
}
