package subject

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// rowOf returns the audit row of a command and its outcome.
func rowOf(body *fsmpb.Body, o *fsmpb.Outcome) *trail.Write {
	tables := fsm.New()
	encoded := store.AppendSized(nil, body, body.SizeVT())
	s := trail.NewState(tables.TrailTables(), &tables.Current)
	s.RecordWrite(trail.RequestKey("admin", "1"), "admin", encoded, o, false)
	return tables.WritesAfter(0, 1)[0]
}

func TestJSONLeavesOutTheHolder(t *testing.T) {
	body := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 7, Holder: []byte("secret")}}}
	got, err := Of(rowOf(body, new(fsmpb.Outcome)))
	if want := `{"lease":"7"}`; err != nil || string(got) != want {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}

func TestRenameRefersToBothNamesAndTheSender(t *testing.T) {
	rename := &fsmpb.RenameAccount{Name: "ann", NewName: "anne"}
	body := &fsmpb.Body{Kind: &fsmpb.Body_RenameAccount{RenameAccount: rename}}
	refs, err := References(rowOf(body, &fsmpb.Outcome{ActorName: "bob"}))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"ann", "anne", "bob"} {
		if !slices.Contains(refs, Reference{User: name}) {
			t.Errorf("%v lacks %s", refs, name)
		}
	}
}
