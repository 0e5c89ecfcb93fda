package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// scanBatch is the number of rows that one step of the scan reads from each table.
const scanBatch = 1000

// NoticeScan searches the state for subjects, such as contracts and pools, that need a notification. It reads the
// tables in batches and then starts again, so writes pay nothing for it and a large state delays nobody.
//
// The scan changes nothing. It runs checks such as checkPoolExpiry, and lists a subject in a PostNotices command if a
// check "has work": a notification to create, or the record of an obsolete one to delete.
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
		t.collectContract(found, id)
	})
	var servers []string
	scan.lastPool = walkBatch(t.PoolTable, scan.lastPool, func(name string, p *seats.Pool) {
		if p.Monitoring != nil { // the pool monitors another license server
			servers = append(servers, p.Monitoring.Server)
		}
		t.collectPool(found, name, p)
	})
	scan.lastShortage = walkBatch(t.ShortageTable, scan.lastShortage, func(_ string, s *seats.ProductShortage) {
		t.collectShortage(found, s)
	})
	for _, server := range lists.SortedSet(servers) {
		t.collectServer(found, server)
	}
	scan.lastInstance = walkBatch(t.InstanceTable, scan.lastInstance, func(serial uint64, i *accounts.Instance) {
		t.collectAreas(found, serial, i)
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

// tablesAtTime returns a shallow copy of the view's tables, with the clock advanced to wall time nowMs. The copy shares
// the view's rows, so only read them.
func (v *View) tablesAtTime(nowMs int64) tables {
	const pauseMs = 0
	t := v.tables
	t.Now = t.Now.Tick(nowMs, pauseMs)
	return t
}

// collectContract adds a contract to found if the check of its expiry, its grace period or its end has work.
func (t *tables) collectContract(found *fsmpb.PostNotices, id string) {
	if t.checkContractExpiry(id).hasWork() ||
		t.checkContractGrace(id, notices.GraceBegun).hasWork() ||
		t.checkContractGrace(id, notices.ContractOver).hasWork() {
		found.Contracts = append(found.Contracts, id)
	}
}

// collectPool adds a pool to found if one of its checks has work, and does the same for its tickets.
func (t *tables) collectPool(found *fsmpb.PostNotices, name string, p *seats.Pool) {
	if t.checkPoolExpiry(name).hasWork() ||
		t.checkPoolUsage(name).hasWork() ||
		t.checkPoolShrinking(name).hasWork() {
		found.Pools = append(found.Pools, name)
	}
	if p.MailOffers {
		t.collectOffers(found, p)
	}
}

// collectAreas adds to found each area (class of named users) of an instance for which a check has work.
func (t *tables) collectAreas(found *fsmpb.PostNotices, serial uint64, i *accounts.Instance) {
	for _, area := range i.Allocation {
		if t.checkAreaUsage(serial, area.Name).hasWork() || t.checkAreaExcess(serial, area.Name).hasWork() {
			found.Areas = append(found.Areas, &fsmpb.AreaSubject{Serial: serial, Area: area.Name})
		}
	}
}

// collectShortage adds a pool to found if its shortage of seats needs a notification, or if the shortage's record
// is obsolete because the shortage is over or the pool was deleted.
func (t *tables) collectShortage(found *fsmpb.PostNotices, shortage *seats.ProductShortage) {
	poolDeleted := t.PoolDefinition(shortage.Pool) == nil
	if poolDeleted || shortage.IsDue(t.Now.WallMs) || shortage.IsOver(t.Now.WallMs) {
		lists.AddOnce(&found.Pools, shortage.Pool)
	}
}

// collectOffers adds to found the tickets (queued requests) of a pool whose offers of seats need a notification.
func (t *tables) collectOffers(found *fsmpb.PostNotices, p *seats.Pool) {
	t.TicketsByPool.Keys.Ascend(seats.PoolKey{Pool: p.ID}, func(k seats.PoolKey) bool {
		if k.Pool != p.ID {
			return false
		}
		if t.checkOffer(k.ID).hasWork() {
			found.Tickets = append(found.Tickets, k.ID)
		}
		return len(found.Tickets) < scanBatch
	})
}

// collectDeletedSubject adds to found the subject of a sent notification if that subject no longer exists, so that its
// record gets deleted.
func (t *tables) collectDeletedSubject(found *fsmpb.PostNotices, sent *sentNotice) {
	// Depending on the kind, sent.Serial is the id of a token, a ticket or an instance.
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
	case notices.AreaFilling, notices.AreaOver:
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
