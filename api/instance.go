package api

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listInstances(c *call) (any, error) {
	contract := c.query.Text("contract", signed.CheckContractName)
	after := c.query.AfterID()
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	fetch := func(after uint64, n int) []accounts.InstanceStatus { return v.InstancesInGroupOf(contract, after, n) }
	inScope := func(x accounts.InstanceStatus) bool { return v.Covers(c.principal, x.Site, x.Contract) }
	found := fetchMatching(c.ctx, after, limit, fetch,
		func(x accounts.InstanceStatus) uint64 { return x.Serial }, inScope)
	toAPI := func(x accounts.InstanceStatus) apiv1.Instance { return convert.InstanceWithShortages(v, x) }
	var page apiv1.InstanceList
	page.Instances, page.Next, err = buildPage(c.ctx, found, limit, toAPI,
		func(x apiv1.Instance) uint64 { return x.Serial })
	return page, err
}

func (s *service) getInstance(c *call, v *fsm.View) (any, error) {
	instance, refusal := v.Instance(c.pathNumber("serial"))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	return c.withETag(instance.Revision(), convert.InstanceWithShortages(v, instance)), nil
}

// getInstanceKey returns the current license key of an instance (rule I4).
func (s *service) getInstanceKey(c *call, v *fsm.View) (any, error) {
	instance, refusal := v.Instance(c.pathNumber("serial"))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	if c.principal.Kind == roles.ByLicenseKey {
		// The caller has authenticated with a license key, and a replaced key must not fetch its successor (rule I14).
		// Authenticate again, because this node may have learnt of a replacement only during the read above.
		if _, err := s.identifyCaller(c); err != nil {
			return nil, err
		}
	}
	key, err := s.Node.SignLicenseKey(c.ctx, instance.LicenseKey(v.ClusterID()))
	if err != nil {
		return nil, err
	}
	proof, err := s.signProof(c, v, v.InstanceProofContract(instance.Contract), "", []byte(key))
	if err != nil {
		return nil, err
	}
	s.recordAccess(c, trail.AccessKey, fmt.Sprint("instance ", instance.Serial))
	return apiv1.LicenseKey{Serial: instance.Serial, Revision: instance.KeyRevision, Key: key, Proof: proof}, nil
}

func (s *service) createInstance(c *call) (any, error) {
	command := new(fsmpb.CreateInstance)
	c.form.FillMessage(noun.InstanceCreationFields, command)
	instance, err := s.runAndIssueKey(c, command)
	if err != nil {
		return nil, err
	}
	c.created("/v1/instances/" + strconv.FormatUint(instance.Serial, 10))
	return instance, nil
}

func (s *service) resizeInstance(c *call) (any, error) {
	command := &fsmpb.ResizeInstance{Serial: c.pathNumber("serial")}
	c.form.FillMessage(noun.InstanceChangeFields, command)
	if !c.form.HasReadFields() { // the request changes nothing
		c.form.Rejectf("allocation", "allocation: the value is missing")
	}
	return s.runAndIssueKey(c, command)
}

// replaceInstanceKey replaces the license key of an instance (rule I14).
func (s *service) replaceInstanceKey(c *call) (any, error) {
	return s.runAndIssueKey(c, &fsmpb.ReplaceLicenseKey{Serial: c.pathNumber("serial")})
}

func (s *service) removeInstance(c *call) (any, error) {
	outcome, err := s.submit(c, &fsmpb.RemoveInstance{Serial: c.pathNumber("serial")})
	if err != nil {
		return nil, err
	}
	instance := convert.Instance(accounts.InstanceStatusFromProto(outcome.GetInstance()))
	instance.State = apiv1.InstanceStateRemoved
	return instance, nil
}

// runAndIssueKey runs a command that issues a new license key, and returns the instance with that
// key. A dry run gets no key, because it would be valid although nothing was granted.
func (s *service) runAndIssueKey(c *call, command proto.Message) (apiv1.Instance, error) {
	if err := c.form.Finish(); err != nil {
		return apiv1.Instance{}, err
	}
	v, err := s.localView(c)
	if err != nil {
		return apiv1.Instance{}, err
	}
	outcome, err := s.runCommand(c, fsm.BodyOf(command))
	if err != nil {
		return apiv1.Instance{}, err
	}
	status := accounts.InstanceStatusFromProto(outcome.GetInstance())
	instance := convert.Instance(status)
	instance.Warnings = noun.ExcessUsers(instance)
	if c.dryRun {
		return instance, nil
	}
	if instance.Key, err = s.Node.SignLicenseKey(c.ctx, status.LicenseKey(v.ClusterID())); err != nil {
		err = fmt.Errorf("sign the key of instance %d: %w", instance.Serial, err)
		return apiv1.Instance{}, unfinishedf(outcome.Index, err,
			"the license key of instance %d could not be signed", instance.Serial)
	}
	return instance, nil
}

func (s *service) getKeys(c *call, v *fsm.View) (any, error) {
	vendorKeys, err := convert.VendorKeys(v, c.principal)
	if err != nil {
		return nil, err
	}
	keys := apiv1.Keys{Cluster: v.ClusterID(), VendorKeys: []apiv1.PublicKey{}}
	for _, key := range vendorKeys {
		if key.Revoked == nil {
			keys.VendorKeys = append(keys.VendorKeys, apiv1.PublicKey{ID: key.ID, Pem: key.Pem, Vendor: key.Vendor})
		}
	}
	keys.SigningKeys, err = convert.PublicKeys(v.SigningKeys())
	return keys, err
}

func (s *service) activate(c *call) (any, error) {
	command := &fsmpb.ActivateInstance{Key: c.form.Document("key", signed.LicenseKeyKind)}
	if c.form.Has("active") {
		// The application manages its own users, and reports how many are active in each area.
		command.Reports = true
		command.Active = c.form.Quantities("active", 0)
		command.Sender = readReportSender(c)
	}
	return s.runActivationCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ActivateInstance{ActivateInstance: command}})
}

// readReportSender reads the Licet-Sender header (rule I13).
func readReportSender(c *call) string {
	const name = "Licet-Sender"
	sender := strings.Join(c.Header[name], ", ")
	if err := signed.CheckName(name, sender); err != nil && c.Header[name] != nil {
		c.form.Rejectf(name, "%s", err)
	}
	return sender
}

func (s *service) addReported(c *call) (any, error) {
	command := &fsmpb.AddReported{Serial: c.pathNumber("serial"), Area: c.form.Name("area")}
	return s.runActivationCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: command}})
}

// forgetReport clears the user counts that an instance has reported (rule I5).
func (s *service) forgetReport(c *call) (any, error) {
	return s.runActivationCommand(c, fsm.BodyOf(&fsmpb.ForgetReport{Serial: c.pathNumber("serial")}))
}

func (s *service) runActivationCommand(c *call, body *fsmpb.Body) (any, error) {
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	instance := convert.Instance(accounts.InstanceStatusFromProto(outcome.GetInstance()))
	instance.Warnings = noun.ExcessUsers(instance)
	return instance, nil
}
