package fsm_test

import (
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// instanceWorkload exercises contracts with users, their instances, and the settings.
var instanceWorkload = workload{
	name: "instances",
	begin: func(m *modelRun) {
		m.first(
			op{doc: NewContract("c0", 1, map[string]uint64{"primary": 30, "extranet": 10})},
			op{body: InstanceBody("c0", "n0", Areas(map[string]uint64{"primary": 15, "extranet": 5}))},
			op{body: InstanceBody("c0", "n1", Primary(10))},
		)
	},
	draw:    (*modelRun).drawInstanceOp,
	actors:  append(slices.Repeat([]string{"ann", "bob"}, 10), withoutID),
	steps:   []time.Duration{time.Second, 0, time.Minute, 61 * time.Minute, 26 * time.Hour},
	jumps:   []time.Duration{12 * 24 * time.Hour, -time.Hour, 12 * 24 * time.Hour, -30 * 24 * time.Hour},
	backups: true,
	compare: (*modelRun).compareInstances,
	milestones: append(
		bothWays("put_contract", "create_instance", "resize_instance", "remove_instance", "activate_instance", "put_settings"),
		"repeated", "idempotency_mismatch", "contract ended", "contract_ended", "contract_exhausted", "revision_stale", "revision_conflict",
		"instance_exists", "instance_removed", "instance_not_found", "key_stale", "key_invalid",
	),
}

func (m *modelRun) drawInstanceOp(t *rapid.T) op {
	contract := fmt.Sprintf("c%d", rapid.IntRange(0, 2).Draw(t, "contract"))
	switch rapid.SampledFrom([]string{
		"contract", "create", "create", "resize", "resize", "remove", "activate", "activate", "expire", "settings",
	}).Draw(t, "kind") {
	case "contract":
		doc := drawUserContract(t, contract)
		// The naive model has no overtaken revisions, so no number is skipped. TestShuffledRevisions covers those.
		next := uint64(1)
		if c := m.n.contract(contract); c != nil {
			next = c.doc.Revision + 1
		}
		doc.Revision = min(doc.Revision, next)
		return op{doc: doc, bad: OneIn(t, 10, "bad signature")}
	case "create":
		wanted, malformed := drawAreas(t)
		return op{
			body:      InstanceBody(contract, fmt.Sprintf("n%d", rapid.IntRange(0, 4).Draw(t, "name")), wanted),
			malformed: malformed,
		}
	case "resize":
		wanted, malformed := drawAreas(t)
		return op{body: ResizeBody(m.drawSerial(t), wanted), malformed: malformed}
	case "remove":
		return op{body: RemoveInstanceBody(m.drawSerial(t))}
	case "activate":
		return m.drawActivation(t)
	case "settings":
		return op{
			body: settingsBody(rapid.SampledFrom([]uint64{0, 60, 3600, 59}).Draw(t, "ttl"),
				rapid.SampledFrom([]uint64{0, 0, 0, 1000, 999}).Draw(t, "limit")),
		}
	}
	return op{body: ExpireBody()}
}

func (m *modelRun) drawActivation(t *rapid.T) op {
	key := &signed.LicenseKey{
		Cluster: ClusterID, Serial: max(m.drawSerial(t), 1), Contract: "c", Revision: 1,
		Expiry: Epoch.AddDate(1, 0, 0), Allocation: map[string]uint64{"primary": 1},
	}
	if i, _ := m.n.instance(key.Serial); i != nil && !OneIn(t, 6, "first revision") {
		key.Revision = i.revision
	}
	active, malformed := drawAreas(t)
	return op{
		body: ActivateBody("", len(active) > 0, active), key: key, bad: OneIn(t, 20, "bad key"), malformed: malformed,
	}
}

// drawSerial usually draws an existing instance, and sometimes a removed or unknown one.
func (m *modelRun) drawSerial(t *rapid.T) uint64 {
	var serials []uint64
	for _, i := range m.n.instances {
		serials = append(serials, i.serial, i.serial)
	}
	last := m.n.instancesEver
	return rapid.SampledFrom(append(serials, 0, 1+last/2, last, last+1)).Draw(t, "serial")
}

func drawAreas(t *rapid.T) (list []*fsmpb.Quantity, malformed bool) {
	for _, area := range rapid.SampledFrom([][]string{{"primary"}, {"extranet"}, {"extranet", "primary"}, {}}).Draw(t, "areas") {
		list = append(list, &fsmpb.Quantity{Name: area, N: rapid.SampledFrom([]uint64{1, 2, 4, 5, 8, 10, 12, 16, 20, 0}).Draw(t, area)})
	}
	if OneIn(t, 30, "malformed") {
		return append(list, &fsmpb.Quantity{Name: "twice"}, &fsmpb.Quantity{Name: "twice"}), true
	}
	return list, false
}

func drawUserContract(t *rapid.T, id string) *signed.Contract {
	c := NewContract(id, rapid.Uint64Range(1, 12).Draw(t, "revision"), map[string]uint64{
		"primary": rapid.SampledFrom([]uint64{30, 40, 20, 12, 60, 5, 0}).Draw(t, "users"),
	})
	if rapid.Bool().Draw(t, "second area") {
		c.Users["extranet"] = 10
	}
	c.Start = Epoch.AddDate(0, 0, rapid.SampledFrom([]int{0, 0, 0, 3}).Draw(t, "start"))
	c.Expiry = Epoch.AddDate(0, 0, rapid.SampledFrom([]int{400, 400, 60, 20, 5}).Draw(t, "expiry"))
	c.GraceDays = rapid.SampledFrom([]uint32{0, 0, 2}).Draw(t, "grace")
	return c
}
