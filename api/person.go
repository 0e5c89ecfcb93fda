package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/names"
	"github.com/licet/licet/trail"
)

func (s *service) forgetPerson(c *call) (*answer, error) {
	name := c.form.checked("name", typed(fsm.CheckLine))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	others := s.Node.View().OtherNames(names.Spellings(name))
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: &fsmpb.ForgetPerson{Marks: fsm.Marks(names.Spellings(name))}}})
	if err != nil {
		return nil, err
	}
	out := apiv1.PersonForgotten{Records: o.GetForgotten().GetRecords(), Backups: []apiv1.TakenBackup{}, OtherNames: others}
	for _, x := range s.after(c, o).BackupsBefore(o.GetForgotten().GetRow()) {
		out.Backups = append(out.Backups, apiv1.TakenBackup{Time: time.UnixMilli(x.WallMs).UTC(), Actor: x.Actor, Node: x.Node})
	}
	return ok(out), nil
}

// showPerson writes an apiv1.PersonFile as it finds its parts, one on each line.
func (s *service) showPerson(c *call) (*answer, error) {
	name := c.form.checked("name", typed(fsm.CheckLine))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return s.reading(c, v, "application/json", func(r *reading) {
		s.noteAccess(c, fsm.AccessPerson, "")
		spellings := names.Spellings(name)
		spellings = append(spellings, v.OtherNames(spellings)...)
		f := &personFile{reading: r, person: fsm.EraserOf(spellings), spellings: spellings, own: map[matter]bool{}}
		f.text(fmt.Sprintf(`{"node":%q,"made":%q,"name":`, s.Node.ID(), s.Node.Wall().UTC().Format(time.RFC3339)))
		f.line(names.Person(name))
		f.begin(`,"stored":[`)
		for _, m := range v.About(f.person) {
			f.stored(m)
		}
		f.begin(`],"history":[`)
		missing := f.history()
		f.text(`],"missing":`)
		f.line(missing)
		f.text("}\n")
	})
}

type personFile struct {
	*reading
	person    *fsm.Eraser
	spellings []string
	// own are the person's leases, tickets and tokens: later rows name these by their numbers alone.
	own    map[matter]bool
	actors []string
	comma  string
}

func (f *personFile) begin(list string) {
	f.text(list + "\n")
	f.comma = " "
}

func (f *personFile) add(x apiv1.PersonRecord) {
	f.text(f.comma)
	f.line(x)
	f.comma = ","
}

func (f *personFile) show(m proto.Message) json.RawMessage {
	f.person.HideOthers(m)
	text, err := subject.Record(m)
	f.err = cmp.Or(f.err, err)
	return json.RawMessage(fsm.HostsOnly(string(text)))
}

func (f *personFile) stored(m proto.Message) {
	if x, ok := m.(*fsmpb.TokenRecord); ok && (f.is(x.Name) || f.is(x.Scope.GetUser())) {
		f.actors = append(f.actors, fsm.TokenFromProto(x).Principal().Actor())
	}
	f.add(apiv1.PersonRecord{Kind: strings.ToLower(strings.TrimSuffix(string(proto.MessageName(m).Name()), "Record")), Data: f.show(m)})
}

func (f *personFile) is(name string) bool {
	return slices.Contains(f.spellings, names.LowerASCII(name))
}

// history adds the rows about the person, and returns those that the node lacks.
func (f *personFile) history() []apiv1.AuditRange {
	missing, last := []apiv1.AuditRange{}, uint64(0)
	err := trail.Walk(f.dir, 0, func(w *fsm.Write, _ *trail.Hash) bool {
		if w.Seq > last+1 {
			missing = append(missing, apiv1.AuditRange{From: last + 1, To: w.Seq - 1})
		}
		if last = w.Seq; f.concerns(w) {
			f.row(w)
		}
		return f.yield(func() { f.text(" ") }) == nil && last < f.last
	})
	f.err = cmp.Or(f.err, err)
	return missing
}

func (f *personFile) concerns(w *fsm.Write) bool {
	found := slices.Contains(f.actors, w.Actor())
	list, err := mattersOf(w)
	f.err = cmp.Or(f.err, err)
	for _, m := range list {
		for _, x := range []matter{{lease: m.lease}, {ticket: m.ticket}} {
			if x != (matter{}) && f.is(m.user) {
				f.own[x] = true
			}
			found = found || f.own[x]
		}
	}
	return found || f.person.Row(w) != w
}

func (f *personFile) row(w *fsm.Write) {
	x := apiv1.PersonRecord{Kind: w.KindName(), Row: w.Seq, Time: momentOf(w.WallMs)}
	if body, err := fsm.DecodeBody(w.Body()); err == nil {
		x.Data = f.show(body)
	}
	if o, err := w.Decided(); err == nil {
		o.Index, o.Term = 0, 0
		x.Outcome, x.Result = outcomeName(o.GetRefusal().GetCode()), f.show(o)
	}
	f.add(x)
}
