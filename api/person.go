package api

import (
	"bytes"
	"cmp"
	"context"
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
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/names"
)

func (s *service) forgetPerson(c *call) (*answer, error) {
	name := c.form.checked("name", typed(fsm.CheckLine))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	v, _, err := s.Node.Read(c.ctx, Read{})
	if err != nil {
		return nil, err
	}
	spellings := names.Spellings(name)
	out := apiv1.PersonForgotten{Backups: []apiv1.TakenBackup{}, OtherNames: v.OtherNames(spellings)}
	cmd := v.Forgetting(c.actor, c.requestKey)
	if marks := fsm.Marks(spellings); cmd == nil || !slices.EqualFunc(marks, cmd.Marks[:min(len(marks), len(cmd.Marks))], bytes.Equal) {
		if cmd, err = s.forgetting(c, v, spellings, &out); err != nil {
			return nil, err
		}
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: cmd}})
	if err != nil {
		return nil, err
	}
	out.Records = o.GetForgotten().GetRecords()
	for _, x := range s.viewAfter(c, o).BackupsBefore(o.GetForgotten().GetRow()) {
		out.Backups = append(out.Backups, apiv1.TakenBackup{Time: time.UnixMilli(x.WallMs).UTC(), Actor: x.Actor, Node: x.Node})
	}
	return ok(out), nil
}

// forgetting searches for a person's traces, notes them in the answer, and returns the command that
// erases them. The search ends in time for the command.
func (s *service) forgetting(c *call, v *fsm.View, spellings []string, out *apiv1.PersonForgotten) (*fsmpb.ForgetPerson, error) {
	if err := c.extend(maxWait + s.RequestTimeout); err != nil {
		return nil, err
	}
	dir, err := s.Node.History(c.ctx, v)
	if err != nil {
		return nil, err
	}
	deadline, _ := c.ctx.Deadline()
	ctx, cancel := context.WithTimeout(c.ctx, min(maxWait, time.Until(deadline)*3/4))
	defer cancel()
	yield := s.Node.Pacer().Job(ctx)
	t, err := findTraces(v, dir, spellings, func() bool { return yield() == nil && ctx.Err() == nil })
	if err != nil {
		return nil, err
	}
	if last, _, _ := v.Chain(); t.searched < last {
		out.UnsearchedFrom = t.searched + 1
	}
	cmd, things := &fsmpb.ForgetPerson{Marks: fsm.Marks(t.spellings)}, slices.Concat(t.ownMachines(), t.ownTokens())
	if v.Follows(fsm.ForgettingErasesWords) {
		cmd.Words, out.AlsoErased = fsm.Words(t.words()), sortedOnce(slices.Concat(t.former, things))
	} else {
		out.AlsoErased, out.NotErased = sortedOnce(t.former), sortedOnce(things)
	}
	out.AlsoErased = slices.DeleteFunc(out.AlsoErased, func(x string) bool { return slices.Contains(spellings, x) })
	v.ListedMachines(t.ownMachines(), func(entry, kind, name string) {
		out.KeptMachines = append(out.KeptMachines, apiv1.KeptMachine{Machine: entry, Kind: kind, Name: name})
		out.AlsoErased = slices.DeleteFunc(out.AlsoErased, func(x string) bool { return x == strings.TrimSuffix(entry, "*") || strings.HasPrefix(entry, x+".") })
	})
	out.OtherNames = slices.DeleteFunc(sortedOnce(slices.Concat(out.OtherNames, t.reused)), t.is)
	return cmd, nil
}

func sortedOnce(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// showPerson streams everything stored about a person as an apiv1.PersonFile, one record per line.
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
		t, err := findTraces(v, r.dir, append(spellings, v.OtherNames(spellings)...), func() bool { return r.yield(func() { r.text(" ") }) == nil })
		r.err = cmp.Or(r.err, err)
		f := &personFile{reading: r, person: fsm.EraserOf(t.spellings, t.words()), spellings: t.spellings, own: map[subject.Matter]bool{}}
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
	// own holds the person's leases and tickets, because later rows refer to them by id only.
	own    map[subject.Matter]bool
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

// history adds the audit rows about the person. It returns the ranges of rows that this node
// doesn't have.
func (f *personFile) history() []apiv1.AuditRange {
	missing, last := []apiv1.AuditRange{}, uint64(0)
	err := audit.Walk(f.dir, 0, func(w *fsm.Write, _ *audit.Hash) bool {
		if w.First() > last+1 {
			missing = append(missing, apiv1.AuditRange{From: last + 1, To: w.First() - 1})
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
	list, err := subject.Decisions(w)
	f.err = cmp.Or(f.err, err)
	for _, m := range subject.Seats(list) {
		for _, x := range []subject.Matter{{Lease: m.Lease}, {Ticket: m.Ticket}} {
			if x != (subject.Matter{}) && f.is(m.User) {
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
		o.Index, o.Term, o.Rules, o.Watched = 0, 0, 0, nil
		for _, each := range append([]*fsmpb.Outcome{o}, o.GetBulk().GetOutcomes()...) {
			each.SeatChanges = slices.DeleteFunc(fsm.SeatChanges(each), func(c *fsmpb.SeatChange) bool { return !f.is(c.User) })
		}
		x.Outcome, x.Result = outcomeName(o.GetRefusal().GetCode()), f.show(o)
	}
	f.add(x)
}
