package api

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/roundtrip"
)

// This file decides whether a named user may log in to an application, and signs offline permits.

// recordLoginTimeout is how long a login waits for its date to be recorded. A slower write still goes through.
const recordLoginTimeout = roundtrip.Default

// logIn answers whether a user may log in (rule A8). A denial is a normal response, not an error.
func (s *service) logIn(c *call) (any, error) {
	name := c.form.Text("name", request.CheckPerson)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	serial, err := parsePathID(c, "serial")
	if err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	account, refusal := v.Account(serial, spelling.FindAccountName(v, name, serial))
	code := refusals.Code(refusal.GetCode())
	// An unknown user or a removed instance leads to a denied login, not to an error.
	if refusal != nil && code != refusals.AccountNotFound && code != refusals.InstanceRemoved {
		return nil, problems.FromRefusal(refusal)
	}
	// A dormant account has lost its license by not logging in for a long time, and must first get one back.
	if v.LoginNeedsCommand(account, s.nowMs()) {
		if v, err = s.reactivateDormant(c, account); err != nil {
			return nil, err
		}
		account, _ = v.Account(serial, account.Name)
	}
	login := s.loginStatusOf(v, serial, account)
	if !login.Allowed {
		return login, nil
	}
	instance, _ := v.Instance(serial) // the login is allowed, so the instance exists
	permit, _ := s.buildPermit(c, v, instance, []string{account.Name})
	login.Account = account.Name
	if names.Key(name) != names.Key(account.Name) {
		// The application knows the user by their address in place of their login, or the other way round.
		login.Account = names.Person(name)
		permit.Accounts = signed.AccountsSum([]string{login.Account})
	}
	if endsMs := v.AccountAccessEndsMs(account); endsMs < permit.Until.UnixMilli() {
		permit.Until = convert.Time(endsMs).Truncate(time.Second)
	}
	if login.Permit, err = s.signPermit(c, v, permit); err != nil {
		return nil, err
	}
	s.recordLogin(c.ctx, account)
	return login, nil
}

// loginStatusOf returns whether an account may log in now, and if not, why. The account may be nil.
func (s *service) loginStatusOf(v *fsm.View, serial uint64, a *accounts.Account) *apiv1.Login {
	denial := v.LoginDenial(serial, a, s.nowMs())
	switch denial {
	case "":
		return &apiv1.Login{Allowed: true}
	case signed.DeniedSuspended:
		return &apiv1.Login{Reason: string(denial), Message: v.SuspensionMessage(roles.Scope{Instance: serial})}
	}
	return &apiv1.Login{Reason: string(denial), Message: denial.Error()}
}

// reactivateDormant requests a license for a dormant account (rule A9), and returns the state afterwards. Unlike
// other logins, this one fails if it can't be committed. Otherwise two people could get the last license.
func (s *service) reactivateDormant(c *call, a *accounts.Account) (*fsm.View, error) {
	if err := s.Node.ProposeBody(c.ctx, recordLoginCommand(a)); err != nil {
		return nil, problems.Newf(apiv1.CodeNotReady,
			"The user is dormant, and the cluster can't reactivate them at the moment.").WithCause(err)
	}
	c.consistency = ReadConsistency{} // the zero value asks for a linearizable read, which includes the reactivation
	return s.readView(c)
}

// recordLoginCommand returns the command that records a login's date. It also reactivates a dormant account.
func recordLoginCommand(a *accounts.Account) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_NoteLogin{NoteLogin: &fsmpb.NoteLogin{Serial: a.Serial, Name: a.Name}}}
}

// recordLogin records a login's date, at most once a day. If that fails, the login succeeds and the next tries again.
func (s *service) recordLogin(ctx context.Context, a *accounts.Account) {
	if a.HasLoginOnDay(s.nowMs()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, recordLoginTimeout)
	defer cancel()
	if err := s.Node.ProposeBody(ctx, recordLoginCommand(a)); err != nil {
		s.Log.Debug("failed to record the date of a login", "instance", a.Serial, "error", err)
	}
}

// getPermit returns the signed permit that lets an application work offline (rule I7).
func (s *service) getPermit(c *call, v *fsm.View) (any, error) {
	instance, refusal := v.Instance(c.pathNumber("serial"))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := apiv1.Permit{Activate: instance.MustActivate()}
	var names []string
	if c.principal.Role.Has(roles.MayReadInstance) {
		names = v.ActiveAccountNames(instance.Serial)
	}
	if !c.acceptsProofVersion3() {
		names = v.NamesThatOutlastPermit(instance.Serial, names, s.nowMs())
	}
	permit, orderedNames := s.buildPermit(c, v, instance, names)
	out.Accounts = orderedNames
	out.Warnings = noun.ShrinkingAreas(convert.InstanceWithShortages(v, instance), permit.Issued, false)
	out.Messages = slices.Concat(out.Warnings, permit.Messages(permit.Issued))
	document, err := s.signPermit(c, v, permit)
	if err != nil {
		return nil, err
	}
	out.Permit = *document
	return out, nil
}

// buildPermit builds a permit for the named accounts, with the terms of the purchase if the caller understands them.
// The terms need the names grouped by area, so it also returns the names in the order that the permit uses.
func (s *service) buildPermit(
	c *call, v *fsm.View, instance accounts.InstanceStatus, names []string,
) (*signed.Permit, []string) {
	now := s.nowMs()
	var terms *signed.PermitTerms
	if c.acceptsProofVersion3() {
		terms, names = v.PermitTerms(instance, names, now)
	}
	permit := v.Permit(instance, names, now)
	permit.Terms = terms
	return permit, names
}

// signPermit signs a permit with the cluster's key. It adds two ways for an application to trust that key: the proof,
// a chain of signed documents that starts at the vendor's key, and the cluster's key rotation records (Successors).
func (s *service) signPermit(c *call, v *fsm.View, permit *signed.Permit) (*apiv1.SignedPermit, error) {
	document, err := s.Node.Sign(v, permit.Sign)
	if err != nil {
		return nil, err
	}
	// The proof needs the contract's full name, VENDOR:ID. The permit has only the id, so look up the instance.
	instance, refusal := v.Instance(permit.Serial)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	contract := instance.Contract
	if c.acceptsProofVersion3() {
		// Of the instance's contracts, use the longest-lasting one that is bound to this cluster (rule C6).
		contract = v.InstanceProofContract(contract)
	}
	proof, err := s.signProof(c, v, contract, "", []byte(document))
	return &apiv1.SignedPermit{Document: document, Proof: proof, Successors: strings.Join(v.Successors(), " ")}, err
}
