package api

import (
	"strings"

	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// This file serves the requests with which an application activates its instance and reports how many users it
// has.

// activate handles POST /v1/activations. It activates an instance with its license key.
func (s *service) activate(c *call) (*response, error) {
	command := &fsmpb.ActivateInstance{Key: c.form.Document("key", signed.LicenseKeyKind)}
	if c.form.Has("active") {
		// The application manages its own users, and reports how many are active in each area.
		command.Reports = true
		command.Active = c.form.Quantities("active", 0)
		command.Sender = s.readReportSender(c)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.runActivationCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ActivateInstance{ActivateInstance: command}})
}

// readReportSender reads the Licet-Sender header (rule I13). It returns "" until all nodes can store a sender.
func (s *service) readReportSender(c *call) string {
	const name = "Licet-Sender"
	sender := strings.Join(c.Header[name], ", ")
	if err := signed.CheckName(name, sender); err != nil && c.Header[name] != nil {
		c.form.Rejectf(name, "%s", err)
	}
	if !s.Node.View().HasRule(rules.ReportsNameSenders) {
		return ""
	}
	return sender
}

// addReported handles POST /v1/instances/{serial}/additions. It requests a license for one more user, for an
// instance that manages its own users.
func (s *service) addReported(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	command := &fsmpb.AddReported{Serial: serial, Area: c.form.Text("area", signed.CheckName)}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.runActivationCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: command}})
}

// forgetReport handles DELETE /v1/instances/{serial}/report. It clears the user counts that an instance has
// reported (rule I5).
func (s *service) forgetReport(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	body := &fsmpb.Body{Kind: &fsmpb.Body_ForgetReport{ForgetReport: &fsmpb.ForgetReport{Serial: serial}}}
	return s.runActivationCommand(c, body)
}

// runActivationCommand runs a command about an instance's activation or reported users, and responds with the instance.
func (s *service) runActivationCommand(c *call, body *fsmpb.Body) (*response, error) {
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	return okResponse(convert.Instance(accounts.InstanceStatusFromProto(outcome.GetInstance()))), nil
}
