package fsmtest

import (
	"math"

	"github.com/licet/licet/fsm"
)

// MaxFollowed is the most subjects with which Check compares scans. A scan works through more in batches.
const MaxFollowed = 200

// Followers has the readers that keep their results from one view to the next.
type Followers struct {
	scan     fsm.NoticeScan
	renewals fsm.RenewalList
}

// Check compares what the followers find at wall time nowMs with what new ones find, which read the whole state.
func (f *Followers) Check(t TB, v *fsm.View, nowMs int64) {
	t.Helper()
	if v.ContractTable.Len()+v.PoolTable().Len()+v.InstanceTable.Len()+v.TokenTable.Len() > MaxFollowed {
		return
	}
	SameMessage(t, "the subjects of a running scan", f.scan.Next(v, nowMs), new(fsm.NoticeScan).Next(v, nowMs))

	var fresh fsm.RenewalList
	fresh.Update(v)
	f.renewals.Update(v)
	Equal(t, "an updated list of renewals", f.renewals.After("", math.MaxInt), fresh.After("", math.MaxInt))
}
