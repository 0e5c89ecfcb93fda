package rules_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/fsm"
)

// send has a request sent, by whichever client it is given.
type send func(context.Context, *client.Client) (reply, error)

// reply is what a request came to.
type reply struct {
	// value is one of apiv1's types or an *end, nil if the request was refused.
	value   any
	meta    client.Meta
	refusal *client.Error
}

// replied tells a refusal from a success, and both from all else.
func replied[T any](a *client.Answer[T], err error) (reply, error) {
	var e *client.Error
	switch {
	case err == nil:
		return reply{value: a.Value, meta: a.Meta}, nil
	case errors.As(err, &e) && (e.Status >= 400 && e.Status < 500 || e.Code == apiv1.CodeBadRequest || e.Code == apiv1.CodeSuperseded):
		return reply{refusal: e, meta: e.Meta}, nil
	}
	return reply{}, err
}

type playerKey struct{}

// target is what a script is played on: the machine, or nodes. Words reach both through a client; the other methods
// are what no client can do.
type target interface {
	client(ts *testscript.TestScript, token string) *client.Client
	// endpoint is for the requests that the client has no method for.
	endpoint(ts *testscript.TestScript) (url string, via http.RoundTripper)
	now() time.Time
	signingKey() ed25519.PrivateKey
	// view has all writes that were acknowledged.
	view(ts *testscript.TestScript) *fsm.View
	// setClock moves the clocks, and writes nothing.
	setClock(ts *testscript.TestScript, to time.Time)
	// advance moves the clocks, for the last part without a leader, and has an entry written.
	advance(ts *testscript.TestScript, to time.Time, outage time.Duration)
	elect(ts *testscript.TestScript, term uint64, afterOutage bool)
	restart(ts *testscript.TestScript)
	restore(ts *testscript.TestScript, backup []byte)
	expire(ts *testscript.TestScript, dry bool) (reply, error)
	postNotices(ts *testscript.TestScript)
	// verify fails the test unless all replicas have the same state.
	verify()
}

var errStateOnly = errors.New("no client can ask this of a cluster: begin the line with [state]")

// nowhere is an instance that there never is.
const nowhere = 1 << 40

// player plays a script on a target.
type player struct {
	target
	ctx   context.Context
	words []word

	// token is that of the present actor, tokens are those that the script has made.
	token  string
	tokens map[string]apiv1.Token
	// request is the id of the next write, if a script gives one.
	request string
	dry     bool
	// outage is how long the time that passes next has no leader.
	outage time.Duration
	last   reply
	// backup is the one that was taken last.
	backup bytes.Buffer

	serials map[string]uint64
	keys    map[string]string
	// seats are what scripts call by name, asked the one that the present command is about.
	seats map[string]*seat
	asked *seat

	// ended is what the last write ended, if it was an expiry or the change of a pool.
	ended *end
}

func newPlayer(t testing.TB, on target) *player {
	return &player{
		target: on, ctx: t.Context(), words: vocabulary(),
		token: tokenOf("operator"), tokens: map[string]apiv1.Token{},
		serials: map[string]uint64{}, keys: map[string]string{}, seats: map[string]*seat{},
	}
}

// play plays one line.
func (p *player) play(ts *testscript.TestScript, neg bool, line []string) {
	if n, ok := p.target.(*nodes); ok {
		// So that a wait that fails shows its line.
		n.fatalf = ts.Fatalf
	}
	switch w, args := lookUp(ts, p.words, line); {
	case w.write != nil:
		p.write(ts, neg, w.write(p, ts, args))
	case neg:
		ts.Fatalf("! is for what sends a write")
	default:
		w.run(p, ts, args)
	}
}

// reader is a client for reads.
func (p *player) reader(ts *testscript.TestScript) *client.Client { return p.client(ts, p.token) }

// write sends, and sees that it is refused exactly where the script says so, with a "!".
func (p *player) write(ts *testscript.TestScript, neg bool, s send) {
	ctx := p.ctx
	if p.request != "" {
		ctx = client.WithRequestID(ctx, p.request)
	}
	dry := p.dry
	if dry {
		ctx = client.WithDryRun(ctx)
	}
	p.request, p.dry = "", false
	var err error
	if p.last, err = s(ctx, p.client(ts, p.token)); err != nil {
		ts.Fatalf("the write failed with the code %s: %v", client.CodeOf(err), err)
	}
	switch refusal := p.last.refusal; {
	case dry:
		p.noteEnd()
	case refusal != nil && !neg:
		ts.Fatalf("refused %s: %s", refusal.Code, refusal.Detail)
	case refusal == nil && neg:
		ts.Fatalf("accepted: %+v", p.last.value)
	case refusal == nil:
		p.noteInstance()
		p.noteSeat(p.last.value)
		p.noteEnd()
	}
	p.asked = nil
}

func (p *player) cmdActor(ts *testscript.TestScript, args []string) {
	made, ok := p.tokens[args[0]]
	if !ok && !slices.Contains(actors, args[0]) {
		ts.Fatalf("the nodes have no token of %s", args[0])
	}
	p.token = cmp.Or(made.Token, tokenOf(args[0]))
}

func (p *player) cmdRequest(ts *testscript.TestScript, args []string) {
	p.request = args[0]
}

// cmdDryRun takes no "!": a refusal is expected by "refused" alone.
func (p *player) cmdDryRun(ts *testscript.TestScript, args []string) {
	w, args := lookUp(ts, p.words, args)
	if w.write == nil {
		ts.Fatalf("%s is no write", w.usage)
	}
	p.dry = true
	p.write(ts, false, w.write(p, ts, args))
}

// cmdRequests sends many at a time, so that a cluster puts them into few entries.
func (p *player) cmdRequests(ts *testscript.TestScript, args []string) {
	rest := int(rules.Number(ts, args[0]))
	for rest > 0 {
		n := min(rest, 64)
		rest -= n
		failures := make(chan error, n)
		for range n {
			c := p.client(ts, p.token)
			go func() {
				a, err := replied(c.RemoveInstance(p.ctx, nowhere))
				if err == nil && a.refusal.Code != apiv1.CodeInstanceNotFound {
					err = a.refusal
				}
				failures <- err
			}()
		}
		for range n {
			ts.Check(<-failures)
		}
	}
}

// malformed are the codes of what no state machine gets to see, or has decoded.
var malformed = []apiv1.Code{apiv1.CodeInvalid, apiv1.CodeBadRequest}

func (p *player) cmdRefused(ts *testscript.TestScript, args []string) {
	e := p.last.refusal
	if e == nil {
		ts.Fatalf("the last answer is no refusal: %+v", p.last.value)
	}
	if want := apiv1.Code(args[0]); e.Code != want && (want != apiv1.CodeInvalid || !slices.Contains(malformed, e.Code)) {
		ts.Fatalf("refusal %q instead of %q: %s", e.Code, want, e.Detail)
	}
	for name, want := range rules.Pairs(ts, args[1:]) {
		if f, ok := e.Facts[name]; ok && f.String() != want || !ok && want != "" { // NAME= expects no such fact
			ts.Fatalf("fact %s is not %q in %v", name, want, e.Facts)
		}
	}
}

// cmdSays holds the sentence of the last refusal against the script's.
func (p *player) cmdSays(ts *testscript.TestScript, args []string) {
	if p.last.refusal == nil {
		ts.Fatalf("the last answer is no refusal: %+v", p.last.value)
	}
	rules.Expect(ts, "the refusal", p.last.refusal.Detail, strings.Join(args, " "))
}

func (p *player) cmdRepeated(ts *testscript.TestScript, args []string) {
	if p.last.meta.Repeated && p.last.meta.Attempts > 1 {
		return // The client itself had to repeat it.
	}
	rules.Expect(ts, "repeated", rules.YesNo(p.last.meta.Repeated), args[0])
}

// status is that of a node that has what was acknowledged.
func (p *player) status(ts *testscript.TestScript) apiv1.StateSummary {
	c := p.reader(ts)
	read, err := c.Settings(p.ctx)
	ts.Check(err)
	for {
		a, err := c.Status(p.ctx)
		ts.Check(err)
		if a.Value.State.Index >= read.Index {
			return a.Value.State
		}
	}
}

func (p *player) cmdRemembered(ts *testscript.TestScript, args []string) {
	rules.Expect(ts, "remembered requests", p.status(ts).Requests, rules.Number(ts, args[0]))
}

// cmdAudit holds the last row of the audit trail against what happened.
func (p *player) cmdAudit(ts *testscript.TestScript, args []string) {
	list, err := p.reader(ts).Audit(p.ctx, client.AuditPage{Limit: 1})
	ts.Check(err)
	row := list.Value.Rows[0]
	more := rules.Pairs(ts, args[1:])
	want := "ok"
	if code, ok := more["refused"]; ok {
		want = code
	}
	rules.Expect(ts, "kind", row.Kind, args[0])
	rules.Expect(ts, "outcome", row.Outcome, want)
	if actor, ok := more["actor"]; ok {
		rules.Expect(ts, "actor", row.Actor, actor)
	}
}
