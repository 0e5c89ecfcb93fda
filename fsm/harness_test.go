package fsm

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// These keys have fixed seeds, so that documents and golden files are the same in every run.
var (
	vendorKey   = testKey(1)
	clusterKey  = testKey(2)
	strangerKey = testKey(3)
)

const (
	testCluster = "test-cluster"
	testActor   = "operator"
)

var testEpoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// tb is the interface that helpers need from a test, a benchmark or a rapid check.
type tb interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

func testKey(n byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, ed25519.SeedSize))
}

func public(key ed25519.PrivateKey) ed25519.PublicKey { return key.Public().(ed25519.PublicKey) }

// testContract returns a contract that is valid for a year from testEpoch. Callers may change it.
func testContract(id string, revision uint64, users map[string]uint64) *signed.Contract {
	return &signed.Contract{
		ID: id, Revision: revision, Customer: "ProMyze customer", Email: "it@example.com",
		Start: testEpoch, Expiry: testEpoch.AddDate(1, 0, 0), Users: users,
	}
}

func mustSign(t tb, c *signed.Contract, key ed25519.PrivateKey) string {
	t.Helper()
	document, err := c.Sign(key)
	if err != nil {
		t.Fatalf("sign contract: %v", err)
	}
	return document
}

func areas(m map[string]uint64) []*fsmpb.Quantity { return base.QuantitiesOf(m).Proto() }

func primary(n uint64) []*fsmpb.Quantity { return areas(map[string]uint64{"primary": n}) }

// The following helpers build command bodies.
func initialiseBody() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
		ClusterId: testCluster, VendorKeys: [][]byte{public(vendorKey)}, SigningKey: public(clusterKey), Rules: rules.Newest,
	}}}
}

func expireBody() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}
}

func settingsBody(ttl, limit uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{
		Settings: &fsmpb.Settings{RequestTtlSeconds: ttl, RequestLimit: limit},
	}}}
}

func contractBody(document string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}}
}

func createBody(contract, name string, allocation []*fsmpb.Quantity) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: &fsmpb.CreateInstance{
		Contract: contract, Name: name, Allocation: allocation,
	}}}
}

func resizeBody(serial uint64, allocation []*fsmpb.Quantity) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: &fsmpb.ResizeInstance{Serial: serial, Allocation: allocation}}}
}

func removeBody(serial uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: serial}}}
}

func activateBody(key string, reports bool, active []*fsmpb.Quantity) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_ActivateInstance{
			ActivateInstance: &fsmpb.ActivateInstance{Key: key, Reports: reports, Active: active},
		},
	}
}

func mustCommand(t tb, id string, body *fsmpb.Body) *fsmpb.Command {
	t.Helper()
	c, err := NewCommand(testActor, id, body)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func mustEntry(t tb, term uint64, now time.Time, commands ...*fsmpb.Command) []byte {
	t.Helper()
	data, err := EncodeEntry(&fsmpb.Entry{Term: term, WallMs: now.UnixMilli(), Commands: commands})
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// Each step of a replica is followed by checkDerived, until its log has so many entries or bytes.
const checkedSteps, checkedBytes = 256, 1 << 20

// replica applies entries to a state as a Raft log would, in term 1.
type replica struct {
	t          tb
	s          *State
	log        [][]byte
	now        time.Time
	ids, bytes int
}

func newReplica(t tb) *replica {
	t.Helper()
	r := &replica{t: t, s: New(), now: testEpoch}
	r.must(initialiseBody())
	return r
}

// do applies one command in an entry of its own, under a new request id.
func (r *replica) do(body *fsmpb.Body) *fsmpb.Outcome {
	r.t.Helper()
	r.ids++
	return r.send(fmt.Sprintf("r%d", r.ids), body)
}

func (r *replica) send(id string, body *fsmpb.Body) *fsmpb.Outcome {
	r.t.Helper()
	data := mustEntry(r.t, 1, r.now, mustCommand(r.t, id, body))
	outcomes, err := r.s.Apply(r.s.LastIndex+1, 1, data)
	if err != nil {
		r.t.Fatal(err)
	}
	r.log, r.bytes = append(r.log, data), r.bytes+len(data)
	checkRefusalText(r.t, outcomes[0].Refusal)
	// A check reads the whole state, so a long log gets one at every power of two.
	if n := len(r.log); n < checkedSteps && r.bytes < checkedBytes || n&(n-1) == 0 {
		checkDerived(r.t, r.s)
	}
	return outcomes[0]
}

func (r *replica) must(body *fsmpb.Body) *fsmpb.Outcome {
	r.t.Helper()
	o := r.do(body)
	if o.Refusal != nil {
		r.t.Fatalf("refused: %s", refusals.Detail(o.Refusal))
	}
	return o
}

func (r *replica) refused(code refusals.Code, body *fsmpb.Body) *fsmpb.Refusal {
	r.t.Helper()
	o := r.do(body)
	if o.Refusal.GetCode() != string(code) {
		r.t.Fatalf("refusal %q instead of %q: %v", o.Refusal.GetCode(), code, o)
	}
	return o.Refusal
}

// key returns an instance's current license key, signed.
func (r *replica) key(serial uint64) string {
	r.t.Helper()
	return keyInForce(r.t, r.s.View(), serial)
}

func keyInForce(t tb, v *View, serial uint64) string {
	t.Helper()
	x, refusal := v.Instance(serial)
	if refusal != nil {
		t.Fatalf("instance %d: %s", serial, refusals.Detail(refusal))
	}
	key, err := x.LicenseKey(testCluster).Sign(clusterKey)
	if err != nil {
		t.Fatalf("sign the key of instance %d: %v", serial, err)
	}
	return key
}

// themis returns a replica with a contract for 30 users, fully allocated to three instances.
func themis(t tb) *replica {
	r := newReplica(t)
	r.must(contractBody(mustSign(t, testContract("themis", 1, map[string]uint64{"primary": 30}), vendorKey)))
	r.must(createBody("themis", "bordeaux", primary(15)))
	r.must(createBody("themis", "lyon", primary(10)))
	r.must(createBody("themis", "paris", primary(5)))
	return r
}

func snapshotBytes(t tb, v *View) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := v.Snapshot(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func mustRestore(t tb, snapshot []byte) *State {
	t.Helper()
	s, err := Restore(bytes.NewReader(snapshot))
	if err != nil {
		t.Fatalf("restore: %v", err)
	}
	return s
}

// checkState recomputes the digest, indexes and totals from the rows, and compares them with the
// state's.
func checkState(t tb, s *State) {
	t.Helper()
	if got, want := s.Checksum.Lanes, recomputedDigest(s, func(store.Row) bool { return true }); got != want {
		t.Fatalf("the running digest %x is not that of the rows, %x", got, want)
	}
	want := recomputedIndexes(s)
	equal(t, "index by contract", s.InstancesByContract.Keys.Items(), want.InstancesByContract.Keys.Items())
	equal(t, "names", s.InstancesByName.Keys(), want.InstancesByName.Keys())
	equal(t, "serial numbers by name", s.InstancesByName.Values(), want.InstancesByName.Values())
	equal(t, "request ids", s.RequestIndex.Keys(), want.RequestIndex.Keys())
	equal(t, "answers", s.RequestIndex.Values(), want.RequestIndex.Values())
	if s.WriteBytes != want.WriteBytes {
		t.Fatalf("the writes have %d bytes, not %d", want.WriteBytes, s.WriteBytes)
	}
	checkChain(t, s)
	equal(t, "contracts with allocations", s.Allocated.Keys(), want.Allocated.Keys())
	equal(t, "allocations", s.Allocated.Values(), want.Allocated.Values())
	checkAccounts(t, s)
	checkDerived(t, s)
}

func equal[T any](t tb, what string, got, want T) {
	t.Helper()
	if reflect.DeepEqual(got, want) {
		// DeepEqual is much faster than cmp, which is needed only to show a difference.
		return
	}
	opts := cmp.Options{cmp.Exporter(func(reflect.Type) bool { return true }), cmpopts.EquateEmpty()}
	if diff := cmp.Diff(want, got, opts); diff != "" {
		t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

// recomputedDigest hashes all rows that pass the filter. An audit row's hash is its chain value,
// which checkChain verifies.
func recomputedDigest(s *State, counts func(store.Row) bool) (sum store.Lanes) {
	list := []store.Row{s.Meta}
	s.Each(func(x store.Named) {
		if table, ok := x.Collection.(store.Stored); ok {
			list = slices.AppendSeq(list, table.Scan)
		}
	})
	var e store.Encoder
	for _, r := range list {
		if !counts(r) {
			continue
		}
		hashed := r.RowHash()
		if _, isWrite := r.(*trail.Write); !isWrite {
			hash := sha256.Sum256(e.Record(r))
			hashed = store.LanesOf(&hash)
		}
		for i, lane := range hashed {
			sum[i] += lane
		}
	}
	return sum
}

// recomputedIndexes rebuilds each index without using the code under test.
func recomputedIndexes(s *State) *State {
	want := New()
	for _, i := range s.InstanceTable.Rows.Values() {
		want.InstancesByContract.Keys.Set(store.OwnedID{Owner: i.Contract, ID: i.Serial})
		want.InstancesByName.Set(i.Contract+"\x00"+i.Name, i.Serial)
	}
	for _, c := range s.ContractTable.Rows.Values() {
		if !c.Ended {
			want.Deadlines.Keys.Set(base.Deadline{Ms: c.Doc.Ends().UnixMilli(), Name: c.Key()})
		}
		sums := map[string]uint64{}
		for _, i := range s.InstanceTable.Rows.Values() {
			if i.Contract == c.Key() {
				for _, x := range i.Allocation {
					sums[x.Name] += x.N
				}
			}
		}
		totals := slices.DeleteFunc(base.QuantitiesOf(sums), func(x base.Quantity) bool { return x.N == 0 })
		if len(totals) > 0 {
			want.Allocated.Set(c.Key(), totals)
		}
	}
	for _, w := range s.WriteTable.Rows.Values() {
		want.WriteBytes += trail.WriteOverhead + uint64(len(w.Body())+len(w.Outcome()))
		if w.RequestID() != "" && !w.Stray {
			want.RequestIndex.Set(w.Actor()+"\x00"+w.RequestID(), w.Seq)
		}
	}
	return want
}

// checkChain verifies the audit chain from the oldest row in the state to the head.
func checkChain(t tb, s *State) {
	t.Helper()
	last, head, chain := s.View().Chain()
	seq := last - uint64(s.View().WriteCount())
	for _, w := range s.View().WritesAfter(0, math.MaxInt) {
		seq++
		if w.Seq != seq {
			t.Fatalf("write %d stands where %d belongs", w.Seq, seq)
		}
		chain = trail.NextChain(chain, w.Proto())
		if chain != w.Chain {
			t.Fatalf("write %d does not match the hash chain", seq)
		}
	}
	if seq != last || chain != head {
		t.Fatalf("the trail ends with write %d instead of %d, chain %x instead of %x", seq, last, chain, head)
	}
}

// checkRestored compares a state with the state restored from its snapshot.
func checkRestored(t tb, s *State) *State {
	t.Helper()
	snapshot := snapshotBytes(t, s.View())
	restored := mustRestore(t, snapshot)
	if got, want := restored.Digest(), s.Digest(); got != want {
		t.Fatalf("the restored state has digest %s instead of %s", got, want)
	}
	if !bytes.Equal(snapshotBytes(t, restored.View()), snapshot) {
		t.Fatal("the restored state's snapshot has other bytes")
	}
	checkState(t, restored)
	sameDerived(t, s, restored)
	return restored
}

// licensing returns the digest without audit rows, usage, episodes and notices. A refusal must not
// change it.
func licensing(s *State) store.Lanes {
	return recomputedDigest(s, func(r store.Row) bool {
		switch r.(type) {
		case *trail.Write, *seats.Usage, *accounts.Episode, *notices.Notice, *notices.Delivery,
			*seats.Denial, *seats.ProductShortage:
			return false
		}
		return true
	})
}

var placeholder = regexp.MustCompile(`\{[a-z_]*\}`)

// checkRefusalText checks that a refusal's texts are sentences with every placeholder filled in.
func checkRefusalText(t tb, r *fsmpb.Refusal) {
	t.Helper()
	if r == nil {
		return
	}
	for _, text := range []string{refusals.Detail(r), refusals.Next(r)} {
		if len(text) < 10 || placeholder.MatchString(text) || text[len(text)-1] != '.' {
			t.Fatalf("refusal %s reads %q", r.Code, text)
		}
	}
}

func sameMessage(t tb, what string, got, want proto.Message) {
	t.Helper()
	if !proto.Equal(got, want) {
		t.Fatalf("%s is\n%s\ninstead of\n%s", what, prototext.Format(got), prototext.Format(want))
	}
}

func publicKeysOf(keys ...ed25519.PrivateKey) []ed25519.PublicKey {
	list := make([]ed25519.PublicKey, len(keys))
	for i, key := range keys {
		list[i] = public(key)
	}
	return list
}

// checkDerived checks that a state's counts and indexes are those that its rows give (D6).
func checkDerived(t tb, s *State) {
	t.Helper()
	names, err := s.View().Miscounted(nil)
	if err != nil {
		t.Fatalf("check the counts (rule D6): %v", err)
	}
	if len(names) > 0 {
		// A comparison with the restored state shows the entries that differ.
		sameDerived(t, s, mustRestore(t, snapshotBytes(t, s.View())))
		t.Fatalf("D6: at index %d, %v don't agree with the rows", s.LastIndex, names)
	}
}

// sameDerived checks that two states have the same counts and indexes.
func sameDerived(t tb, got, want *State) {
	t.Helper()
	wanted := map[string]store.Derived{}
	want.Each(func(x store.Named) { wanted[x.Name], _ = x.Collection.(store.Derived) })
	got.Each(func(x store.Named) {
		if data, ok := x.Collection.(store.Derived); ok && !data.Equal(wanted[x.Name]) {
			allFields := cmp.Exporter(func(reflect.Type) bool { return true })
			diff := cmp.Diff(wanted[x.Name].Entries(), data.Entries(), allFields, cmpopts.IgnoreTypes(&seats.Pool{}))
			t.Fatalf("D6: at index %d, %s doesn't agree with the rows (-want +got):\n%s", got.LastIndex, x.Name, diff)
		}
	})
}

// accounts gives direct access to the tables of package accounts, without a command.
func (r *replica) accounts() *accounts.State { return r.s.AccountState(&r.s.Current) }

// notices gives direct access to the tables of package notices, without a command.
func (r *replica) notices() *notices.State { return r.s.NoticeState(&r.s.Current) }

// contracts gives direct access to the tables of package contracts, without a command.
func (r *replica) contracts() *contracts.State { return r.s.ContractState(&r.s.Current) }

// seats gives direct access to the tables of package seats, without a command.
func (r *replica) seats() *seats.State { return &seats.State{Tables: &r.s.Tables, Current: &r.s.Current} }
