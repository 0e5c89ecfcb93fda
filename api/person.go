package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// This part erases a person's name from the state and the audit trail, together with the traces that would identify
// them. The node first searches for the traces, and then sends one command. That command has only hashes of the texts,
// called marks. For a request to forget ann:
//
//	found                                    held in                     erased
//	the ways to write ann                    spellings                   yes, by cmd.Marks
//	ann's address at the login domain        search.FormerNames          yes, by cmd.Marks
//	a former login, asmith                   search.FormerNames          yes, by cmd.Marks
//	the host ann-pc, and Ann's tokens        search.Hosts, TokenNames    yes, by cmd.Words
//	the limit cad-ann                        search.RuleNames            yes, by cmd.RuleNames
//	a former login that is in use again      search.SkippedNames         no, only reported
//	the e-mail address in Ann's account      v.OtherNames                no, only reported
//
// search.Spellings covers the first three rows.
//
// Each hosted customer may have a different ann. If c.customer is set, the erasure is limited to that customer's
// pools, instances and other objects, called their belongings.

// forgetPerson erases a person's data from the whole cluster, or from the data of one customer (rule R4).
func (s *service) forgetPerson(c *call) (any, error) {
	name := c.form.Text("name", request.CheckPerson)
	everywhere := c.query.Bool("everywhere")
	if err := cmp.Or(c.form.Finish(), c.query.Err()); err != nil {
		return nil, err
	}
	v, err := s.leaderView(c)
	if err != nil {
		return nil, err
	}
	v = v.ForCustomer(c.customer)
	spellings := names.Spellings(name)
	out := apiv1.PersonForgotten{
		Backups:    []apiv1.TakenBackup{},
		OtherNames: v.OtherNames(spellings),
		Customer:   c.customer,
	}
	out.ErasedCustomer = erasedCustomer(v, c.customer)
	if out.ErasedCustomer != "" {
		// Nothing is left, and a command would put the name into the audit trail again. The caller may wait for the
		// erasure with this index, which has either finished or is still running.
		c.setLogPosition(cmp.Or(v.LastErasureIndex(), v.Index()), v.Term())
		c.setWriteHeaders()
		noteBackups(c, v, newestAuditSeq(v)+1, &out)
		return out, nil
	}
	// If this request is a retry, reuse the command of the first attempt. A new search would build a different command,
	// because the first attempt has already erased the traces. The response then doesn't list them.
	cmd := v.EarlierForgetCommand(c.actor, c.requestID)
	if !erasesSamePerson(cmd, c.customer, spellings) {
		if cmd, err = s.buildErasure(c, v, spellings, everywhere, &out); err != nil {
			return nil, err
		}
		if err := s.addBuyer(c, v, name, cmd, &out); err != nil {
			return nil, err
		}
	}
	outcome, err := s.submit(c, cmd)
	if err != nil {
		return nil, err
	}
	out.Records = outcome.GetForgotten().GetRecords()
	out.ErasedCustomer = cmd.Buyer.GetCustomer()
	out.Tokens = convert.TokenNames(v, outcome.GetForgotten().GetTokens())
	noteBackups(c, s.viewAfter(c, outcome), outcome.GetForgotten().GetRow(), &out)
	return out, nil
}

// noteBackups lists the backups from before an audit entry, which may still have the name, if the caller may read.
func noteBackups(c *call, v *fsm.View, before uint64, out *apiv1.PersonForgotten) {
	out.BackupsWithheld = !hasRight(c.principal, roles.MayRead)
	if out.BackupsWithheld {
		return
	}
	for _, backup := range v.BackupsBefore(before) {
		taken := apiv1.TakenBackup{Time: convert.Time(backup.WallMs), Actor: backup.Actor, Node: backup.Node}
		out.Backups = append(out.Backups, taken)
	}
}

// erasesSamePerson reports whether an earlier command, which may be nil, is about the same customer and person.
func erasesSamePerson(earlier *fsmpb.ForgetPerson, customer string, spellings []string) bool {
	if earlier == nil || earlier.Within.GetCustomer() != customer {
		return false
	}
	// The command may have further marks, for the person's former names.
	marks := trail.NameMarks(spellings)
	return len(earlier.Marks) >= len(marks) && slices.EqualFunc(marks, earlier.Marks[:len(marks)], bytes.Equal)
}

// searchPerson finds a person's traces. The search may run out of time, and the response then says how far it got. What
// it needs to know about the owners of pools and instances depends on its scope:
//
//	scope                             the owners
//	one customer                      decide what is erased, so they must be read in full
//	a cluster with hosted customers   only serve to fill companiesWithName
//	any other cluster                 are not needed
func (s *service) searchPerson(
	c *call, v *fsm.View, spellings []string, companiesWithName map[string]bool,
) (*traces.Search, error) {
	dir, err := s.Node.History(c.ctx, v)
	if err != nil {
		return nil, err
	}
	deadline, _ := c.ctx.Deadline()
	// Leave a quarter of the remaining time for the command that erases the traces.
	searchTime := min(request.MaxWait, time.Until(deadline)*3/4)
	searchCtx, cancel := context.WithTimeout(c.ctx, searchTime)
	defer cancel()
	search := &traces.Search{View: v}
	owners := &ownerHistory{Owners: fsm.NewOwners()}
	yield := s.Node.Pacer().Job(searchCtx)
	if c.customer != "" {
		// With an incomplete list, the erasure would miss entries. So this read gets the request's full time (c.ctx).
		if err := s.readOwnerHistory(c, v, owners, s.Node.Pacer().Job(c.ctx)); err != nil {
			return nil, err
		}
		search.Belongings = owners.Belongings(c.customer)
	} else if v.HostsCustomers() || v.HostsSeveralCustomers() {
		// Ignore an error: the state knows most owners, and the name must be erased anyway.
		_ = s.readOwnerHistory(c, v, owners, yield)
		// The eraser is used only as a matcher, which notes the company of each record with the name. RecordsAbout
		// shows it the state, and search.Run the audit trail.
		search.CustomerTracker = owners.TrackingEraser(spellings, companiesWithName)
		v.RecordsAbout(search.CustomerTracker)
	}
	keepGoing := func() bool { return yield() == nil && searchCtx.Err() == nil }
	if err := search.Run(dir, spellings, keepGoing); err != nil || search.Belongings == nil {
		return search, err
	}
	// The customer may have acquired a pool or an instance during the search. This read continues where the first one
	// stopped, so it is short and needs no pauses.
	err = s.readOwnerHistory(c, s.latestView(c), owners, c.ctx.Err)
	search.Belongings = search.CompleteBelongings(owners.Belongings(c.customer))
	return search, err
}

// buildErasure searches for a person's traces, notes them in the response, and returns the command that erases them.
// Unless everywhere is set, it refuses a name that may be several people's.
func (s *service) buildErasure(
	c *call, v *fsm.View, spellings []string, everywhere bool, out *apiv1.PersonForgotten,
) (*fsmpb.ForgetPerson, error) {
	if err := c.extendWriteDeadline(request.MaxWait + s.RequestTimeout); err != nil {
		return nil, err
	}
	// A customer may run only one search at a time, because their quota of erasures doesn't limit dry runs.
	customer := c.principal.Scope.Customer
	if _, busy := s.personSearches.LoadOrStore(customer, true); busy && customer != "" {
		return nil, problems.Newf(apiv1.CodeOverloaded,
			"This node is already searching for the data of one of your users.").
			WithNext("Try again when that search has finished, which takes at most a minute.")
	}
	defer s.personSearches.Delete(customer)
	companiesWithName := map[string]bool{}
	search, err := s.searchPerson(c, v, spellings, companiesWithName)
	if err != nil {
		return nil, err
	}
	if !everywhere {
		if err := s.checkErasedName(v, search, slices.Collect(maps.Keys(companiesWithName))); err != nil {
			return nil, err
		}
	}
	delete(companiesWithName, "") // the cluster's owner
	if len(companiesWithName) > 1 {
		out.Customers = slices.Sorted(maps.Keys(companiesWithName))
	}
	cmd := &fsmpb.ForgetPerson{
		Marks:     trail.NameMarks(search.Spellings),
		Within:    search.Belongings,
		Logins:    loginsOfMarks(search.Spellings),
		Words:     trail.WordMarks(search.TextsToErase()),
		RuleNames: convert.List(search.RuleNames(), trail.RuleMark),
	}
	if v.HasRule(rules.ErasedHostsStayApart) {
		cmd.HostSalt = []byte(rand.Text())
	}
	if !v.HasRule(rules.ErasuresRevokeTokens) {
		if named := v.TokensNamedAfter(cmd); len(named) > 0 {
			return nil, notFinalised("erasing a person whose name an administrator's or auditor's token has",
				"first revoke these tokens with `licet token revoke`: "+
					humanize.AbbreviateList(convert.TokenNames(v, named)))
		}
	}
	describeErasedTraces(v, search, spellings, out)
	return cmd, s.keepExcluded(c, v, search.Spellings, cmd, out)
}

// loginsOfMarks returns the ForgetPerson.Logins for the marks of some spellings.
func loginsOfMarks(spellings []string) (numbers []uint32) {
	var logins []string
	for _, name := range spellings {
		login := person.Login(names.Key(name))
		if !slices.Contains(logins, login) {
			logins = append(logins, login)
		}
		for range trail.NameMarks([]string{name}) {
			numbers = append(numbers, uint32(slices.Index(logins, login))) //nolint:gosec // G115: at most 256
		}
	}
	return numbers
}

// describeErasedTraces says in the response what is erased besides the requested name, and what remains.
func describeErasedTraces(v *fsm.View, search *traces.Search, spellings []string, out *apiv1.PersonForgotten) {
	if search.LastSearchedSeq < newestAuditSeq(v) {
		out.UnsearchedFrom = search.LastSearchedSeq + 1
	}
	out.AlsoErased = convert.SortedSet(
		slices.Concat(search.FormerNames, search.Hosts(), search.TokenNames(), search.RuleNames()))
	out.AlsoErased = slices.DeleteFunc(out.AlsoErased, func(x string) bool { return slices.Contains(spellings, x) })
	noteKeptHosts(v, search.Hosts(), out)
	out.Warnings = warnings.AfterErasure(v, search.Spellings)
	// OtherNames may be the person's too, but are not erased. An example is a former name that is in use again.
	otherNames := convert.SortedSet(slices.Concat(search.OtherNames, search.SkippedNames))
	out.OtherNames = slices.DeleteFunc(otherNames, search.IsPerson)
}

// noteKeptHosts finds the person's hosts that are listed in a pool or a group. An erasure doesn't change those lists,
// so such a host moves from out.AlsoErased to out.KeptMachines.
func noteKeptHosts(v *fsm.View, hosts []string, out *apiv1.PersonForgotten) {
	v.VisitListedMachines(hosts, func(entry, kind, name string) {
		out.KeptMachines = append(out.KeptMachines, apiv1.KeptMachine{Machine: entry, Kind: kind, Name: name})
		// The host "pc1" matches the entries "pc1", "pc1*" and "pc1.example.com".
		isKept := func(host string) bool {
			return host == strings.TrimSuffix(entry, "*") || strings.HasPrefix(entry, host+".")
		}
		out.AlsoErased = slices.DeleteFunc(out.AlsoErased, isKept)
	})
}

// ownerHistory collects from the audit trail which customer owned each present or deleted pool and instance (rule R4).
type ownerHistory struct {
	*fsm.Owners
	lastSeq uint64 // the last entry that was looked at
}

// readOwnerHistory brings history up to a view's last audit entry, and calls yield after each block of entries. It
// must not stop early: with an incomplete history, an erasure would miss the person's name in the entries of a removed
// instance. To be fast enough, it reads only the blocks that have relevant entries.
func (s *service) readOwnerHistory(c *call, v *fsm.View, history *ownerHistory, yield func() error) error {
	history.SetView(v)
	kinds := history.Kinds()
	searches := convert.List(kinds, func(kind string) *auditindex.Search { return s.Node.TrailIndex().Search(kind) })
	defer func() {
		for _, search := range searches {
			search.Close()
		}
	}()
	newestSeq := newestAuditSeq(v)
	for history.lastSeq < newestSeq {
		// Skip the next range of entries if the index shows that it has none of the relevant kinds.
		rangeEnd := newestSeq
		canSkip := true
		for _, search := range searches {
			part := search.Part(history.lastSeq + 1)
			rangeEnd = min(rangeEnd, part.To)
			canSkip = canSkip && part.CanSkip
		}
		if canSkip {
			history.lastSeq = rangeEnd
			continue
		}
		entries, err := s.Node.Trail(c.ctx, v, history.lastSeq, auditindex.BlockEntries)
		if err := cmp.Or(err, yield()); err != nil {
			return err
		}
		history.lastSeq = newestSeq // ends the loop if there are no more entries
		for _, entry := range entries {
			history.lastSeq = entry.Seq
			if slices.Contains(kinds, entry.KindName()) {
				history.AddRow(entry)
			}
		}
	}
	history.Finish()
	return nil
}
