package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
)

// Forgetting a person erases their name from the state and the audit trail (rule R4). The ForgetPerson command must not
// contain the name itself, so it has these fields:
//
//   - Marks: hashes of the spellings of the name.
//   - Logins: which of the marks belong to the same login, if the person has had several.
//   - Words: hashes of the names of the person's machines and tokens, which are erased from free text.
//   - RuleNames: hashes of the names of the reservations and limits that are named after the person.
//   - HostSalt: gives each of the person's hosts its own placeholder, because reports count them as several people.
//   - Within: if set, it limits the erasure to one hosted customer.
//   - Buyer: if set, the person is a removed customer, who is erased as a whole.
//
// ForgottenTable keeps a record of each such command, under the number of the command's row in the audit trail.

const (
	// maxForgotten limits the records of people who were forgotten at an operator's request.
	maxForgotten = 100_000
	// maxMarks is the maximum length of each list of marks in one ForgetPerson.
	maxMarks = 256
	// formerMaxMarks is the bound before rules.ForgettingErasesWords.
	formerMaxMarks = 64
)

// forgetPerson erases a name from the state at once, and starts erasing it from the audit trail (rule R4).
func (s *State) forgetPerson(cmd *fsmpb.ForgetPerson) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkMarks(cmd, s.MarkLimit()); err != nil {
		return nil, refusals.BadInput(err)
	}
	person := s.forgottenBy(cmd)
	if s.Command.GetCustomer() != "" {
		// AskedMs marks the record as requested by the customer, so that it counts against their quota.
		person.AskedMs = s.Now.WallMs
	}
	buyer, buyerRefusal := s.buyerToErase(cmd.Buyer)
	if refusal := cmp.Or(buyerRefusal, s.forgetRefusal(person)); refusal != nil {
		return nil, refusal
	}
	pass := &erasurePass{State: s, eraser: trail.NewEraser(person), onlyCustomer: cmd.Within.GetCustomer()}
	// Don't end a seat that is in use: it could then be issued twice.
	if leases, tickets := pass.countSeats(); leases+tickets > 0 {
		return nil, refusals.New(refusals.PersonHasSeats, "leases", leases, "tickets", tickets)
	}
	before := s.View()
	if s.HasRule(rules.BlocksInheritExclusions) {
		pass.keepExclusions()
	}
	pass.run()
	if pass.refusal != nil { // the person has the last operator token
		s.copyFrom(&before.tables)
		return nil, pass.refusal
	}
	s.pools().ClearStoredStatuses()
	person.Buyer = cmd.Buyer // only now, because it is for the audit trail
	s.storeForgottenPerson(person)
	s.base().RunErasureAfterRow(0)
	records := uint64(len(pass.matchedRecords))
	result := &fsmpb.PersonForgotten{
		Records: records, Row: person.Row, Customer: pass.onlyCustomer, Tokens: pass.revoked,
	}
	if buyer != nil {
		s.eraseCustomer(buyer)
		result.Customer = cmd.Buyer.Customer
	}
	return &fsmpb.Outcome_Forgotten{Forgotten: result}, nil
}

// forgottenBy returns the record that a command leaves, if it is the next one.
func (t *tables) forgottenBy(cmd *fsmpb.ForgetPerson) *trail.Forgotten {
	return &trail.Forgotten{ForgottenRecord: &fsmpb.ForgottenRecord{
		Row:       t.Counters.LastAuditRow + 1, // the audit row that this command will get
		Marks:     cmd.Marks,
		Words:     cmd.Words,
		Within:    cmd.Within,
		RuleNames: cmd.RuleNames,
		Logins:    cmd.Logins,
		HostSalt:  cmd.HostSalt,
	}}
}

// TokensNamedAfter returns the tokens that an erasure revokes only under rules.ErasuresRevokeTokens.
func (v *View) TokensNamedAfter(cmd *fsmpb.ForgetPerson) (ids []uint64) {
	eraser := trail.NewEraser(v.forgottenBy(cmd))
	for _, token := range v.TokenTable.Values() {
		record := store.Clone(token.Proto())
		if eraser.EraseMessage(record, v.locationOfToken(token)) &&
			isNamedAfterPerson(token, tokens.TokenFromProto(record)) {
			ids = append(ids, token.ID)
		}
	}
	return ids
}

// keepExclusions gives the people's blocks the reach of the exclusions that the pass is about to erase. Without a login
// domain, a block reaches only its own name, whereas an exclusion also keeps out the name's login or addresses.
func (f *erasurePass) keepExclusions() {
	forgottenAt := func(location *trail.Location, users []string) []string {
		f.location = location
		return slices.Collect(lists.Where(slices.Values(users), f.isForgotten))
	}
	inGroup := map[*groups.Group][]string{} // saves searching a group for each pool
	for _, p := range f.affectedPools() {
		excluded := pools.Excluded(p.Pool)
		users := forgottenAt(f.resolveLocation(trail.Location{Contract: p.Contract}), excluded.Users)
		for _, name := range excluded.Groups {
			g := f.GroupIn(p, name)
			if _, searched := inGroup[g]; g != nil && !searched {
				inGroup[g] = forgottenAt(&trail.Location{Customer: g.Customer}, g.Who().Users)
			}
			users = append(users, inGroup[g]...)
		}
		for _, user := range users {
			f.accounts().KeepExcluded(p.Pool, user)
		}
	}
}

// checkMarks checks the number and the size of a command's marks and words.
func checkMarks(cmd *fsmpb.ForgetPerson, limit int) error {
	const size = len(trail.Mark{})
	wrongSize := func(mark []byte) bool { return len(mark) != size }
	longest := max(len(cmd.Marks), len(cmd.Words), len(cmd.RuleNames), len(cmd.HostSalt))
	wrongCount := len(cmd.Marks) == 0 || longest > limit
	if wrongCount || slices.ContainsFunc(slices.Concat(cmd.Marks, cmd.Words, cmd.RuleNames), wrongSize) {
		return fmt.Errorf("marks: the list must have 1 to %d entries of %d bytes each", limit, size)
	}
	return plain.ErrorIf(len(cmd.Logins) != 0 && len(cmd.Logins) != len(cmd.Marks), "logins: each mark needs one")
}

// forgetRefusal checks that the customer of a new record exists, and is within their quota of forgotten names.
func (s *State) forgetRefusal(person *trail.Forgotten) *fsmpb.Refusal {
	if person.Within == nil {
		return nil
	}
	customer := person.Within.Customer
	if customer == "" || len(s.CustomerContracts(customer)) == 0 {
		return refusals.BadInput(fmt.Errorf("customer: no contract has the customer %.80q", customer))
	}
	used := 0
	for row, record := range s.ForgottenTable.Scan {
		askedMs := s.Meta.ClockSetbacks.CorrectedMs(row, record.AskedMs) // the clock may have been set back since
		if record.RequestedBy() == customer && s.Now.WallMs-askedMs < trail.ErasureWindowMs {
			used += record.QuotaWeight()
		}
	}
	needed := used + person.QuotaWeight()
	return s.contracts().CustomerQuotaRefusal("names forgotten in five weeks", used, needed, trail.MaxCustomerErasures)
}

// storeForgottenPerson stores the record of a forgotten person. Each customer has a limit on such records, and the
// operators share another. Above the limit, the requester's oldest records are deleted.
func (s *State) storeForgottenPerson(person *trail.Forgotten) {
	s.SetRow(&s.ForgottenTable, person.Row, person)
	room := maxForgotten
	if person.RequestedBy() != "" {
		room = trail.MaxCustomerRecords
	} else if s.ForgottenTable.Len() <= maxForgotten {
		return // even the whole table is within the operators' limit
	}
	// Keep the requester's records from the newest backwards, until there is no room left.
	for _, record := range slices.Backward(s.ForgottenTable.Values()) {
		if record.RequestedBy() != person.RequestedBy() {
			continue
		}
		room -= record.QuotaWeight()
		if room < 0 {
			s.DeleteRow(&s.ForgottenTable, record.Row)
		}
	}
}

// MarkLimit returns how many marks, and how many words, one ForgetPerson may have.
func (t *tables) MarkLimit() int {
	if !t.HasRule(rules.ForgettingErasesWords) {
		return formerMaxMarks
	}
	return maxMarks
}

// EarlierForgetCommand returns the ForgetPerson that an earlier request with this id sent, or nil. A retry must send
// the same marks (rule E1), but can't compute them again, because the person's records have been erased.
func (v *View) EarlierForgetCommand(actor, requestID string) *fsmpb.ForgetPerson {
	// An unknown request id gives row 0, which has no record.
	row, _ := v.RequestIndex.Get(trail.RequestKey(actor, requestID))
	if x, ok := v.ForgottenTable.Get(row); ok {
		return &fsmpb.ForgetPerson{
			Marks: x.Marks, Logins: x.Logins, Words: x.Words, Within: x.Within, RuleNames: x.RuleNames, Buyer: x.Buyer,
			HostSalt: x.HostSalt,
		}
	}
	return nil
}

// An erasure removes two things from the state: history that is past the retention period, and the names of people whom
// licet was asked to forget (rules R3, R4). The leader's Expire commands do the work in batches. When the erasure has
// finished, each node erases the same data from its disk.

// erasureBatch is the number of audit rows that one command examines.
const erasureBatch = 1000

// nextErasureMs returns when the next daily erasure is due: at the first midnight (UTC) after the last one. ok is false
// if history is kept for ever.
func (t *tables) nextErasureMs() (ms int64, ok bool) {
	lastDay := t.Meta.Erasure.GetWallMs() / base.DayMs
	return (lastDay + 1) * base.DayMs, t.Meta.Settings.RetentionDays != base.ForEver
}

// RetainedFromMs returns the wall time before which history is deleted.
func (t *tables) RetainedFromMs() int64 {
	if t.Meta.Settings.RetentionDays == base.ForEver {
		return 0
	}
	days := int64(t.Meta.Settings.RetentionDays) //nolint:gosec // G115: the setting's bounds have been checked
	return t.Now.WallMs - days*base.DayMs
}

// LastErasureIndex returns the log index at which the last erasure finished, or 0 if there was none or one is running.
func (v *View) LastErasureIndex() uint64 {
	if v.Meta.Erasure.GetRunning() {
		return 0
	}
	return v.Meta.Erasure.GetIndex()
}

// continueErasure does the next batch of an erasure that is running or due. It first drops old audit
// rows, then erases names from the remaining ones, and finally drops other old records.
func (s *State) continueErasure() {
	dueMs, historyExpires := s.nextErasureMs()
	isDue := historyExpires && dueMs <= s.Now.WallMs
	if !isDue && !s.Meta.Erasure.GetRunning() {
		return
	}
	lastSearchedRow := s.Meta.Erasure.GetSearched()
	workRemains := s.dropOldAuditRows()
	if !workRemains {
		lastSearchedRow, workRemains = s.eraseNamesAfterRow(lastSearchedRow)
	}
	if workRemains {
		s.base().RunErasureAfterRow(lastSearchedRow) // the next Expire command continues from here
		return
	}
	s.dropOldRecords()
	s.base().SetErasure(&fsmpb.Erasure{Searched: lastSearchedRow, Index: s.LastIndex, WallMs: s.Now.WallMs})
}

// eraseNamesAfterRow erases the names of forgotten people from the next batch of audit rows. It returns the last row
// that has been searched, and whether more rows must be searched.
func (s *State) eraseNamesAfterRow(after uint64) (lastSearched uint64, more bool) {
	rows := store.RowsAfter(s.WriteTable, after, erasureBatch)
	if len(rows) == 0 {
		return after, false
	}
	eraser := s.Eraser(rows[0].Seq) // for the people who were forgotten since that row
	for _, row := range rows {
		s.replaceAuditRow(row, eraser.EraseRow(row))
	}
	lastSearched = rows[len(rows)-1].Seq
	return lastSearched, lastSearched < eraser.LastForgettingRow
}

// dropOldAuditRows drops a batch of audit rows past the retention period, and reports whether more may be left.
func (s *State) dropOldAuditRows() (more bool) {
	for range erasureBatch {
		_, oldest, ok := s.WriteTable.Rows.Min()
		if !ok || s.CorrectedWallMs(oldest) >= s.RetainedFromMs() {
			return false
		}
		s.trail().DropWrite(oldest)
	}
	return true
}

// replaceAuditRow replaces an audit row with its erased copy. The state's checksum needs no update, because the copy
// keeps the original's value in the audit trail's hash chain.
func (s *State) replaceAuditRow(old, next *trail.Write) {
	if old == next {
		return // the row has no name to erase
	}
	s.SetHashedRow(&s.WriteTable, next.Seq, next)
	s.WriteBytes += next.MemoryBytes() - old.MemoryBytes()
	// RequestIndex finds the row that answers a retried request. The erased copy may no longer be able to answer.
	if seq, ok := s.RequestIndex.Get(old.Key); ok && seq == old.Seq && !next.CanAnswerRetry() {
		s.DeleteEntry(&s.RequestIndex, old.Key)
	}
}

// dropOldRecords applies the retention period to denials, notices, revoked tokens, closed requests and
// backups. These tables are bounded, so it scans them whole.
func (s *State) dropOldRecords() {
	cutoffMs := s.RetainedFromMs()
	s.usage().DropDenials(func(d *usage.Denial) bool { return d.LastMs < cutoffMs })
	for _, x := range s.NoticeTable.Values() {
		if x.WallMs < cutoffMs {
			s.notices().DropNotice(x.ID)
		}
	}
	for _, x := range s.RevokedTokenTable.Values() {
		if x.RevokedMs < cutoffMs {
			s.tokens().ForgetRevokedToken(x.ID)
		}
	}
	for _, x := range s.RequestTable.Values() {
		if x.State != accounts.RequestOpen && x.ClosedMs < cutoffMs {
			s.accounts().DropLicenseRequest(x)
		}
	}
	for _, x := range s.BackupTable.Values() {
		// The backup may still exist, so keep the record and erase only the actor.
		if x.WallMs < cutoffMs && x.Actor != base.ErasedName {
			r := &fsmpb.BackupRecord{Row: x.Row, WallMs: x.WallMs, Actor: base.ErasedName, Node: x.Node}
			s.SetRow(&s.BackupTable, x.Row, &trail.TakenBackup{BackupRecord: r})
		}
	}
}

// RecordsAbout returns copies of the records that name the person whom an Eraser matches. It erases the person from a
// throwaway copy of the state, and so finds exactly the records that a real erasure would change.
func (v *View) RecordsAbout(person *trail.Eraser) []proto.Message {
	pass := &erasurePass{State: v.Fork(), eraser: person, onlyCustomer: v.OnlyCustomer}
	pass.endSeats()
	pass.run()
	return pass.matchedRecords
}

// OtherNames returns the person's other logins and e-mail addresses from their accounts, sorted. It
// skips an address that several accounts of an instance share.
func (v *View) OtherNames(spellings []string) (others []string) {
	for _, i := range v.ListedInstances() {
		for _, name := range spellings {
			byName := v.AccountTable.Row(accounts.AccountKey(i.Serial, name))
			account := cmp.Or(byName, v.OnlyAccountWithEmail(i.Serial, name))
			if account == nil {
				continue
			}
			others = append(others, plain.Lower(account.Name))
			for _, email := range account.Profile.GetEmails() {
				if v.OnlyAccountWithEmail(i.Serial, email.Value) == account {
					others = append(others, plain.Lower(email.Value))
				}
			}
		}
	}
	alreadyKnown := func(name string) bool { return slices.Contains(spellings, name) }
	return slices.DeleteFunc(lists.SortedSet(others), alreadyKnown)
}

// FormerNames returns the first name and the last few names that the person's accounts had, sorted and in lower case.
func (v *View) FormerNames(spellings []string) (former []string) {
	for _, i := range v.ListedInstances() {
		for _, name := range spellings {
			a, ok := v.AccountTable.Get(accounts.AccountKey(i.Serial, name))
			if !ok {
				continue
			}
			// An account's id survives a renaming, and has the original name encoded in it.
			if original := base.NameInDirectoryID(a.FixedDirectoryID); original != "" {
				former = append(former, plain.Lower(original))
			}
			former = append(former, a.FormerNames...)
		}
	}
	isCurrent := func(name string) bool { return slices.Contains(spellings, name) }
	return slices.DeleteFunc(lists.SortedSet(former), isCurrent)
}

// HasAccount reports whether any instance of the view has an account of that name.
func (v *View) HasAccount(name string) bool {
	return slices.ContainsFunc(v.ListedInstances(), func(i *accounts.Instance) bool {
		_, ok := v.AccountTable.Get(accounts.AccountKey(i.Serial, name))
		return ok
	})
}

// TokensIncludingRevoked returns the view's tokens in force and the revoked ones that the state still knows.
func (v *View) TokensIncludingRevoked() []*tokens.Token {
	all := slices.Concat(v.TokenTable.Values(), v.RevokedTokenTable.Values())
	return slices.DeleteFunc(all, func(x *tokens.Token) bool {
		return v.OnlyCustomer != "" && v.locationOfToken(x).Customer != v.OnlyCustomer
	})
}

// VisitListedMachines visits the entries of groups and pools that name one of the machines, with or without a domain.
// Forgetting a person doesn't erase these entries, because the machine's next user would then escape an exclusion or a
// limit. visit gets the entry as it is written, the kind of its owner ("group" or "pool"), and the owner's name.
func (v *View) VisitListedMachines(machines []string, visit func(entry, kind, name string)) {
	search := func(kind, name string, entries []string) {
		for _, entry := range entries {
			host := strings.TrimSuffix(entry, "*") // an entry may end with a wildcard
			if slices.Contains(machines, host) || slices.Contains(machines, plain.ShortHostName(host)) {
				visit(entry, kind, name)
			}
		}
	}
	for _, g := range v.GroupTable.Values() {
		if v.OnlyCustomer == "" || g.Customer == v.OnlyCustomer {
			search("group", g.Name, g.Who().Machines)
		}
	}
	for _, p := range v.PoolDefinitions() {
		search("pool", p.Name, machinesOf(p.Pool))
	}
}

// machinesOf returns the machines in a pool's restrictions, limits and reservations, each once.
func machinesOf(p *fsmpb.Pool) (list []string) {
	restrictions := []*fsmpb.Restriction{p.Restriction}
	for _, x := range p.Limits {
		list = append(list, x.Machines...)
	}
	for _, x := range p.Products {
		restrictions = append(restrictions, x.Restriction, x.BorrowRestriction)
		for _, r := range x.Reservations {
			list = append(list, r.Machines...)
		}
	}
	for _, r := range restrictions {
		list = append(list, r.GetIncludeMachines()...)
		list = append(list, r.GetExcludeMachines()...)
	}
	return lists.SortedSet(list)
}
