package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// previewLosses returns the seats that pools would lose through a new contract or pool definition. It includes
// only the pools that the caller may list. Call it after a successful dry run, which has brought this
// node up to date.
func (s *service) previewLosses(c *call, body *fsmpb.Body) (list []apiv1.PoolLoss) {
	changesSupply := body.GetPutContract() != nil || request.PutPoolCommands(body) != nil
	if !c.dryRun || !changesSupply || !hasRight(c.principal, roles.MayList) {
		return nil
	}
	command, err := fsm.NewCommand(c.actor, c.requestID, body)
	if err != nil {
		return nil
	}
	v := s.Node.View()
	for _, loss := range v.PreviewLosses(command, body, s.Node.Wall().UnixMilli()) {
		if v.CoversPool(c.principal, loss.Pool) {
			list = append(list, apiv1.PoolLoss{
				Pool:    loss.Pool,
				Product: loss.Product,
				At:      convert.OptionalTime(loss.AtMs),
				From:    loss.From,
				To:      loss.To,
				Used:    loss.Used,
				Units:   loss.Units,
				Stops:   loss.Stops,
				Why:     string(loss.Why),
			})
		}
	}
	return list
}
