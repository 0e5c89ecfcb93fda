package fsm_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// An entry with anything unknown makes Apply fail, and leaves the state unchanged.
func TestUnknownEntries(t *testing.T) {
	body := func(b []byte) []byte { return entryOf(t, &fsmpb.Command{Actor: Actor, RequestId: "x", Body: b}) }
	known := MustCommand(t, "x", RemoveInstanceBody(1))
	unknownField := protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 7)
	newerKind := protowire.AppendBytes(protowire.AppendTag(nil, 900, protowire.BytesType), []byte("new"))
	inner := protowire.AppendBytes(protowire.AppendTag(nil, 7, protowire.BytesType), append([]byte{8, 1}, unknownField...))
	entry := entryOf(t, known)
	for name, data := range map[string][]byte{
		"newer format":                 format(t, fsm.EntryFormat+1),
		"newest format":                format(t, math.MaxUint32),
		"no format":                    format(t, 0),
		"empty entry":                  {},
		"unknown field of the entry":   append(entry, unknownField...),
		"unknown kind":                 body(newerKind),
		"kind missing":                 body(nil),
		"unknown field of the command": entryOf(t, withUnknown(known, unknownField)),
		"unknown field in the body":    body(append(known.Body, unknownField...)),
		"unknown field of a kind":      body(inner),
		"known before an unknown": entryOf(t, known, &fsmpb.Command{
			Actor: Actor, RequestId: "y", Body: newerKind,
		}),
		"number spelled with more bits": append([]byte{8, 0x81, 0}, entry[2:]...),
	} {
		t.Run(name, func(t *testing.T) {
			if err := applyFails(t, data); !errors.Is(err, store.ErrUnknown) {
				t.Errorf("error %q does not say that the entry is unknown", err)
			}
		})
	}
}

// Invalid UTF-8 never gets into the log, because replicas could not decode it.
func TestUnreadableTextIsNotEncoded(t *testing.T) {
	for name, c := range map[string]*fsmpb.Command{
		"actor":      {Actor: "a\xff", RequestId: "x"},
		"request id": {Actor: Actor, RequestId: "x\xff"},
	} {
		if data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, Commands: []*fsmpb.Command{c}}); err == nil {
			t.Errorf("%s: an entry of %d bytes was encoded", name, len(data))
		}
	}
}

func TestMalformedEntries(t *testing.T) {
	entry := entryOf(t, MustCommand(t, "x", RemoveInstanceBody(1)))
	for name, data := range map[string][]byte{
		"cut short":     entry[:len(entry)-1],
		"no protobuf":   []byte("no protobuf at all"),
		"not UTF-8":     entryOf(t, &fsmpb.Command{Actor: Actor, RequestId: "x", Body: []byte{0x2a, 3, 10, 1, 0xff}}),
		"body cut":      entryOf(t, &fsmpb.Command{Actor: Actor, RequestId: "x", Body: []byte{0x2a, 9, 10}}),
		"empty and tag": {0},
	} {
		t.Run(name, func(t *testing.T) { _ = applyFails(t, data) })
	}
}

func applyFails(t *testing.T, data []byte) error {
	t.Helper()
	r := ThemisReplica(t)
	before := r.State.Digest()
	outcomes, err := r.State.Apply(r.State.LastIndex+1, 1, data)
	if err == nil || outcomes != nil {
		t.Fatalf("applied: %v", outcomes)
	}
	if r.State.Digest() != before {
		t.Error("an entry that can't be read changed the state")
	}
	CheckState(t, r.State)
	return err
}

func entryOf(t TB, commands ...*fsmpb.Command) []byte {
	return MustEntry(t, 1, Epoch, commands...)
}

func format(t *testing.T, n uint32) []byte {
	t.Helper()
	data, err := proto.Marshal(&fsmpb.Entry{Format: n, Term: 1})
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func withUnknown(c *fsmpb.Command, raw []byte) *fsmpb.Command {
	c = store.Clone(c)
	c.ProtoReflect().SetUnknown(raw)
	return c
}

// Every malformed request is refused as invalid. The refusal is remembered if the actor and request
// id are valid.
func TestMalformedRequests(t *testing.T) {
	long := strings.Repeat("x", 65)
	tooMany := map[string]uint64{}
	for i := range 65 {
		tooMany["a"+strings.Repeat("b", i)] = 1
	}
	delete(tooMany, "a"+strings.Repeat("b", 64))
	tooMany["z"] = 1
	twice := []*fsmpb.Quantity{{Name: "primary", N: 1}, {Name: "extranet"}, {Name: "primary", N: 2}}
	for name, c := range map[string]struct {
		body *fsmpb.Body
		hint string
	}{
		"no allocation":        {InstanceBody("themis", "n", nil), "allocation: the value is missing"},
		"area twice":           {InstanceBody("themis", "n", twice), "twice"},
		"area without a name":  {InstanceBody("themis", "n", []*fsmpb.Quantity{{N: 1}}), "missing"},
		"area too large":       {InstanceBody("themis", "n", Primary(1_000_000_001)), "more than"},
		"area beyond 2^63":     {InstanceBody("themis", "n", Primary(math.MaxUint64)), "more than"},
		"too many areas":       {InstanceBody("themis", "n", Areas(tooMany)), "65 areas"},
		"no name":              {InstanceBody("themis", "", Primary(1)), "name: the value is missing"},
		"hostile name":         {InstanceBody("themis", "../etc/passwd", Primary(1)), "is not a valid name"},
		"name too long":        {InstanceBody("themis", long, Primary(1)), "longer than"},
		"no contract":          {InstanceBody("", "n", Primary(1)), "contract: the value is missing"},
		"contract too long":    {InstanceBody(long, "n", Primary(1)), "contract: a name of 65 bytes"},
		"resize to nothing":    {ResizeBody(1, nil), "allocation: the value is missing"},
		"resize twice":         {ResizeBody(1, twice), "twice"},
		"report twice":         {ActivateBody("", true, twice), "twice"},
		"counts, no report":    {ActivateBody("", false, Primary(1)), "only an instance that reports"},
		"settings out of line": {settingsBody(1, 0), "request_ttl_seconds: 1"},
		"limit out of line":    {settingsBody(0, 10_000_001), "request_limit: 10000001"},
		"blank after a name":   {AccountBody(1, "x ", "primary"), "name: "},
		"too many seats": {
			CheckoutBody(&fsmpb.Checkout{Pool: "p", Product: "a", User: "u", Client: "h", Count: 1_000_000_001}),
			"count: 1000000001 is not between 1 and 1000000000",
		},
		"no client": {
			CheckoutBody(&fsmpb.Checkout{Pool: "p", Product: "a", User: "u"}), "client: the value is missing",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := ThemisReplica(t)
			before := LicensingDigest(r.State)
			refusal := r.MustFail(refusals.Invalid, c.body)
			if !strings.Contains(refusal.Hint, c.hint) {
				t.Errorf("hint %q lacks %q", refusal.Hint, c.hint)
			}
			if LicensingDigest(r.State) != before {
				t.Error("the state changed")
			}
			again := r.Send("r4", c.body)
			if again.Refusal.GetCode() != string(refusals.IdempotencyMismatch) {
				t.Errorf("r4 was another request, but this came to %v", again)
			}
		})
	}
}

// The API rejects these requests first, so the scripts can't test the state machine's own checks.
func TestWhatTheAPIRefusesFirst(t *testing.T) {
	r := ThemisReplica(t)
	r.MustFail(refusals.InstanceNotFound, RemoveInstanceBody(0))
	r.MustFail(refusals.LeaseNotFound, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Holder: Holder(1)}}})
	before := r.State.Digest()
	for _, caller := range [][2]string{{"not a name", "id"}, {Actor, "not an id"}} {
		c, err := fsm.NewCommand(caller[0], caller[1], RemoveInstanceBody(1))
		if err != nil {
			t.Fatal(err)
		}
		if o := r.State.Step(c, RemoveInstanceBody(1)); o.Refusal.GetCode() != string(refusals.Invalid) ||
			r.State.Digest() != before {
			t.Errorf("%q came to %v, or changed the state", caller, o)
		}
	}
}

// A repeated refusal has no hint, because wording may differ between builds and the state must not.
func TestHintsAreNotRecorded(t *testing.T) {
	r := ThemisReplica(t)
	first := r.Send("once", InstanceBody("themis", "", Primary(1)))
	again := r.Send("once", InstanceBody("themis", "", Primary(1)))
	if first.Refusal.Hint == "" || again.Refusal.Hint != "" || !again.Repeated {
		t.Errorf("first %v, again %v", first, again)
	}
}

func TestInitialise(t *testing.T) {
	good := func() *fsmpb.Initialise { return InitialiseBody().GetInitialise() }
	for name, change := range map[string]func(*fsmpb.Initialise){
		"no cluster id":    func(i *fsmpb.Initialise) { i.ClusterId = "" },
		"hostile id":       func(i *fsmpb.Initialise) { i.ClusterId = "a b" },
		"no vendor key":    func(i *fsmpb.Initialise) { i.VendorKeys, i.Rules = nil, rules.Revision3 },
		"too many keys":    func(i *fsmpb.Initialise) { i.VendorKeys = make([][]byte, 17) },
		"short vendor key": func(i *fsmpb.Initialise) { i.VendorKeys[0] = i.VendorKeys[0][:31] },
		"no signing key":   func(i *fsmpb.Initialise) { i.SigningKey = nil },
		"long signing key": func(i *fsmpb.Initialise) { i.SigningKey = append(i.SigningKey[:32:32], 0) },
	} {
		t.Run(name, func(t *testing.T) {
			cmd := good()
			change(cmd)
			r := &Replica{T: t, State: fsm.New(), Now: Epoch}
			r.MustFail(refusals.Invalid, &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: cmd}})
			if r.State.View().ClusterID() != "" {
				t.Error("initialised all the same")
			}
		})
	}
	r := &Replica{T: t, State: fsm.New(), Now: Epoch}
	r.MustFail(refusals.NotInitialised, RemoveInstanceBody(1))
	r.Must(InitialiseBody())
	before := LicensingDigest(r.State)
	r.MustFail(refusals.AlreadyInitialised, InitialiseBody())
	if LicensingDigest(r.State) != before {
		t.Error("C2: a second initialisation changed the keys")
	}
}

// An instance never gets more areas than a license key can hold, and empty areas don't pile up.
func TestAreasArePiledUp(t *testing.T) {
	r := NewReplica(t)
	var users map[string]uint64
	named := func(prefix string, n int) map[string]uint64 {
		m := map[string]uint64{}
		for i := range n {
			m[prefix+string(rune('a'+i/10))+string(rune('0'+i%10))] = 1
		}
		return m
	}
	users = named("x", 64)
	r.Must(ContractBody(MustSign(t, NewContract("wide", 1, users), VendorKey)))
	r.Must(InstanceBody("wide", "i", Areas(users)))
	r.Must(ContractBody(MustSign(t, NewContract("wide", 2, named("y", 64)), VendorKey)))
	zeros := named("z", 64)
	for area := range zeros {
		zeros[area] = 0
	}
	r.Must(ResizeBody(1, Areas(zeros)))
	r.MustFail(refusals.Invalid, ResizeBody(1, Areas(named("y", 1))))
	r.Must(ActivateBody(r.LicenseKey(1), true, Areas(zeros)))
	x, _ := r.State.View().Instance(1)
	if len(x.Allocation) != 64 || len(x.Active) != 0 {
		t.Errorf("%d areas allocated, %d active", len(x.Allocation), len(x.Active))
	}
}
