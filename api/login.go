package api

import (
	"context"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// noteLoginTimeout is how long a login waits for its date to be recorded.
const noteLoginTimeout = time.Second

// logIn answers whether a user may log in (rule A8). A denial is a normal response, not an error.
func (s *service) logIn(c *call) (*answer, error) {
	name := c.form.Text("name", request.Normalised(plain.CheckLine))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	n, err := pathID(c, "serial")
	if err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	a, refused := v.Account(n, spelling.AccountName(v, n, name))
	code := refusals.Code(refused.GetCode())
	if refused != nil && code != refusals.AccountNotFound && code != refusals.InstanceRemoved {
		return nil, problems.FromRefusal(refused)
	}
	if v.LoginNeedsCommand(a, s.Node.Wall().UnixMilli()) {
		if v, err = s.wake(c, a); err != nil {
			return nil, err
		}
		a, _ = v.Account(n, a.Name)
	}
	login := s.loginOf(v, n, a)
	if !login.Allowed {
		return ok(login), nil
	}
	x, _ := v.Instance(n)
	p, _ := s.permitFor(c, v, x, []string{a.Name})
	if login.Permit, err = s.signPermit(c, v, p); err != nil {
		return nil, err
	}
	login.Account = a.Name
	s.noteLogin(c.ctx, a)
	return ok(login), nil
}

func (s *service) loginOf(v *fsm.View, serial uint64, a *accounts.Account) *apiv1.Login {
	if denial := v.LoginDenial(serial, a, s.Node.Wall().UnixMilli()); denial != "" {
		message := denial.Error()
		if denial == signed.DeniedSuspended {
			message = v.Suspension(roles.Scope{Instance: serial})
		}
		return &apiv1.Login{Reason: string(denial), Message: message}
	}
	return &apiv1.Login{Allowed: true}
}

// wake requests a seat for a dormant account (rule A9), and returns the state afterwards. Unlike
// other logins, this one fails if it can't be committed. Otherwise two people could get the last
// seat.
func (s *service) wake(c *call, a *accounts.Account) (*fsm.View, error) {
	if err := s.Node.ProposeBody(c.ctx, loginNote(a)); err != nil {
		p := problems.Newf(apiv1.CodeNotReady, "The user is dormant, and the cluster can't reactivate them at the moment.")
		p.Cause = err
		return nil, p
	}
	c.read = Read{}
	return s.view(c)
}

func loginNote(a *accounts.Account) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_NoteLogin{NoteLogin: &fsmpb.NoteLogin{Serial: a.Serial, Name: a.Name}}}
}

// noteLogin records the date of a login, at most once a day per account. If that fails, the login
// still succeeds and the next one tries again.
func (s *service) noteLogin(ctx context.Context, a *accounts.Account) {
	if a.LoginNoted(s.Node.Wall().UnixMilli()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, noteLoginTimeout)
	defer cancel()
	if err := s.Node.ProposeBody(ctx, loginNote(a)); err != nil {
		s.Log.Debug("failed to record the date of a login", "instance", a.Serial, "error", err)
	}
}

// getPermit returns the signed permit that lets an application work offline (rule I7).
func (s *service) getPermit(c *call) (*answer, error) {
	v, x, err := s.instance(c)
	if err != nil {
		return nil, err
	}
	out := apiv1.Permit{Activate: x.MustActivate()}
	if c.principal.Role.Has(roles.MayReadInstance) {
		out.Accounts = v.ActiveAccountNames(x.Serial)
	}
	p, names := s.permitFor(c, v, x, out.Accounts)
	out.Accounts = names
	out.Messages = p.Messages(p.Issued)
	document, err := s.signPermit(c, v, p)
	if err != nil {
		return nil, err
	}
	out.Permit = *document
	return ok(out), nil
}

// permitFor builds a permit in the newest format that the caller reads. It returns the names in the permit's order.
func (s *service) permitFor(
	c *call, v *fsm.View, x accounts.InstanceStatus, names []string,
) (*signed.Permit, []string) {
	now := s.Node.Wall().UnixMilli()
	var terms *signed.PermitTerms
	if c.readsNewPermits() {
		terms, names = v.PermitTerms(x, names, now)
	}
	p := v.Permit(x, names, now)
	p.Terms = terms
	return p, names
}

// signPermit signs a permit. It adds the documents that link the signature to a vendor key and to
// the cluster's earlier signing keys.
func (s *service) signPermit(c *call, v *fsm.View, p *signed.Permit) (*apiv1.SignedPermit, error) {
	document, err := s.Node.Sign(v, p.Sign)
	if err != nil {
		return nil, err
	}
	// The permit has only the id of its contract.
	x, refused := v.Instance(p.Serial)
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	contract := x.Contract
	if c.readsNewPermits() {
		contract = v.InstanceProver(contract)
	}
	proof, err := s.prove(c, v, contract, "", []byte(document))
	return &apiv1.SignedPermit{Document: document, Proof: proof, Successors: strings.Join(v.Successors(), " ")}, err
}
