package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) moveSeats(c *call) (*answer, error) {
	command := &fsmpb.MoveSeats{Product: c.form.checked("product", signed.CheckName)}
	c.form.items("moves", seats.MaxMoves, func(path string, value any) {
		c.form.nested("moves", path, value, func(f *form) {
			command.Moves = append(command.Moves, &fsmpb.SeatMove{
				From:         f.optional("from", signed.CheckName),
				To:           f.checked("to", signed.CheckName),
				Seats:        f.requiredNumber("seats", signed.MaxQuantity),
				FromRevision: f.number("from_revision", 1, maxSerial),
				ToRevision:   f.number("to_revision", 1, maxSerial),
			})
		})
	})
	if len(command.Moves) == 0 && len(c.form.faults) == 0 {
		c.form.fault("moves", "moves: at least one move is required")
	}
	if err := c.form.done(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: command}})
	if err != nil {
		return nil, err
	}
	var changed apiv1.PoolList
	for _, item := range o.GetBulk().GetOutcomes() {
		changed.Pools = append(changed.Pools, poolOf(item.GetPool().GetPool(), item.GetPool().GetUse()))
		changed.Warnings = append(changed.Warnings, followWarnings(nil, item)...)
	}
	return ok(changed), nil
}
