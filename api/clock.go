package api

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
)

// setClock handles POST /v1/cluster/clock. It sets the cluster's time to match the clocks of its nodes.
func (s *service) setClock(c *call) (*response, error) {
	command := &fsmpb.SetClock{Forward: c.form.Has("forward") && c.form.Bool("forward")}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: command}})
	if err != nil {
		return nil, err
	}
	result := outcome.GetClockSet()
	return okResponse(apiv1.ClockSet{
		From:      time.UnixMilli(result.GetFromMs()).UTC(),
		To:        time.UnixMilli(result.GetToMs()).UTC(),
		Contracts: result.GetContracts(),
		Borrows:   result.GetBorrows(),
	}), nil
}
