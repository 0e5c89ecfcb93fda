package api

import (
	"context"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// noteLoginTime is how long a login waits for its day to be noted.
const noteLoginTime = time.Second

// logIn answers whether somebody may log in (rule A8). A no is an answer, not an error.
func (s *service) logIn(c *call) (*answer, error) {
	name := c.form.checked("name", typed(fsm.CheckLine))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	n, err := serial(c)
	if err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	a, refused := v.Account(n, stored(v, n, name))
	if code := fsm.Code(refused.GetCode()); refused != nil && code != fsm.AccountNotFound && code != fsm.InstanceRemoved {
		return nil, refusal(refused)
	}
	login := s.loginOf(v, n, a)
	if !login.Allowed {
		return ok(login), nil
	}
	x, _ := v.Instance(n)
	if login.Permit, err = s.signPermit(v, v.Permit(x, []string{a.Name}, s.Node.Wall().UnixMilli())); err != nil {
		return nil, err
	}
	login.Account = a.Name
	s.noteLogin(c.ctx, a)
	return ok(login), nil
}

func (s *service) loginOf(v *fsm.View, serial uint64, a *fsm.Account) *apiv1.Login {
	if denial := v.Denies(serial, a, s.Node.Wall().UnixMilli()); denial != "" {
		return &apiv1.Login{Reason: string(denial), Message: denial.Error()}
	}
	return &apiv1.Login{Allowed: true}
}

// noteLogin writes once a day. If that fails the login holds all the same, and the next one tries again.
func (s *service) noteLogin(ctx context.Context, a *fsm.Account) {
	if a.LoginNoted(s.Node.Wall().UnixMilli()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, noteLoginTime)
	defer cancel()
	if err := s.Node.Note(ctx, &fsmpb.Body{Kind: &fsmpb.Body_NoteLogin{NoteLogin: &fsmpb.NoteLogin{Serial: a.Serial, Name: a.Name}}}); err != nil {
		s.Log.Debug("the day of a login was not noted", "instance", a.Serial, "error", err)
	}
}

// getPermit answers with what an application needs to work without the cluster (rule I7).
func (s *service) getPermit(c *call) (*answer, error) {
	v, x, err := s.instance(c)
	if err != nil {
		return nil, err
	}
	out := apiv1.Permit{Activate: x.ActivatedRevision != x.KeyRevision}
	if c.principal.Role.Has(fsm.MayReadInstance) {
		out.Accounts = v.ActiveNames(x.Serial)
	}
	p := v.Permit(x, out.Accounts, s.Node.Wall().UnixMilli())
	out.Messages = p.Messages(p.Issued)
	document, err := s.signPermit(v, p)
	if err != nil {
		return nil, err
	}
	out.Permit = *document
	return ok(out), nil
}

// signPermit adds what leads to the permit from a vendor's key, and from the cluster's earlier keys.
func (s *service) signPermit(v *fsm.View, p *signed.Permit) (*apiv1.SignedPermit, error) {
	document, err := s.Node.Sign(v, p.Sign)
	if err != nil {
		return nil, err
	}
	proof, err := s.prove(v, p.Contract, "", []byte(document))
	return &apiv1.SignedPermit{Document: document, Proof: proof, Successors: strings.Join(v.Successors(), " ")}, err
}
