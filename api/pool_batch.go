package api

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) applyPools(c *call) (*answer, error) {
	puts := readPoolBatch(c.form)
	if err := c.form.done(); err != nil {
		return nil, err
	}
	err := s.requireRules(c, rules.PoolsChangeTogether, "changing several pools at once", "change them one by one")
	if err != nil {
		return nil, err
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_PutPools{PutPools: &fsmpb.PutPools{Pools: puts}}}
	o, err := s.decide(c, body)
	if err != nil {
		return nil, err
	}
	changed := map[string]*fsmpb.Outcome{}
	for _, item := range o.GetBulk().GetOutcomes() {
		changed[item.GetPool().GetPool().GetPool().GetName()] = item
	}
	var result apiv1.PoolBatchResult
	for _, put := range puts {
		result.Pools = append(result.Pools, s.poolChangeOf(c, changed[put.Pool.Name], put))
	}
	for _, loss := range s.losses(c, body) {
		if i := slices.IndexFunc(puts, func(put *fsmpb.PutPool) bool { return put.Pool.Name == loss.Pool }); i >= 0 {
			result.Pools[i].Losses = append(result.Pools[i].Losses, loss)
		} else {
			result.Losses = append(result.Losses, loss)
		}
	}
	return ok(result), nil
}

func readPoolBatch(f *form) (puts []*fsmpb.PutPool) {
	f.items("pools", plain.MaxPoolsAtOnce, func(path string, value any) {
		f.nested("pools", path, value, func(item *form) {
			put := &fsmpb.PutPool{
				Pool:     new(fsmpb.Pool),
				Create:   item.flag("create"),
				Expected: item.number("revision", 1, maxSerial),
			}
			if !item.has("definition") {
				item.fault("definition", "definition: the value is missing")
			}
			item.inner("definition", func(d *form) { d.fill(noun.PoolDefinitionFields, put.Pool) })
			puts = append(puts, put)
		})
	})
	if len(puts) == 0 && len(f.faults) == 0 {
		f.fault("pools", "pools: at least one pool is required")
	}
	return puts
}

// poolsPutBy returns the pools that a command defines.
func poolsPutBy(body *fsmpb.Body) []*fsmpb.PutPool {
	if put := body.GetPutPool(); put != nil {
		return []*fsmpb.PutPool{put}
	}
	return body.GetPutPools().GetPools()
}
