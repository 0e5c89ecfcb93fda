package api

import (
	"cmp"
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/api/scim"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// scimHandler adapts a handler from package scim to a route handler.
func scimHandler(handle func(*scim.Request) (*scim.Response, error)) func(*service, *call) (*answer, error) {
	return func(s *service, c *call) (*answer, error) {
		response, err := handle(&scim.Request{
			Cluster: scimCluster{s, c}, Context: c.ctx, Log: s.Log,
			PathValue: c.PathValue, Query: c.query.Values, Body: c.form.Fields, ID: c.requestKey, DryRun: c.dryRun,
		})
		if err != nil {
			return nil, scimProblem(err)
		}
		if response.Location != "" {
			c.header.Set("Location", response.Location)
		}
		return &answer{response.Status, response.Body}, nil
	}
}

// scimProblem turns package scim's own errors into problems. It returns errors from scimCluster
// unchanged.
func scimProblem(err error) error {
	var own *scim.Error
	switch {
	case !errors.As(err, &own):
		return err
	case own.Refusal != nil:
		return problems.FromRefusal(own.Refusal)
	}
	p := problems.Newf(own.Code, "%s", own.Detail)
	p.SCIMType = own.Type
	p.Cause = own.Cause
	p.Next = cmp.Or(own.Next, p.Next)
	return p
}

// scimCluster implements scim.Cluster for one request.
type scimCluster struct {
	s *service
	c *call
}

func (x scimCluster) Area() (v *fsm.View, instance uint64, area string, err error) {
	if instance, err = pathID(x.c, "serial"); err != nil {
		return nil, 0, "", err
	}
	if err := x.c.checkPath("area", request.WithClippedError(signed.CheckName)); err != nil {
		return nil, 0, "", err
	}
	if v, err = x.s.view(x.c); err != nil {
		return nil, 0, "", err
	}
	if !v.MayReach(x.c.principal, fsm.Reach{Right: roles.MayReadInstance, Instance: instance}) {
		return nil, 0, "", problems.Forbidden(x.c.principal, "the object is outside the caller's scope")
	}
	return v, instance, x.c.PathValue("area"), nil
}

func (x scimCluster) ViewAt(index uint64) (*fsm.View, error) {
	return x.s.viewAt(x.c.ctx, index)
}

func (x scimCluster) Decide(body *fsmpb.Body) (*fsmpb.Outcome, error) { return x.s.decide(x.c, body) }

func (x scimCluster) DecideExtra(requestID string, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	return x.s.decideExtra(x.c, requestID, body)
}

func (x scimCluster) Prepare(requestID string, body *fsmpb.Body) error {
	return x.s.prepare(x.c, requestID, body)
}

func (x scimCluster) StoredName(v *fsm.View, instance uint64, typed string) string {
	return spelling.AccountName(v, instance, typed)
}

func (x scimCluster) Login(v *fsm.View, a *accounts.Account) *apiv1.Login {
	return x.s.loginOf(v, a.Serial, a)
}

func (x scimCluster) Now() time.Time { return x.s.Node.Wall() }
