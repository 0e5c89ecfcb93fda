package fsm

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/usage"
)

// scanBatch is how many subjects of each kind one step of the scan checks.
const scanBatch = 1000

// NoticeScan finds the subjects, such as contracts and pools, that need a notification. It checks each subject once,
// and again only after a change that concerns it, or when one of its dates comes. It works in batches, so that a large
// state delays nobody.
//
// The zero value is ready to use. It is not safe for concurrent use.
type NoticeScan struct {
	// t has the view and the time of the latest step.
	t *tables

	contractChanges contractFollower
	useChanges      store.Follower[uint64, *pools.PoolUse]
	ticketChanges   store.Follower[uint64, *queue.Ticket]
	shortageChanges store.Follower[string, *usage.ProductShortage]
	tokenChanges    store.Follower[uint64, *tokens.Token]
	sentChanges     store.Follower[string, *sentNotice]

	contracts, poolDates, poolUses, shortages, servers agenda[string]
	instances, tickets, tokens                         agenda[uint64]
	// sizes caches the usable size of each pool, which its use doesn't change.
	sizes map[string]cachedSize
}

type cachedSize struct {
	n       uint64
	untilMs int64
}

// Next checks the subjects that are due at wall time nowMs. It returns a command with those that need a notification,
// or nil if there are none. It returns a subject again until a command has dealt with it.
func (scan *NoticeScan) Next(v *View, nowMs int64) *fsmpb.PostNotices {
	t := v.tablesAtTime(nowMs)
	nowMs = t.Now.WallMs
	if last := scan.t; last == nil || nowMs < last.Now.WallMs || t.Meta.Rules != last.Meta.Rules ||
		t.Meta.Settings != last.Meta.Settings {
		*scan = NoticeScan{sizes: map[string]cachedSize{}} // any check may have another result
	}
	scan.t = t
	scan.followContracts()
	scan.followUse()
	scan.followSentNotices()

	outlook := pooling.NewOutlook(&t.Tables)
	found := &fsmpb.PostNotices{
		Contracts: checkDue(&scan.contracts, nowMs, t.contractDueMs),
		Tickets:   checkDue(&scan.tickets, nowMs, func(id uint64) int64 { return t.dueMs(nil, t.checkOffer(id)) }),
		Tokens:    checkDue(&scan.tokens, nowMs, t.tokenDueMs),
		Servers:   checkDue(&scan.servers, nowMs, t.serverDueMs),
		Pools: lists.SortedSet(slices.Concat(
			checkDue(&scan.poolDates, nowMs, func(name string) int64 { return t.poolDatesDueMs(name, outlook) }),
			checkDue(&scan.poolUses, nowMs, scan.poolUseDueMs),
			checkDue(&scan.shortages, nowMs, t.shortagesDueMs),
		)),
	}
	checkDue(&scan.instances, nowMs, func(serial uint64) int64 { return t.collectAreas(found, serial) })
	slices.SortStableFunc(found.Areas, func(a, b *fsmpb.AreaSubject) int { return cmp.Compare(a.Serial, b.Serial) })
	// Unnotified has the license requests whose answer still needs a notification.
	t.Unnotified.Scan(func(id uint64, _ struct{}) bool {
		found.Requests = append(found.Requests, id)
		return len(found.Requests) < scanBatch
	})
	return limitSubjects(found)
}

// checkDue asks a batch of an agenda's subjects when they are next due, and returns those that have work now.
func checkDue[K cmp.Ordered](a *agenda[K], nowMs int64, dueMs func(K) int64) (found []K) {
	for _, key := range a.takeDue(nowMs, scanBatch) {
		ms := max(dueMs(key), nowMs)
		a.add(key, ms)
		if ms == nowMs {
			found = append(found, key)
		}
	}
	return lists.SortedSet(found)
}

func (scan *NoticeScan) followContracts() {
	t, nowMs := scan.t, scan.t.Now.WallMs
	changed := scan.contractChanges.changes(t)
	pools := t.PoolsOfContracts(changed.terms)
	for _, p := range changed.pools {
		pools = append(pools, p.Name)
		scan.shortages.add(p.Name, nowMs)
		if p.Monitoring != nil {
			scan.servers.add(p.Monitoring.Server, nowMs)
		}
		if p.MailOffers {
			for _, ticket := range t.PoolTickets(p, math.MaxInt) {
				scan.addOffer(ticket)
			}
		}
	}
	for _, name := range pools {
		delete(scan.sizes, name)
		scan.poolDates.add(name, nowMs)
		scan.poolUses.add(name, nowMs)
	}

	for _, key := range changed.users {
		scan.contracts.add(key, nowMs)
	}
	for _, serial := range changed.instances {
		scan.instances.add(serial, nowMs)
	}
	for _, i := range store.RowsOwned(t.InstanceTable, t.InstancesByContract, changed.users, 0, math.MaxInt) {
		scan.instances.add(i.Serial, nowMs)
	}
}

func (scan *NoticeScan) followUse() {
	t, nowMs := scan.t, scan.t.Now.WallMs
	for _, use := range t.ChangedUses(&scan.useChanges) {
		p := use.Pool
		scan.poolUses.add(p.Name, nowMs)
		// The use decides whether a later loss of seats matters. That check reads each product in each contract, and
		// its reminder isn't urgent, so a large pool waits for up to a minute.
		const linesPerSecond = 100
		seconds := min(len(p.Products)*(1+len(p.MoreContracts))/linesPerSecond, 60)
		scan.poolDates.add(p.Name, nowMs+1000*int64(seconds))
	}
	for _, ticket := range scan.ticketChanges.Changes(t.TicketTable().Rows) {
		scan.addOffer(ticket)
	}
	for _, shortage := range scan.shortageChanges.Changes(t.ShortageTable.Rows) {
		scan.shortages.add(shortage.Pool, nowMs)
	}
	for id := range scan.tokenChanges.Changes(t.TokenTable.Rows) {
		scan.tokens.add(id, nowMs)
	}
}

// addOffer keeps the many tickets that need nothing off the agenda, where they would delay the offers.
func (scan *NoticeScan) addOffer(ticket *queue.Ticket) {
	if scan.t.checkOffer(ticket.ID).hasWork() {
		scan.tickets.add(ticket.ID, scan.t.Now.WallMs)
	}
}

// followSentNotices also finds the records whose subjects were deleted before the scan began.
func (scan *NoticeScan) followSentNotices() {
	nowMs := scan.t.Now.WallMs
	for _, sent := range scan.sentChanges.Changes(scan.t.sentNotices.Rows) {
		switch sent.Kind {
		case notices.ContractExpires, notices.GraceBegun, notices.ContractOver:
			scan.contracts.add(sent.Name, nowMs)
		case notices.PoolExpires, notices.PoolShrinks:
			scan.poolDates.add(sent.Name, nowMs)
		case notices.PoolFilling:
			scan.poolUses.add(sent.Name, nowMs)
		case notices.ServerDown, notices.LicensesExpire:
			scan.servers.add(sent.Name, nowMs)
		case notices.TokenExpires:
			scan.tokens.add(sent.Serial, nowMs)
		case notices.SeatsOffered:
			scan.tickets.add(sent.Serial, nowMs)
		case notices.AreaFilling, notices.AreaOver, notices.AreaShrinks:
			scan.instances.add(sent.Serial, nowMs)
		}
	}
}

// tablesAtTime returns a shallow, read-only copy of the view's tables, with the clock advanced to wall time nowMs.
func (v *View) tablesAtTime(nowMs int64) *tables {
	t := &viewOf(&v.tables).tables
	t.Now = t.Now.Tick(nowMs, 0)
	return t
}

// dueMs returns the present time if one of a subject's checks has work. Otherwise it returns when time alone may change
// that: at one of the subject's dates, at a reminder of one, or when an earlier notification has become old enough.
func (t *tables) dueMs(dates []int64, checks ...noticeCheck) int64 {
	nowMs := t.Now.WallMs
	next := firstAfter(nowMs, dates...)
	for _, check := range checks {
		if check.hasWork() {
			return nowMs
		}
		if sent := check.previous; sent != nil {
			next = firstAfter(nowMs, next, sent.EndMs,
				sent.SentMs+usageWarningIntervalMs, sent.SentMs+outageNoticeIntervalMs)
		}
	}
	for _, ms := range dates {
		for _, days := range reminderDays {
			next = firstAfter(nowMs, next, ms-int64(days)*base.DayMs) //nolint:gosec // G115: a small constant
		}
	}
	return next
}

func (t *tables) contractDueMs(id string) int64 {
	if t.ContractNamed(id) == nil {
		return neverMs // its records stay, in case its vendor comes back
	}
	return t.dueMs(contracts.Dates(t.GroupOf(id)...), t.checkContractExpiry(id),
		t.checkContractGrace(id, notices.GraceBegun), t.checkContractGrace(id, notices.ContractOver))
}

// datesOfPool returns the dates of a pool and of its contracts. p may be nil.
func (t *tables) datesOfPool(p *pools.Pool) []int64 {
	if p == nil {
		return nil
	}
	return append(contracts.Dates(t.ContractsOfPool(p)...), p.ValidUntilMs)
}

func (t *tables) poolDatesDueMs(name string, outlook pooling.Outlook) int64 {
	dates := t.datesOfPool(t.PoolDefinition(name))
	_, wasSent := t.previousNotice(&sentNotice{Kind: notices.PoolShrinks, Name: name})
	if !wasSent && reminderStep(t.Now.WallMs, firstAfter(t.Now.WallMs, dates...)) == 0 {
		return t.dueMs(dates, t.checkPoolExpiry(name)) // any loss of seats is too far away
	}
	return t.dueMs(dates, t.checkPoolExpiry(name), t.checkPoolShrinking(name, outlook))
}

func (scan *NoticeScan) poolUseDueMs(name string) int64 {
	t, nowMs := scan.t, scan.t.Now.WallMs
	nextMs := firstAfter(nowMs, t.datesOfPool(t.PoolDefinition(name))...)
	check := t.checkPoolUsage(name, func(p *pools.Pool) uint64 {
		if scan.sizes[name].untilMs <= nowMs {
			scan.sizes[name] = cachedSize{t.usableSize(p), nextMs}
		}
		return scan.sizes[name].n
	})
	if check.previous.SentMs != 0 {
		nextMs = min(nextMs, (nowMs/base.HourMs+1)*base.HourMs) // the next hour has a new high-water mark
	}
	return min(nextMs, t.dueMs(nil, check))
}

func (t *tables) shortagesDueMs(pool string) int64 {
	next := int64(neverMs)
	for shortage := range store.RowsWithPrefix(t.ShortageTable, store.NameKey(pool, "")) {
		if t.PoolDefinition(pool) == nil {
			return t.Now.WallMs
		}
		next = min(next, shortage.DueMs())
	}
	return next
}

func (t *tables) tokenDueMs(id uint64) int64 {
	var dates []int64
	if token, ok := t.TokenTable.Get(id); ok {
		fromMs, _ := token.ExpiryWarningsFromMs()
		dates = []int64{fromMs, token.ExpiryMs}
	}
	return t.dueMs(dates, t.checkTokenExpiry(id))
}

func (t *tables) serverDueMs(server string) int64 {
	var dates []int64
	for p := range t.PoolsOfServer(server) {
		dates = append(dates, p.ValidUntilMs)
		for _, expiry := range p.Monitoring.Expiries {
			dates = append(dates, expiry.EndsMs)
		}
	}
	return t.dueMs(dates, t.checkServer(server)...)
}

// collectAreas adds to found each area of an instance for which a check has work, and returns when the instance is next
// due. An area that is gone may still have a record to delete.
func (t *tables) collectAreas(found *fsmpb.PostNotices, serial uint64) int64 {
	var areas []string
	var dates []int64
	if i, ok := t.InstanceTable.Get(serial); ok {
		areas = lists.Map(i.Allocation, func(area base.Quantity) string { return area.Name })
		dates = contracts.Dates(t.GroupOf(i.Contract)...)
	}
	for _, kind := range []notices.NoticeKind{notices.AreaFilling, notices.AreaOver, notices.AreaShrinks} {
		areas = append(areas, store.KeysAfter(t.sentNotices.Rows, (&sentNotice{Kind: kind, Serial: serial}).key())...)
	}

	next := int64(neverMs)
	for _, area := range lists.SortedSet(areas) {
		ms := t.dueMs(dates,
			t.checkAreaUsage(serial, area), t.checkAreaExcess(serial, area), t.checkAreaShrinking(serial, area))
		if ms == t.Now.WallMs {
			found.Areas = append(found.Areas, &fsmpb.AreaSubject{Serial: serial, Area: area})
		}
		next = min(next, ms)
	}
	return next
}

// limitSubjects cuts found down to maxSubjects, and returns nil if it is empty. The next round finds the rest.
func limitSubjects(found *fsmpb.PostNotices) *fsmpb.PostNotices {
	left := maxSubjects
	found.Contracts = takeUpTo(found.Contracts, &left)
	found.Requests = takeUpTo(found.Requests, &left)
	found.Tickets = takeUpTo(found.Tickets, &left)
	found.Tokens = takeUpTo(found.Tokens, &left)
	found.Pools = takeUpTo(found.Pools, &left)
	found.Areas = takeUpTo(found.Areas, &left)
	found.Servers = takeUpTo(found.Servers, &left)
	if left == maxSubjects {
		return nil
	}
	return found
}

// takeUpTo returns at most *left items of list, and subtracts their number from *left.
func takeUpTo[T any](list []T, left *int) []T {
	list = list[:min(len(list), *left)]
	*left -= len(list)
	return list
}

// NotifiedNodes returns the sorted names of the nodes about which a notification of this kind still applies.
func (v *View) NotifiedNodes(kind notices.NoticeKind) (list []string) {
	for x := range store.RowsWithPrefix(v.sentNotices, store.NameKey(string(kind), "")) {
		list = append(list, x.Name)
	}
	return list
}

// CertificateNeedsNotice reports whether there is a reminder to send or to clear at wall time nowMs, for a node whose
// certificate expires at endMs.
func (v *View) CertificateNeedsNotice(node string, endMs, nowMs int64) bool {
	t := v.tablesAtTime(nowMs)
	return t.checkCertificateExpiry(node, endMs).hasWork()
}

// maxSubjects is the maximum number of subjects in one PostNotices command.
const maxSubjects = 1000

// postNotices rechecks the subjects that the leader found, and stores their notifications. It then posts new
// notifications in order, which queues a delivery for each receiver, unless they are older than RetryPeriodMs.
func (s *State) postNotices(o *fsmpb.Outcome, cmd *fsmpb.PostNotices) {
	subjects := len(cmd.Contracts) + len(cmd.Pools) + len(cmd.Areas) + len(cmd.Requests) + len(cmd.Nodes) +
		len(cmd.Tickets) + len(cmd.Tokens) + len(cmd.Certificates) + len(cmd.Servers)
	if subjects > maxSubjects {
		o.Refusal = refusals.BadInput(fmt.Errorf("%d subjects exceed the limit of %d", subjects, maxSubjects))
		return
	}
	s.createDueNotices(cmd)
	for range notices.PostedAtOnce {
		notice := s.NextUnpostedNotice()
		if notice == nil {
			return
		}
		s.Counters.LastPostedNotice = notice.ID
		if s.Now.WallMs-notice.WallMs < notices.RetryPeriodMs {
			s.notices().PostNotice(notice)
		}
	}
}

func (s *State) createDueNotices(cmd *fsmpb.PostNotices) {
	for _, id := range cmd.Contracts {
		s.applyNoticeCheck(s.checkContractExpiry(id))
		s.applyNoticeCheck(s.checkContractGrace(id, notices.GraceBegun))
		s.applyNoticeCheck(s.checkContractGrace(id, notices.ContractOver))
	}
	outlook := pooling.NewOutlook(&s.Tables)
	for _, name := range cmd.Pools {
		s.applyNoticeCheck(s.checkPoolExpiry(name))
		s.applyNoticeCheck(s.checkPoolUsage(name, s.usableSize))
		s.applyNoticeCheck(s.checkPoolShrinking(name, outlook))
		s.usage().ReportShortages(name)
	}
	for _, x := range cmd.Areas {
		s.applyNoticeCheck(s.checkAreaExcess(x.Serial, x.Area))
		s.applyNoticeCheck(s.checkAreaUsage(x.Serial, x.Area))
		s.applyNoticeCheck(s.checkAreaShrinking(x.Serial, x.Area))
	}
	for _, id := range cmd.Requests {
		s.notifyRequest(id)
	}
	for _, x := range cmd.Nodes {
		s.applyNoticeCheck(s.checkNodeLost(x.Node, x.LostMs))
	}
	for _, x := range cmd.Certificates {
		s.applyNoticeCheck(s.checkCertificateExpiry(x.Node, x.EndMs))
	}
	for _, id := range cmd.Tickets {
		s.applyNoticeCheck(s.checkOffer(id))
	}
	for _, id := range cmd.Tokens {
		s.applyNoticeCheck(s.checkTokenExpiry(id))
	}
	for _, server := range cmd.Servers {
		for _, check := range s.checkServer(server) {
			s.applyNoticeCheck(check)
		}
	}
}

// applyNoticeCheck deletes an obsolete record, and creates and records a notification that is due.
func (s *State) applyNoticeCheck(check noticeCheck) {
	if check.previousObsolete {
		s.DeleteRow(&s.sentNotices, check.previous.key())
	}
	if check.notice != nil {
		check.newRecord.SentMs = s.Now.WallMs
		s.SetRow(&s.sentNotices, check.newRecord.key(), check.newRecord)
		if !s.IsNoticeIrrelevant(check.notice) {
			s.accounts().Notify(check.notice)
		}
	}
}

// notifyRequest creates the notification about the vendor's answer to a license request (rule A7). It
// skips answers older than RetryPeriodMs.
func (s *State) notifyRequest(id uint64) {
	old, ok := s.RequestTable.Get(id)
	if !ok || !old.NeedsNotice() {
		return
	}
	request := store.Edit(old)
	request.Notified = true
	s.accounts().SetLicenseRequest(request)
	if s.Now.WallMs-request.ClosedMs < notices.RetryPeriodMs {
		notice := &notices.Notice{
			Kind:     notices.RequestDone,
			Contract: request.Contract,
			Address:  s.ContractContact(request.Contract),
			Area:     request.Area,
			Request:  request.ID,
			State:    request.State,
			Answer:   request.Answer,
		}
		if s.HasRule(rules.NoticesSayMore) {
			notice.Product = request.Product
		}
		s.notices().AddNotice(notice)
	}
}

// sentNotice records that a notification went out, so that it is sent only once. It is immutable.
type sentNotice struct {
	Kind notices.NoticeKind
	// Name, Serial and Area identify the subject. Kind determines which of them are set:
	//   - a contract, pool, node or monitored server: Name
	//   - a ticket or token: its id in Serial
	//   - an area of an instance: the instance's Serial, and Area
	//   - the licenses of a monitored server that expire together: the server's Name, and the date in Serial
	Name   string
	Serial uint64
	Area   string
	// SentMs is when the notification was created. EndMs is the expiry that it announced.
	SentMs, EndMs int64
	// Step is the threshold that was reached: days before the end, percent in use, or the exceeded
	// allocation. For a monitored server that is down, it is the time at which the server was last seen.
	Step uint64
	store.Hashed
}

// Message returns the row's snapshot record, whose protobuf name is ToldRecord.
func (x *sentNotice) Message(*store.Encoder) store.Message {
	return &fsmpb.ToldRecord{
		Kind:   string(x.Kind),
		Name:   x.Name,
		Serial: x.Serial,
		Area:   x.Area,
		ToldMs: x.SentMs,
		EndMs:  x.EndMs,
		Step:   x.Step,
	}
}

// key identifies the kind and the subject of the notification.
func (x *sentNotice) key() string {
	prefix := []byte(string(x.Kind) + "\x00" + x.Name + "\x00")
	return string(binary.BigEndian.AppendUint64(prefix, x.Serial)) + x.Area
}

func (s *State) loadSentNotice(r *fsmpb.ToldRecord) {
	x := &sentNotice{
		Kind:   notices.NoticeKind(r.Kind),
		Name:   r.Name,
		Serial: r.Serial,
		Area:   r.Area,
		SentMs: r.ToldMs,
		EndMs:  r.EndMs,
		Step:   r.Step,
	}
	s.SetRow(&s.sentNotices, x.key(), x)
}

// previousNotice returns the record of the previous notification about a subject. The argument needs only the fields
// that make up its key. If there is no record, previousNotice returns the argument as a blank record, and false.
func (t *tables) previousNotice(subject *sentNotice) (x *sentNotice, known bool) {
	if x, ok := t.sentNotices.Get(subject.key()); ok {
		return x, true
	}
	return subject, false
}
