package fsm

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
)

func forgetBody(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: &fsmpb.ForgetPerson{Marks: trail.NameMarks([]string{name})}}}
}

func retentionBody(days uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{RetentionDays: &days}}}}
}

func auditorBody(name string, expiryMs int64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_CreateToken{
			CreateToken: &fsmpb.CreateToken{
				Name: name, Role: string(roles.Auditor), Hash: make([]byte, 32), ExpiryMs: expiryMs,
			},
		},
	}
}

func personBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_CreateAccount{
			CreateAccount: &fsmpb.CreateAccount{Serial: serial, Name: name, Area: "primary", Blocked: true},
		},
	}
}

func goldenPrivacy() []goldenEntry {
	return []goldenEntry{
		{
			"put_share", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_PutShare{
					PutShare: &fsmpb.PutShare{
						Share: &fsmpb.ShareRecord{Contract: "apps", Site: "lyon", Areas: primary(1)},
					},
				},
			},
		},
		{
			"create_instance", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_CreateInstance{
					CreateInstance: &fsmpb.CreateInstance{
						Contract: "apps", Name: "big", Site: "lyon", Allocation: primary(2),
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
		{"create_account", 0, personBody(5, "zoe")},
		{"forget_person", 0, forgetBody("zoe")},
		{"expire", 0, expireBody()},
		{"put_settings", 0, retentionBody(30)},
		{"expire", 0, expireBody()},
	}
}

// finishErasure applies Expire commands until the erasure has finished, and returns how many it
// took.
func (r *replica) finishErasure() (steps int) {
	for ; r.s.View().Erased() == 0; steps++ {
		r.must(expireBody())
	}
	return steps
}

// R4: erasure works in bounded steps and affects only earlier rows. The chain stays valid, and
// repeated requests still get their answers.
func TestForgetInSteps(t *testing.T) {
	r := themis(t)

	r.send("first", personBody(1, "Zoe.Quist"))
	for i := range 2 * erasureBatch {
		r.must(personBody(1, fmt.Sprint("other-", i)))
	}
	r.refused(refusals.AccountExists, personBody(1, "zoe.quist"))
	r.must(forgetBody("zoe.quist"))
	if steps := r.finishErasure(); steps != 3 {
		t.Errorf("%d steps", steps)
	}
	if bytes.Contains(bytes.ToLower(snapshotBytes(t, r.s.View())), []byte("quist")) {
		t.Error("the state has the name")
	}
	checkRestored(t, r.s)
	if o := r.send("first", personBody(1, "Zoe.Quist")); !o.Repeated {
		t.Errorf("a repeat was carried out again: %v", o)
	}
	r.must(personBody(1, "zoe.quist"))
	back := r.s.Counters.LastWrite
	r.must(forgetBody("other-1"))
	r.finishErasure()
	if r.s.View().WritesAfter(back-1, 1)[0].Erased() {
		t.Error("somebody who came back was erased")
	}
}

// R4: a directory id holds the account's original name in base64, so it must be erased too.
func TestForgetAFormerName(t *testing.T) {
	r := themis(t)
	r.must(personBody(1, "maiden.name"))
	was, _ := r.s.View().Account(1, "maiden.name")
	r.must(&fsmpb.Body{
		Kind: &fsmpb.Body_RenameAccount{
			RenameAccount: &fsmpb.RenameAccount{Serial: 1, Name: "maiden.name", NewName: "married", KeepId: true},
		},
	})
	r.must(forgetBody("maiden.name"))
	r.finishErasure()
	if bytes.Contains(snapshotBytes(t, r.s.View()), []byte(was.DirectoryID())) {
		t.Error("the state has the id")
	}
	is, _ := r.s.View().Account(1, "married")
	if found, _ := r.s.View().AccountByID(1, is.DirectoryID()); found != is {
		t.Errorf("id %s leads to %v", is.DirectoryID(), found)
	}
	checkRestored(t, r.s)
}

// R4: every string field of a pool is either a name, or bounded free text from which a forgotten
// name is erased.
func TestFreeTextsOfAPool(t *testing.T) {
	fields, free := new(fsmpb.Pool).ProtoReflect().Descriptor().Fields(), 0
	for i := range fields.Len() {
		f, r := fields.Get(i), seatReplica(t)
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
			return r.do(poolBody(p, true)).Refusal == nil
		}
		if taken(strings.Repeat("x", plain.MaxNote+1)) {
			t.Errorf("%s has no bound: check it in pool_spec.go", f.Name())
		} else if taken("ask quist") {
			free++
			r.must(forgetBody("quist"))
			r.finishErasure()
			if bytes.Contains(snapshotBytes(t, r.s.View()), []byte("quist")) {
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
	r := themis(t)
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: &fsmpb.TestNotice{Address: "quist@example.org"}}})
	r.must(auditorBody("quist", 0))
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 1}}})
	r.must(retentionBody(2))
	for day := range 4 {
		due, _ := r.s.View().NextDue()
		r.now = time.UnixMilli(due)
		r.must(expireBody())
		if has := bytes.Contains(snapshotBytes(t, r.s.View()), []byte("quist")); has != (day <= 2) || r.s.View().Erased() != r.s.LastIndex {
			t.Errorf("day %d: the state has the name: %t", day, has)
		}
	}
}

func TestTokenExpiryIsTold(t *testing.T) {
	r := newReplica(t)
	r.must(auditorBody("quarter", r.now.AddDate(0, 0, 90).UnixMilli()))
	r.must(auditorBody("afternoon", r.now.Add(4*time.Hour).UnixMilli()))
	for range 100 * 8 {
		r.now = r.now.Add(3 * time.Hour)
		if found := new(NoticeScan).Next(r.s.View(), r.now.UnixMilli()); found != nil {
			r.must(&fsmpb.Body{Kind: &fsmpb.Body_PostNotices{PostNotices: found}})
		}
	}
	var told []string
	for _, n := range r.s.View().Notices(0, 10) {
		told = append(told, fmt.Sprint(n.TokenName, " ", n.Days))
	}
	equal(t, "notices", told, []string{"quarter 45", "quarter 30", "quarter 7", "quarter 1"})
}

func TestRestoringKeepsTheRetention(t *testing.T) {
	r := themis(t)
	backup := r.s.View().Fork()
	r.must(retentionBody(90))
	err := backup.TakeOverFrom(r.s.View(), Restoration{Actor: "operator", RequestID: "r"})
	if err != nil || backup.Meta.Settings.RetentionDays != 90 {
		t.Errorf("restored settings: got %+v, %v, want a retention of 90 days", backup.Meta.Settings, err)
	}
}

// R4, M6: a customer's marks push out only her own.
func TestForgottenMarksOfACustomer(t *testing.T) {
	s := New()
	keep := func(row uint64, customer string, askedMs int64) {
		s.keepForgotten(&trail.Forgotten{
			ForgottenRecord: &fsmpb.ForgottenRecord{
				Row: row, AskedMs: askedMs, Within: &fsmpb.Belongings{Customer: customer},
			},
		})
	}
	keep(1, "rose", 0)
	keep(2, "tulip", 1)
	for i := range uint64(trail.CustomerForgotten + 2) {
		keep(3+i, "rose", 1)
	}
	equal(t, "the oldest rows", s.ForgottenTable.Rows.Keys()[:3], []uint64{1, 2, 5})
}

// R4, D1: a node that was away erases several names at once, and must get the same rows.
func TestErasingLateGivesTheSameRows(t *testing.T) {
	r := themis(t)
	r.must(personBody(1, "quist"))
	row := r.s.Counters.LastWrite
	original, _ := r.s.WriteTable.Get(row)
	hers := forgetBody("quist")
	hers.GetForgetPerson().Within = &fsmpb.Belongings{Customer: "ProMyze customer", Instances: []uint64{1}}
	for _, body := range []*fsmpb.Body{hers, hers, forgetBody("quist")} {
		r.must(body)
		r.finishErasure()
	}
	early, _ := r.s.WriteTable.Get(row)
	if late := r.s.Eraser(0).EraseRow(original); !early.Erased() || !bytes.Equal(late.Text, early.Text) {
		t.Errorf("%q instead of %q", late.Text, early.Text)
	}
	checkRestored(t, r.s)
}
