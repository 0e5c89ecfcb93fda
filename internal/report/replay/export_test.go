package replay

import "time"

// WithBothAllocators replays a demand with the fast allocator and with the state machine.
func (d *Demand) WithBothAllocators(more int64, until time.Time) (fast, state Scenario, isPlain bool, err error) {
	fast, err = d.Simulate(more, until, true)
	if err == nil {
		state, err = d.Simulate(more, until, false)
	}
	return fast, state, d.AllowsFastReplay(), err
}
