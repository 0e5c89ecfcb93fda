package fsm

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// scanBatch is the number of rows that one step of the scan reads from each table.
const scanBatch = 1000

// NoticeScan searches the state for subjects, such as contracts and pools, that need a notification. It reads the
// tables in batches and then starts again, so writes pay nothing for it and a large state delays nobody.
//
// The zero value is ready to use. It is not safe for concurrent use.
type NoticeScan struct {
	// Each field is the key at which the last batch of a table ended.
	lastContract, lastPool, lastShortage, lastSentNotice string
	lastInstance, lastToken                              uint64
}

// Next scans the next batch of rows at wall time nowMs. It returns a command with the subjects that
// it found, or nil if there are none.
func (scan *NoticeScan) Next(v *View, nowMs int64) *fsmpb.PostNotices {
	t := v.tablesAtTime(nowMs)
	found := new(fsmpb.PostNotices)
	scan.lastContract = walkBatch(t.ContractTable, scan.lastContract, func(id string, _ *contracts.Contract) {
		if t.checkContractExpiry(id).hasWork() || t.checkContractGrace(id, notices.GraceBegun).hasWork() ||
			t.checkContractGrace(id, notices.ContractOver).hasWork() {
			found.Contracts = append(found.Contracts, id)
		}
	})
	var servers []string
	scan.lastPool = walkBatch(t.PoolTable, scan.lastPool, func(_ string, p *seats.Pool) {
		if p.Monitoring != nil { // the pool monitors another license server
			servers = append(servers, p.Monitoring.Server)
		}
		t.collectPool(found, p)
	})
	scan.lastShortage = walkBatch(t.ShortageTable, scan.lastShortage, func(_ string, s *seats.ProductShortage) {
		if t.PoolDefinition(s.Pool) == nil || s.IsDue(t.Now.WallMs) || s.IsOver(t.Now.WallMs) {
			lists.AddOnce(&found.Pools, s.Pool)
		}
	})
	for _, server := range lists.SortedSet(servers) {
		t.collectServer(found, server)
	}
	scan.lastInstance = walkBatch(t.InstanceTable, scan.lastInstance, func(_ uint64, i *accounts.Instance) {
		t.collectAreas(found, i)
	})
	scan.lastToken = walkBatch(t.TokenTable, scan.lastToken, func(id uint64, _ *tokens.Token) {
		if t.checkTokenExpiry(id).hasWork() {
			found.Tokens = append(found.Tokens, id)
		}
	})
	scan.lastSentNotice = walkBatch(t.sentNotices, scan.lastSentNotice, func(_ string, sent *sentNotice) {
		t.collectDeletedSubject(found, sent)
	})
	// Unnotified has the license requests whose answer still needs a notification.
	t.Unnotified.Scan(func(id uint64, _ struct{}) bool {
		found.Requests = append(found.Requests, id)
		return len(found.Requests) < scanBatch
	})
	return limitSubjects(found)
}

// tablesAtTime returns a shallow, read-only copy of the view's tables, with the clock advanced to wall time nowMs.
func (v *View) tablesAtTime(nowMs int64) tables {
	t := v.tables
	t.Now = t.Now.Tick(nowMs, 0)
	return t
}

// collectPool adds a pool to found if one of its checks has work, and does the same for its tickets.
func (t *tables) collectPool(found *fsmpb.PostNotices, p *seats.Pool) {
	name := p.Name
	if t.checkPoolExpiry(name).hasWork() || t.checkPoolUsage(name).hasWork() || t.checkPoolShrinking(name).hasWork() {
		found.Pools = append(found.Pools, name)
	}
	if !p.MailOffers {
		return
	}
	t.TicketsByPool.Keys.Ascend(seats.PoolKey{Pool: p.ID}, func(k seats.PoolKey) bool {
		if k.Pool == p.ID && t.checkOffer(k.ID).hasWork() {
			found.Tickets = append(found.Tickets, k.ID)
		}
		return k.Pool == p.ID && len(found.Tickets) < scanBatch
	})
}

// collectAreas adds to found each area of an instance for which a check has work.
func (t *tables) collectAreas(found *fsmpb.PostNotices, i *accounts.Instance) {
	for _, area := range i.Allocation {
		if t.checkAreaUsage(i.Serial, area.Name).hasWork() || t.checkAreaExcess(i.Serial, area.Name).hasWork() ||
			t.checkAreaShrinking(i.Serial, area.Name).hasWork() {
			found.Areas = append(found.Areas, &fsmpb.AreaSubject{Serial: i.Serial, Area: area.Name})
		}
	}
}

// collectDeletedSubject adds the subject of a sent notification to found if it is gone, so that the record is deleted.
func (t *tables) collectDeletedSubject(found *fsmpb.PostNotices, sent *sentNotice) {
	switch sent.Kind {
	case notices.PoolExpires, notices.PoolFilling, notices.PoolShrinks:
		if _, ok := t.PoolTable.Get(sent.Name); !ok {
			found.Pools = append(found.Pools, sent.Name)
		}
	case notices.ServerDown, notices.LicensesExpire:
		if lists.First(t.PoolsOfServer(sent.Name)) == nil {
			t.collectServer(found, sent.Name)
		}
	case notices.TokenExpires:
		if _, ok := t.TokenTable.Get(sent.Serial); !ok {
			found.Tokens = append(found.Tokens, sent.Serial)
		}
	case notices.SeatsOffered:
		if _, ok := t.TicketTable.Get(sent.Serial); !ok {
			found.Tickets = append(found.Tickets, sent.Serial)
		}
	case notices.AreaFilling, notices.AreaOver, notices.AreaShrinks:
		if i, ok := t.InstanceTable.Get(sent.Serial); !ok || !i.Allocation.Has(sent.Area) {
			found.Areas = append(found.Areas, &fsmpb.AreaSubject{Serial: sent.Serial, Area: sent.Area})
		}
	}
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

// walkBatch visits the next batch of rows after a key, and returns the last key. At the end of the
// table it returns the zero key, which restarts the walk.
func walkBatch[K cmp.Ordered, R store.Row](t store.Table[K, R], after K, visit func(K, R)) K {
	var zero K
	last := after
	visited := 0
	t.Rows.Ascend(after, func(k K, r R) bool {
		if k == after && after != zero {
			return true // the previous batch has visited this row
		}
		visit(k, r)
		last = k
		visited++
		return visited < scanBatch
	})
	if visited < scanBatch {
		return zero
	}
	return last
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
	for _, name := range cmd.Pools {
		s.applyNoticeCheck(s.checkPoolExpiry(name))
		s.applyNoticeCheck(s.checkPoolUsage(name))
		s.applyNoticeCheck(s.checkPoolShrinking(name))
		s.seats().ReportShortages(name)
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
		s.sentNotices.Delete(&s.Checksum, check.previous.key())
	}
	if check.notice != nil {
		check.newRecord.SentMs = s.Now.WallMs
		s.sentNotices.Set(&s.Checksum, check.newRecord.key(), check.newRecord)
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
func (x *sentNotice) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindSentNotice, &fsmpb.ToldRecord{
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
	s.sentNotices.Set(&s.Checksum, x.key(), x)
}

// previousNotice returns the record of the previous notification about a subject. The argument needs only the fields
// that make up its key. If there is no record, previousNotice returns the argument as a blank record, and false.
func (t *tables) previousNotice(subject *sentNotice) (x *sentNotice, known bool) {
	if x, ok := t.sentNotices.Get(subject.key()); ok {
		return x, true
	}
	return subject, false
}
