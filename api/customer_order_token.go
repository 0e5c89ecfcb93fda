package api

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/humanize"
)

// An order creates the administrator's token and the buyer's key, and a repeat must get the same secrets again. The
// state has only their hashes, so each node derives them.

func (o *order) createTokens() error {
	if o.isRefund() || !o.managesCustomer { // the shop would send a refund's tokens to nobody
		return nil
	}
	if err := o.createAdministrator(); err != nil || len(o.contract.Doc.Products) == 0 {
		return err
	}
	return o.createKey()
}

// createAdministrator gives the customer an administrator's token, unless they have one or one was revoked. A new
// revision replaces a token that has expired with its seller's (rule M13).
func (o *order) createAdministrator() error {
	record := o.customerRecord()
	wasRevoked := record != nil &&
		(record.AdministratorRevokedMs > record.ReturnedMs || o.hasRevokedToken(roles.SiteOperator))
	if wasRevoked || o.hasToken(roles.SiteOperator, o.alreadyLoaded) {
		return nil
	}
	return o.addCallersToken(&fsmpb.CreateToken{
		Name:   tokens.AdministratorName,
		Role:   string(roles.SiteOperator),
		Scope:  &fsmpb.TokenScope{Customer: o.customer, Names: true},
		Person: o.adminSignInName,
	})
}

// createKey gives the customer a key, unless they have one or it was revoked after this order (rule M13).
func (o *order) createKey() error {
	placed := o.currentRevision().Order
	revokedKeys := o.plannedState.RevokedKeys(o.customer)
	// Without a seller, the order is from before revocations were counted, or its contract was loaded by hand.
	uncounted := o.alreadyLoaded && placed.GetSeller() == ""
	wasRevoked := placed.GetRevokedKeys() != revokedKeys || uncounted && o.hasRevokedToken(roles.Client)
	if wasRevoked || o.hasToken(roles.Client, uncounted) {
		return nil
	}

	command := &fsmpb.CreateToken{
		Name:       tokens.KeyName,
		Role:       string(roles.Client),
		Scope:      &fsmpb.TokenScope{Customer: o.customer, Pools: []string{roles.AllPools}},
		MaxLeases:  tokens.DefaultMaxLeases,
		MaxTickets: tokens.DefaultMaxTickets,
	}
	// Any operator can read a loaded contract, so sending one again must not get them around their expiry (rule R1).
	mayOutlive := o.call.principal.ExpiryMs == 0 || placed.GetSeller() == person.Hash(o.call.actor)
	if !mayOutlive {
		return o.addCallersToken(command)
	}

	command.Origin = &fsmpb.KeyOrigin{Order: o.keyOrder(), RevokedKeys: revokedKeys}
	secret, err := o.deriveKey(o.customer, command.Origin)
	if err != nil {
		return err
	}
	giveSecret(command, secret, false)
	return o.addStep(o.stepID(command.Name, command.Origin.Order), command) // two orders can have one document
}

// keyOrder identifies the order whose repeats get the key again. A seller who repeats a reference sends the contract's
// latest revision, which a later order may have brought. Only nodes that know prepared_from go by the reference.
func (o *order) keyOrder() string {
	if len(o.poolOptions.References) == 0 || o.poolOptions.PreparedFrom == 0 {
		return o.stepID()
	}
	return hashRequestID(fmt.Sprintln(o.contract.Key(), o.poolOptions.References))
}

// addCallersToken creates a token that depends on the caller, and can't outlive them (rule R1).
func (o *order) addCallersToken(command *fsmpb.CreateToken) error {
	command.ExpiryMs = o.call.principal.ExpiryMs
	secret, err := o.deriveSecret(o.call.actor, command.Name, o.nowMs())
	if err != nil {
		return err
	}
	giveSecret(command, secret, o.wantsLicenseKey && command.Name == tokens.KeyName)
	return o.addStep(o.stepID(command.Name), command)
}

// hasToken reports whether the customer has a valid token with a role. With evenExpired, an expired one counts too.
func (o *order) hasToken(role roles.Role, evenExpired bool) bool {
	all := o.plannedState.ForCustomer(o.customer).Tokens(0, math.MaxInt)
	return slices.ContainsFunc(all, func(x *tokens.Token) bool {
		return x.HasWholeRole(role) && (evenExpired || !x.Expired(o.nowMs()))
	})
}

// hasRevokedToken reports whether the cluster remembers revoking a token of the customer with a role. Removing a
// customer revokes their tokens too, and if the customer has since returned, they need new ones.
func (o *order) hasRevokedToken(role roles.Role) bool {
	revoked := o.plannedState.ForCustomer(o.customer).RevokedTokens(0, math.MaxInt)
	return slices.ContainsFunc(revoked, func(x *tokens.Token) bool {
		return x.HasWholeRole(role) && x.RevokedMs > o.customerRecord().GetReturnedMs()
	})
}

// deriveKey computes the secret of a buyer's key. After a rebuild, any of the customer's orders may come first, so the
// secret depends on none of them, and always fits into a license key. The address keeps a namesake from getting it.
func (o *order) deriveKey(customer string, origin *fsmpb.KeyOrigin) ([]byte, error) {
	buyer := fmt.Sprintf("key %q %q %d", customer, plain.Lower(o.contract.Doc.Email), origin.RevokedKeys)
	secret, err := o.Node.TokenSecret("", buyer) // no caller's name is empty
	if err != nil {
		return nil, err
	}
	return connection.KeySecret(secret), nil
}

// deriveSecret computes the secret of any other token that an actor creates at the time ms.
//
// The secret depends on the hour, so that a leaked secret can't come back once the cluster has forgotten its
// revocation. Other tokens derive their secrets from request ids, which can't contain a space, so the prefix "order "
// rules out a collision.
func (o *order) deriveSecret(actor, name string, ms int64) ([]byte, error) {
	return o.Node.TokenSecret(actor, "order "+o.stepID(name, ms/hourMs))
}

// findAdministrator is findCreatedToken for the administrator, who may have a company account instead of a secret.
func (o *order) findAdministrator() (*apiv1.Token, error) {
	personal := o.plannedState.TokenOfPerson(o.adminSignInName)
	if personal != nil && personal.Scope.Customer == o.customer && personal.Name == tokens.AdministratorName {
		return new(o.convertToken(personal)), nil
	}
	return o.findCreatedToken(tokens.AdministratorName)
}

// findCreatedToken returns the token that this document has created, now or earlier, with its secret. It returns nil
// unless the caller has created it, or it is a key and the caller is a full operator.
func (o *order) findCreatedToken(name string) (out *apiv1.Token, err error) {
	for _, token := range o.plannedState.ForCustomer(o.customer).Tokens(0, math.MaxInt) {
		mayGet := token.CreatedBy == o.call.actor || token.IsKey() && o.call.principal.IsFullOperator()
		if token.Name != name || !mayGet || !o.managesCustomer {
			continue
		}
		text, err := o.textOf(token)
		if err != nil {
			return nil, err
		}
		if text == "" {
			continue
		}
		out = new(o.convertToken(token))
		out.Token = o.call.secretUnlessDryRun(text)
		if token.Origin == nil || o.wantsLicenseKey {
			out.LicenseKey = connection.LicenseKey(out.Token)
		}
	}
	return out, nil
}

// textOf derives a token's text again. It returns "" if the token doesn't come from this document.
func (o *order) textOf(token *tokens.Token) (string, error) {
	if token.Origin != nil {
		return o.textOfKey(token)
	}

	// The secret depends on the hour on the node that derived it, but CreatedMs is the leader's time.
	// So also try the hour before and the hour after.
	for ms := token.CreatedMs - hourMs; ms <= token.CreatedMs+hourMs; ms += hourMs {
		whole, err := o.deriveSecret(token.CreatedBy, token.Name, ms)
		if err != nil {
			return "", err
		}
		for _, secret := range [][]byte{whole, connection.KeySecret(whole)} {
			if sha256.Sum256(secret) == token.Hash {
				return connection.TokenText(token.ID, secret), nil
			}
		}
	}
	return "", nil
}

// textOfKey is textOf for a buyer's key, which may have been sold to a customer that was merged into this one.
func (o *order) textOfKey(key *tokens.Token) (string, error) {
	if key.Origin.Order != o.stepID() && key.Origin.Order != o.keyOrder() {
		return "", nil
	}
	for _, customer := range append([]string{o.customer}, o.customerRecord().GetMerged()...) {
		secret, err := o.deriveKey(customer, key.Origin)
		if err != nil {
			return "", err
		}
		if sha256.Sum256(secret) == key.Hash {
			return connection.TokenText(tokens.KeyID, secret), nil
		}
	}
	return "", nil
}

// keyWarnings warns of a key that is missing, or that will lock the buyer out before the order's contract ends.
func (o *order) keyWarnings() (list []string) {
	if !o.managesCustomer && !o.isRefund() && len(o.contract.Doc.Products) > 0 && !o.hasToken(roles.Client, false) {
		list = append(list, "The order has created no key, because the customer also has contracts that this shop "+
			"hasn't sold. If they need one, an operator can run `licet token create key --license-key --customer`.")
	}
	for _, x := range o.plannedState.ForCustomer(o.customer).Tokens(0, math.MaxInt) {
		if x.IsKey() && x.ExpiryMs > o.nowMs() && x.ExpiryMs < o.contract.EndsMs() {
			list = append(list, fmt.Sprintf("The customer's key expires on %s, before their license does. "+
				"An operator can lift the expiry with `licet token update %d --expires never`.",
				humanize.LastDay(time.UnixMilli(x.ExpiryMs)), x.ID))
		}
	}
	return list
}
