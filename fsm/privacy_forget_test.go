package fsm_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func auditorBody(name string, expiryMs int64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_CreateToken{
			CreateToken: &fsmpb.CreateToken{
				Name: name, Role: string(roles.Auditor), Hash: make([]byte, 32), ExpiryMs: expiryMs,
			},
		},
	}
}

func goldenPrivacy() []goldenEntry {
	return []goldenEntry{
		{
			"put_share", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_PutShare{
					PutShare: &fsmpb.PutShare{
						Share: &fsmpb.ShareRecord{Contract: "apps", Site: "lyon", Areas: Primary(1)},
					},
				},
			},
		},
		{
			"create_instance", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_CreateInstance{
					CreateInstance: &fsmpb.CreateInstance{
						Contract: "apps", Name: "big", Site: "lyon", Allocation: Primary(2),
					},
				},
			},
		},
		{"create_token", 0, auditorBody("zoe", 0)},
		{"limit_token", 0, &fsmpb.Body{Kind: &fsmpb.Body_LimitToken{LimitToken: &fsmpb.LimitToken{Token: 4, MaxLeases: new(uint64)}}}},
		{"revoke_token", 0, &fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 4}}}},
		{"note_access", 0, &fsmpb.Body{Kind: &fsmpb.Body_NoteAccess{NoteAccess: &fsmpb.NoteAccess{What: trail.AccessBackup, Of: "lyon"}}}},
		{
			"put_webhook", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_PutWebhook{
					PutWebhook: &fsmpb.PutWebhook{Name: "chat", Url: "https://chat.example/secret"},
				},
			},
		},
		{"create_account", 0, BlockedPrimaryAccountBody(5, "zoe")},
		{"forget_person", 0, ForgetBody("zoe")},
		{"expire", 0, ExpireBody()},
		{"put_settings", 0, RetentionBody(30)},
		{"expire", 0, ExpireBody()},
	}
}

// R4: erasure works in bounded steps and affects only earlier rows. The chain stays valid, and
// repeated requests still get their answers.
func TestForgetInSteps(t *testing.T) {
	r := ThemisReplica(t)

	r.Send("first", BlockedPrimaryAccountBody(1, "Zoe.Quist"))
	for i := range 2 * fsm.ErasureBatch {
		r.Must(BlockedPrimaryAccountBody(1, fmt.Sprint("other-", i)))
	}
	r.MustFail(refusals.AccountExists, BlockedPrimaryAccountBody(1, "zoe.quist"))
	r.Must(ForgetBody("zoe.quist"))
	if steps := r.FinishErasure(); steps != 3 {
		t.Errorf("%d steps", steps)
	}
	if bytes.Contains(bytes.ToLower(SnapshotBytes(t, r.State.View())), []byte("quist")) {
		t.Error("the state has the name")
	}
	CheckRestored(t, r.State)
	if o := r.Send("first", BlockedPrimaryAccountBody(1, "Zoe.Quist")); !o.Repeated {
		t.Errorf("a repeat was carried out again: %v", o)
	}
	r.Must(BlockedPrimaryAccountBody(1, "zoe.quist"))
	back := r.State.Counters.LastAuditRow
	r.Must(ForgetBody("other-1"))
	r.FinishErasure()
	if r.State.View().WritesAfter(back-1, 1)[0].Erased() {
		t.Error("somebody who came back was erased")
	}
}

// R4: a directory id holds the account's original name in base64, so it must be erased too.
func TestForgetAFormerName(t *testing.T) {
	r := ThemisReplica(t)
	r.Must(BlockedPrimaryAccountBody(1, "maiden.name"))
	was, _ := r.State.View().Account(1, "maiden.name")
	r.Must(&fsmpb.Body{
		Kind: &fsmpb.Body_RenameAccount{
			RenameAccount: &fsmpb.RenameAccount{Serial: 1, Name: "maiden.name", NewName: "married", KeepId: true},
		},
	})
	r.Must(ForgetBody("maiden.name"))
	r.FinishErasure()
	if bytes.Contains(SnapshotBytes(t, r.State.View()), []byte(was.DirectoryID())) {
		t.Error("the state has the id")
	}
	is, _ := r.State.View().Account(1, "married")
	if found, _ := r.State.View().AccountByID(1, is.DirectoryID()); found != is {
		t.Errorf("id %s leads to %v", is.DirectoryID(), found)
	}
	CheckRestored(t, r.State)
}

// R4: every string field of a pool is either a name, or bounded free text from which a forgotten
// name is erased.
func TestFreeTextsOfAPool(t *testing.T) {
	fields, free := new(fsmpb.Pool).ProtoReflect().Descriptor().Fields(), 0
	for i := range fields.Len() {
		f, r := fields.Get(i), SeatReplica(t)
		if f.Kind() != protoreflect.StringKind {
			continue
		}
		taken := func(text string) bool {
			p := &fsmpb.Pool{Name: "lab", Contract: "acme", Size: 1, Shared: true, Products: []*fsmpb.PoolProduct{{Name: "a"}}}
			if f.IsList() {
				p.ProtoReflect().Mutable(f).List().Append(protoreflect.ValueOfString(text))
			} else {
				p.ProtoReflect().Set(f, protoreflect.ValueOfString(text))
			}
			return r.Do(PoolBody(p, true)).Refusal == nil
		}
		if taken(strings.Repeat("x", plain.MaxNote+1)) {
			t.Errorf("%s has no bound: check it in pool_spec.go", f.Name())
		} else if taken("ask quist") {
			free++
			r.Must(ForgetBody("quist"))
			r.FinishErasure()
			if bytes.Contains(SnapshotBytes(t, r.State.View()), []byte("quist")) {
				t.Errorf("%s keeps a forgotten name: add it to personalFields", f.Name())
			}
		}
	}
	if free == 0 {
		t.Error("not even the note took a sentence")
	}
}

// R3: an idle cluster deletes old history too.
func TestRetention(t *testing.T) {
	r := ThemisReplica(t)
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: &fsmpb.TestNotice{Address: "quist@example.org"}}})
	r.Must(auditorBody("quist", 0))
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 1}}})
	r.Must(RetentionBody(2))
	for day := range 4 {
		due, _ := r.State.View().NextDue()
		r.Now = time.UnixMilli(due)
		r.Must(ExpireBody())
		if has := bytes.Contains(SnapshotBytes(t, r.State.View()), []byte("quist")); has != (day <= 2) ||
			r.State.View().LastErasureIndex() != r.State.LastIndex {
			t.Errorf("day %d: the state has the name: %t", day, has)
		}
	}
}

func TestTokenExpiryIsTold(t *testing.T) {
	r := NewReplica(t)
	r.Must(auditorBody("quarter", r.Now.AddDate(0, 0, 90).UnixMilli()))
	r.Must(auditorBody("afternoon", r.Now.Add(4*time.Hour).UnixMilli()))
	for range 100 * 8 {
		r.Now = r.Now.Add(3 * time.Hour)
		if found := new(fsm.NoticeScan).Next(r.State.View(), r.Now.UnixMilli()); found != nil {
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: found}})
		}
	}
	var told []string
	for _, n := range r.State.View().Notices(0, 10) {
		told = append(told, fmt.Sprint(n.TokenName, " ", n.Days))
	}
	Equal(t, "notices", told, []string{"quarter 45", "quarter 30", "quarter 7", "quarter 1"})
}

func TestRestoringKeepsTheRetention(t *testing.T) {
	r := ThemisReplica(t)
	backup := r.State.View().Fork()
	r.Must(RetentionBody(90))
	err := backup.TakeOverFrom(r.State.View(), fsm.Restoration{Actor: "operator", RequestID: "r"})
	if err != nil || backup.Meta.Settings.RetentionDays != 90 {
		t.Errorf("restored settings: got %+v, %v, want a retention of 90 days", backup.Meta.Settings, err)
	}
}

// R4, M6: a customer's marks push out only her own.
func TestForgottenMarksOfACustomer(t *testing.T) {
	s := fsm.New()
	keep := func(row uint64, customer string, askedMs int64) {
		s.KeepForgotten(&trail.Forgotten{
			ForgottenRecord: &fsmpb.ForgottenRecord{
				Row: row, AskedMs: askedMs, Within: &fsmpb.Belongings{Customer: customer},
			},
		})
	}
	keep(1, "rose", 0)
	keep(2, "tulip", 1)
	for i := range uint64(trail.MaxCustomerRecords + 2) {
		keep(3+i, "rose", 1)
	}
	Equal(t, "the oldest rows", s.ForgottenTable.Rows.Keys()[:3], []uint64{1, 2, 5})
}

// R4, D1: a node that was away erases several names at once, and must get the same rows.
func TestErasingLateGivesTheSameRows(t *testing.T) {
	r := ThemisReplica(t)
	r.Must(BlockedPrimaryAccountBody(1, "quist"))
	row := r.State.Counters.LastAuditRow
	original := r.State.WriteTable.Row(row)
	hers := ForgetBody("quist")
	hers.GetForgetPerson().Within = &fsmpb.Belongings{Customer: "ProMyze customer", Instances: []uint64{1}}
	for _, body := range []*fsmpb.Body{hers, hers, ForgetBody("quist")} {
		r.Must(body)
		r.FinishErasure()
	}
	early := r.State.WriteTable.Row(row)
	if late := r.State.Eraser(0).
		EraseRow(original); !early.Erased() ||
		!bytes.Equal(late.BodyAndOutcome, early.BodyAndOutcome) {
		t.Errorf("%q instead of %q", late.BodyAndOutcome, early.BodyAndOutcome)
	}
	CheckRestored(t, r.State)
}
