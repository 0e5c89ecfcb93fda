package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// moveSeats handles POST /v1/seat-moves. It moves seats of a product between pools of one contract.
func (s *service) moveSeats(c *call) (*response, error) {
	command := &fsmpb.MoveSeats{Product: c.form.Text("product", signed.CheckName)}
	c.form.Array("moves", seats.MaxMoves, func(path string, value any) {
		c.form.ParseObject("moves", path, value, func(f *request.Form) {
			command.Moves = append(command.Moves, &fsmpb.SeatMove{
				From:         f.OptionalText("from", signed.CheckName),
				To:           f.Text("to", signed.CheckName),
				Seats:        f.RequiredNumber("seats", signed.MaxQuantity),
				FromRevision: f.Number("from_revision", 1, request.MaxID),
				ToRevision:   f.Number("to_revision", 1, request.MaxID),
			})
		})
	})
	if len(command.Moves) == 0 && len(c.form.Faults) == 0 {
		c.form.Rejectf("moves", "moves: at least one move is required")
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: command}})
	if err != nil {
		return nil, err
	}
	var changed apiv1.PoolList
	for _, item := range outcome.GetBulk().GetOutcomes() {
		changed.Pools = append(changed.Pools, convert.Pool(item.GetPool().GetPool(), item.GetPool().GetUse()))
		changed.Warnings = append(changed.Warnings, warnings.FollowingEnded(nil, item)...)
	}
	return okResponse(changed), nil
}
