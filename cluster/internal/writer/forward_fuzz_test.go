package writer

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"io"
	"strconv"
	"testing"
	"time"

	"go.opentelemetry.io/otel/trace/noop"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// forwardMs is the wall time at which the frames arrive.
const forwardMs = 1_780_000_000_000

// stopped is a clock that always returns forwardMs.
type stopped struct{}

func (stopped) Now() (wall, steady time.Time) {
	return time.UnixMilli(forwardMs), time.UnixMilli(forwardMs)
}

// tokenState returns a state with four tokens: an operator's, an auditor's, a revoked one and an
// expired one.
func tokenState(t testing.TB) *fsm.View {
	t.Helper()
	s := fsm.New()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey)
	commands := []*fsmpb.Command{
		command(t, "", "", &fsmpb.Body{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
			ClusterId: "test", VendorKeys: [][]byte{key}, SigningKey: key,
		}}}),
	}
	for i, role := range []roles.Role{roles.Operator, roles.Auditor, roles.Operator, roles.Operator} {
		commands = append(commands,
			command(t, "operator", "make-"+strconv.Itoa(i),
				&fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
					Name: "t", Role: string(role), Hash: bytes.Repeat([]byte{byte(i + 1)}, 32),
					ExpiryMs: map[int]int64{3: forwardMs - 1}[i],
				}}}))
	}
	commands = append(commands,
		command(t, "operator", "revoke", &fsmpb.Body{
			Kind: &fsmpb.Body_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Token: 3}},
		}))
	data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: forwardMs - 1000, Commands: commands})
	if err != nil {
		t.Fatal(err)
	}
	outcomes, err := s.Apply(1, 1, data)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range outcomes {
		if o.Refusal != nil {
			t.Fatalf("the command was rejected: %v", o.Refusal)
		}
	}
	return s.View()
}

func command(t testing.TB, actor, id string, body *fsmpb.Body) *fsmpb.Command {
	t.Helper()
	c, err := fsm.NewCommand(actor, id, body)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// forwardSeeds returns valid and invalid frames for each kind of principal, both with its own actor
// name and with another.
func forwardSeeds(t testing.TB) (seeds [][]byte) {
	t.Helper()
	body := &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 1}}}
	frames := [][]*clusterpb.Forwarded{
		{nil, {}},
		{{Command: command(t, "operator", "a", body)}, {Command: command(t, "nobody", "b", body)}},
		{
			{
				Command:   &fsmpb.Command{Actor: "operator", RequestId: "a", Body: []byte{0xff}},
				TimeoutMs: -1 << 63, Traceparent: "00-",
			},
		},
	}
	for _, p := range []roles.Principal{
		{Kind: roles.ByFile, ID: "operator", Role: roles.Root},
		{Kind: roles.ByProcess, ID: "lyon", Role: roles.Root},
		{Kind: "x", ID: "y", Role: roles.Root},
		{Kind: roles.ByToken, ID: "1", Role: roles.Operator},
		{Kind: roles.ByToken, ID: "2", Role: roles.Operator},
		{Kind: roles.ByToken, ID: "3", Role: roles.Operator},
		{Kind: roles.ByToken, ID: "4", Role: roles.Operator},
		{Kind: roles.ByToken, ID: "1", Role: roles.Root},
		{Kind: roles.ByCertificate, ID: "a", Role: roles.Operator},
		{Kind: roles.ByCertificate, ID: "a", Role: roles.Root},
		{Kind: roles.ByCertificate, ID: "a", Role: roles.Operator, Scope: roles.Scope{Site: "lyon"}},
		{Kind: roles.ByIssuer, ID: "https://id.example#ann", Role: roles.SiteOperator, Scope: roles.Scope{Site: "lyon"}},
		{Kind: roles.ByIssuer, Role: roles.Auditor},
	} {
		var list []*clusterpb.Forwarded
		for _, actor := range []string{p.Actor(), "another"} {
			list = append(list, &clusterpb.Forwarded{
				Command: command(
					t,
					actor,
					"r-"+strconv.Itoa(len(frames)),
					body,
				),
				TimeoutMs:   1000,
				Principal:   rights.PrincipalProto(p),
				Traceparent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
			})
		}
		frames = append(frames, list)
	}
	for _, list := range frames {
		text, err := proto.Marshal(&clusterpb.ForwardRequest{Commands: list})
		if err != nil {
			t.Fatal(err)
		}
		seeds = append(seeds, text)
	}
	return seeds
}

// FuzzForward sends the leader arbitrary frames. Every accepted command must be authorised, and
// must not stop a replica.
func FuzzForward(f *testing.F) {
	view := tokenState(f)
	w := &Writer{core: &core.Core{
		Options: core.Options{ID: "lyon", Tracer: noop.NewTracerProvider().Tracer("")},
		Clock:   clock.New(stopped{}, time.Second), Replica: replica.New(time.Now, nil),
	}}
	w.timekeeper = timekeeper.New(w.core, nil)
	w.timekeeper.Stopwatches = new(timekeeper.Stopwatches)
	w.rights = rights.New(w.core, w.timekeeper)
	var snapshot bytes.Buffer
	if err := errors.Join(view.Snapshot(&snapshot), w.core.Replica.Restore(io.NopCloser(&snapshot))); err != nil {
		f.Fatal(err)
	}
	for _, seed := range forwardSeeds(f) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		request := new(clusterpb.ForwardRequest)
		if proto.Unmarshal(frame, request) != nil {
			return
		}
		var taken []*fsmpb.Command
		for _, sent := range request.Commands {
			p := proposalFromForwarded(w, sent, time.Now())
			if p.command == nil {
				continue
			}
			if body, fault := w.decodeCommand(
				p.command,
			); fault != nil ||
				w.Authorise(p.principal, p.command, body) != nil {
				continue
			}
			checkTaken(t, view, p)
			taken = append(taken, p.command)
		}
		data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 2, WallMs: forwardMs, Commands: taken})
		if err != nil {
			t.Fatal(err)
		}
		if outcomes, err := view.Fork().Apply(view.Index()+1, 2, data); err != nil || len(outcomes) != len(taken) {
			t.Fatalf("what the leader takes stops replicas: %d outcomes of %d, %v", len(outcomes), len(taken), err)
		}
	})
}

// checkTaken asserts that an accepted command comes from a principal that may propose it.
func checkTaken(t *testing.T, view *fsm.View, p *proposal) {
	t.Helper()
	who := p.principal
	if who.Kind == roles.ByProcess {
		return // nodes trust each other
	}
	if p.command.Actor != who.Actor() {
		t.Fatalf("%+v has a command of %q decided", who, p.command.Actor)
	}
	role := who.Role
	switch who.Kind {
	case roles.ByFile:
		return
	case roles.ByToken:
		id, err := strconv.ParseUint(who.ID, 10, 64)
		token := view.Token(id)
		if err != nil || token == nil || token.Expired(forwardMs) {
			t.Fatalf("a token that is none, or has ended: %+v", who)
		}
		role = token.Principal().Role
	case roles.ByCertificate, roles.ByIssuer:
		if err := who.Check(); err != nil {
			t.Fatalf("accepted the invalid principal %+v: %v", who, err)
		}
	default:
		t.Fatalf("nothing proves %+v", who)
	}
	if role == roles.Root || role == roles.Auditor || role == roles.Scraper || role == "" {
		t.Fatalf("the role %q has a command decided: %+v", role, who)
	}
}
