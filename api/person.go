package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) forgetPerson(c *call) (*answer, error) {
	name := c.form.checked("name", typed(plain.CheckLine))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	v, _, err := s.Node.Read(c.ctx, Read{})
	if err != nil {
		return nil, err
	}
	v = v.Of(c.customer)
	spellings := names.Spellings(name)
	out := apiv1.PersonForgotten{
		Backups:    []apiv1.TakenBackup{},
		OtherNames: v.OtherNames(spellings),
		Customer:   c.customer,
	}
	cmd := v.Forgetting(c.actor, c.requestKey)
	if !forgetsSame(cmd, c.customer, spellings) {
		if cmd, err = s.forgetting(c, v, spellings, &out); err != nil {
			return nil, err
		}
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: cmd}})
	if err != nil {
		return nil, err
	}
	out.Records = o.GetForgotten().GetRecords()
	out.BackupsWithheld = c.principal.WhyNot(roles.MayRead) != ""
	if out.BackupsWithheld {
		return ok(out), nil
	}
	for _, x := range s.viewAfter(c, o).BackupsBefore(o.GetForgotten().GetRow()) {
		out.Backups = append(out.Backups, apiv1.TakenBackup{
			Time:  time.UnixMilli(x.WallMs).UTC(),
			Actor: x.Actor,
			Node:  x.Node,
		})
	}
	return ok(out), nil
}

// forgetsSame reports whether an earlier command, which may be nil, is about the same customer and person.
func forgetsSame(earlier *fsmpb.ForgetPerson, customer string, spellings []string) bool {
	if earlier == nil || earlier.Within.GetCustomer() != customer {
		return false
	}
	// The command may have further marks, for the person's former names.
	marks := trail.NameMarks(spellings)
	return len(earlier.Marks) >= len(marks) && slices.EqualFunc(marks, earlier.Marks[:len(marks)], bytes.Equal)
}

// searchPerson finds a person's traces, and adds the hosted customers that have the name to customers.
// It stops early enough to leave time for the command that erases the traces.
func (s *service) searchPerson(c *call, v *fsm.View, spellings []string, customers map[string]bool) (*traces, error) {
	dir, err := s.Node.History(c.ctx, v)
	if err != nil {
		return nil, err
	}
	deadline, _ := c.ctx.Deadline()
	ctx, cancel := context.WithTimeout(c.ctx, min(maxWait, time.Until(deadline)*3/4))
	defer cancel()
	t := &traces{view: v}
	owners := &ownerHistory{Owners: fsm.NewOwners()}
	yield := s.Node.Pacer().Job(ctx)
	if c.customer != "" {
		if err := s.readOwnerHistory(c, v, owners, s.Node.Pacer().Job(c.ctx)); err != nil {
			return nil, err
		}
		t.within = owners.Belongings(c.customer)
	} else if v.HostsSeveralCustomers() {
		// Ignore an error: the state knows most owners, and the name must be erased anyway.
		_ = s.readOwnerHistory(c, v, owners, yield)
		t.watch = owners.Watch(spellings, customers)
		v.About(t.watch)
	}
	goOn := func() bool { return yield() == nil && ctx.Err() == nil }
	if err := t.find(dir, spellings, goOn); err != nil || t.within == nil {
		return t, err
	}
	// The customer may have acquired a pool or an instance in the meantime.
	err = s.readOwnerHistory(c, s.latest(c), owners, c.ctx.Err)
	t.within = t.complete(owners.Belongings(c.customer))
	return t, err
}

// forgetting searches for a person's traces, notes them in the answer, and returns the command that
// erases them.
func (s *service) forgetting(
	c *call, v *fsm.View, spellings []string, out *apiv1.PersonForgotten,
) (*fsmpb.ForgetPerson, error) {
	if err := c.extend(maxWait + s.RequestTimeout); err != nil {
		return nil, err
	}
	done, err := s.beginPersonSearch(c)
	if err != nil {
		return nil, err
	}
	defer done()
	customers := map[string]bool{}
	t, err := s.searchPerson(c, v, spellings, customers)
	if err != nil {
		return nil, err
	}
	if len(customers) > 1 {
		out.Customers = slices.Sorted(maps.Keys(customers))
	}
	if last, _, _ := v.Chain(); t.searched < last {
		out.UnsearchedFrom = t.searched + 1
	}
	cmd := &fsmpb.ForgetPerson{Marks: trail.NameMarks(t.spellings), Within: t.within}
	things := slices.Concat(t.ownMachines(), t.ownTokens())
	if v.Follows(rules.ForgettingErasesWords) {
		cmd.Words = trail.WordMarks(t.words())
		out.AlsoErased = sortedOnce(slices.Concat(t.former, things))
	} else {
		out.AlsoErased = sortedOnce(t.former)
		out.NotErased = sortedOnce(things)
	}
	out.AlsoErased = slices.DeleteFunc(out.AlsoErased, func(x string) bool { return slices.Contains(spellings, x) })
	v.ListedMachines(t.ownMachines(), func(entry, kind, name string) {
		out.KeptMachines = append(out.KeptMachines, apiv1.KeptMachine{Machine: entry, Kind: kind, Name: name})
		kept := func(x string) bool { return x == strings.TrimSuffix(entry, "*") || strings.HasPrefix(entry, x+".") }
		out.AlsoErased = slices.DeleteFunc(out.AlsoErased, kept)
	})
	out.Warnings = erasureWarnings(v, t.spellings)
	out.OtherNames = slices.DeleteFunc(sortedOnce(slices.Concat(out.OtherNames, t.reused)), t.is)
	return cmd, nil
}

func sortedOnce(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// showPerson streams everything stored about a person as an apiv1.PersonFile, one record per line.
func (s *service) showPerson(c *call) (*answer, error) {
	name := c.form.checked("name", typed(plain.CheckLine))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/json", func(r *trailStream) {
		s.noteAccess(c, trail.AccessPerson, "")
		spellings := names.Spellings(name)
		t := &traces{view: v}
		yield := func() error { return r.yield(func() { r.text(" ") }) }
		if owners := (&ownerHistory{Owners: fsm.NewOwners()}); c.customer != "" {
			r.err = s.readOwnerHistory(c, v, owners, yield)
			t.within = owners.Belongings(c.customer)
		}
		err := t.find(r.dir, append(spellings, v.OtherNames(spellings)...), func() bool { return yield() == nil })
		r.err = cmp.Or(r.err, err)
		f := &personFile{
			trailStream: r,
			within:      t.complete(t.within),
			spellings:   t.spellings,
			own:         map[subject.Reference]bool{},
		}
		f.person = trail.EraserWithin(f.within, t.spellings, t.words())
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
	x := apiv1.PersonRecord{Kind: w.KindName(), Row: w.Seq, Time: momentOf(w.WallMs)}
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
		x.Outcome = outcomeName(o.GetRefusal().GetCode())
		x.Result = f.show(o)
	}
	f.add(x)
}
