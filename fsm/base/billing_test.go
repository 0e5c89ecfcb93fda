package base_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// C14: each list takes 4,022 bytes, so 130 fit into 512 KiB.
func TestFormerValuesAreBounded(t *testing.T) {
	s := fsm.New()
	s.Meta.Rules = rules.Newest
	set := func(n int) {
		list := strings.Repeat("abc,", 999) + fmt.Sprintf("%04d", n)
		base.NewState(s.BaseTables(), &s.Current).PutSettings(
			&fsmpb.PutSettings{Settings: &fsmpb.Settings{Departments: &list}, FromMs: int64(n)})
	}
	first := func() string { return s.DepartmentTerms()[0].Text[3996:] }

	for n := range 131 {
		set(n)
	}
	Equal(t, "the first list at the limit", first(), "0000")
	set(131)
	Equal(t, "the first list beyond the limit", first(), "0001")
}

// C14: the price that 0.9.0 has stored covers the past.
func TestEarlierPriceCoversThePast(t *testing.T) {
	s := fsm.New()
	set := func(nowMs int64, cents uint64) {
		s.Now.WallMs = nowMs
		base.NewState(s.BaseTables(), &s.Current).PutSettings(PriceBody("cad", cents).GetPutSettings())
	}
	s.Meta.Rules = rules.Revision10
	set(100, 1)
	set(200, 2)
	s.Meta.Rules = rules.Newest
	set(300, 3)
	set(400, 3)
	Equal(t, "the prices", s.PriceTermsOf("cad"),
		base.Terms{{UntilMs: 300, Cents: 2}, {FromMs: 300, UntilMs: math.MaxInt64, Cents: 3}})
}

// C14: neither a rebuild nor a later restore of an older backup changes a past price.
func TestPricesOutlastRestores(t *testing.T) {
	r := NewReplica(t)
	r.Must(fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest}))
	hour := func(n int) int64 { return Epoch.Add(time.Duration(n) * time.Hour).UnixMilli() }
	r.Must(PriceBody("cad", 1))
	older := SnapshotBytes(t, r.State.View())
	r.Now = time.UnixMilli(hour(1))
	r.Must(PriceBody("cad", 2))
	newer := SnapshotBytes(t, r.State.View())

	rebuilt := &Replica{T: t, State: fsm.New(), Now: time.UnixMilli(hour(2))}
	rebuilt.Must(fsm.BodyOf(&fsmpb.Initialise{
		ClusterId: "rebuilt", VendorKeys: [][]byte{PublicKey(VendorKey)}, SigningKey: PublicKey(NewKey(9)),
		Rules: rules.Newest,
	}))
	rebuilt.RestoreBackup(newer)
	rebuilt.Now = time.UnixMilli(hour(3))
	Equal(t, "the prices", rebuilt.Restored(older).PriceTermsOf("cad"), base.Terms{
		{UntilMs: hour(1), Cents: 1},
		{FromMs: hour(1), UntilMs: hour(3), Cents: 2},
		{FromMs: hour(3), UntilMs: math.MaxInt64, Cents: 1},
	})
}
