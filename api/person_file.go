package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

// showPerson streams everything stored about a person as an apiv1.PersonFile, one record per line.
func (s *service) showPerson(c *call) (*answer, error) {
	name := c.form.Text("name", request.Normalised(plain.CheckLine))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/json", func(r *trailStream) {
		s.noteAccess(c, trail.AccessPerson, "")
		spellings := names.Spellings(name)
		t := &traces.Search{View: v}
		yield := func() error { return r.yield(func() { r.text(" ") }) }
		if owners := (&ownerHistory{Owners: fsm.NewOwners()}); c.customer != "" {
			r.err = s.readOwnerHistory(c, v, owners, yield)
			t.Belongings = owners.Belongings(c.customer)
		}
		err := t.Run(r.dir, append(spellings, v.OtherNames(spellings)...), func() bool { return yield() == nil })
		r.err = cmp.Or(r.err, err)
		f := &personFile{
			trailStream: r,
			within:      t.CompleteBelongings(t.Belongings),
			spellings:   t.Spellings,
			own:         map[subject.Reference]bool{},
		}
		f.person = trail.EraserWithin(f.within, t.Spellings, t.Words())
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
	*trailStream
	person *trail.Eraser
	// within is nil unless the person is one customer's.
	within    *fsmpb.Belongings
	spellings []string
	// own holds the person's leases and tickets, because later rows refer to them by id only.
	own    map[subject.Reference]bool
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
	if f.within != nil {
		// A token of the vendor may have had a choice of other customers' pools.
		_ = protorange.Range(m.ProtoReflect(), func(path protopath.Values) error { // fails only if this does
			if part, ok := path.Index(-1).Value.Interface().(protoreflect.Message); ok {
				if choice, ok := part.Interface().(*fsmpb.Choice); ok {
					choice.Pools = nil
				}
			}
			return nil
		})
	}
	text, err := subject.MessageJSON(m)
	f.err = cmp.Or(f.err, err)
	return json.RawMessage(notices.HostsOnly(string(text)))
}

func (f *personFile) stored(m proto.Message) {
	if x, ok := m.(*fsmpb.TokenRecord); ok && (f.is(x.Name) || f.is(x.Scope.GetUser())) {
		f.actors = append(f.actors, tokens.TokenFromProto(x).Principal().Actor())
	}
	kind := strings.TrimSuffix(string(proto.MessageName(m).Name()), "Record")
	f.add(apiv1.PersonRecord{Kind: strings.ToLower(kind), Data: f.show(m)})
}

func (f *personFile) is(name string) bool {
	return slices.Contains(f.spellings, names.LowerASCII(name))
}

// history adds the audit rows about the person. It returns the ranges of rows that this node
// doesn't have.
func (f *personFile) history() []apiv1.AuditRange {
	missing := []apiv1.AuditRange{}
	last := uint64(0)
	err := auditdir.Walk(f.dir, 0, func(w *trail.Write, _ *auditfile.Hash) bool {
		if w.FirstSeq() > last+1 {
			missing = append(missing, apiv1.AuditRange{From: last + 1, To: w.FirstSeq() - 1})
		}
		last = w.Seq
		w = f.narrow(w)
		if w != nil && f.concerns(w) {
			f.row(w)
		}
		return f.yield(func() { f.text(" ") }) == nil && last < f.last
	})
	f.err = cmp.Or(f.err, err)
	return missing
}

// narrow returns the customer's part of a row, or nil.
func (f *personFile) narrow(w *trail.Write) *trail.Write {
	if part := w.Within(f.within); part != nil {
		return part
	}
	// A renewal knows only the number of its lease.
	if body, _ := fsm.DecodeBody(w.Body()); f.own[subject.Reference{Lease: body.GetRenew().GetLease()}] {
		return w
	}
	return nil
}

func (f *personFile) concerns(w *trail.Write) bool {
	found := slices.Contains(f.actors, w.Actor())
	list, err := subject.Decisions(w)
	f.err = cmp.Or(f.err, err)
	for _, m := range subject.SeatReferences(list) {
		for _, x := range []subject.Reference{{Lease: m.Lease}, {Ticket: m.Ticket}} {
			if x != (subject.Reference{}) && f.is(m.User) {
				f.own[x] = true
			}
			found = found || f.own[x]
		}
	}
	return found || f.person.EraseRow(w) != w
}

func (f *personFile) row(w *trail.Write) {
	x := apiv1.PersonRecord{Kind: w.KindName(), Row: w.Seq, Time: convert.OptionalTime(w.WallMs)}
	if body, err := fsm.DecodeBody(w.Body()); err == nil {
		x.Data = f.show(body)
	}
	if o, err := w.DecodeOutcome(); err == nil {
		o.Index = 0
		o.Term = 0
		o.Rules = 0
		o.Watched = nil
		o.Followed = nil
		for _, each := range append([]*fsmpb.Outcome{o}, o.GetBulk().GetOutcomes()...) {
			ofOthers := func(c *fsmpb.SeatChange) bool { return !f.is(c.User) }
			each.SeatChanges = slices.DeleteFunc(seats.SeatChanges(each), ofOthers)
		}
		x.Outcome = convert.OutcomeName(o.GetRefusal().GetCode())
		x.Result = f.show(o)
	}
	f.add(x)
}
