package auditindex

import (
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

const (
	// RecentPeriod is how long the index remembers who requested seats.
	RecentPeriod = 31 * 24 * time.Hour
	// maxRequesters bounds recentRequesters. When it is full, the customer with the most requesters loses the older
	// half of them. If a cluster hosts several customers, a busy one thus can't displace the others (rule M6).
	maxRequesters = 200_000
	// maxEntriesPerRequester is how many entry numbers are remembered for each requester. It is more than one page of a
	// person's events needs.
	maxEntriesPerRequester = 32
)

// recentRequesters remembers who requested seats recently, so that people can be searched by a part of their name. The
// index's Bloom filters can only test for a whole name.
type recentRequesters struct {
	mu             sync.RWMutex
	byPool         map[string]*poolRequesters
	requesterCount int
	lastReadSeq    uint64
	// backfillUpTo is the number of the last entry that BackfillRequesters still has to read, or 0 if there is none.
	backfillUpTo uint64
	// incompleteUpTo is the entry up to which requesters may be unknown, because the audit trail has a gap or because
	// they were dropped as too old.
	incompleteUpTo uint64
	// evictedUpTo is like incompleteUpTo, for each customer whose requesters were dropped to make room.
	evictedUpTo map[string]uint64
	lastPruneMs int64
	// lookUpOwner returns the customer who owns a pool. It may be nil.
	lookUpOwner func(pool string) string
}

// addEntry records the requesters of an entry. Once a day, it drops the requesters who are no longer recent.
func (r *recentRequesters) addEntry(entry *trail.Write, outcome *fsmpb.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byPool == nil { // at the first call, and after ForgetRequesters
		r.byPool = map[string]*poolRequesters{}
		r.evictedUpTo = map[string]uint64{}
		r.requesterCount = 0
	}
	VisitRequesters(entry, outcome, func(requester Requester) {
		if r.requesterCount >= maxRequesters {
			r.evictFromLargestCustomer()
		}
		pool := r.byPool[requester.Pool]
		if pool == nil {
			pool = &poolRequesters{indexByKey: map[uint64]int32{}}
			r.byPool[requester.Pool] = pool
		}
		key := requester.key()
		i, known := pool.indexByKey[key]
		if !known {
			i = pool.add(requesterRecord{key: key, user: requester.User, host: requester.Host})
			r.requesterCount++
		}
		pool.records[i].addEntry(entry)
	})
	if entry.WallMs-r.lastPruneMs > (24 * time.Hour).Milliseconds() {
		r.lastPruneMs = entry.WallMs
		lastDropped := r.prune(nil, entry.WallMs-RecentPeriod.Milliseconds())
		r.incompleteUpTo = max(r.incompleteUpTo, lastDropped)
	}
}

func (r *recentRequesters) ownerOf(pool string) string {
	if r.lookUpOwner == nil {
		return ""
	}
	return r.lookUpOwner(pool)
}

// evictFromLargestCustomer drops the older half of the requesters of the customer who has the most.
func (r *recentRequesters) evictFromLargestCustomer() {
	poolsByOwner := map[string][]string{}
	sizes := map[string]int{}
	customer := ""
	for pool, requesters := range r.byPool {
		owner := r.ownerOf(pool)
		poolsByOwner[owner] = append(poolsByOwner[owner], pool)
		sizes[owner] += len(requesters.records)
		if sizes[owner] > sizes[customer] {
			customer = owner
		}
	}
	pools := poolsByOwner[customer]
	var times []int64
	r.forEach(pools, func(_ Requester, record requesterRecord) { times = append(times, record.lastMs) })
	slices.Sort(times)
	medianMs := times[len(times)/2]
	lastDropped := r.prune(pools, medianMs+1) // includes the median, in case all times are equal
	r.evictedUpTo[customer] = max(r.evictedUpTo[customer], lastDropped)
}

func (r *recentRequesters) poolsOrAll(pools []string) []string {
	if pools == nil {
		return slices.Collect(maps.Keys(r.byPool))
	}
	return pools
}

// forEach visits the requesters of some pools, or of all pools if pools is nil.
func (r *recentRequesters) forEach(pools []string, visit func(Requester, requesterRecord)) {
	for _, pool := range r.poolsOrAll(pools) {
		if requesters := r.byPool[pool]; requesters != nil {
			for _, record := range requesters.records {
				visit(Requester{record.user, record.host, pool}, record)
			}
		}
	}
}

// prune drops the requesters who were last seen before a time, and returns the number of their newest entry. If pools
// is nil, it prunes all pools.
func (r *recentRequesters) prune(pools []string, beforeMs int64) (lastDropped uint64) {
	for _, pool := range r.poolsOrAll(pools) {
		requesters := r.byPool[pool]
		// Empty the pool, and add the records that stay back into the same array.
		records := requesters.records
		requesters.records = records[:0]
		clear(requesters.indexByKey)
		for _, record := range records {
			if record.lastMs >= beforeMs {
				requesters.add(record)
			} else {
				r.requesterCount--
				lastDropped = max(lastDropped, record.lastSeq)
			}
		}
		clear(records[len(requesters.records):]) // lets the garbage collector free the dropped names
		if len(requesters.records) == 0 {
			delete(r.byPool, pool)
		}
	}
	return lastDropped
}

// recordGap records whether entries are missing between last and next.
func (r *recentRequesters) recordGap(last uint64, next *trail.Write) {
	if next.FirstSeq() > last+1 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.incompleteUpTo = max(r.incompleteUpTo, next.FirstSeq()-1)
	}
}

func (r *recentRequesters) setBackfillUpTo(upTo uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.backfillUpTo = upTo
}

// setProgress records the newest entry that was read, and who owns the pools now.
func (r *recentRequesters) setProgress(seq uint64, owners func(string) string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastReadSeq = seq
	r.lookUpOwner = owners
}

// IsErasedName reports whether a name is the placeholder for an erased name (rule R4).
func IsErasedName(name string) bool { return strings.HasPrefix(name, "forgotten") }

// VisitRequesters visits the recent requesters of some pools, or of all pools if pools is nil, with the time of their
// last entry. It returns the number of the newest indexed entry.
func (x *Index) VisitRequesters(pools []string, visit func(a Requester, wallMs int64)) (last uint64) {
	x.requesters.mu.RLock()
	defer x.requesters.mu.RUnlock()
	x.requesters.forEach(pools, func(a Requester, record requesterRecord) { visit(a, record.lastMs) })
	return x.requesters.lastReadSeq
}

// ForgetRequesters forgets the recent requesters, because names are about to be erased. BackfillRequesters reads them
// again.
func (x *Index) ForgetRequesters() {
	x.requesters.mu.Lock()
	defer x.requesters.mu.Unlock()
	x.requesters.byPool = nil
	x.requesters.backfillUpTo = x.lastIndexedSeq
}

// BackfillRequesters adds the requesters of the recent entries that Update did not read. After a start, these are the
// entries in packed files, and after ForgetRequesters, all entries. Only the goroutine that calls Update may call it.
// yield is called after each entry, and its error ends the work.
func (x *Index) BackfillRequesters(dir string, nowMs int64, yield func() error) error {
	upTo := x.requesters.backfillUpTo
	if upTo == 0 {
		return nil
	}
	list, _, err := auditdir.ListFiles(dir)
	if err != nil {
		return err
	}
	var yieldErr error
	// Start after the files that are too old to have recent entries.
	lastSeq := lastSeqOfFilesBefore(list, nowMs-RecentPeriod.Milliseconds(), nil)
	err = auditdir.Walk(dir, lastSeq, func(entry *trail.Write, _ *auditfile.Hash) bool {
		x.requesters.recordGap(lastSeq, entry)
		lastSeq = entry.Seq
		if !fold.IsHeartbeat(entry) {
			outcome, _ := entry.DecodeOutcome() // an entry that can't be read names nobody
			x.requesters.addEntry(entry, outcome)
		}
		yieldErr = yield()
		return yieldErr == nil && entry.Seq < upTo
	})
	if err = errors.Join(err, yieldErr); err == nil {
		x.requesters.setBackfillUpTo(0)
	}
	return err
}

// Requester is a user who requested seats from a pool. User is spelt as in the request, and Pool is empty if no pool
// matched the request.
type Requester struct{ User, Host, Pool string }

// VisitRequesters visits the people whose seats or requests appear in an audit entry and its outcome. The outcome
// of a bulk command has one item for each of its commands, and any other outcome is a single item.
func VisitRequesters(entry *trail.Write, outcome *fsmpb.Outcome, visit func(Requester)) {
	var bodies []*fsmpb.Body // decoded only when they are needed
	for i, item := range fold.OutcomeItems(outcome) {
		for _, change := range item.GetSeatChanges() {
			holder := seats.NamesOf(change, item)
			visit(Requester{holder.GetUser(), holder.GetClient(), holder.GetPool()})
		}
		kind := entry.KindName()
		mayRequestSeats := kind == "checkout" || kind == "bulk"
		if len(item.GetSeatChanges()) > 0 || !mayRequestSeats {
			continue
		}
		// The outcome lists no changed seats if the checkout was denied, or if an old version wrote the entry. The
		// names are then only in the command.
		if bodies == nil {
			bodies = decodeCommands(entry)
		}
		var body *fsmpb.Body
		if i < len(bodies) {
			body = bodies[i]
		}
		if request := seats.AskOf(body, item); request != nil {
			visit(Requester{request.User, request.Client, request.Pool})
		}
	}
}

// decodeCommands returns the command of an entry, or the items of a bulk command. If the entry has no readable
// command, the result is one empty or incomplete body.
func decodeCommands(entry *trail.Write) []*fsmpb.Body {
	body := new(fsmpb.Body)
	if body.UnmarshalVT(entry.Body()) != nil || body.GetBulk() == nil {
		return []*fsmpb.Body{body}
	}
	return body.GetBulk().Items
}

// poolRequesters holds the requesters of one pool. The map has only indexes, so that it stays in the processor's cache.
type poolRequesters struct {
	records    []requesterRecord
	indexByKey map[uint64]int32
}

func (p *poolRequesters) add(record requesterRecord) (index int32) {
	index = int32(len(p.records)) //nolint:gosec // G115: it is below maxRequesters
	p.records = append(p.records, record)
	p.indexByKey[record.key] = index
	return index
}

// requesterRecord lists the audit entries in which one requester appears.
type requesterRecord struct {
	key        uint64
	user, host string
	// lastSeq and lastMs are the number and the time of the newest entry.
	lastSeq uint64
	lastMs  int64
	// earlierSeqs has the numbers of older entries, in ascending order.
	earlierSeqs []uint64
}

// addEntry records an entry's number, and drops the oldest number if the list is full. Entries may arrive out of order,
// because BackfillRequesters reads older ones than Update.
func (r *requesterRecord) addEntry(entry *trail.Write) {
	r.lastMs = max(r.lastMs, entry.WallMs)
	switch {
	case entry.Seq > r.lastSeq:
		if r.lastSeq != 0 { // a new record has no previous entry
			r.earlierSeqs = append(r.earlierSeqs, r.lastSeq)
		}
		r.lastSeq = entry.Seq
	case entry.Seq < r.lastSeq:
		if position, known := slices.BinarySearch(r.earlierSeqs, entry.Seq); !known {
			r.earlierSeqs = slices.Insert(r.earlierSeqs, position, entry.Seq)
		}
	}
	if len(r.earlierSeqs) == maxEntriesPerRequester { // r.lastSeq counts too
		r.earlierSeqs = slices.Delete(r.earlierSeqs, 0, 1)
	}
}

// key identifies a requester within a pool. It is a hash, because a map with the names as keys would have to hash
// them all again whenever it grows. The seed is secret, so in practice the 64 bits never collide.
func (r Requester) key() uint64 { return maphash.Comparable(termSeed, [2]string{r.User, r.Host}) }
