// Package traces searches the state and the audit trail for what identifies a person besides their name, so that
// an export or an erasure of personal data is complete.
//
// The command that erases a person identifies each text by its hash, which is called a mark. The command has room for
// only View.MarkLimit marks of names, and as many marks of other words, so the search limits what it collects.
package traces

import (
	"bytes"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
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
	// FormerNames are the former names, and the login or address for each name, that Spellings includes.
	FormerNames []string
	// SkippedNames are the former names that the search leaves out. Usually an account has such a name today, so it may
	// be somebody else's. A name is also left out if the erase command has no room for it.
	SkippedNames []string
	// OtherNames are the further logins and addresses in the person's accounts. Set IncludesOtherNames to search for
	// them too.
	OtherNames         []string
	IncludesOtherNames bool
	// SharesLogin is set if the name is a login that also stands for somebody at another login domain.
	SharesLogin bool
	// ruleNames are the names of the person's own reservations and limits that contain their login.
	ruleNames []string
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
	dir             string
	keepGoing       func() bool
}

// Run searches the state, and the audit files in dir up to the view's last entry. If keepGoing
// returns false, it stops with what it has found.
func (s *Search) Run(dir string, spellings []string, keepGoing func() bool) error {
	v := s.View
	s.Spellings = slices.Clone(spellings)
	s.hostBalances = map[string]int{}
	s.dir, s.keepGoing = dir, keepGoing
	for _, name := range spellings {
		s.addOtherSpelling(name)
	}
	s.OtherNames = v.OtherNames(s.Spellings)
	if s.IncludesOtherNames {
		s.Spellings = append(s.Spellings, s.OtherNames...)
	}
	for _, name := range v.FormerNames(s.Spellings) {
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
	// A named user knows its former names before the search gets to the rename's audit entry.
	for _, x := range s.View.RenamesFrom(s.View.Customer(), name) {
		if s.IsPerson(x.NewName) {
			s.skipIfReused(&fsmpb.PersonRenamed{User: name, NewName: x.NewName, Customer: x.Customer})
		}
	}

	switch {
	case s.IsPerson(name), slices.Contains(s.SkippedNames, name), base.IsErased(name):
		// The name is already known, or has been erased.
	case slices.ContainsFunc(s.View.DomainIn("").Spellings(name), s.View.HasAccount) || !s.hasRoomFor(name):
		s.SkippedNames = append(s.SkippedNames, name)
	default:
		s.Spellings = append(s.Spellings, names.Spellings(name)...)
		s.FormerNames = append(s.FormerNames, name)
		s.addOtherSpelling(name)
	}
}

// skipIfReused leaves out the old name of a renamed person, if a newcomer has rules or tokens under it. x may be nil.
func (s *Search) skipIfReused(x *fsmpb.PersonRenamed) {
	if x == nil || s.IsPerson(x.User) {
		return
	}
	v := s.View.ForCustomer(x.Customer)
	if len(fsm.LeftBehind(v.Listings(), v.CompanyOf(x.Customer), x.User, x.NewName)) > 0 {
		s.SkippedNames = addTrace(s.SkippedNames, x.User, maxTraces)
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
	s.scratch = appendInLowerCase(s.scratch[:0], entry)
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
			s.revokedLeases = addTrace(s.revokedLeases, r.Lease, leases.MaxEndings)
		}
		s.addRuleNames(decision)
		for _, r := range subject.Renames(decision) {
			if s.IsPerson(r.NewName) {
				s.skipIfReused(decision.Outcome.GetRenamed())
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
	usedByOthers := map[string]bool{}
	for _, token := range s.View.TokensIncludingRevoked() {
		name := plain.Lower(token.Name)
		isNamedAfter := func(user string) bool { return hasWord(name, user) }
		namedAfterPerson := token.Scope.User == "" && slices.ContainsFunc(s.Spellings, isNamedAfter)
		if s.IsPerson(token.Scope.User) || namedAfterPerson {
			list = append(list, name)
		} else {
			usedByOthers[name] = true
		}
	}
	return slices.DeleteFunc(list, func(name string) bool { return usedByOthers[name] })
}

var separators = strings.NewReplacer("_", "-", ".", "-")

// hasWord matches whole words only: "ann" is in "ann_laptop", but not in "planning".
func hasWord(name, word string) bool {
	return strings.Contains("-"+separators.Replace(plain.Lower(name))+"-", "-"+separators.Replace(word)+"-")
}

// TextsToErase returns the texts to erase everywhere. They include the names, as a group may be named after the person.
func (s *Search) TextsToErase() (list []string) {
	for _, text := range slices.Concat(s.Spellings, s.actors, s.Hosts(), s.TokenNames()) {
		list = addTrace(list, text, s.View.MarkLimit())
	}
	return list
}

// addOtherSpelling adds the address for a login, or the login for an address (rule R4). An erasure reaches a name in
// all pools, so it skips a login that is also used under another login domain, or under none.
func (s *Search) addOtherSpelling(name string) {
	if name != names.Key(name) {
		return
	}
	company := s.View.DomainIn("")
	domains := s.domainsOfLogin(person.Login(name))
	isLogin := !person.IsAddress(name)
	if isLogin && company != "" {
		domains = addTrace(domains, company, math.MaxInt)
	}
	s.SharesLogin = s.SharesLogin || isLogin && len(domains) > 1

	for _, domain := range domains {
		isCertain := len(domains) == 1 || isLogin && domain == company
		for _, other := range slices.DeleteFunc(domain.Spellings(name), s.IsPerson) {
			if isCertain && s.hasRoomFor(other) {
				s.Spellings = append(s.Spellings, names.Spellings(other)...)
				s.FormerNames = append(s.FormerNames, other)
			} else {
				s.SkippedNames = append(s.SkippedNames, other)
			}
		}
	}
}

// domainsOfLogin returns the login domains under which a login is or was used. In doubt, it returns all of them.
func (s *Search) domainsOfLogin(login string) []person.Domain {
	v := s.View
	company := v.DomainIn("")
	all := addTrace(v.PoolDomains(), company, math.MaxInt)
	if len(all) == 1 && (company == "" || v.Customer() != "" || !v.HostsCustomers()) {
		return all
	}

	used := s.domainsInState(login)
	probe := &Search{Spellings: names.Spellings(login), Belongings: s.Belongings}
	complete := true
	err := auditdir.Walk(s.dir, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
		for _, ref := range probe.usesIn(entry) {
			used[v.DomainIn(ref.Pool)] = true
		}
		complete = s.keepGoing()
		return complete
	})
	switch {
	case err != nil || !complete:
		return slices.AppendSeq(all, maps.Keys(used))
	case len(used) > 0:
		return slices.Sorted(maps.Keys(used))
	case company == "":
		return v.PoolDomains()
	}
	return []person.Domain{company}
}

// usesIn returns the person's seats, accounts and sign-ins in an entry. A block, even a scheduled one, is no use.
func (s *Search) usesIn(entry *trail.Write) []subject.Reference {
	if !s.MayMention(entry) || slices.Contains([]string{"block_person", "expire"}, entry.KindName()) {
		return nil
	}
	own := entry.FilterForCustomer(s.Belongings)
	if own == nil {
		return nil
	}
	refs, _ := subject.References(own) // an entry that can't be read tells nothing
	return slices.DeleteFunc(refs, func(ref subject.Reference) bool { return !s.IsPerson(ref.User) })
}

func (s *Search) domainsInState(login string) map[person.Domain]bool {
	v := s.View
	used := map[person.Domain]bool{}
	matcher := trail.EraserWithin(s.Belongings, names.Spellings(login), nil)
	matcher.OnMatch = func(at *trail.Location) {
		if v.IsHosted(at.Customer) {
			used[v.LoginDomainOf(at.Customer)] = true
		}
	}
	for _, record := range v.RecordsAbout(matcher) {
		pool := ""
		switch x := record.(type) {
		case *fsmpb.BlockRecord, *fsmpb.RenameRecord:
			continue
		case *fsmpb.GroupRecord:
			if domains := v.PoolDomains(); len(domains) == 1 { // only pools use groups
				used[domains[0]] = true
				continue
			}
		case *fsmpb.Pool:
			pool = x.Name
		case *fsmpb.TicketRecord:
			pool = x.Ask.GetPool()
		case interface{ GetPool() string }:
			pool = x.GetPool()
		}
		used[v.DomainIn(pool)] = true
	}
	return used
}

// addRuleNames collects the rules in an audit entry that are named after the person, as `from-flexnet` names them.
func (s *Search) addRuleNames(d subject.Decision) {
	s.examineRules(d.Outcome.GetBefore().GetPool().GetPool())
	s.examineRules(d.Outcome.GetPool().GetPool().GetPool())
	s.examineRules(d.Body.GetPutPool().GetPool())
	for _, put := range d.Body.GetPutPools().GetPools() {
		s.examineRules(put.Pool)
	}
	for _, x := range d.Outcome.GetRestored().GetObjects() {
		s.examineRules(x.Before.GetPool().GetPool())
		s.examineRules(x.After.GetPool().GetPool())
	}
	if lease := d.Outcome.GetLease().GetLease(); s.IsPerson(lease.GetUser()) {
		s.addRuleName(lease.Reservation)
	}
}

func (s *Search) addRuleName(name string) {
	if slices.ContainsFunc(s.Spellings, func(user string) bool { return hasWord(name, person.Login(user)) }) {
		s.ruleNames = addTrace(s.ruleNames, name, s.View.MarkLimit())
	}
}

// examineRules collects the names of a pool's rules for the person alone, and returns those of the other rules. An
// earlier release may have erased the user, but not the rule's name.
func (s *Search) examineRules(p *fsmpb.Pool) (others []string) {
	isOther := func(user string) bool { return !s.IsPerson(user) && !base.IsErased(user) }
	examine := func(name string, who groups.Who) {
		if who.Len() == 0 || who.Len() > len(who.Users) || slices.ContainsFunc(who.Users, isOther) {
			others = append(others, name)
		} else {
			s.addRuleName(name)
		}
	}
	for _, limit := range p.GetLimits() {
		examine(limit.Name, groups.WhoOf(limit))
	}
	for _, product := range p.GetProducts() {
		for _, reservation := range product.Reservations {
			examine(reservation.Name, groups.WhoOf(reservation))
		}
	}
	return others
}

// RuleNames returns the present and former reservations and limits that are named after the person. It leaves out a
// name that a rule for somebody else has.
func (s *Search) RuleNames() []string {
	var others []string
	for _, p := range s.View.PoolDefinitions() {
		others = append(others, s.examineRules(p.Pool)...)
	}
	for _, name := range s.Spellings {
		if name == names.Key(name) {
			s.addRuleName(name) // reports can have a reservation whose definition has left the audit trail
		}
	}
	return slices.DeleteFunc(slices.Clone(s.ruleNames), func(name string) bool { return slices.Contains(others, name) })
}
