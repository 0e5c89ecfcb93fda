package fsm_test

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

type naiveInstance struct {
	model          *naive
	serial         uint64
	contract, name string
	// revision is the license key's revision.
	revision uint64
	areas    map[string]uint64
	// An instance either reports its counts or has its accounts here. The accounts are unsorted.
	reports  bool
	reported map[string]uint64
	accounts []naiveAccount
	// stopped holds the areas with an open episode (A6).
	stopped map[string]bool
	// firstLogin is the day of the login for which a standing rule waited.
	firstLogin int64
	// dormantDays is the standing rule. While blocksBefore is set, accounts with an earlier last
	// day are being blocked (A9).
	dormantDays  uint32
	blocksBefore int64
}

// instance finds an instance. Serial numbers are never reused (I3).
func (n *naive) instance(serial uint64) (*naiveInstance, *fsmpb.Refusal) {
	for _, i := range n.instances {
		if i.serial == serial {
			return i, nil
		}
	}
	if serial >= 1 && serial <= n.instancesEver {
		return nil, refusals.New(refusals.InstanceRemoved, "serial", serial)
	}
	return nil, refusals.New(refusals.InstanceNotFound, "serial", serial)
}

func (n *naive) allocated(contract string) map[string]uint64 {
	sums := map[string]uint64{}
	for _, i := range n.instances {
		for area, users := range i.areas {
			if i.contract == contract {
				sums[area] += users
			}
		}
	}
	return sums
}

// exhausted checks I1, I2 and C4 for each area.
func (n *naive) exhausted(doc *signed.Contract, had, wanted map[string]uint64) *fsmpb.Refusal {
	sums := n.allocated(doc.ID)
	for _, area := range slices.Sorted(maps.Keys(wanted)) {
		others, most := sums[area]-had[area], doc.Users[area]
		switch {
		case wanted[area] <= had[area]:
		case n.ended(doc):
			return endedRefusal(doc)
		case others+wanted[area] > most:
			return refusals.New(refusals.ContractExhausted, "contract", doc.ID, "of", "area", "line", area, "area",
				area, "asked", wanted[area],
				"free", most-min(others, most), "allocated", sums[area], "max", most)
		}
	}
	return nil
}

func (n *naive) createInstance(out *fsmpb.Outcome, cmd *fsmpb.CreateInstance) {
	c, wanted := n.contract(cmd.Contract), base.QuantitiesFromProto(cmd.Allocation).Map()
	twin := slices.IndexFunc(n.instances, func(i *naiveInstance) bool { return i.contract == cmd.Contract && i.name == cmd.Name })
	switch {
	case len(wanted) == 0:
		out.Refusal = refusals.New(refusals.Invalid)
	case c == nil:
		out.Refusal = refusals.New(refusals.ContractNotFound, "contract", cmd.Contract)
	case n.ended(c.doc):
		out.Refusal = endedRefusal(c.doc)
	case twin >= 0:
		out.Refusal = refusals.New(refusals.InstanceExists, "contract", cmd.Contract, "name", cmd.Name, "serial", n.instances[twin].serial)
	default:
		out.Refusal = n.exhausted(c.doc, nil, wanted)
	}
	if out.Refusal != nil {
		return
	}
	n.instancesEver++
	i := &naiveInstance{
		serial: n.instancesEver, contract: cmd.Contract, name: cmd.Name, revision: 1, areas: wanted,
		reported: map[string]uint64{}, stopped: map[string]bool{}, model: n,
	}
	n.instances = append(n.instances, i)
	out.Result = n.instanceResult(i)
}

// resizeInstance changes only the areas that the command lists.
func (n *naive) resizeInstance(out *fsmpb.Outcome, cmd *fsmpb.ResizeInstance) {
	wanted := base.QuantitiesFromProto(cmd.Allocation).Map()
	i, refusal := n.instance(cmd.Serial)
	if len(wanted) == 0 {
		refusal = refusals.New(refusals.Invalid)
	}
	if refusal == nil {
		refusal = n.exhausted(n.contract(i.contract).doc, i.areas, wanted)
	}
	out.Refusal = refusal
	if refusal != nil {
		return
	}
	had, changed := maps.Clone(i.areas), false
	for area, users := range wanted {
		if users > 0 || !i.lacks(area) {
			i.areas[area] = users
		}
		changed = changed || users != had[area]
		if users > had[area] {
			i.left(area)
		}
	}
	if changed {
		i.revision++
	}
	out.Result = n.instanceResult(i)
}

func (n *naive) removeInstance(out *fsmpb.Outcome, cmd *fsmpb.RemoveInstance) {
	i, refusal := n.instance(cmd.Serial)
	out.Refusal = refusal
	if refusal != nil {
		return
	}
	out.Result = n.instanceResult(i)
	n.instances = slices.DeleteFunc(n.instances, func(x *naiveInstance) bool { return x == i })
	n.leftovers = n.leftovers || len(i.accounts) > 0
}

// activateInstance implements I4, I5 and I6.
func (n *naive) activateInstance(out *fsmpb.Outcome, cmd *fsmpb.ActivateInstance, o op) {
	i, refusal := n.instance(o.key.Serial)
	if o.bad {
		refusal = refusals.New(refusals.KeyInvalid, "reason", "unknown_key")
	}
	out.Refusal = refusal
	if refusal != nil {
		return
	}
	switch doc := n.contract(i.contract).doc; {
	case n.ended(doc):
		out.Refusal = endedRefusal(doc)
	case n.wall < doc.Start.UnixMilli():
		out.Refusal = pendingRefusal(doc)
	case o.key.Revision != i.revision:
		out.Refusal = refusals.New(refusals.KeyStale, "serial", i.serial, "revision", o.key.Revision, "current", i.revision)
	default:
		i.reports = i.reports || cmd.Reports
		maps.Copy(i.reported, base.QuantitiesFromProto(cmd.Active).Map())
		out.Result = n.instanceResult(i)
	}
}

// active returns the number of active accounts, by area.
func (i *naiveInstance) active() map[string]uint64 {
	active := maps.Clone(i.reported)
	for area := range i.areas {
		active[area] += i.count(area, true)
	}
	return active
}

// excess returns the number of accounts above the limit, by area (I5).
func (i *naiveInstance) excess() map[string]uint64 {
	excess := i.active()
	for area, active := range excess {
		excess[area] -= min(active, i.limit(area))
	}
	return excess
}

func (n *naive) instancesOf(contract string) []*naiveInstance {
	return slices.DeleteFunc(slices.Clone(n.instances), func(i *naiveInstance) bool { return i.contract != contract })
}

// activeUsers counts the active users by contract and area.
func (n *naive) activeUsers() map[[2]string]uint64 {
	sums := map[[2]string]uint64{}
	for _, i := range n.instances {
		for area, active := range i.active() {
			sums[[2]string{i.contract, area}] += active
		}
	}
	return sums
}

// endSharedEpisodes lets all instances benefit when a user leaves a contract that was used up (A6).
func (n *naive) endSharedEpisodes(before map[[2]string]uint64) {
	now := n.activeUsers()
	for _, i := range n.instances {
		for area, granted := range n.contract(i.contract).doc.Users {
			if key := [2]string{i.contract, area}; now[key] < before[key] && before[key] >= granted {
				i.left(area)
			}
		}
	}
}

// follow applies a revision of the contract to an instance (I4, I9).
func (i *naiveInstance) follow(before, doc *signed.Contract) {
	had, everything := maps.Clone(i.areas), true
	for area, users := range before.Users {
		everything = everything && had[area] >= users
	}
	changed := !doc.Expiry.Equal(before.Expiry) || doc.GraceDays != before.GraceDays
	only := len(i.model.instancesOf(i.contract)) == 1
	for _, area := range slices.AppendSeq(slices.Collect(maps.Keys(before.Users)), maps.Keys(doc.Users)) {
		was, is := before.Users[area], doc.Users[area]
		if only && was != is && had[area] == was && (everything || !i.lacks(area)) {
			i.areas[area] = is
		}
		changed = changed || min(had[area], was) != min(i.areas[area], is)
		if is > was {
			i.left(area)
		}
	}
	if changed {
		i.revision++
	}
}

// limit returns how many users may be active in an area (C4). It takes an excess away user by user.
func (i *naiveInstance) limit(area string) uint64 {
	granted := i.model.contract(i.contract).doc.Users[area]
	all := i.model.instancesOf(i.contract)
	var others, total uint64
	kept := map[uint64]uint64{}
	for _, x := range all {
		kept[x.serial] = min(x.active()[area], x.areas[area])
		total += kept[x.serial]
		if x.serial != i.serial {
			others += x.active()[area]
		}
	}
	for _, x := range slices.Backward(all) {
		for total > granted && kept[x.serial]*i.model.allocated(i.contract)[area] > x.areas[area]*granted {
			kept[x.serial]--
			total--
		}
	}
	return max(kept[i.serial], min(i.areas[area], granted-min(granted, others)))
}

func (n *naive) instanceResult(i *naiveInstance) *fsmpb.Outcome_Instance {
	doc := n.contract(i.contract).doc
	return &fsmpb.Outcome_Instance{Instance: &fsmpb.InstanceStatus{
		Instance: &fsmpb.InstanceRecord{
			Serial: i.serial, Contract: i.contract, Name: i.name, Allocation: nonZero(i.areas),
			Active: nonZero(i.active()), Reports: i.reports,
		},
		KeyRevision: i.revision, ExpiryMs: doc.Expiry.UnixMilli(), GraceDays: doc.GraceDays, Ended: n.ended(doc),
	}}
}

// nonZero converts counts and drops areas with 0, which are the same as absent ones.
func nonZero(m map[string]uint64) []*fsmpb.Quantity {
	return slices.DeleteFunc(Areas(m), func(x *fsmpb.Quantity) bool { return x.N == 0 })
}
