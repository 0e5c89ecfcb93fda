package api

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
)

func (s *service) setClock(c *call) (*answer, error) {
	set := &fsmpb.SetClock{Forward: c.form.Has("forward") && c.form.Bool("forward")}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: set}})
	if err != nil {
		return nil, err
	}
	x := o.GetClockSet()
	return ok(apiv1.ClockSet{
		From: time.UnixMilli(x.GetFromMs()).UTC(), To: time.UnixMilli(x.GetToMs()).UTC(),
		Contracts: x.GetContracts(), Borrows: x.GetBorrows(),
	}), nil
}
