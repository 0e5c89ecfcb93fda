package rules_test

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"regexp"
	"slices"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/trail"
)

// The machine checks these things in every script, without being asked.

var sentence = regexp.MustCompile(`^[^{}]{10,}\.$`)

// checkRefusal: a refusal reads as whole sentences, and leaves nothing but its traces (K1).
func (m *machine) checkRefusal(c *fsmpb.Command, r *fsmpb.Refusal, before *fsm.View) {
	if r == nil {
		return
	}
	for _, text := range []string{refusals.Detail(r), refusals.Next(r)} {
		if !sentence.MatchString(text) {
			m.t.Errorf("refusal %s reads %q", r.Code, text)
		}
	}
	// The word requests sends these by the thousand.
	if body, _ := fsm.DecodeBody(c.Body); body.GetRemoveInstance().GetSerial() == nowhere {
		return
	}
	endsLease := refusals.Fact(r, "user_blocked") != nil // a blocked person's renewal does (R7)
	if !endsLease && !slices.Equal(m.licensing(before), m.licensing(m.View())) {
		m.t.Errorf("%s was refused with %s, and changed the state", trail.CommandName(c), r.Code)
	}
}

// licensing is all rows of a view but those in which refusals leave traces: audit trail, denials and notices.
func (m *machine) licensing(v *fsm.View) (rows []string) {
	// A snapshot has 12 bytes of name and version, a header, then rows. Length and checksum come before each.
	const start, head = 12, 8
	rest := m.snapshot(v)[start:]
	for header := true; len(rest) > 0; header = false {
		size := head + binary.BigEndian.Uint32(rest)
		row := rest[head:size]
		rest = rest[size:]
		if header {
			continue
		}
		var r fsmpb.Record
		if err := r.UnmarshalVT(row); err != nil {
			m.t.Error(err)
		}
		switch r.Kind.(type) {
		case *fsmpb.Record_Write, *fsmpb.Record_Counters, *fsmpb.Record_Usage, *fsmpb.Record_Episode, *fsmpb.Record_Notice:
		case *fsmpb.Record_Denial, *fsmpb.Record_Shortage:
		default:
			rows = append(rows, string(row))
		}
	}
	return rows
}

func (m *machine) snapshot(v *fsm.View) []byte {
	var b bytes.Buffer
	if err := v.Snapshot(&b); err != nil {
		m.t.Error(err)
	}
	return b.Bytes()
}

// verify feeds the log to a second replica, which must come to the same after each entry (D1). It keeps restarting from
// its snapshot, so that its indexes are built anew where those of the first were kept up to date.
func (m *machine) verify() {
	const restarts = 100
	second := fsm.New()
	for i, e := range m.log {
		outcomes, err := second.Apply(uint64(i+1), e.term, e.data)
		check(m.t, err)
		if !slices.EqualFunc(outcomes, e.outcomes, func(a, b *fsmpb.Outcome) bool { return proto.Equal(a, b) }) {
			m.t.Fatalf("entry %d comes to %v on a second replica, not to %v", i+1, outcomes, e.outcomes)
		}
		if left := len(m.log) - 1 - i; left%(1+len(m.log)/restarts) == 0 {
			second, err = fsm.Restore(bytes.NewReader(m.snapshot(second.View())))
			check(m.t, err)
		}
		if digest := second.Digest().String(); digest != e.digest {
			m.t.Fatalf("after entry %d a second replica has digest %s, not %s", i+1, digest, e.digest)
		}
	}
	if !bytes.Equal(m.snapshot(second.View()), m.snapshot(m.View())) {
		m.t.Fatal("the snapshot of a second replica has other bytes")
	}
	if diff := cmp.Diff(second.View(), m.View(), indexes); diff != "" {
		m.t.Fatalf("indexes are not what their tables say (-built anew +kept up to date):\n%s", diff)
	}
}

// indexes has cmp look inside views, and at trees by their contents.
var indexes = cmp.Options{
	cmp.Exporter(func(reflect.Type) bool { return true }),
	cmpopts.EquateEmpty(),
	cmp.Comparer(proto.Equal),
	cmpopts.AcyclicTransformer("contents", func(tree interface{ Len() int }) (contents []any) {
		for _, name := range []string{"Keys", "Values", "Items"} {
			if method := reflect.ValueOf(tree).MethodByName(name); method.IsValid() {
				contents = append(contents, method.Call(nil)[0].Interface())
			}
		}
		return contents
	}),
	// The counts of a pool's products are in the order of their first use.
	cmp.FilterPath(func(p cmp.Path) bool { return p.Last().String() == ".Products" }, cmpopts.SortSlices(byProduct)),
	// Snapshots have compared the rows. The others are a function, what is only cached, and when the indexes were built.
	cmp.FilterPath(func(p cmp.Path) bool {
		return slices.Contains([]string{
			".Rows", ".Less", ".hint", ".cachedHour", ".cachedHighWater", ".CachedMonthEndMs", ".CachedPeak",
			".RecountIndex",
		}, p.Last().String())
	}, cmp.Ignore()),
}

func byProduct(a, b any) bool {
	product := func(use any) string { return reflect.ValueOf(use).Elem().FieldByName("Product").String() }
	return product(a) < product(b)
}
