package accounts_test

import (
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// Changing an instance's note creates no new license key, and the note survives a snapshot.
func TestNotes(t *testing.T) {
	r := NewReplica(t)
	body := PrepareInstance(t, r)
	body.GetCreateInstance().Note = "for the lab"
	before := r.Must(body).GetInstance()
	note := "for the workshop"
	change := &fsmpb.ResizeInstance{Serial: before.Instance.Serial, Note: &note}
	after := r.Must(&fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: change}}).GetInstance()
	if before.Instance.Note != "for the lab" || after.Instance.Note != note ||
		after.Instance.KeyBase != before.Instance.KeyBase {
		t.Errorf("the instance was\n%v\nand is\n%v\nwant the new note and the same license key", before, after)
	}
	CheckRestored(t, r.State)
	for _, text := range []string{"two\nlines", strings.Repeat("x", plain.MaxNote+1)} {
		change.Note = &text
		r.MustFail(refusals.Invalid, &fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: change}})
	}
}
