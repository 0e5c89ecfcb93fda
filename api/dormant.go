package api

import (
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

func (s *service) blockDormant(c *call) (*answer, error) {
	n, days, err := dormancy(c)
	if err != nil {
		return nil, err
	}
	command := &fsmpb.BlockDormant{Serial: n, Days: days}
	return s.decideDormant(c, n, &fsmpb.Body{Kind: &fsmpb.Body_BlockDormant{BlockDormant: command}})
}

func (s *service) setDormancyRule(c *call) (*answer, error) {
	n, days, err := dormancy(c)
	if err != nil {
		return nil, err
	}
	return s.decideDormant(c, n, dormancyRule(n, days))
}

func (s *service) removeDormancyRule(c *call) (*answer, error) {
	n := c.pathNumber("serial")
	_, err := s.decide(c, dormancyRule(n, 0))
	return &answer{status: http.StatusNoContent}, err
}

// dormancy reads the instance's serial number from the path, and the number of days from the body.
func dormancy(c *call) (n uint64, days uint32, err error) {
	n = c.pathNumber("serial")
	days = uint32(c.form.RequiredNumber("days", accounts.MaxDormantDays)) //nolint:gosec // G115: at most MaxDormantDays
	return n, days, c.form.Finish()
}

func dormancyRule(serial uint64, days uint32) *fsmpb.Body {
	command := &fsmpb.PutDormancyRule{Serial: serial, Days: days}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutDormancyRule{PutDormancyRule: command}}
}

func (s *service) decideDormant(c *call, serial uint64, body *fsmpb.Body) (*answer, error) {
	o, err := s.decide(c, body)
	if err != nil {
		return nil, err
	}
	x := o.GetDormant()
	v := s.viewAfter(c, o)
	done := apiv1.DormantAccounts{
		Accounts: append([]string{}, x.GetNames()...),
		Total:    x.GetTotal(),
		NoLogins: !v.HasRecordedLogins(serial),
	}
	done.Waits = done.NoLogins && body.GetPutDormancyRule() != nil && v.Follows(rules.DormancyNeedsLogins)
	return ok(done), nil
}
