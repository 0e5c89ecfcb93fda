package trail

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

func newState() *State {
	t := &Tables{Tables: new(base.Tables)}
	s := NewState(t, &base.Current{Writer: store.NewWriter(&t.Checksum)})
	s.Declare(store.Named.Clear)
	base.NewState(t.Tables, s.Current).Init()
	return s
}

func createAccount(name string) *fsmpb.Command {
	body := &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: &fsmpb.CreateAccount{Serial: 1, Name: name}}}
	return &fsmpb.Command{Body: store.AppendSized(nil, body, body.SizeVT())}
}

// recordAccounts records one command for each name, which also serves as the request id.
func recordAccounts(s *State, names ...string) []*Write {
	for _, name := range names {
		s.LastIndex++
		s.RecordWrite(RequestKey("admin", name), "admin", createAccount(name).Body, new(fsmpb.Outcome), false)
	}
	return s.WritesAfter(0, len(names))
}

// E1: the same request gets the recorded outcome until that expires, and another one can't reuse the id.
func TestRepeatedRequest(t *testing.T) {
	s := newState()
	recordAccounts(s, "ann")
	key := RequestKey("admin", "ann")
	if o, stray := s.RecordedOutcome(createAccount("ann"), key); !o.GetRepeated() || stray {
		t.Errorf("the same request: %v, stray %t", o, stray)
	}
	o, stray := s.RecordedOutcome(createAccount("bob"), key)
	if refusals.Code(o.GetRefusal().GetCode()) != refusals.IdempotencyMismatch || !stray {
		t.Errorf("another request with the same id: %v, stray %t", o, stray)
	}
	s.Now.WallMs += int64(s.Meta.Settings.RequestTTL)*1000 + 1
	if o, _ := s.RecordedOutcome(createAccount("ann"), key); o != nil {
		t.Errorf("an expired request: %v", o)
	}
}

func TestOldRowsAreDropped(t *testing.T) {
	s := newState()
	s.Meta.Settings.RequestLimit = 3
	rows := recordAccounts(s, "ann", "bob", "cyd", "dan")
	s.DropOldWrites()
	if s.OldestWrite() != 3 || s.RequestCount() != 2 {
		t.Errorf("the oldest row is %d, and %d request ids are left", s.OldestWrite(), s.RequestCount())
	}
	if _, _, before := s.Chain(); before != rows[1].Chain {
		t.Error("the chain doesn't begin after the last dropped row")
	}
}

// R4: erasing a name changes only the rows that have it, and keeps the hash chain intact.
func TestErasedRowStaysInTheChain(t *testing.T) {
	rows := recordAccounts(newState(), "ann", "bob")
	eraser := EraserOf([]string{"Ann"}, nil)
	erased := eraser.EraseRow(rows[0])
	if !erased.Erased() || bytes.Contains(erased.Body(), []byte("ann")) {
		t.Errorf("the row still says %q", erased.Body())
	}
	if NextChain([sha256.Size]byte{}, erased.Proto()) != rows[0].Chain {
		t.Error("the erased row doesn't match the chain")
	}
	if eraser.EraseRow(rows[1]) != rows[1] {
		t.Error("somebody else's row has changed")
	}
}

// R4: in free text, a name is erased only where it is a whole word.
func TestErasedProse(t *testing.T) {
	for text, want := range map[string]string{
		"ask Ann.":                         "ask *.",
		"<ann>, (Ann Lee)":                 "<*>, (*)",
		"joann, ann-marie, ann.lee, ann@x": "joann, ann-marie, ann.lee, ann@x",
		"@ann, {ann}, *ann*, «\u00a0ann\u00a0», éann, anné": "@*, {*}, ***, «\u00a0*\u00a0», éann, anné",
	} {
		if got := EraserOf([]string{"ann", "ann lee"}, nil).EraseProse(text, new(Location)); got != want {
			t.Errorf("EraseProse(%q) = %q, want %q", text, got, want)
		}
	}
}

// R4: reports count a user on each host as a person, however many hosts there are, and however they are spelled.
func TestErasedHostsStayApart(t *testing.T) {
	erased := func(salt, host string) string {
		record := &fsmpb.ForgottenRecord{Row: 9, Marks: NameMarks([]string{"ann"}), HostSalt: []byte(salt)}
		ask := &fsmpb.Checkout{User: "ann", Client: host}
		NewEraser(&Forgotten{ForgottenRecord: record}).EraseMessage(ask, &Location{Row: 1})
		return ask.Client
	}

	seen := map[string]bool{}
	for i := range 1000 {
		seen[erased("salt", fmt.Sprint("node-", i))] = true
	}
	if len(seen) != 1000 {
		t.Errorf("1,000 hosts have %d placeholders", len(seen))
	}
	// printf saltnode-1 | sha256sum has the bytes 4d c2 51 02 from its fifth on.
	const want = "forgotten-0251c24d.invalid"
	for _, host := range []string{"node-1", "NODE-1.lab"} {
		if got := erased("salt", host); got != want {
			t.Errorf("%s becomes %s, want %s", host, got, want)
		}
	}
	if got := erased("", "node-1"); got != "forgotten" {
		t.Errorf("an earlier release's erasure gives the host %s", got)
	}
}

// E1, R4: compressed rows are read, replaced and dropped like any others, and a copy of the table doesn't notice.
func TestPackedRows(t *testing.T) {
	s := newState()
	s.Meta.Settings.RequestLimit = recentRows + 5*blockRows
	var want []*Write
	record := func(count int) {
		for range count {
			s.LastIndex++
			s.DropOldWrites()
			name, outcome := fmt.Sprint("user-", s.LastIndex), &fsmpb.Outcome{Index: s.LastIndex}
			if s.LastIndex == 3*blockRows {
				outcome.ActorName = strings.Repeat("x", maxBlockBytes)
			}
			body := createAccount(name).Body
			if s.LastIndex%3 == 0 {
				body = make([]byte, MaxKeptBody+1)
			}
			s.RecordWrite(RequestKey("admin", name), "admin", body, outcome, false)
			want = append(want, s.WriteTable.Row(s.LastIndex))
		}
	}
	check := func(table store.Table[uint64, *Write], want []*Write, blocks int) {
		t.Helper()
		if got := table.Rows.(*packedRows).blocks.Len(); got != blocks {
			t.Errorf("%d blocks are compressed, want %d", got, blocks)
		}
		if table.Len() != len(want) || !reflect.DeepEqual(table.Values(), want) {
			t.Fatalf("the table's %d rows differ from the %d that were stored", table.Len(), len(want))
		}
		for i, w := range want[:6*blockRows] {
			following := store.RowsAfter(table, w.Seq, 2)
			if !reflect.DeepEqual(table.Row(w.Seq), w) || !reflect.DeepEqual(following, want[i+1:i+3]) {
				t.Fatalf("row %d or those after it differ", w.Seq)
			}
		}
	}

	record(recentRows + 5*blockRows)
	check(s.WriteTable, want, 3) // not that of the oldest row, nor the large one
	view, viewed := store.Table[uint64, *Write]{Rows: store.CopyOf(s.WriteTable.Rows)}, slices.Clone(want)
	if o, _ := s.RecordedOutcome(createAccount("user-70"), RequestKey("admin", "user-70")); !o.GetRepeated() {
		t.Errorf("a retry gets %v", o)
	}

	erased := EraserOf([]string{"user-70"}, nil).EraseRow(want[69])
	s.SetHashedRow(&s.WriteTable, erased.Seq, erased)
	want[69] = erased
	check(s.WriteTable, want, 2)

	record(blockRows + 1)
	check(s.WriteTable, want[blockRows+1:], 2)
	s.DropAllWrites()
	if s.RequestCount() != 0 {
		t.Errorf("%d request ids are left", s.RequestCount())
	}
	check(view, viewed, 3)
}
