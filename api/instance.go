package api

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listInstances(c *call) (*answer, error) {
	contract := c.query.Text("contract", signed.CheckContractName)
	after := c.query.Number("after", 0, request.MaxID, 0)
	limit := c.query.PageSize()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	fetch := func(after uint64, n int) []accounts.InstanceStatus { return v.InstancesUsing(contract, after, n) }
	covered := func(x accounts.InstanceStatus) bool { return v.Covers(c.principal, x.Site, x.Contract) }
	found := visible(after, limit, fetch, func(x accounts.InstanceStatus) uint64 { return x.Serial }, covered)
	show := func(x accounts.InstanceStatus) apiv1.Instance { return convert.InstanceWithShortages(v, x) }
	var page apiv1.InstanceList
	page.Instances, page.Next = pageOf(found, limit, show, func(x apiv1.Instance) uint64 { return x.Serial })
	return ok(page), nil
}

// instance looks up the instance named in the path.
func (s *service) instance(c *call) (*fsm.View, accounts.InstanceStatus, error) {
	n := c.pathNumber("serial")
	v, err := s.view(c)
	if err != nil {
		return nil, accounts.InstanceStatus{}, err
	}
	x, refused := v.Instance(n)
	if refused != nil {
		return nil, accounts.InstanceStatus{}, problems.FromRefusal(refused)
	}
	return v, x, nil
}

func (s *service) getInstance(c *call) (*answer, error) {
	v, x, err := s.instance(c)
	if err != nil {
		return nil, err
	}
	return c.tagged(x.Revision(), convert.InstanceWithShortages(v, x)), nil
}

func (s *service) getInstanceKey(c *call) (*answer, error) {
	v, x, err := s.instance(c)
	if err != nil {
		return nil, err
	}
	if c.principal.Kind == roles.ByLicenseKey {
		// This node may have learnt only during the read that the caller's key was replaced (rule I14).
		if _, err := s.identify(c); err != nil {
			return nil, err
		}
	}
	key, err := s.Node.SignLicenseKey(c.ctx, x.LicenseKey(v.ClusterID()))
	if err != nil {
		return nil, err
	}
	proof, err := s.prove(c, v, v.InstanceProver(x.Contract), "", []byte(key))
	if err != nil {
		return nil, err
	}
	s.noteAccess(c, trail.AccessKey, fmt.Sprint("instance ", x.Serial))
	return ok(apiv1.LicenseKey{Serial: x.Serial, Revision: x.KeyRevision, Key: key, Proof: proof}), nil
}

func (s *service) createInstance(c *call) (*answer, error) {
	command := new(fsmpb.CreateInstance)
	c.form.Fill(noun.InstanceCreationFields, command)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	x, err := s.decideWithKey(c, &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: command}})
	if err != nil {
		return nil, err
	}
	if c.dryRun {
		return ok(x), nil
	}
	c.header.Set("Location", "/v1/instances/"+strconv.FormatUint(x.Serial, 10))
	return &answer{http.StatusCreated, x}, nil
}

func (s *service) resizeInstance(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	command := &fsmpb.ResizeInstance{Serial: n}
	c.form.Fill(noun.InstanceChangeFields, command)
	if !c.form.HasReadFields() {
		c.form.Rejectf("allocation", "allocation: the value is missing")
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	x, err := s.decideWithKey(c, &fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: command}})
	if err != nil {
		return nil, err
	}
	return ok(x), nil
}

func (s *service) replaceInstanceKey(c *call) (*answer, error) {
	command := &fsmpb.ReplaceLicenseKey{Serial: c.pathNumber("serial")}
	x, err := s.decideWithKey(c, &fsmpb.Body{Kind: &fsmpb.Body_ReplaceLicenseKey{ReplaceLicenseKey: command}})
	return ok(x), err
}

func (s *service) removeInstance(c *call) (*answer, error) {
	command := &fsmpb.RemoveInstance{Serial: c.pathNumber("serial")}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: command}})
	if err != nil {
		return nil, err
	}
	x := convert.Instance(accounts.InstanceStatusFromProto(o.GetInstance()))
	x.State = apiv1.InstanceStateRemoved
	return ok(x), nil
}

// decideWithKey runs a command that issues a new license key, and returns the instance with that
// key. A dry run gets no key, because it would be valid although nothing was granted.
func (s *service) decideWithKey(c *call, body *fsmpb.Body) (apiv1.Instance, error) {
	v, err := s.identity(c)
	if err != nil {
		return apiv1.Instance{}, err
	}
	o, err := s.decide(c, body)
	if err != nil {
		return apiv1.Instance{}, err
	}
	status := accounts.InstanceStatusFromProto(o.GetInstance())
	x := convert.Instance(status)
	if c.dryRun {
		return x, nil
	}
	if x.Key, err = s.Node.SignLicenseKey(c.ctx, status.LicenseKey(v.ClusterID())); err != nil {
		// The write succeeded, so report an unknown outcome instead of a failure. A retry returns
		// the key.
		p := problems.Newf(apiv1.CodeOutcomeUnknown,
			"The request was applied at index %d, but the license key of instance %d could not be signed.",
			o.Index, x.Serial)
		p.Cause = fmt.Errorf("sign the key of instance %d: %w", x.Serial, err)
		return apiv1.Instance{}, p
	}
	return x, nil
}
