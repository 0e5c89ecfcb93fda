package api

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listInstances(c *call) (*answer, error) {
	contract := c.query.name("contract", signed.CheckContractName)
	after := c.query.number("after", 0, maxSerial, 0)
	limit := c.query.limit()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	fetch := func(after uint64, n int) []accounts.InstanceStatus { return v.InstancesUsing(contract, after, n) }
	covered := func(x accounts.InstanceStatus) bool { return v.Covers(c.principal, x.Site, x.Contract) }
	found := visible(after, limit, fetch, func(x accounts.InstanceStatus) uint64 { return x.Serial }, covered)
	show := func(x accounts.InstanceStatus) apiv1.Instance { return withShortages(v, x) }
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
		return nil, accounts.InstanceStatus{}, refusal(refused)
	}
	return v, x, nil
}

func (s *service) getInstance(c *call) (*answer, error) {
	v, x, err := s.instance(c)
	if err != nil {
		return nil, err
	}
	return c.tagged(x.Revision(), withShortages(v, x)), nil
}

// withShortages is like instanceOf, and adds how many users wait for a license in each area.
func withShortages(v *fsm.View, x accounts.InstanceStatus) apiv1.Instance {
	out := instanceOf(x)
	for name, area := range out.Areas {
		short := v.Shortage(x.Serial, name)
		area.Waiting = short.Waiting
		area.ShortSince = momentOf(short.SinceMs)
		out.Areas[name] = area
	}
	return out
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
	c.form.fill(noun.InstanceCreationFields, command)
	if err := c.form.done(); err != nil {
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
	c.form.fill(noun.InstanceChangeFields, command)
	if !c.form.HasReadFields() {
		c.form.fault("allocation", "allocation: the value is missing")
	}
	if err := c.form.done(); err != nil {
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
	x := instanceOf(accounts.InstanceStatusFromProto(o.GetInstance()))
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
	x := instanceOf(status)
	if c.dryRun {
		return x, nil
	}
	if x.Key, err = s.Node.SignLicenseKey(c.ctx, status.LicenseKey(v.ClusterID())); err != nil {
		// The write succeeded, so report an unknown outcome instead of a failure. A retry returns
		// the key.
		p := problemf(apiv1.CodeOutcomeUnknown,
			"The request was applied at index %d, but the license key of instance %d could not be signed.",
			o.Index, x.Serial)
		p.cause = fmt.Errorf("sign the key of instance %d: %w", x.Serial, err)
		return apiv1.Instance{}, p
	}
	return x, nil
}

// instanceOf converts an instance for the API, without its license key.
func instanceOf(x accounts.InstanceStatus) apiv1.Instance {
	excess := x.Excess()
	out := apiv1.Instance{
		Serial:          x.Serial,
		Contract:        x.Contract,
		Name:            x.Name,
		Site:            x.Site,
		Note:            x.Note,
		DormantDays:     x.DormantDays,
		SendersDisagree: x.Disputed,
		State:           apiv1.InstanceStateActive,
		Areas:           make(map[string]apiv1.InstanceArea, len(x.Allocation)),
		KeyRevision:     x.KeyRevision,
		Revision:        x.Revision(),
		Expiry:          x.Expiry,
		GraceDays:       x.GraceDays,
		Ends:            x.LicenseKey("").Ends(),
		Created:         time.UnixMilli(x.CreatedMs).UTC(),
	}
	for _, r := range x.Senders {
		out.Senders = append(out.Senders, apiv1.SenderReport{
			Sender:   r.Sender,
			Active:   base.QuantitiesFromProto(r.Active).Map(),
			Reported: time.UnixMilli(r.ReportedMs).UTC(),
		})
	}
	for _, q := range x.Allocation {
		out.Areas[q.Name] = apiv1.InstanceArea{Allocation: q.N}
	}
	for _, q := range x.Active {
		out.Areas[q.Name] = apiv1.InstanceArea{
			Allocation: x.Allocation.Get(q.Name),
			Active:     &q.N,
			MustRemove: excess.Get(q.Name),
		}
	}
	for _, q := range x.Blocked {
		area := out.Areas[q.Name]
		if area.Active == nil {
			area.Active = new(uint64)
		}
		area.Blocked = q.N
		out.Areas[q.Name] = area
	}
	for _, q := range x.Adjusted {
		area := out.Areas[q.Name]
		if q.N < area.Allocation {
			area.Limit = &q.N
		} else {
			area.Overdraft = q.N - area.Allocation
		}
		out.Areas[q.Name] = area
	}
	if x.ActivatedMs != 0 {
		at := time.UnixMilli(x.ActivatedMs).UTC()
		out.Activated = &at
		out.ActivatedRevision = &x.ActivatedRevision
	}
	switch {
	case x.Ended:
		out.State = apiv1.InstanceStateEnded
	case len(excess) > 0:
		out.State = apiv1.InstanceStateOverAllocation
	case x.ActivatedMs == 0:
		out.State = apiv1.InstanceStateNotActivated
	}
	return out
}
