package api

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/display/noun"
)

// This file creates or replaces several pools in one command.

// applyPools handles POST /v1/pool-changes. It creates or replaces several pools in one step.
func (s *service) applyPools(c *call) (*response, error) {
	puts := readPoolBatch(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	err := s.requireSupport(c, rules.PoolsChangeTogether, "changing several pools at once", "change them one by one")
	if err != nil {
		return nil, err
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_PutPools{PutPools: &fsmpb.PutPools{Pools: puts}}}
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	changed := map[string]*fsmpb.Outcome{}
	for _, item := range outcome.GetBulk().GetOutcomes() {
		changed[item.GetPool().GetPool().GetPool().GetName()] = item
	}
	var result apiv1.PoolBatchResult
	for _, put := range puts {
		result.Pools = append(result.Pools, s.convertPoolChange(c, changed[put.Pool.Name], put))
	}
	for _, loss := range s.previewLosses(c, body) {
		if i := slices.IndexFunc(puts, func(put *fsmpb.PutPool) bool { return put.Pool.Name == loss.Pool }); i >= 0 {
			result.Pools[i].Losses = append(result.Pools[i].Losses, loss)
		} else {
			result.Losses = append(result.Losses, loss)
		}
	}
	return okResponse(result), nil
}

// readPoolBatch reads the pools' definitions, each with the revision that it expects to replace.
func readPoolBatch(f *request.Form) (puts []*fsmpb.PutPool) {
	f.Array("pools", plain.MaxPoolsAtOnce, func(path string, value any) {
		f.ParseObject("pools", path, value, func(item *request.Form) {
			put := &fsmpb.PutPool{
				Pool:     new(fsmpb.Pool),
				Create:   item.Bool("create"),
				Expected: item.Number("revision", 1, request.MaxID),
			}
			if !item.Has("definition") {
				item.Rejectf("definition", "definition: the value is missing")
			}
			item.Object("definition", func(d *request.Form) { d.FillMessage(noun.PoolDefinitionFields, put.Pool) })
			puts = append(puts, put)
		})
	})
	if len(puts) == 0 && len(f.Faults) == 0 {
		f.Rejectf("pools", "pools: at least one pool is required")
	}
	return puts
}
