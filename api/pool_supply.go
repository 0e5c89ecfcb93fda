package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// losses returns the seats that pools would lose through a new contract or pool definition. It includes
// only the pools that the caller may list. Call it after a successful dry run, which has brought this
// node up to date.
func (s *service) losses(c *call, body *fsmpb.Body) (list []apiv1.PoolLoss) {
	changesSupply := body.GetPutContract() != nil || request.PoolsPutBy(body) != nil
	if !c.dryRun || !changesSupply || c.principal.WhyNot(roles.MayList) != "" {
		return nil
	}
	command, err := fsm.NewCommand(c.actor, c.requestKey, body)
	if err != nil {
		return nil
	}
	v := s.Node.View()
	for _, x := range v.Losses(command, body, s.Node.Wall().UnixMilli()) {
		if v.CoversPool(c.principal, x.Pool) {
			list = append(list, apiv1.PoolLoss{
				Pool:    x.Pool,
				Product: x.Product,
				At:      convert.OptionalTime(x.AtMs),
				From:    x.From,
				To:      x.To,
				Used:    x.Used,
				Units:   x.Units,
				Stops:   x.Stops,
				Why:     string(x.Why),
			})
		}
	}
	return list
}
