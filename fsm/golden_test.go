package fsm_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

var update = flag.Bool("update", false, "write golden files that are missing; existing ones are never changed")

// golden returns the content of a golden file, and fails the test if it differs from content. With
// -update it creates a missing file, but it never overwrites an existing one.
func golden(t *testing.T, name string, content []byte) []byte {
	t.Helper()
	path := filepath.Join("testdata", "golden", name)
	have, err := os.ReadFile(path)
	if os.IsNotExist(err) && *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		have, err = content, os.WriteFile(path, content, 0o644)
	}
	if err != nil {
		t.Fatalf("%v (go test ./fsm -run Golden -update writes files that are missing)", err)
	}
	if !bytes.Equal(have, content) {
		t.Errorf("%s differs from what this build writes. Logs and snapshots in the field hold the old bytes: do not change the file.\nfile  %q\nbuild %q", path, have, content)
	}
	return have
}

// goldenLog returns the commands of the golden entries, at least one of each kind. Only ever append
// to it.
func goldenLog(t TB) []goldenEntry {
	contract := NewContract("themis", 1, map[string]uint64{"primary": 30, "extranet": 5})
	contract.Products = map[string]signed.Product{
		"reven": {Model: signed.Mono, Quantity: 3}, "reven-team": {Model: signed.Team, Quantity: 1},
		"viewer": {Model: signed.Floating, Quantity: 10, Overdraft: 2},
	}
	contract.GraceDays = 10
	key := &signed.LicenseKey{
		Cluster: ClusterID, Serial: 1, Contract: "themis", Revision: 2, Expiry: contract.Expiry, GraceDays: 10,
		Allocation: map[string]uint64{"primary": 10, "extranet": 5},
	}
	license, err := key.Sign(ClusterKey)
	if err != nil {
		t.Fatal(err)
	}
	borrow := &signed.Borrow{
		Cluster: ClusterID, Lease: 3, Pool: "design", Product: "viewer", User: "bob@example.org", Client: "laptop",
		Count:  1,
		Issued: Epoch, Expiry: Epoch.AddDate(0, 0, 7),
	}
	token, err := borrow.Sign(ClusterKey)
	if err != nil {
		t.Fatal(err)
	}
	ask := func(product, user string) *fsmpb.Checkout {
		return &fsmpb.Checkout{Pool: "design", Product: product, User: user, Client: "laptop", Holder: Holder(1)}
	}
	queued, borrowed, connect := ask("viewer", "eve@example.org"), ask("viewer", "bob@example.org"), ask("reven", "ann@example.org")
	queued.Queue, borrowed.BorrowDays, connect.Project = true, 7, "atlas"
	last := ask("viewer", "zoe@example.org")
	last.Queue = true
	founding := InitialiseBody()
	founding.GetInitialise().Rules = 0
	return slices.Concat([]goldenEntry{
		{"initialise", 0, founding},
		{"put_settings", 0, settingsBody(7200, 100_000)},
		{"put_contract", 0, ContractBody(MustSign(t, contract, VendorKey))},
		{
			"create_instance", time.Hour,
			InstanceBody("themis", "bordeaux", Areas(map[string]uint64{"primary": 15, "extranet": 5})),
		},
		{"resize_instance", 0, ResizeBody(1, Primary(10))},
		{"activate_instance", time.Hour, ActivateBody(license, true, Primary(12))},
		{"create_instance", 0, InstanceBody("themis", "lyon", Primary(10))},
		{"remove_instance", 0, RemoveInstanceBody(2)},
		{"create_instance", 0, InstanceBody("themis", "refused", Primary(100))},
		{"put_pool", 0, PoolBody(&fsmpb.Pool{
			Name: "design", Contract: "themis", Size: 3, QueueLimit: 10, Linger: 30,
			ValidUntilMs: Epoch.AddDate(0, 6, 0).UnixMilli(),
			Restriction: &fsmpb.Restriction{
				IncludeDomains: []string{"example.org", "*.example.org"},
				ExcludeEmails:  []string{"Mallory@Example.org"},
			},
			Products: []*fsmpb.PoolProduct{
				{
					Name: "viewer", Cap: 2, MaxCheckoutDays: 7, LowWater: 1, Reservations: []*fsmpb.Reservation{
						{Name: "boss", Seats: 1, Users: []string{"bob@example.org"}, Groups: []string{"heads"}},
					},
				},
				{Name: "reven", Cap: 1},
				{Name: "reven-team", Cap: 1},
			},
		}, true)},
		{"activate_pool", 0, ActivatePoolBody("design", true)},
		{"checkout", time.Minute, CheckoutBody(ask("viewer", "ann@example.org"))},
		{
			"renew", time.Minute, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{
				Lease: 1, Holder: Holder(1), Ttl: 600,
			}}},
		},
		{"checkout", 0, CheckoutBody(connect)},
		{"checkout", 0, CheckoutBody(borrowed)},
		{"checkout", 0, CheckoutBody(queued)},
		{"checkout", 0, CheckoutBody(ask("viewer", "mallory@example.org"))},
		{
			"keep_ticket", time.Minute, &fsmpb.Body{
				Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: 1, Holder: Holder(1)}},
			},
		},
		{"return_borrow", 0, &fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: &fsmpb.ReturnBorrow{Token: token}}}},
		{"check_in", 0, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 1, Holder: Holder(1)}}}},
		{"expire", 31 * time.Second, ExpireBody()},
		{
			"claim_offer", 0, &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{
				Ticket: 1, Holder: Holder(1),
			}}},
		},
		{"checkout", 0, CheckoutBody(last)},
		{
			"leave_queue", 0, &fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{
				Ticket: 2, Holder: Holder(1),
			}}},
		},
		{
			"convert_project", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_ConvertProject{
					ConvertProject: &fsmpb.ConvertProject{
						Pool: "design", Project: "atlas", Product: "reven-team", Lease: 2, Holder: Holder(1),
					},
				},
			},
		},
		{"revoke", 0, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: 2, Reason: "left the company"}}}},
		{"bulk", 0, &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{
			CheckoutBody(ask("viewer", "ann@example.org")), CheckoutBody(ask("viewer", "dan@example.org")),
			{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 4, Holder: Holder(1)}}},
		}}}}},
		{"delete_pool", 0, &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "design"}}}},
		{"expire", 376 * 24 * time.Hour, ExpireBody()},
	}, goldenAccounts(t), goldenRevisions(t), goldenTokens(), goldenKeys(t), goldenLimits(), goldenMissing(),
		goldenNotices(t), goldenRenames(), goldenEnds(), goldenDrops(), goldenProfiles(), goldenRestoration(t),
		goldenBindings(t), goldenRenewal(t), goldenRules(t), goldenApplications(t), goldenPrivacy(), goldenDormancy(),
		goldenClock(), goldenGroups(), goldenVendors(t), goldenSeats(t), goldenMoves(), goldenAnchors(),
		goldenColleagues(), goldenCounts(t), goldenOwnSeats(), goldenSecondMonth(), goldenWatching(),
		goldenCustomers(), goldenBatches(), goldenEvents(), goldenConfirmations(token), goldenBlocks(),
		goldenStandby(), goldenProviders(), goldenScheduledBlocks(), goldenTransfers(), goldenPeople(), goldenFront(),
		goldenConfiguration(), goldenOrders(t), goldenRevokedTicket(), goldenLastingNames(), goldenSignOuts(),
		goldenUses(), goldenOutages())
}

// goldenColleagues covers a role for a person's company account, and commands that name the revision
// they are based on (E4). The second of each is refused. The entries are part of goldenLog; never
// change them.
func goldenColleagues() []goldenEntry {
	role := func(name string, r roles.Role) *fsmpb.Body {
		return &fsmpb.Body{
			Kind: &fsmpb.Body_CreateToken{
				CreateToken: &fsmpb.CreateToken{Name: name, Role: string(r), Person: "dana@example.org"},
			},
		}
	}
	return []goldenEntry{
		{"create_token", 0, role("dana", roles.Auditor)},
		{"create_token", 0, role("dana-again", roles.Operator)},
		{"put_webhook", 0, WebhookBody("once", "https://hooks.example.com/first")},
		{"put_webhook", 0, WebhookBody("once", "https://hooks.example.com/second")},
	}
}

// goldenRevisions covers pool revisions, and replacements that expect a revision. The entries are
// part of goldenLog; never change them.
func goldenRevisions(t TB) []goldenEntry {
	contract := NewContract("revised", 1, nil)
	contract.Expiry = Epoch.AddDate(3, 0, 0)
	contract.Products = map[string]signed.Product{"viewer": {Model: signed.Floating, Quantity: 10}}
	pool := func(size uint64) *fsmpb.Pool {
		return &fsmpb.Pool{Name: "draft", Contract: "revised", Size: size, Products: []*fsmpb.PoolProduct{{Name: "viewer"}}}
	}
	return []goldenEntry{
		{"put_contract", 0, ContractBody(MustSign(t, contract, VendorKey))},
		{"put_pool", 0, PoolBody(pool(2), true)},
		{"put_pool", 0, replaceBody(pool(3), 53)},
		{"put_pool", 0, replaceBody(pool(4), 53)},
		{"put_pool", 0, PoolBody(pool(5), false)},
	}
}

// goldenBindings covers a bound contract, and a signing key with a successor document. The entries
// are part of goldenLog; never change them.
func goldenBindings(t TB) []goldenEntry {
	contract := NewContract("bound", 1, PrimaryUsers(1))
	contract.Expiry = Epoch.AddDate(5, 0, 0)
	return []goldenEntry{
		{"put_contract", 0, BoundContractBody(t, contract, NewKey(5), NewKey(12))},
		{"add_signing_key", 0, RotateKeyBody(t, NewKey(12), NewKey(13))},
	}
}

// goldenRenewal covers a bound contract, a key rotation, and a revision that waits for its start.
// The entries are part of goldenLog; never change them.
func goldenRenewal(t TB) []goldenEntry {
	contract := NewContract("renewed", 1, PrimaryUsers(1))
	contract.Expiry = Epoch.AddDate(5, 0, 0)
	first := BoundContractBody(t, contract, NewKey(6), NewKey(13))
	contract.Revision, contract.Start, contract.Expiry = 2, Epoch.AddDate(4, 0, 0), Epoch.AddDate(6, 0, 0)
	second := BoundContractBody(t, contract, NewKey(6), NewKey(13))
	second.GetPutContract().Waits = true
	return []goldenEntry{
		{"put_contract", 0, first},
		{"add_signing_key", 0, RotateKeyBody(t, NewKey(13), NewKey(14))},
		{"put_contract", 0, second},
	}
}

// goldenRules covers revision 1 of the rules. The entries are part of goldenLog; never change them.
func goldenRules(t TB) []goldenEntry {
	// This is a day after the previous entries.
	now := Epoch.AddDate(1, 0, 12)
	viewer := map[string]signed.Product{"viewer": {Model: signed.Floating, Quantity: 1}}
	full := NewContract("full", 1, PrimaryUsers(1))
	full.Expiry, full.TrialDays, full.Products = Epoch.AddDate(6, 0, 0), 30, viewer
	full.Extra = []signed.Extra{{Product: "viewer", Quantity: 2, Start: now.AddDate(0, 0, 1), Expiry: now.AddDate(0, 0, 8)}}
	full.Updates = map[string]time.Time{"viewer": now}
	contract := ContractBody(MustSign(t, full, NewKey(6)))
	contract.GetPutContract().Rules = 1
	next := NewContract("next", 1, nil)
	next.Expiry, next.Products = Epoch.AddDate(6, 0, 0), viewer
	limited := KeyRotation(now, NewKey(20), nil)
	limited.Limits = &signed.Limits{
		Customers: []string{"ACME"}, Products: map[string]uint64{"viewer": 5}, Until: Epoch.AddDate(6, 0, 0),
	}
	pool := func(contract string) *fsmpb.Pool {
		return &fsmpb.Pool{
			Name: "hall", Contract: contract, Size: 1, QueueLimit: 5, QueueLimitEach: 2, TicketTtl: base.MaxTTL,
			Products: []*fsmpb.PoolProduct{{Name: "viewer"}},
		}
	}
	ask := func(released time.Time) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: "hall", Product: "viewer", User: "eve", Client: "desk", Holder: Holder(1), Queue: true,
			ReleasedMs: released.UnixMilli(),
		})
	}
	before := now.AddDate(0, 0, -1)
	open := &fsmpb.OpenLicenseRequest{Contract: "full", Product: "viewer", Seats: 1}
	return []goldenEntry{
		{"adopt_rules", 24 * time.Hour, &fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: 1}}}},
		{"put_contract", 0, contract},
		{"put_contract", 0, ContractBody(MustSign(t, next, NewKey(6)))},
		{"change_vendor_keys", 0, RotationBody(t, limited, NewKey(6))},
		{"put_pool", 0, PoolBody(pool("full"), true)},
		{"activate_pool", 0, ActivatePoolBody("hall", true)},
		{"checkout", 0, ask(before)},
		{"checkout", 0, ask(before)},
		{"checkout", 0, ask(before)},
		{"checkout", 0, ask(before)},
		{"checkout", 0, ask(now)},
		{"open_license_request", 0, &fsmpb.Body{Kind: &fsmpb.Body_OpenLicenseRequest{OpenLicenseRequest: open}}},
		{"note_setback", 0, &fsmpb.Body{Kind: &fsmpb.Body_NoteSetback{NoteSetback: &fsmpb.NoteSetback{Seen: 900, Met: 100}}}},
		{"put_pool", 0, PoolBody(pool("next"), false)},
		{"expire", 2 * 24 * time.Hour, ExpireBody()},
	}
}

// goldenTokens covers API tokens and objects that belong to a site. The entries are part of
// goldenLog; never change them.
func goldenTokens() []goldenEntry {
	site := "nantes"
	pool := &fsmpb.Pool{Name: "atelier", Contract: "revised", Size: 1, Site: site, Products: []*fsmpb.PoolProduct{{Name: "viewer"}}}
	app := TokenBody("app", roles.Client, &fsmpb.TokenScope{
		Pools: []string{"draft", "atelier"}, User: "ann@example.org",
	})
	app.GetCreateToken().ExpiryMs = Epoch.AddDate(2, 0, 0).UnixMilli()
	return []goldenEntry{
		{"create_token", 0, BootstrapBody("first")},
		{"create_token", 0, BootstrapBody("second")},
		{"put_pool", 0, PoolBody(pool, true)},
		{"create_token", 0, app},
		{"create_token", 0, TokenBody("ops", roles.SiteOperator, &fsmpb.TokenScope{Site: site})},
		{"note_token_uses", time.Hour, TokenUsesBody(1, 2, 99)},
		{"revoke_token", 0, RevokeTokenBody(1)},
		{"revoke_token", 0, RevokeTokenBody(3)},
	}
}

// goldenKeys covers changes to vendor keys and signing keys. The entries are part of goldenLog;
// never change them.
func goldenKeys(t TB) []goldenEntry {
	// This time is later than all previous entries.
	now := Epoch.AddDate(2, 0, 0)
	statement := func(adds, revokes, by ed25519.PrivateKey) *fsmpb.Body {
		return RotationBody(t, KeyRotation(now, adds, revokes), by)
	}
	return []goldenEntry{
		{"change_vendor_keys", 0, statement(NewKey(5), nil, VendorKey)},
		{"change_vendor_keys", 0, statement(NewKey(6), NewKey(5), VendorKey)},
		{"change_vendor_keys", 0, statement(nil, VendorKey, NewKey(6))},
		{"put_contract", 0, ContractBody(MustSign(t, NewContract("late", 1, PrimaryUsers(1)), NewKey(5)))},
		{"add_signing_key", 0, AddSigningKeyBody(NewKey(11))},
		{"add_signing_key", 0, AddSigningKeyBody(NewKey(12))},
		{"retire_signing_key", 0, RetireKeyBody(signed.KeyID(PublicKey(NewKey(11))))},
		{"export_signing_key", 0, &fsmpb.Body{Kind: &fsmpb.Body_ExportSigningKey{ExportSigningKey: &fsmpb.ExportSigningKey{}}}},
	}
}

// goldenLimits covers a token that is limited to two leases and one ticket. The entries are part of
// goldenLog; never change them.
func goldenLimits() []goldenEntry {
	app := TokenBody("limited", roles.Client, &fsmpb.TokenScope{Pools: []string{"atelier"}})
	app.GetCreateToken().MaxLeases, app.GetCreateToken().MaxTickets = 2, 1
	ask := func(user string) *fsmpb.Body {
		return CheckoutBody(&fsmpb.Checkout{
			Pool: "atelier", Product: "viewer", User: user, Client: "desk", Holder: Holder(1), Queue: true,
		})
	}
	queue := &fsmpb.Pool{
		Name: "atelier", Contract: "revised", Size: 1, QueueLimit: 5, Site: "nantes",
		Products: []*fsmpb.PoolProduct{{Name: "viewer"}},
	}
	list := []goldenEntry{
		{"create_token", 0, app},
		{"put_pool", 0, PoolBody(queue, false)},
		{"activate_pool", 0, ActivatePoolBody("atelier", true)},
	}
	for _, user := range []string{"ann", "bob", "cid"} {
		list = append(list, goldenEntry{"checkout", time.Second, ask(user)})
	}
	return list
}

// goldenNotices covers webhooks, notices and their deliveries. The entries are part of goldenLog;
// never change them.
func goldenNotices(t TB) []goldenEntry {
	// This time is later than all previous entries.
	now := Epoch.AddDate(2, 0, 0)
	contract := NewContract("ending", 1, PrimaryUsers(1))
	contract.Start, contract.Expiry = now.AddDate(0, 0, -1), now.AddDate(0, 0, 40)
	note := func(a notices.Attempt, delivery uint64) *fsmpb.Body { return a.Command(delivery) }
	return []goldenEntry{
		{"put_settings", 0, &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{
			WarnPercent: 70, AlarmPercent: 90, OperatorAddress: proto.String("ops@example.com"),
		}}}}},
		{"put_webhook", 0, WebhookBody("ops", "https://hooks.example.com/licet")},
		{"put_webhook", 0, WebhookBody("nodes", "https://hooks.example.com/nodes", notices.NodeLost)},
		{"put_contract", 0, ContractBody(MustSign(t, contract, NewKey(6)))},
		{"test_notice", 0, SendTestBody("", "nodes")},
		{"post_notices", 0, PostBody(&fsmpb.PostNotices{
			Contracts: []string{"ending"}, Pools: []string{"atelier"}, Areas: []*fsmpb.AreaSubject{{Serial: 1, Area: "primary"}},
			Requests: []uint64{1, 2}, Nodes: []*fsmpb.NodeSubject{{Node: "n3", LostMs: now.UnixMilli()}}, Tickets: []uint64{1},
		})},
		{"note_delivery", time.Second, note(notices.Attempt{Delivered: true}, 1)},
		{"note_delivery", 0, note(notices.Attempt{Reason: "no answer"}, 2)},
		{"note_delivery", time.Second, note(notices.Attempt{FailedPermanently: true, Reason: "no such address"}, 3)},
		{"resend_delivery", 0, ResendBody(3)},
		{"delete_webhook", 0, &fsmpb.Body{Kind: &fsmpb.Body_DeleteWebhook{DeleteWebhook: &fsmpb.DeleteWebhook{Name: "nodes"}}}},
	}
}

// goldenEnds covers receivers that ask for a pause or for no more notices. The entries are part of
// goldenLog; never change them.
func goldenEnds() []goldenEntry {
	const url = "https://hooks.example.com/ends"
	return []goldenEntry{
		{"put_webhook", 0, WebhookBody("ends", url)},
		{"test_notice", 0, SendTestBody("", "ends")},
		{"post_notices", 0, PostBody(new(fsmpb.PostNotices))},
		{"note_delivery", 0, notices.Attempt{Reason: "busy", PauseMs: 120_000}.Command(15)},
		{
			"note_delivery",
			2 * time.Minute,
			notices.Attempt{FailedPermanently: true, Reason: "gone", UnsubscribedURL: url}.Command(15),
		},
	}
}

// goldenRestoration restores the state after the first ten entries, in two parts. The entries are
// part of goldenLog; never change them.
func goldenRestoration(t TB) []goldenEntry {
	snapshot, err := os.ReadFile(filepath.Join("testdata", "golden", "snapshot-v1.bin"))
	if err != nil {
		t.Fatal(err)
	}
	// Use one uncompressed DEFLATE block (RFC 1951, 3.2.4), because the compressor's output may
	// change between Go versions.
	n := uint16(len(snapshot))
	data := append([]byte{1, byte(n), byte(n >> 8), ^byte(n), ^byte(n >> 8)}, snapshot...)
	sum := sha256.Sum256(data)
	return []goldenEntry{
		{"stage_restoration", 0, partBody(1, data[:1000])},
		{"stage_restoration", 0, partBody(2, data[1000:])},
		{"complete_restoration", time.Minute, CompleteBody(&fsmpb.CompleteRestoration{
			Parts: 2, Sha256: sum[:], Cluster: ClusterID, Index: 10, Digest: "the backup's",
			BackupSha256: "its checksum",
		})},
		{"create_instance", 0, InstanceBody("themis", "afterwards", Primary(1))},
	}
}

func partBody(part uint32, data []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_StageRestoration{StageRestoration: &fsmpb.StageRestoration{Part: part, Data: data}}}
}

type goldenEntry struct {
	kind  string
	after time.Duration
	body  *fsmpb.Body
}

// command builds the entry's command. Checkouts in the pool atelier come from token 4, which has
// limits. The webhook once must not exist yet.
func (g goldenEntry) command(t *testing.T, n int) *fsmpb.Command {
	t.Helper()
	c := MustCommand(t, fmt.Sprint("golden-", n+1), g.body)
	if g.body.GetCheckout().GetPool() == "atelier" {
		c.Actor = "token-4"
	}
	if g.body.GetPutWebhook().GetName() == "once" {
		c.Expected = store.AbsentRevision
	}
	return c
}

func (g goldenEntry) name(n int) string { return fmt.Sprintf("entries/%03d-%s.txt", n+1, g.kind) }

// This build applies the entries that older builds wrote, and gets the same outcomes and digests.
func TestGoldenEntries(t *testing.T) {
	s, now := fsm.New(), Epoch
	covered := map[string]bool{}
	for n, g := range goldenLog(t) {
		now = now.Add(g.after)
		want := golden(t, g.name(n), goldenText(t, s.View(), n, g, now))
		entry, outcome, digest := parseGolden(t, want)
		outcomes, err := s.Apply(uint64(n+1), 1, entry)
		if err != nil {
			t.Fatalf("apply the entry %s: %v", g.name(n), err)
		}
		sameBytes(t, g.name(n)+": outcome", encoded(t, outcomes[0]), outcome)
		sameBytes(t, g.name(n)+": digest", []byte(s.Digest().String()), []byte(digest))
		e, err := fsm.DecodeEntry(entry)
		if err != nil {
			t.Fatal(err)
		}
		again, err := fsm.EncodeEntry(e)
		if err != nil {
			t.Fatal(err)
		}
		sameBytes(t, g.name(n)+": the entry, encoded again", again, entry)
		covered[g.kind] = true
	}
	fields := (&fsmpb.Body{}).ProtoReflect().Descriptor().Fields()
	for _, kind := range fsm.KnownCommandKinds() {
		if name := string(fields.ByNumber(protoreflect.FieldNumber(kind)).Name()); !covered[name] {
			t.Errorf("kind %d, %s, has no golden entry: append one to goldenLog", kind, name)
		}
	}
}

func sameBytes(t *testing.T, what string, got, want []byte) {
	t.Helper()
	if !bytes.Equal(got, want) {
		t.Errorf("%s:\n%x instead of\n%x", what, got, want)
	}
}

func encoded(t *testing.T, m proto.Message) []byte {
	t.Helper()
	b, err := fsm.Marshal.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// goldenText returns an entry's golden file as this build would write it.
func goldenText(t *testing.T, v *fsm.View, n int, g goldenEntry, now time.Time) []byte {
	t.Helper()
	entry := MustEntry(t, 1, now, g.command(t, n))
	s := v.Fork()
	outcomes, err := s.Apply(uint64(n+1), 1, entry)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Appendf(nil, "entry %x\noutcome %x\ndigest %s\n", entry, encoded(t, outcomes[0]), s.Digest())
}

func parseGolden(t *testing.T, text []byte) (entry, outcome []byte, digest string) {
	t.Helper()
	fields := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		fields[name] = value
	}
	entry, err := hex.DecodeString(fields["entry"])
	if err != nil {
		t.Fatal(err)
	}
	outcome, err = hex.DecodeString(fields["outcome"])
	if err != nil {
		t.Fatal(err)
	}
	return entry, outcome, fields["digest"]
}

// Every golden entry file must be in goldenLog, or no test would read it.
func TestGoldenFilesAreAllRead(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "golden", "entries", "*"))
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for n, g := range goldenLog(t) {
		want = append(want, filepath.Join("testdata", "golden", filepath.FromSlash(g.name(n))))
	}
	Equal(t, "golden entries", slices.Sorted(slices.Values(files)), want)
}

// This build restores the snapshots that older builds wrote, and writes the same bytes.
func TestGoldenSnapshot(t *testing.T) {
	// Each snapshot holds the state after this many entries.
	for name, entries := range map[string]int{
		"snapshot-v1": 10, "snapshot-accounts-v1": 51, "snapshot-revisions-v1": 56, "snapshot-tokens-v1": 64,
		"snapshot-keys-v1": 72, "snapshot-limits-v1": 78, "snapshot-missing-v1": 81, "snapshot-notices-v1": 92,
		"snapshot-restoration-v1": 108, "snapshot-renewal-v1": 116, "snapshot-rules-v1": 131,
		"snapshot-applications-v1": 147, "snapshot-privacy-v1": 159, "snapshot-seats-v1": 197,
		"snapshot-names-v1": 274,
	} {
		t.Run(name, func(t *testing.T) { goldenSnapshot(t, name, entries) })
	}
}

func goldenSnapshot(t *testing.T, name string, entries int) {
	s, now := fsm.New(), Epoch
	for n, g := range goldenLog(t)[:entries] {
		now = now.Add(g.after)
		if _, err := s.Apply(uint64(n+1), 1, MustEntry(t, 1, now, g.command(t, n))); err != nil {
			t.Fatal(err)
		}
	}
	file := golden(t, name+".bin", SnapshotBytes(t, s.View()))
	digest := golden(t, name+".digest", []byte(s.Digest().String()+"\n"))
	restored := MustRestore(t, file)
	if got := restored.Digest().String(); got != strings.TrimSpace(string(digest)) {
		t.Errorf("the restored state has digest %s", got)
	}
	sameBytes(t, "the snapshot, written again", SnapshotBytes(t, restored.View()), file)
	CheckState(t, restored)
}

// Documents signed by older builds still verify, and have the same content.
func TestGoldenDocuments(t *testing.T) {
	log := goldenLog(t)
	contract := golden(t, "contract-v1.txt", []byte(log[2].body.GetPutContract().Document+"\n"))
	c, keyID, err := signed.VerifyContract(string(contract), PublicKeys(VendorKey))
	if err != nil {
		t.Fatal(err)
	}
	sameBytes(t, "the contract, signed again", []byte(MustSign(t, c, VendorKey)+"\n"), contract)
	if got, want := fmt.Sprintf("%s %+v", keyID, *c),
		"34750f98bd59fcfc {ID:themis Revision:1 Customer:ProMyze customer Email:it@example.com "+
			"Start:2026-01-01 00:00:00 +0000 UTC Expiry:2027-01-01 00:00:00 +0000 UTC GraceDays:10 Users:map[extranet:5 primary:30] "+
			"Products:map[reven:{Model:mono Quantity:3 Overdraft:0} reven-team:{Model:team Quantity:1 Overdraft:0} "+
			"viewer:{Model:floating Quantity:10 Overdraft:2}] "+
			"Answers:[] TrialDays:0 Extra:[] Updates:map[] Terms:map[] Application: Values:map[] UserOverdraft:map[] "+
			"Sale:<nil> Uses:map[]}"; got != want {
		t.Errorf("the contract says\n%s instead of\n%s", got, want)
	}
	license := golden(t, "license-key-v1.txt", []byte(log[5].body.GetActivateInstance().Key+"\n"))
	k, err := signed.VerifyLicenseKey(string(license), PublicKeys(ClusterKey))
	if err != nil {
		t.Fatal(err)
	}
	got, want := fmt.Sprintf("%+v", *k), "{Cluster:test-cluster Serial:1 Contract:themis Revision:2 "+
		"Expiry:2027-01-01 00:00:00 +0000 UTC GraceDays:10 Allocation:map[extranet:5 primary:10]}"
	if got != want {
		t.Errorf("the license key says\n%s instead of\n%s", got, want)
	}
	again, err := k.Sign(ClusterKey)
	if err != nil {
		t.Fatal(err)
	}
	sameBytes(t, "the license key, signed again", []byte(again+"\n"), license)
}
