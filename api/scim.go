package api

import (
	"cmp"
	"errors"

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

func scimHandler(handle func(*scim.Request) (*scim.Response, error)) handlerFunc {
	return func(s *service, c *call) (any, error) {
		result, err := handle(&scim.Request{
			Cluster:   scimCluster{s, c},
			Context:   c.ctx,
			Log:       s.Log,
			PathValue: c.PathValue,
			Query:     c.query.Values,
			Body:      c.form.Fields,
			ID:        c.requestID,
			DryRun:    c.dryRun,
		})
		if err != nil {
			return nil, scimProblem(err)
		}
		if result.Location != "" {
			c.responseHeader.Set("Location", result.Location)
		}
		c.status = result.Status
		return result.Body, nil
	}
}

// scimProblem turns package scim's own errors into problems. It returns errors from scimCluster unchanged.
func scimProblem(err error) error {
	scimErr, ok := errors.AsType[*scim.Error](err)
	switch {
	case !ok:
		return err
	case scimErr.Refusal != nil:
		return problems.FromRefusal(scimErr.Refusal)
	}
	p := problems.Newf(scimErr.Code, "%s", scimErr.Detail)
	p.SCIMType = scimErr.Type
	return p.WithNext(cmp.Or(scimErr.Next, p.Next)).WithCause(scimErr.Cause)
}

// scimCluster implements scim.Cluster for one request.
type scimCluster struct {
	*service
	call *call
}

func (s scimCluster) LookUpArea() (v *fsm.View, instance uint64, area string, err error) {
	if instance, err = parsePathID(s.call, "serial"); err != nil {
		return nil, 0, "", err
	}
	if err := s.call.checkPathParam("area", request.WithClippedError(signed.CheckName)); err != nil {
		return nil, 0, "", err
	}
	if v, err = s.readView(s.call); err != nil {
		return nil, 0, "", err
	}
	if !v.MayRead(s.call.principal, fsm.ReadTarget{Right: roles.MayReadInstance, Instance: instance}) {
		return nil, 0, "", s.call.outOfScope()
	}
	return v, instance, s.call.PathValue("area"), nil
}

func (s scimCluster) ViewAt(index uint64) (*fsm.View, error) {
	return s.viewAt(s.call.ctx, index)
}

func (s scimCluster) RunCommand(body *fsmpb.Body) (*fsmpb.Outcome, error) {
	return s.runCommand(s.call, body)
}

func (s scimCluster) RunExtraCommand(requestID string, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	return s.runExtraCommand(s.call, requestID, body)
}

func (s scimCluster) RunPrerequisite(requestID string, body *fsmpb.Body) error {
	return s.runPrerequisite(s.call, requestID, body)
}

func (s scimCluster) StoredName(v *fsm.View, instance uint64, typed string) string {
	return spelling.StoredAccountName(v, instance, typed)
}

func (s scimCluster) LoginStatus(v *fsm.View, a *accounts.Account) *apiv1.Login {
	return s.loginStatusOf(v, a.Serial, a)
}
