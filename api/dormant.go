package api

import (
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file blocks dormant named users, who haven't logged in for some days, either once or by a standing rule.

// blockDormant handles POST /v1/instances/{serial}/dormant/block. It blocks the named users who haven't logged in
// for a given number of days.
func (s *service) blockDormant(c *call) (*response, error) {
	serial, days, err := readDormancy(c)
	if err != nil {
		return nil, err
	}
	command := &fsmpb.BlockDormant{Serial: serial, Days: days}
	return s.runDormancyCommand(c, serial, &fsmpb.Body{Kind: &fsmpb.Body_BlockDormant{BlockDormant: command}})
}

// setDormancyRule handles PUT /v1/instances/{serial}/dormant/rule. It sets a rule that blocks dormant users
// automatically, starting now.
func (s *service) setDormancyRule(c *call) (*response, error) {
	serial, days, err := readDormancy(c)
	if err != nil {
		return nil, err
	}
	return s.runDormancyCommand(c, serial, dormancyRuleCommand(serial, days))
}

// removeDormancyRule handles DELETE /v1/instances/{serial}/dormant/rule. It removes the rule that blocks dormant
// users automatically (rule A9).
func (s *service) removeDormancyRule(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	_, err := s.runCommand(c, dormancyRuleCommand(serial, 0))
	return &response{status: http.StatusNoContent}, err
}

// readDormancy reads the instance's serial number from the path, and the number of days from the body.
func readDormancy(c *call) (serial uint64, days uint32, err error) {
	serial = c.pathNumber("serial")
	days = uint32(c.form.RequiredNumber("days", accounts.MaxDormantDays)) //nolint:gosec // G115: at most MaxDormantDays
	return serial, days, c.form.Finish()
}

func dormancyRuleCommand(serial uint64, days uint32) *fsmpb.Body {
	command := &fsmpb.PutDormancyRule{Serial: serial, Days: days}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutDormancyRule{PutDormancyRule: command}}
}

// runDormancyCommand runs a command, and responds with the accounts that it found dormant.
func (s *service) runDormancyCommand(c *call, serial uint64, body *fsmpb.Body) (*response, error) {
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	result := outcome.GetDormant()
	v := s.viewAfter(c, outcome)
	out := apiv1.DormantAccounts{
		Accounts: append([]string{}, result.GetNames()...),
		Total:    result.GetTotal(),
		NoLogins: !v.HasRecordedLogins(serial),
	}
	// A rule blocks nobody until the instance has recorded a login.
	out.Waits = out.NoLogins && body.GetPutDormancyRule() != nil && v.HasRule(rules.DormancyNeedsLogins)
	return okResponse(out), nil
}
