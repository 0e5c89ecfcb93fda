package traces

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

// Search holds what identifies a person besides their name: former names, hosts, tokens and sign-ins.
type Search struct {
	View *fsm.View
	// Spellings are those of the name, and of the former names that nobody else has.
	Spellings []string
	// FormerNames are those former names.
	FormerNames []string
	// ReusedNames are former names that an account has today. It may be somebody else's.
	ReusedNames []string
	// hostCounts counts the person's requests from each machine, less those of other people since.
	hostCounts map[string]int
	actors     []string
	// Belongings is nil unless the person is one customer's. leases are then the revoked ones whose reason may name them.
	Belongings *fsmpb.Belongings
	leases     []uint64
	// watch, if set, is shown each row that may have the name.
	Observer *trail.Eraser
	// LastSeq is the last row that was looked at, and lower a buffer for rows.
	LastSeq uint64
	buffer  []byte
}

// Run searches the state, and the audit files in dir up to the view's last row. If goOn
// returns false, it stops with what it has found.
func (t *Search) Run(dir string, spellings []string, goOn func() bool) error {
	v := t.View
	t.Spellings = slices.Clone(spellings)
	t.hostCounts = map[string]int{}
	for _, name := range v.FormerNames(spellings) {
		t.addFormerName(name)
	}
	last, _, _ := v.Chain()
	for {
		known := len(t.Spellings)
		going := true
		err := auditdir.Walk(dir, 0, func(w *trail.Write, _ *auditfile.Hash) bool {
			t.examineEntry(w)
			t.LastSeq = w.Seq
			going = goOn()
			return going && w.Seq < last
		})
		if going {
			t.LastSeq = last
		}
		// A name that turned up on the way has earlier rows.
		if err != nil || !going || len(t.Spellings) == known {
			return err
		}
		clear(t.hostCounts)
	}
}

func (t *Search) IsPerson(name string) bool {
	return slices.Contains(t.Spellings, names.LowerASCII(name))
}

func (t *Search) addFormerName(name string) {
	name = names.LowerASCII(name)
	switch {
	case t.IsPerson(name), slices.Contains(t.ReusedNames, name), base.IsErased(name):
	case t.View.HasAccount(name) || 3*(len(t.Spellings)+len(names.Spellings(name))) > t.View.MostMarks():
		t.ReusedNames = append(t.ReusedNames, name)
	default:
		t.Spellings = append(t.Spellings, names.Spellings(name)...)
		t.FormerNames = append(t.FormerNames, name)
	}
}

// MayMention reports whether a row has a name or machine among its bytes. That is much faster than
// decoding the row.
func (t *Search) MayMention(w *trail.Write) bool {
	t.buffer = append(append(t.buffer[:0], w.Body()...), w.Outcome()...)
	for i, c := range t.buffer {
		if 'A' <= c && c <= 'Z' {
			t.buffer[i] = c + 'a' - 'A'
		}
	}
	has := func(text string) bool { return bytes.Contains(t.buffer, []byte(text)) }
	for machine := range t.hostCounts {
		if has(machine) {
			return true
		}
	}
	return slices.ContainsFunc(t.Spellings, has)
}

func (t *Search) examineEntry(w *trail.Write) {
	if !t.MayMention(w) {
		return
	}
	if t.Observer != nil {
		t.Observer.EraseRow(w)
	}
	w = w.Within(t.Belongings)
	if w == nil {
		return
	}
	certificate, certified := strings.CutPrefix(w.Actor(), "cert-")
	list, _ := subject.Decisions(w) // a row that can't be read tells nothing
	for _, d := range list {
		if t.IsPerson(d.Outcome.ActorName) || certified && t.IsPerson(certificate) {
			t.actors = addTrace(t.actors, w.Actor(), maxTraces)
		}
		if r := d.Body.GetRevoke(); r.GetReason() != "" {
			t.leases = addTrace(t.leases, r.Lease, seats.MaxEndings)
		}
		for _, r := range subject.Renames(d) {
			if t.IsPerson(r.NewName) {
				t.addFormerName(r.Name)
			}
		}
		if ask := seats.AskOf(d.Body, d.Outcome); ask.GetClient() != "" {
			t.countHost(names.LowerASCII(ask.Client), t.IsPerson(ask.User))
		}
	}
}

func addTrace[T comparable](list []T, x T, most int) []T {
	if len(list) >= most || slices.Contains(list, x) {
		return list
	}
	return append(list, x)
}

// CompleteBelongings adds the leases, actors and deliveries that the search found to a customer's belongings,
// which may be nil.
func (t *Search) CompleteBelongings(b *fsmpb.Belongings) *fsmpb.Belongings {
	if b == nil {
		return nil
	}
	b.Leases = t.leases
	b.Actors = trail.WordMarks(t.actors)
	for _, m := range t.View.About(trail.EraserWithin(b, t.Spellings, t.Words())) {
		if d, ok := m.(*fsmpb.DeliveryRecord); ok {
			b.Deliveries = append(b.Deliveries, d.Id)
		}
	}
	return b
}

func (t *Search) countHost(machine string, own bool) {
	switch _, known := t.hostCounts[machine]; {
	case own && (known || len(t.hostCounts) < maxTraces):
		t.hostCounts[machine]++
	case known:
		t.hostCounts[machine]--
	}
}

// Hosts leaves out a machine that others have used more, such as a terminal server.
func (t *Search) Hosts() (list []string) {
	for _, machine := range slices.Sorted(maps.Keys(t.hostCounts)) {
		if t.hostCounts[machine] < 0 {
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

// TokenNames returns the names of the tokens that are for the person or called after them. It leaves
// out a name such as "laptop" that somebody else's token has, too.
func (t *Search) TokenNames() (list []string) {
	parts := strings.NewReplacer("_", "-", ".", "-")
	others := map[string]bool{}
	for _, x := range t.View.TokensEver() {
		name := names.LowerASCII(x.Name)
		calledAfter := func(person string) bool {
			return strings.Contains("-"+parts.Replace(name)+"-", "-"+parts.Replace(person)+"-")
		}
		if t.IsPerson(x.Scope.User) || x.Scope.User == "" && slices.ContainsFunc(t.Spellings, calledAfter) {
			list = append(list, name)
		} else {
			others[name] = true
		}
	}
	return slices.DeleteFunc(list, func(name string) bool { return others[name] })
}

// Words returns the texts to erase besides the names. The names are among them for groups that are
// called after the person.
func (t *Search) Words() []string {
	list := slices.Concat(t.Spellings, t.actors, t.Hosts(), t.TokenNames())
	seen := map[string]bool{}
	list = slices.DeleteFunc(list, func(text string) bool {
		twice := seen[text]
		seen[text] = true
		return twice
	})
	return list[:min(len(list), t.View.MostMarks())]
}
