//go:build smallbounds

package fsm_test

import (
	"crypto/ed25519"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

var (
	crossings = flag.Int("crossings", 2000, "how often TestSmallBounds crosses each bound at least")
	histories = flag.Int("histories", 1, "chooses the histories of TestSmallBounds; another number gives others")
)

// TestSmallBounds runs random histories on a build with small limits, until it has crossed each
// limit thousands of times. `make bounds` creates that build.
//
// The naive model has no limits, so this test checks the invariants, the indexes, a second replica
// and restored snapshots. It also checks that deferred work gets done.
func TestSmallBounds(t *testing.T) {
	if pools.MaxQueue > 10 {
		t.Fatal("the bounds are not small: run `make bounds`")
	}
	counts, signatures, entries := map[string]int{}, map[string]string{}, uint64(0)
	rare := slices.Clone(bounds)
	for round := 0; len(rare) > 0 && round < 100; round++ {
		if err := flag.Set("rapid.seed", fmt.Sprint(*histories<<40+round<<20)); err != nil {
			t.Fatal(err)
		}
		rapid.Check(t, func(r *rapid.T) {
			m := newBoundsRun(r, signatures)
			m.bounds, m.counts = bounds, counts
			aims := rapid.SliceOfN(rapid.SampledFrom(rare), 4, 4).Draw(r, "bounds")
			for range 150 {
				m.step(r, aims)
			}
			m.catchUp()
			entries += m.s.LastIndex
		})
		rare = slices.DeleteFunc(rare, func(b bound) bool { return counts[b.name] >= *crossings })
	}
	for _, b := range rare {
		t.Errorf("%s was crossed only %d times", b.name, counts[b.name])
	}
	t.Logf("%d entries crossed: %v", entries, counts)
}

// boundsRun is a history with all kinds of object at once. Its naive model only mirrors the state,
// so that the workloads can draw suitable commands.
type boundsRun struct {
	*modelRun
	bounds []bound
	search fsm.NoticeScan
	keys   byte
}

func newBoundsRun(t TB, signatures map[string]string) *boundsRun {
	w := seatWorkload
	w.begin = (*modelRun).limitTokens
	m := &boundsRun{modelRun: newModelRun(t, &w, 12, signatures), keys: 30}
	users := NewContract("claro", 1, map[string]uint64{"primary": 1000, "extranet": 1000})
	users.Expiry = Epoch.AddDate(50, 0, 0)
	seats := Areas(map[string]uint64{"primary": 3, "extranet": 2})
	for _, o := range append(seatBeginning(), op{doc: users}, op{body: InstanceBody("claro", "i1", seats)},
		op{body: InstanceBody("claro", "i2", seats)}) {
		if out := m.send(o); out.Refusal != nil {
			t.Fatal(refusals.Detail(out.Refusal))
		}
	}
	return m
}

// step aims at a bound half of the time, and otherwise draws an ordinary workload command.
func (m *boundsRun) step(t *rapid.T, aims []bound) {
	m.advance(t)
	switch x := rapid.IntRange(0, 7).Draw(t, "what"); {
	case x%2 == 0:
		for _, body := range rapid.SampledFrom(aims).Draw(t, "bound").aim(m, t) {
			m.send(op{body: body})
		}
	case x == 7:
		m.send(m.drawAccountOp(t))
	default:
		o := m.drawSeatOp(t)
		o.actor = rapid.SampledFrom(m.actors).Draw(t, "actor")
		m.send(o)
	}
}

// send applies one command, checks the state, and counts the bounds that it crossed.
func (m *boundsRun) send(o op) *fsmpb.Outcome {
	if p := o.body.GetPutPool().GetPool(); p != nil {
		p.QueueLimit = min(p.QueueLimit, pools.MaxQueue)
	}
	m.ids++
	if o.actor == "" {
		o.actor = "ann"
	}
	o.id = fmt.Sprint("q", m.ids)
	was := m.s.View()
	outcomes := m.apply(&fsmpb.Entry{Term: 1, WallMs: m.now.UnixMilli(), Commands: []*fsmpb.Command{m.command(&o)}})
	now := m.s.View()
	CheckRefusalText(m.tb, outcomes[0].Refusal)
	m.checkInvariants(was, now, []op{o}, outcomes)
	if m.s.LastIndex%32 == 0 {
		CheckState(m.tb, m.s)
		m.s = CheckRestored(m.tb, m.s)
	}
	x := crossing{was: was, now: now, body: o.body, out: outcomes[0]}
	if x.out.Refusal != nil {
		x.refusal = refusals.Detail(x.out.Refusal)
	}
	for _, b := range m.bounds {
		if b.crossed(x) {
			m.counts[b.name]++
		}
	}
	m.mirror(now)
	return outcomes[0]
}

// catchUp checks that Expire commands finish all deferred work.
func (m *boundsRun) catchUp() {
	for range 500 {
		if !m.send(op{body: ExpireBody()}).GetExpired().GetMore() {
			CheckRestored(m.tb, m.s)
			return
		}
	}
	m.tb.Fatalf("D4: something is still due after 500 expiries")
}

func (m *boundsRun) mirror(v *fsm.View) {
	n := &naive{wall: v.Now.WallMs, pause: v.Now.PauseMs, leasesEver: v.Counters.LastLease, ticketsEver: v.Counters.LastTicket}
	for _, c := range v.ContractTable.Values() {
		if len(c.Doc.Products) > 0 {
			n.contracts = append(n.contracts, &naiveContract{doc: c.Doc, ended: c.Ended, lines: n.wall})
		}
	}
	for _, p := range v.PoolTable().Values() {
		if !p.Deleting {
			n.pools = append(n.pools, &naivePool{Pool: p.Pool, active: p.Active, ended: p.Ended, revision: p.Revision})
		}
	}
	for _, l := range v.LeaseTable().Values() {
		n.leases = append(n.leases, l.Record(new(fsmpb.LeaseRecord)))
	}
	for _, t := range v.TicketTable().Values() {
		n.tickets = append(n.tickets, t.Proto())
	}
	for _, p := range v.HoldingTable().Values() {
		n.projects = append(n.projects, p.Proto())
	}
	m.n = n
}

// crossing is one command, with the state before and after it.
type crossing struct {
	was, now *fsm.View
	body     *fsmpb.Body
	out      *fsmpb.Outcome
	refusal  string
}

func (x crossing) did(kind string) bool { return x.out.Refusal == nil && kindOf(x.body) == kind }

// bound describes one or two constants that e2e/sim/overlay makes small.
type bound struct {
	name string
	// aim draws commands that lead towards the bound.
	aim     aim
	crossed func(crossing) bool
}

type aim func(*boundsRun, *rapid.T) []*fsmpb.Body

// refusedFor recognises a refusal of a kind of command by words in its sentence, or by its code.
func refusedFor(kind, words string) func(crossing) bool {
	return func(x crossing) bool {
		return x.out.Refusal != nil && kindOf(x.body) == kind && (x.out.Refusal.Code == words || strings.Contains(x.refusal, words))
	}
}

// one turns a command that takes a number from 0 to 4 into an aim.
func one(body func(m *boundsRun, n int) *fsmpb.Body) aim {
	return func(m *boundsRun, t *rapid.T) []*fsmpb.Body {
		return []*fsmpb.Body{body(m, rapid.IntRange(0, 4).Draw(t, "n"))}
	}
}

func numbered(prefix string, n int) (list []string) {
	for i := range n {
		list = append(list, fmt.Sprint(prefix, i))
	}
	return list
}

func accountsNamed(prefix, area string, n int) (list []*fsmpb.ListedAccount) {
	for _, name := range numbered(prefix, n) {
		list = append(list, &fsmpb.ListedAccount{Name: name, Area: area})
	}
	return list
}

// crowd fills a pool and its queue, frees a seat, and queues again behind the offer.
func (m *boundsRun) crowd(t *rapid.T) (list []*fsmpb.Body) {
	p := m.n.pool(rapid.SampledFrom([]string{"p0", "p3"}).Draw(t, "pool"))
	if p == nil {
		return nil
	}
	ask := func() {
		product := rapid.SampledFrom(p.Products).Draw(t, "product").Name
		list = append(list, CheckoutBody(&fsmpb.Checkout{
			Pool: p.Name, Product: product, User: fmt.Sprint("u", m.ids, len(list), "@x.org"), Client: "h", Queue: true,
			Holder: Holder(10),
		}))
	}
	ask()
	ask()
	if i := slices.IndexFunc(m.n.leases, func(l *fsmpb.LeaseRecord) bool { return l.Pool == p.Name }); i >= 0 {
		list = append(list, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: m.n.leases[i].Id}}})
	}
	ask()
	return list
}

// moveSeats moves seats among crowded pools.
func (m *boundsRun) moveSeats(t *rapid.T) []*fsmpb.Body {
	cmd := &fsmpb.MoveSeats{Product: rapid.SampledFrom([]string{"f", "f", "t"}).Draw(t, "product")}
	for range rapid.IntRange(1, seats.MaxMoves+1).Draw(t, "moves") {
		from, to := rapid.SampledFrom([]string{"", "p0", "p1"}).Draw(t, "from"), rapid.SampledFrom([]string{"p0", "p2", "p3"}).Draw(t, "to")
		cmd.Moves = append(cmd.Moves, &fsmpb.SeatMove{From: from, To: to, Seats: 1})
	}
	return append(m.crowd(t), &fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: cmd}})
}

// upset changes or deletes a crowded pool.
func (m *boundsRun) upset(t *rapid.T) []*fsmpb.Body {
	list := m.crowd(t)
	if list == nil {
		return nil
	}
	p := store.Clone(m.n.pool(list[0].GetCheckout().Pool).Pool)
	if OneIn(t, 3, "delete") {
		return append(list, &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: p.Name, Force: true}}})
	}
	before := store.Clone(p)
	if OneIn(t, 2, "bar") {
		p.Restriction = &fsmpb.Restriction{ExcludeDomains: []string{"x.org"}}
	} else {
		m.changeProducts(t, p)
	}
	return append(list, PoolBody(p, false), PoolBody(before, false))
}

func (m *boundsRun) group(t *rapid.T) []*fsmpb.Body {
	name, size := fmt.Sprint("g", rapid.IntRange(0, 2).Draw(t, "group")), rapid.IntRange(1, len(seatUsers)).Draw(t, "members")
	members := &fsmpb.Members{Users: seatUsers[:size]}
	return []*fsmpb.Body{ChangeGroupBody(&fsmpb.ChangeGroup{Group: name, Replace: true, Add: members})}
}

func (m *boundsRun) expire(t *rapid.T) []*fsmpb.Body { return append(m.crowd(t), ExpireBody()) }

func (m *boundsRun) nextMonth(t *rapid.T) []*fsmpb.Body {
	m.now = m.now.Add(32 * 24 * time.Hour)
	for _, c := range m.n.contracts {
		if doc := *c.doc; doc.Expiry.Before(m.now) {
			doc.Revision, doc.Start, doc.Expiry = doc.Revision+1, Epoch, m.now.AddDate(50, 0, 0)
			m.send(op{doc: &doc})
		}
	}
	m.catchUp()
	return m.crowd(t)
}

func (m *boundsRun) removeInstance(*rapid.T) []*fsmpb.Body {
	serial := m.s.Counters.LastSerial + 1
	return []*fsmpb.Body{
		InstanceBody("claro", fmt.Sprint("i", serial), Primary(3)),
		ImportBody(serial, accountsNamed("a", "primary", 3)),
		RemoveInstanceBody(serial), ExpireBody(),
	}
}

func (m *boundsRun) notify(t *rapid.T) []*fsmpb.Body {
	found := m.search.Next(m.s.View(), m.now.UnixMilli())
	if found == nil {
		found = new(fsmpb.PostNotices)
	}
	note := &fsmpb.NoteDelivery{
		Delivery: m.s.Counters.LastDelivery, Delivered: OneIn(t, 2, "delivered"), Reason: "down",
	}
	return []*fsmpb.Body{
		SendTestBody("a@x.org", ""), ContactBody("claro", "b@x.org"), OpenRequestBody("claro", "primary", "", 5),
		CloseRequestBody(m.s.Counters.LastLicenseRequest+1, false, "no"), PostBody(found),
		{Kind: &fsmpb.Body_NoteDelivery{NoteDelivery: note}},
	}
}

func (m *boundsRun) forget(t *rapid.T) []*fsmpb.Body {
	name := rapid.SampledFrom(slices.Concat(accountNames, seatUsers)).Draw(t, "person")
	return []*fsmpb.Body{
		ForgetBody(name), RetentionBody(rapid.SampledFrom([]uint64{base.ForEver, 1}).Draw(t, "days")), ExpireBody(),
	}
}

func (m *boundsRun) lowerLimits(t *rapid.T) []*fsmpb.Body {
	limit := rapid.SampledFrom([]uint64{2, 20}).Draw(t, "limit")
	settings := &fsmpb.Settings{RequestLimit: limit, UsageLimit: limit}
	return append(m.crowd(t), &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}})
}

func (m *boundsRun) tokens(t *rapid.T) []*fsmpb.Body {
	list := []*fsmpb.Body{TokenBody(fmt.Sprint("t", m.ids), roles.Auditor, nil)}
	if OneIn(t, 2, "revoke") && m.s.Counters.LastToken > 4 {
		list = append(list, RevokeTokenBody(m.s.Counters.LastToken))
	}
	return list
}

func (m *boundsRun) newKey() ed25519.PrivateKey {
	m.keys = max(30, m.keys+1)
	return NewKey(m.keys)
}

func (m *boundsRun) signingKeys(t *rapid.T) []*fsmpb.Body {
	list, keys := []*fsmpb.Body{AddSigningKeyBody(m.newKey())}, m.s.Meta.SigningKeys
	if len(keys) > 2 && !OneIn(t, 3, "keep") {
		list = append(list, RetireKeyBody(base.VendorKey{Key: keys[1]}.ID()))
	}
	return list
}

// vendorKeys adds a key, and usually revokes it again.
func (m *boundsRun) vendorKeys(t *rapid.T) []*fsmpb.Body {
	key, now := m.newKey(), m.s.Now.Wall().Truncate(time.Second).AddDate(0, 0, 30)
	list := []*fsmpb.Body{RotationBody(m.tb, KeyRotation(now, key, nil), VendorKey)}
	if !OneIn(t, 3, "keep") {
		list = append(list, RotationBody(m.tb, KeyRotation(now, nil, key), VendorKey))
	}
	return list
}

// endorsements has two keys add a third. It signs for a vendor of its own, which keeps room for keys.
func (m *boundsRun) endorsements(*rapid.T) []*fsmpb.Body {
	s := KeyRotation(m.s.Now.Wall().Truncate(time.Second), NewKey(252), nil)
	return []*fsmpb.Body{
		AddVendorBody("v9", NewKey(250), NewKey(251)), RotationBody(m.tb, s, NewKey(250)),
		RotationBody(m.tb, s, NewKey(251)),
	}
}

// renewals loads revisions that start one after the other.
func (m *boundsRun) renewals(*rapid.T) (list []*fsmpb.Body) {
	day := int(m.s.Now.Wall().Sub(Epoch) / (24 * time.Hour))
	for i := range contracts.MaxWaiting + 2 {
		list = append(list, Term{
			Revision: uint64(m.ids) + uint64(i), Start: day + 2*i,
			Expiry: day + 2*i + 2,
		}.Body(m.tb))
	}
	return list
}

func (m *boundsRun) stage(t *rapid.T) []*fsmpb.Body {
	name, part := fmt.Sprint("s", rapid.IntRange(0, 2).Draw(t, "list")), rapid.Uint32Range(1, 4).Draw(t, "part")
	list := []*fsmpb.Body{
		StageBody(1, name, part,
			accountsNamed(fmt.Sprint("p", part), "primary", rapid.IntRange(1, 6).Draw(t, "accounts"))),
	}
	if staged := m.s.View().StagedAccounts(1, name); len(staged) > 0 && OneIn(t, 5, "sync") {
		list = append(list, SyncStagedBody(1, name, part, staged), DropBody(1, name))
	}
	return list
}

func putPool(change func(*fsmpb.Pool, int)) aim {
	return one(func(_ *boundsRun, n int) *fsmpb.Body {
		p := SeatPool("p2", 3, &fsmpb.PoolProduct{Name: "f"})
		p.Shared = true
		change(p, n)
		return PoolBody(p, false)
	})
}

// replaced reports whether a row was added to a full table.
func replaced(added bool, before, limit int) bool { return added && before >= limit }

var bounds = []bound{
	{"MaxQueue", (*boundsRun).upset, func(x crossing) bool {
		p, ok := x.was.PoolTable().Get(x.body.GetPutPool().GetPool().GetName())
		return ok && x.did("put_pool") && len(x.was.PoolTickets(p, pools.MaxQueue+1)) > pools.MaxQueue
	}},
	{"MaxChoices", one(func(*boundsRun, int) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Choice: new(fsmpb.Choice), Product: "f", User: "dan", Client: "h", Queue: true, Holder: Holder(10),
		})
	}), func(x crossing) bool {
		ask := x.body.GetCheckout()
		lacks := func(p *pools.Pool) bool { return p.Product(ask.Product) == nil }
		return ask.GetChoice() != nil &&
			len(slices.DeleteFunc(x.was.PoolTable().Values(), lacks)) > pools.MaxChoices
	}},
	{"MaxPassing", (*boundsRun).crowd, func(x crossing) bool {
		return slices.ContainsFunc(x.now.PoolTable().Values(), func(p *pools.Pool) bool {
			return p.PassFor > 0 && x.now.UseOf(p).Waiting >= queue.MaxPassing
		})
	}},
	{"NamedAtOnce", (*boundsRun).upset, func(x crossing) bool {
		return x.out.GetPool().GetTicketsTotal() > base.NamedAtOnce ||
			x.did("delete_pool") && x.now.NextPoolToDrain() != nil
	}},
	{"ExpireLimit", (*boundsRun).expire, func(x crossing) bool {
		next, ok := x.now.NextEnd()
		return x.did("expire") && ok && next.Ms <= x.now.Now.LeaseMs()
	}},
	{"MaxSortedLeases", (*boundsRun).crowd, func(x crossing) bool {
		return x.did("checkout") && len(x.now.Leases(leases.LeaseFilter{
			Pool:  x.body.GetCheckout().Pool,
			Limit: 10,
		})) > leases.MaxSortedLeases
	}},
	{"sweepLimit", (*boundsRun).removeInstance, func(x crossing) bool {
		return x.did("expire") && x.now.Orphans.Len() > 0
	}},
	{"erasureBatch", (*boundsRun).forget, func(x crossing) bool { return x.did("expire") && x.now.Meta.Erasure.GetRunning() }},
	{"MaxEndings", (*boundsRun).crowd, func(x crossing) bool {
		return replaced(x.did("revoke"), x.was.EndingTable.Len(), leases.MaxEndings)
	}},
	{"maxForgotten", (*boundsRun).forget, func(x crossing) bool {
		return replaced(x.did("forget_person"), x.was.ForgottenTable.Len(), fsm.MaxForgotten)
	}},
	{"ForgetAtOnce, MinRequestLimit", (*boundsRun).lowerLimits, func(x crossing) bool {
		return uint64(x.now.WriteTable.Len()) > x.now.Meta.Settings.RequestLimit
	}},
	{"MinUsageLimit", (*boundsRun).lowerLimits, func(x crossing) bool {
		return x.did("checkout") && uint64(x.was.UsageTable.Len()) >= x.was.Meta.Settings.UsageLimit
	}},
	{"MeteredMonths", (*boundsRun).nextMonth, func(x crossing) bool {
		return slices.ContainsFunc(x.was.MeterTable.Rows.Keys(), func(key string) bool { _, ok := x.now.MeterTable.Get(key); return !ok })
	}},
	{"MaxNotices", (*boundsRun).notify, func(x crossing) bool {
		return replaced(x.now.Counters.LastNotice > x.was.Counters.LastNotice, x.was.NoticeTable.Len(), notices.MaxNotices)
	}},
	{"PostedAtOnce", (*boundsRun).notify, func(x crossing) bool { return x.did("post_notices") && x.now.NextUnpostedNotice() != nil }},
	{"scanBatch", (*boundsRun).notify, func(x crossing) bool {
		return x.did("post_notices") && x.now.PoolTable().Len() > fsm.ScanBatch
	}},
	{"MaxClosedRequests", (*boundsRun).notify, func(x crossing) bool {
		_, closed := x.was.LicenseRequestsOf("claro")
		return replaced(x.did("close_license_request"), len(closed), accounts.MaxClosedRequests)
	}},
	{
		"MaxOpenRequests", one(func(*boundsRun, int) *fsmpb.Body {
			return OpenRequestBody("claro", "extranet", "", 5)
		}),
		refusedFor("open_license_request", string(refusals.RequestLimitReached)),
	},
	{
		"maxSubjects",
		one(func(_ *boundsRun, n int) *fsmpb.Body { return PostBody(&fsmpb.PostNotices{Pools: numbered("p", n+2)}) }),
		refusedFor("post_notices", "subjects"),
	},
	{
		"MaxWebhooks", one(func(_ *boundsRun, n int) *fsmpb.Body {
			return WebhookBody(fmt.Sprint("w", n), "https://x.example/")
		}),
		refusedFor("put_webhook", string(refusals.WebhookLimitReached)),
	},
	{"MaxBackups", one(func(*boundsRun, int) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_NoteAccess{NoteAccess: &fsmpb.NoteAccess{What: trail.AccessBackup, Of: "lyon"}}}
	}), func(x crossing) bool {
		return replaced(x.did("note_access"), x.was.BackupTable.Len(), trail.MaxBackups)
	}},
	{"maxShares", one(func(_ *boundsRun, n int) *fsmpb.Body {
		share := &fsmpb.ShareRecord{Contract: "claro", Site: fmt.Sprint("s", n), Areas: Primary(1)}
		return &fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: &fsmpb.PutShare{Share: share}}}
	}), refusedFor("put_share", "sites with a quota")},
	{"MaxTokens", (*boundsRun).tokens, refusedFor("create_token", string(refusals.TokenLimitReached))},
	{"MaxTokens, revoked", (*boundsRun).tokens, func(x crossing) bool {
		return replaced(x.did("revoke_token"), x.was.RevokedTokenTable.Len(), tokens.MaxTokens)
	}},
	{"MaxTokenPools", one(func(m *boundsRun, n int) *fsmpb.Body {
		return TokenBody(fmt.Sprint("t", m.ids), roles.Client, &fsmpb.TokenScope{Pools: numbered("p", n+2)})
	}), refusedFor("create_token", "pools")},
	{
		"tokenUsesAtOnce", one(func(_ *boundsRun, n int) *fsmpb.Body {
			return TokenUsesBody([]uint64{1, 2, 3, 4, 5, 6}[:n+2]...)
		}),
		refusedFor("note_token_uses", "tokens"),
	},
	{"MaxKeys", (*boundsRun).signingKeys, refusedFor("add_signing_key", string(refusals.SigningKeyLimitReached))},
	{"MaxRetired", (*boundsRun).signingKeys, func(x crossing) bool {
		return replaced(x.did("retire_signing_key"), len(x.was.Meta.RetiredKeys), base.MaxRetired)
	}},
	{"MaxVendorKeys", (*boundsRun).vendorKeys, func(x crossing) bool {
		return x.out.Refusal.GetCode() == string(refusals.VendorKeyLimitReached) && len(x.was.Meta.VendorKeys) >= base.MaxVendorKeys
	}},
	{"MaxEndorsements", (*boundsRun).endorsements, func(x crossing) bool {
		keys := x.was.VendorKeysOf("v9")
		return x.did("change_vendor_keys") && len(keys) > 2 && len(keys[2].Endorsements) >= base.MaxEndorsements &&
			!slices.Equal(keys[2].Endorsements, x.now.VendorKeysOf("v9")[2].Endorsements)
	}},
	{"MaxWaiting", (*boundsRun).renewals, refusedFor("put_contract", "pending revisions")},
	{"MaxVendors", one(func(_ *boundsRun, n int) *fsmpb.Body {
		return AddVendorBody(fmt.Sprint("v", n), NewKey(byte(200+n)))
	}), refusedFor("admit_vendor", string(refusals.VendorLimitReached))},
	{"MaxPoolProducts", putPool(func(p *fsmpb.Pool, n int) {
		for _, name := range []string{"g", "m", "t"}[:min(n+2, 3)] {
			p.Products = append(p.Products, &fsmpb.PoolProduct{Name: name})
		}
	}), refusedFor("put_pool", "products in a pool")},
	{"MaxMoreContracts", putPool(func(p *fsmpb.Pool, _ int) {
		p.MoreContracts = []string{"c1", "claro"}
	}), refusedFor("put_pool", "contracts in a pool")},
	{"MaxReservations", putPool(func(p *fsmpb.Pool, n int) {
		for _, name := range numbered("r", min(n+1, 2)) {
			p.Products[0].Reservations = append(p.Products[0].Reservations,
				&fsmpb.Reservation{Name: name, Seats: 1, Groups: []string{name}})
		}
	}), refusedFor("put_pool", "number of reservations")},
	{"MaxLimits", putPool(func(p *fsmpb.Pool, n int) {
		for _, name := range numbered("l", n+1) {
			p.Limits = append(p.Limits, &fsmpb.Limit{Name: name, Seats: 1, Groups: []string{"g0"}})
		}
	}), refusedFor("put_pool", "number of limits")},
	{"MaxGroups", (*boundsRun).group, refusedFor("change_group", "3 groups")},
	{"MaxMembers", (*boundsRun).group, refusedFor("change_group", "members of one group")},
	{"maxAllMembers", (*boundsRun).group, refusedFor("change_group", "members of all groups")},
	{"MaxEntries", putPool(func(p *fsmpb.Pool, n int) {
		p.Restriction = &fsmpb.Restriction{ExcludeDomains: numbered("x.org", n+2)}
	}), refusedFor("put_pool", "entries")},
	{"MaxMoves", (*boundsRun).moveSeats, refusedFor("move_seats", "moves")},
	{"MaxBulk", func(m *boundsRun, t *rapid.T) []*fsmpb.Body {
		body := m.drawBulk(t)
		body.GetBulk().Items = append(body.GetBulk().Items, m.drawRenew(t), m.drawCheckIn(t))
		return []*fsmpb.Body{body}
	}, refusedFor("bulk", "items")},
	{
		"MaxRejected",
		one(func(_ *boundsRun, n int) *fsmpb.Body { return ImportBody(1, accountsNamed("r", "support", n+1)) }),
		func(x crossing) bool {
			return len(x.out.GetImported().GetRejected()) == accounts.MaxRejected &&
				len(x.body.GetImportAccounts().Accounts) > accounts.MaxRejected
		},
	},
	{"MaxInline", (*boundsRun).stage, refusedFor("stage_accounts", fmt.Sprint("must have 1 to ", accounts.MaxInline))},
	{"MaxParts", (*boundsRun).stage, refusedFor("stage_accounts", "part:")},
	{"MaxStagings", (*boundsRun).stage, refusedFor("stage_accounts", "lists")},
	{"MaxStagedBytes", (*boundsRun).stage, refusedFor("stage_accounts", "bytes")},
	{"MaxListed", (*boundsRun).stage, refusedFor("stage_accounts", "staged users")},
	{"maxRestorationPart", one(func(_ *boundsRun, n int) *fsmpb.Body {
		return partBody(1, make([]byte, fsm.MaxRestorationPart+n))
	}), refusedFor("stage_restoration", "bytes")},
}
