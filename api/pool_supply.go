package api

import (
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
)

// supplyOf converts what each contract supplies to a pool. It returns nil for a pool with only one
// contract.
func supplyOf(x seats.PoolStatus) *apiv1.PoolSupply {
	if len(x.Supplies) == 0 {
		return nil
	}
	out := &apiv1.PoolSupply{Now: x.Has}
	for _, c := range x.Supplies {
		out.Contracts = append(out.Contracts, apiv1.PoolContract{
			Contract: c.Contract,
			Start:    time.UnixMilli(c.StartMs).UTC(),
			Expiry:   &c.Expiry,
			Ends:     time.UnixMilli(c.EndsMs).UTC(),
			Proven:   c.Proven,
			Allotted: c.Allotted.Map(),
			Used:     c.Used.Map(),
			Unlike:   c.Unlike,
		})
	}
	if s := x.Shrinks; s != nil {
		out.Shrinks = &apiv1.PoolShrinking{
			Contract: s.Contract,
			Product:  s.Line,
			At:       time.UnixMilli(s.AtMs).UTC(),
			From:     s.From,
			To:       s.To,
		}
	}
	return out
}

// losses returns the seats that pools would lose through a new contract or pool definition. It includes
// only the pools that the caller may list. Call it after a successful dry run, which has brought this
// node up to date.
func (s *service) losses(c *call, body *fsmpb.Body) (list []apiv1.PoolLoss) {
	changesSupply := body.GetPutContract() != nil || poolsPutBy(body) != nil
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
				At:      momentOf(x.AtMs),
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

// contractsOfCharge names the contracts that a lease's seats are charged to.
func contractsOfCharge(charge *fsmpb.Charge) string {
	var keys []string
	for _, x := range charge.GetContracts() {
		keys = append(keys, x.Name)
	}
	return strings.Join(keys, ", ")
}
