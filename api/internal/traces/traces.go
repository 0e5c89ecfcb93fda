// Package traces searches the state and the audit trail for what identifies a person besides their name, so that
// an export or an erasure of personal data is complete.
//
// The command that erases a person identifies each text by its hash, which is called a mark. The command has room for
// only View.MarkLimit marks of names, and as many marks of other words, so the search limits what it collects.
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
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/input/names"
)

// maxTraces bounds the hosts and the sign-ins of a person, which must fit into the one command that erases them.
const maxTraces = 64

// Search collects a person's former names, hosts, tokens and sign-ins. Set View, and then call Run.
type Search struct {
	View *fsm.View
	// Spellings are all spellings of the name, and of the former names that nobody else has.
	Spellings []string
	// FormerNames are the former names that Spellings includes.
	FormerNames []string
	// SkippedNames are the former names that the search leaves out. Usually an account has such a name today, so it may
	// be somebody else's. A name is also left out if the erase command has no room for it.
	SkippedNames []string
	// hostBalances has a number for each host that the person has used: the person's requests from that host, minus the
	// requests that other people have sent from it since the person's first one. For example, 3 requests by the person
	// and then 50 by others give -47, so the host doesn't count as theirs.
	hostBalances map[string]int
	// actors are the identities, such as sign-ins and certificates, under which the person has sent requests.
	actors []string
	// Belongings is optional, and limits the search to the data of one hosted customer.
	Belongings *fsmpb.Belongings
	// revokedLeases were revoked with a reason, which is free text and may name the person.
	revokedLeases []uint64
	// CustomerTracker is optional, and records at which customers the name occurs.
	CustomerTracker *trail.Eraser
	// LastSearchedSeq is the number of the last audit entry that was searched.
	LastSearchedSeq uint64
	scratch         []byte
}

// Run searches the state, and the audit files in dir up to the view's last entry. If keepGoing
// returns false, it stops with what it has found.
func (s *Search) Run(dir string, spellings []string, keepGoing func() bool) error {
	v := s.View
	s.Spellings = slices.Clone(spellings)
	s.hostBalances = map[string]int{}
	for _, name := range v.FormerNames(spellings) {
		s.addFormerName(name)
	}
	newestSeq, _, _ := v.Chain()
	for {
		spellingsBefore := len(s.Spellings)
		stopped := false
		err := auditdir.Walk(dir, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
			s.examineEntry(entry)
			s.LastSearchedSeq = entry.Seq
			stopped = !keepGoing()
			return !stopped && entry.Seq < newestSeq
		})
		if stopped {
			return err
		}
		s.LastSearchedSeq = newestSeq
		if err != nil || len(s.Spellings) == spellingsBefore {
			return err
		}
		// Earlier entries may have the new name, so search again. The next pass counts all requests anew.
		clear(s.hostBalances)
	}
}

// IsPerson reports whether a name is one of the person's current or former names.
func (s *Search) IsPerson(name string) bool {
	return slices.Contains(s.Spellings, plain.Lower(name))
}

// addFormerName includes a former name in the search, unless an account has it now or the command has no room for it.
func (s *Search) addFormerName(name string) {
	name = plain.Lower(name)
	switch {
	case s.IsPerson(name), slices.Contains(s.SkippedNames, name), base.IsErased(name):
		// The name is already known, or has been erased.
	case s.View.HasAccount(name) || !s.hasRoomFor(name):
		s.SkippedNames = append(s.SkippedNames, name)
	default:
		s.Spellings = append(s.Spellings, names.Spellings(name)...)
		s.FormerNames = append(s.FormerNames, name)
	}
}

// hasRoomFor reports whether one more name fits into the command that erases the person.
func (s *Search) hasRoomFor(name string) bool {
	const marksPerSpelling = 3 // the name itself, and the actors of a certificate and of a sign-in with that name
	spellingCount := len(s.Spellings) + len(names.Spellings(name))
	return marksPerSpelling*spellingCount <= s.View.MarkLimit()
}

// MayMention looks for the person's names and hosts in an entry's bytes, which is much faster than decoding it.
func (s *Search) MayMention(entry *trail.Write) bool {
	s.scratch = append(append(s.scratch[:0], entry.Body()...), entry.Outcome()...)
	for i, c := range s.scratch {
		if 'A' <= c && c <= 'Z' {
			s.scratch[i] = c + 'a' - 'A'
		}
	}
	contains := func(text string) bool { return bytes.Contains(s.scratch, []byte(text)) }
	for host := range s.hostBalances {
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
	if s.CustomerTracker != nil {
		// EraseRow leaves the entry unchanged. Only what the tracker records matters, so the erased copy is discarded.
		s.CustomerTracker.EraseRow(entry)
	}
	entry = entry.FilterForCustomer(s.Belongings)
	if entry == nil {
		return // no part of the entry belongs to the customer
	}
	certificate, certified := strings.CutPrefix(entry.Actor(), "cert-")
	decisions, _ := subject.Decisions(entry) // an entry that can't be read tells nothing
	for _, decision := range decisions {
		if s.IsPerson(decision.Outcome.ActorName) || certified && s.IsPerson(certificate) {
			s.actors = addTrace(s.actors, entry.Actor(), maxTraces)
		}
		if r := decision.Body.GetRevoke(); r.GetReason() != "" {
			s.revokedLeases = addTrace(s.revokedLeases, r.Lease, seats.MaxEndings)
		}
		for _, r := range subject.Renames(decision) {
			if s.IsPerson(r.NewName) {
				s.addFormerName(r.Name)
			}
		}
		if checkout := seats.AskOf(decision.Body, decision.Outcome); checkout.GetClient() != "" {
			s.countHostRequest(plain.Lower(checkout.Client), s.IsPerson(checkout.User))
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

// CompleteBelongings prepares an erasure that is limited to one customer. It adds the person's revoked leases, actors
// and notification deliveries to belongings, so that the erasure covers them too. It returns nil if belongings is nil.
func (s *Search) CompleteBelongings(belongings *fsmpb.Belongings) *fsmpb.Belongings {
	if belongings == nil {
		return nil
	}
	belongings.Leases = s.revokedLeases
	belongings.Actors = trail.WordMarks(s.actors)
	matcher := trail.EraserWithin(belongings, s.Spellings, s.TextsToErase())
	for _, record := range s.View.RecordsAbout(matcher) {
		if delivery, ok := record.(*fsmpb.DeliveryRecord); ok {
			belongings.Deliveries = append(belongings.Deliveries, delivery.Id)
		}
	}
	return belongings
}

func (s *Search) countHostRequest(host string, byPerson bool) {
	switch _, known := s.hostBalances[host]; {
	case byPerson && (known || len(s.hostBalances) < maxTraces):
		s.hostBalances[host]++
	case known:
		s.hostBalances[host]--
	}
}

// Hosts returns the person's hosts. It leaves out a host that others have used more, such as a terminal server.
func (s *Search) Hosts() (list []string) {
	for _, fullName := range slices.Sorted(maps.Keys(s.hostBalances)) {
		if s.hostBalances[fullName] < 0 {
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
	usedByOthers := map[string]bool{}
	for _, token := range s.View.TokensIncludingRevoked() {
		name := plain.Lower(token.Name)
		isNamedAfter := func(person string) bool {
			// Match whole words only: "ann" is in "ann_laptop", but not in "planning".
			return strings.Contains("-"+separators.Replace(name)+"-", "-"+separators.Replace(person)+"-")
		}
		namedAfterPerson := token.Scope.User == "" && slices.ContainsFunc(s.Spellings, isNamedAfter)
		if s.IsPerson(token.Scope.User) || namedAfterPerson {
			list = append(list, name)
		} else {
			usedByOthers[name] = true
		}
	}
	return slices.DeleteFunc(list, func(name string) bool { return usedByOthers[name] })
}

// TextsToErase returns the texts to erase everywhere. They include the names, as a group may be named after the person.
func (s *Search) TextsToErase() (list []string) {
	for _, text := range slices.Concat(s.Spellings, s.actors, s.Hosts(), s.TokenNames()) {
		list = addTrace(list, text, s.View.MarkLimit())
	}
	return list
}
