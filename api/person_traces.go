package api

import (
	"bytes"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

// maxTraces bounds the former names, the machines and the sign-ins that are collected of a person.
// All of them must fit into one command.
const maxTraces = 64

// traces holds what identifies a person besides their name: former names, hosts, tokens and sign-ins.
type traces struct {
	view *fsm.View
	// spellings are those of the name, and of the former names that nobody else has.
	spellings []string
	// former are those former names.
	former []string
	// reused are former names that an account has today. It may be somebody else's.
	reused []string
	// machines counts the person's requests from each machine, less those of other people since.
	machines map[string]int
	actors   []string
	// within is nil unless the person is one customer's. leases are then the revoked ones whose reason may name them.
	within *fsmpb.Belongings
	leases []uint64
	// watch, if set, is shown each row that may have the name.
	watch *trail.Eraser
	// searched is the last row that was looked at, and lower a buffer for rows.
	searched uint64
	lower    []byte
}

// find searches the state, and the audit files in dir up to the view's last row. If goOn
// returns false, it stops with what it has found.
func (t *traces) find(dir string, spellings []string, goOn func() bool) error {
	v := t.view
	t.spellings = slices.Clone(spellings)
	t.machines = map[string]int{}
	for _, name := range v.FormerNames(spellings) {
		t.addFormer(name)
	}
	last, _, _ := v.Chain()
	for {
		known := len(t.spellings)
		going := true
		err := auditdir.Walk(dir, 0, func(w *trail.Write, _ *auditfile.Hash) bool {
			t.take(w)
			t.searched = w.Seq
			going = goOn()
			return going && w.Seq < last
		})
		if going {
			t.searched = last
		}
		// A name that turned up on the way has earlier rows.
		if err != nil || !going || len(t.spellings) == known {
			return err
		}
		clear(t.machines)
	}
}

func (t *traces) is(name string) bool { return slices.Contains(t.spellings, names.LowerASCII(name)) }

func (t *traces) addFormer(name string) {
	name = names.LowerASCII(name)
	switch {
	case t.is(name), slices.Contains(t.reused, name), base.IsErased(name):
	case t.view.HasAccount(name) || 3*(len(t.spellings)+len(names.Spellings(name))) > t.view.MostMarks():
		t.reused = append(t.reused, name)
	default:
		t.spellings = append(t.spellings, names.Spellings(name)...)
		t.former = append(t.former, name)
	}
}

// mentions reports whether a row has a name or machine among its bytes. That is much faster than
// decoding the row.
func (t *traces) mentions(w *trail.Write) bool {
	t.lower = append(append(t.lower[:0], w.Body()...), w.Outcome()...)
	for i, c := range t.lower {
		if 'A' <= c && c <= 'Z' {
			t.lower[i] = c + 'a' - 'A'
		}
	}
	has := func(text string) bool { return bytes.Contains(t.lower, []byte(text)) }
	for machine := range t.machines {
		if has(machine) {
			return true
		}
	}
	return slices.ContainsFunc(t.spellings, has)
}

func (t *traces) take(w *trail.Write) {
	if !t.mentions(w) {
		return
	}
	if t.watch != nil {
		t.watch.EraseRow(w)
	}
	w = w.Within(t.within)
	if w == nil {
		return
	}
	certificate, certified := strings.CutPrefix(w.Actor(), "cert-")
	list, _ := subject.Decisions(w) // a row that can't be read tells nothing
	for _, d := range list {
		if t.is(d.Outcome.ActorName) || certified && t.is(certificate) {
			t.actors = addTrace(t.actors, w.Actor(), maxTraces)
		}
		if r := d.Body.GetRevoke(); r.GetReason() != "" {
			t.leases = addTrace(t.leases, r.Lease, seats.MaxEndings)
		}
		for _, r := range subject.Renames(d) {
			if t.is(r.NewName) {
				t.addFormer(r.Name)
			}
		}
		if ask := seats.AskOf(d.Body, d.Outcome); ask.GetClient() != "" {
			t.countMachine(names.LowerASCII(ask.Client), t.is(ask.User))
		}
	}
}

func addTrace[T comparable](list []T, x T, most int) []T {
	if len(list) >= most || slices.Contains(list, x) {
		return list
	}
	return append(list, x)
}

// complete adds the leases, actors and deliveries that the search found to a customer's belongings,
// which may be nil.
func (t *traces) complete(b *fsmpb.Belongings) *fsmpb.Belongings {
	if b == nil {
		return nil
	}
	b.Leases = t.leases
	b.Actors = trail.WordMarks(t.actors)
	for _, m := range t.view.About(trail.EraserWithin(b, t.spellings, t.words())) {
		if d, ok := m.(*fsmpb.DeliveryRecord); ok {
			b.Deliveries = append(b.Deliveries, d.Id)
		}
	}
	return b
}

func (t *traces) countMachine(machine string, own bool) {
	switch _, known := t.machines[machine]; {
	case own && (known || len(t.machines) < maxTraces):
		t.machines[machine]++
	case known:
		t.machines[machine]--
	}
}

// ownMachines leaves out a machine that others have used more, such as a terminal server.
func (t *traces) ownMachines() (list []string) {
	for _, machine := range slices.Sorted(maps.Keys(t.machines)) {
		if t.machines[machine] < 0 {
			continue
		}
		list = append(list, machine)
		// People write a host's name without its domain.
		host, _, dotted := strings.Cut(machine, ".")
		if _, err := netip.ParseAddr(machine); dotted && err != nil && len(host) > 2 {
			list = append(list, host)
		}
	}
	return list
}

// ownTokens returns the names of the tokens that are for the person or called after them. It leaves
// out a name such as "laptop" that somebody else's token has, too.
func (t *traces) ownTokens() (list []string) {
	parts := strings.NewReplacer("_", "-", ".", "-")
	others := map[string]bool{}
	for _, x := range t.view.TokensEver() {
		name := names.LowerASCII(x.Name)
		calledAfter := func(person string) bool {
			return strings.Contains("-"+parts.Replace(name)+"-", "-"+parts.Replace(person)+"-")
		}
		if t.is(x.Scope.User) || x.Scope.User == "" && slices.ContainsFunc(t.spellings, calledAfter) {
			list = append(list, name)
		} else {
			others[name] = true
		}
	}
	return slices.DeleteFunc(list, func(name string) bool { return others[name] })
}

// words returns the texts to erase besides the names. The names are among them for groups that are
// called after the person.
func (t *traces) words() []string {
	list := slices.Concat(t.spellings, t.actors, t.ownMachines(), t.ownTokens())
	seen := map[string]bool{}
	list = slices.DeleteFunc(list, func(text string) bool {
		twice := seen[text]
		seen[text] = true
		return twice
	})
	return list[:min(len(list), t.view.MostMarks())]
}
