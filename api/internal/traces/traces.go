// Package traces searches the state and the audit trail for what identifies a person besides their name, so that
// an export or an erasure of personal data is complete.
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

// maxTraces bounds the former names, the hosts and the sign-ins that are collected of a person.
// All of them must fit into the one command that erases the person.
const maxTraces = 64

// Search collects a person's former names, hosts, tokens and sign-ins. Set View, and then call Run.
type Search struct {
	View *fsm.View
	// Spellings are all spellings of the name, and of the former names that nobody else has.
	Spellings []string
	// FormerNames are the former names that Spellings includes.
	FormerNames []string
	// ReusedNames are former names that an account has today, and so may be somebody else's. It also has the former
	// names that don't fit into the command.
	ReusedNames []string
	// hostCounts counts the person's requests from each host, minus other people's later requests.
	hostCounts map[string]int
	// actors are the identities under which the person has sent requests.
	actors []string
	// Belongings limits the search to what one hosted customer owns, or is nil. leases lists the revoked
	// leases whose reason may name the person.
	Belongings *fsmpb.Belongings
	leases     []uint64
	// Observer, if set, is shown each entry that may have the name, to find out at which customers the name occurs.
	Observer *trail.Eraser
	// LastSeq is the last entry that was looked at. buffer holds an entry in lower case.
	LastSeq uint64
	buffer  []byte
}

// Run searches the state, and the audit files in dir up to the view's last entry. If keepGoing
// returns false, it stops with what it has found.
func (s *Search) Run(dir string, spellings []string, keepGoing func() bool) error {
	v := s.View
	s.Spellings = slices.Clone(spellings)
	s.hostCounts = map[string]int{}
	for _, name := range v.FormerNames(spellings) {
		s.addFormerName(name)
	}
	last, _, _ := v.Chain()
	for {
		spellingsBefore := len(s.Spellings)
		running := true
		err := auditdir.Walk(dir, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
			s.examineEntry(entry)
			s.LastSeq = entry.Seq
			running = keepGoing()
			return running && entry.Seq < last
		})
		if running {
			s.LastSeq = last
		}
		// If this pass found another former name, search again, because earlier entries may have that name.
		if err != nil || !running || len(s.Spellings) == spellingsBefore {
			return err
		}
		clear(s.hostCounts)
	}
}

// IsPerson reports whether a name is one of the person's current or former names.
func (s *Search) IsPerson(name string) bool {
	return slices.Contains(s.Spellings, names.LowerASCII(name))
}

// addFormerName includes a former name in the search, unless an account has it now or the command has no room for
// it.
func (s *Search) addFormerName(name string) {
	name = names.LowerASCII(name)
	switch {
	case s.IsPerson(name), slices.Contains(s.ReusedNames, name), base.IsErased(name):
		// The name is already known, or has been erased.
	case s.View.HasAccount(name) || !s.hasRoomFor(name):
		s.ReusedNames = append(s.ReusedNames, name)
	default:
		s.Spellings = append(s.Spellings, names.Spellings(name)...)
		s.FormerNames = append(s.FormerNames, name)
	}
}

// hasRoomFor reports whether one more name fits into the command that erases the person. The command has a limited
// number of marks, the hashes by which it recognises a name.
func (s *Search) hasRoomFor(name string) bool {
	const marksPerSpelling = 3
	spellingCount := len(s.Spellings) + len(names.Spellings(name))
	return marksPerSpelling*spellingCount <= s.View.MarkLimit()
}

// MayMention reports whether an entry has one of the person's names or hosts in its bytes. That is much faster than
// decoding the entry.
func (s *Search) MayMention(entry *trail.Write) bool {
	s.buffer = append(append(s.buffer[:0], entry.Body()...), entry.Outcome()...)
	for i, c := range s.buffer {
		if 'A' <= c && c <= 'Z' {
			s.buffer[i] = c + 'a' - 'A'
		}
	}
	contains := func(text string) bool { return bytes.Contains(s.buffer, []byte(text)) }
	for host := range s.hostCounts {
		if contains(host) {
			return true
		}
	}
	return slices.ContainsFunc(s.Spellings, contains)
}

// examineEntry collects the sign-ins, revoked leases, former names and hosts in an audit entry.
func (s *Search) examineEntry(entry *trail.Write) {
	if !s.MayMention(entry) {
		return
	}
	if s.Observer != nil {
		s.Observer.EraseRow(entry) // this only shows it the entry; the erased copy is discarded
	}
	entry = entry.Within(s.Belongings)
	if entry == nil {
		return
	}
	certificate, certified := strings.CutPrefix(entry.Actor(), "cert-")
	decisions, _ := subject.Decisions(entry) // an entry that can't be read tells nothing
	for _, decision := range decisions {
		byCertificate := certified && s.IsPerson(certificate)
		if s.IsPerson(decision.Outcome.ActorName) || byCertificate {
			s.actors = addTrace(s.actors, entry.Actor(), maxTraces)
		}
		if r := decision.Body.GetRevoke(); r.GetReason() != "" {
			s.leases = addTrace(s.leases, r.Lease, seats.MaxEndings)
		}
		for _, r := range subject.Renames(decision) {
			if s.IsPerson(r.NewName) {
				s.addFormerName(r.Name)
			}
		}
		if checkout := seats.AskOf(decision.Body, decision.Outcome); checkout.GetClient() != "" {
			s.countHost(names.LowerASCII(checkout.Client), s.IsPerson(checkout.User))
		}
	}
}

// addTrace appends x, unless the list is full or already has it.
func addTrace[T comparable](list []T, x T, maximum int) []T {
	if len(list) >= maximum || slices.Contains(list, x) {
		return list
	}
	return append(list, x)
}

// CompleteBelongings adds the leases, actors and deliveries that the search found to a customer's belongings,
// which may be nil.
func (s *Search) CompleteBelongings(belongings *fsmpb.Belongings) *fsmpb.Belongings {
	if belongings == nil {
		return nil
	}
	belongings.Leases = s.leases
	belongings.Actors = trail.WordMarks(s.actors)
	for _, m := range s.View.RecordsAbout(trail.EraserWithin(belongings, s.Spellings, s.Words())) {
		if d, ok := m.(*fsmpb.DeliveryRecord); ok {
			belongings.Deliveries = append(belongings.Deliveries, d.Id)
		}
	}
	return belongings
}

// countHost counts a request from a host: plus one if the person sent it, and minus one if somebody else did.
func (s *Search) countHost(host string, byPerson bool) {
	_, known := s.hostCounts[host]
	hasRoom := known || len(s.hostCounts) < maxTraces
	switch {
	case byPerson && hasRoom:
		s.hostCounts[host]++
	case known:
		s.hostCounts[host]--
	}
}

// Hosts returns the person's hosts. It leaves out a host that others have used more, such as a terminal server.
func (s *Search) Hosts() (list []string) {
	for _, fullName := range slices.Sorted(maps.Keys(s.hostCounts)) {
		if s.hostCounts[fullName] < 0 {
			continue
		}
		list = append(list, fullName)
		// People write a host's name without its domain.
		shortName, _, dotted := strings.Cut(fullName, ".")
		const minShortName = 3
		_, err := netip.ParseAddr(fullName)
		isIPAddress := err == nil
		if dotted && !isIPAddress && len(shortName) >= minShortName {
			list = append(list, shortName)
		}
	}
	return list
}

// TokenNames returns the names of the tokens that are for the person or called after them. It leaves
// out a name such as "laptop" that somebody else's token has, too.
func (s *Search) TokenNames() (list []string) {
	separators := strings.NewReplacer("_", "-", ".", "-")
	others := map[string]bool{}
	for _, token := range s.View.TokensEver() {
		name := names.LowerASCII(token.Name)
		isNamedAfter := func(person string) bool {
			// Match whole words only: "ann" is in "ann_laptop", but not in "planning".
			return strings.Contains("-"+separators.Replace(name)+"-", "-"+separators.Replace(person)+"-")
		}
		namedAfterPerson := token.Scope.User == "" && slices.ContainsFunc(s.Spellings, isNamedAfter)
		if s.IsPerson(token.Scope.User) || namedAfterPerson {
			list = append(list, name)
		} else {
			others[name] = true
		}
	}
	return slices.DeleteFunc(list, func(name string) bool { return others[name] })
}

// Words returns the texts to erase wherever they appear. They include the names, because a group may be named
// after the person.
func (s *Search) Words() []string {
	list := slices.Concat(s.Spellings, s.actors, s.Hosts(), s.TokenNames())
	seen := map[string]bool{}
	list = slices.DeleteFunc(list, func(text string) bool {
		duplicate := seen[text]
		seen[text] = true
		return duplicate
	})
	return list[:min(len(list), s.View.MarkLimit())]
}
