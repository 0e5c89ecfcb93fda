package clients

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// shop is a cluster that has sold one seat of cad.
type shop struct {
	*Cluster
	seat string
}

func openShop(t *testing.T, borrow string) *shop {
	t.Helper()
	t.Parallel()
	return newShop(t, borrow)
}

func newShop(t *testing.T, borrow string) *shop {
	t.Helper()
	s := &shop{StartCluster(t, Setup{Nodes: Sites[:1]}), SeatProgram(t)}
	terms := "products:\n  cad: {model: floating, quantity: 1, borrow: " + borrow + "}\n"
	s.Fails(0, "contract", "apply", s.Write("acme.contract", s.Sign(ContractYAML("acme", 1, 1)+terms)))
	pool := "{name: desk, contract: acme, size: 1, queue_limit: 5, products: {cad: {max_checkout_days: 30}}}"
	s.Fails(0, "pool", "apply", s.Write("pool.yaml", pool))
	s.Fails(0, "token", "create", "desks", "--role", "client", "--pools", "*", "--connection", s.Path("desk.licet"))
	return s
}

// offline is the environment of a user without a connection file.
func (s *shop) offline(name string) []string {
	return []string{"HOME=" + s.Path(name), "XDG_CONFIG_HOME=" + s.Path(name), "USER=ann"}
}

func (s *shop) online(name string) []string {
	return append(s.offline(name), "LICET_CONNECTION="+s.Path("desk.licet"))
}

// wants runs licet-seat. In line, @ stands for the directory of the test, and SEAT for the program.
func (s *shop) wants(env []string, code int, part, line string) {
	s.T.Helper()
	args := strings.Fields(strings.NewReplacer("@", s.Path("")+"/", "SEAT", s.seat).Replace(line))
	if got, out, errs := RunBy(s.T, s.seat, env, args...); got != code || !strings.Contains(out+errs, part) {
		s.T.Fatalf("%s: wanted exit code %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
	}
}

func (s *shop) read(name string) []byte {
	s.T.Helper()
	text, err := os.ReadFile(s.Path(name))
	if err != nil {
		s.T.Fatal(err)
	}
	return text
}

// K11: a lost response costs the user neither the borrow, nor the chance to return it.
func TestActivationSurvivesLostResponses(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	node, err := url.Parse(s.Endpoints()[0])
	if err != nil {
		t.Fatal(err)
	}
	var loses, lost atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(node)
	line := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/checkouts" || !loses.Load() {
			proxy.ServeHTTP(w, r)
			return
		}
		proxy.ServeHTTP(httptest.NewRecorder(), r)
		lost.Store(true)
		panic(http.ErrAbortHandler)
	}))
	defer line.Close()
	ann := append(s.online("ann"), "LICET_ENDPOINTS="+line.URL)
	loseResponse := func() {
		t.Helper()
		loses.Store(true)
		code, _, _ := RunBy(t, s.seat, ann, "borrow", "cad", "--days", "longest", "--timeout", "1s")
		loses.Store(false)
		if code == 0 || !lost.Swap(false) {
			t.Fatalf("no response was lost; the exit code is %d", code)
		}
	}
	loseResponse()
	s.wants(ann, 0, "has borrowed", "borrow cad --days 1")
	loseResponse()
	s.wants(ann, 0, "", "run cad --wait 0 -- true")
	s.wants(ann, 0, "You have returned", "return cad")
	if page, err := s.Client.Leases(t.Context(), client.LeasePage{}); err != nil || len(page.Value.Leases) != 0 {
		t.Errorf("after the return: %+v, %v", page, err)
	}
}

// K11: after a reinstallation, the machine's own borrow is not in the way of a program or a return.
func TestActivationSurvivesReinstallation(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	s.wants(s.online("first"), 0, "has borrowed", "borrow cad --days 30")
	s.wants(s.online("bob"), 3, "1 of 1", "run cad --user bob --wait 0 -- true")
	s.wants(s.online("bob"), 4, "no borrowed seat", "return cad --user bob")
	s.wants(s.online("second"), 0, "", "run cad --wait 0 -- true")
	s.wants(s.online("third"), 0, "", "run cad --wait 1m -- true")
	s.wants(s.offline("third"), 0, "", "run cad --wait 0 -- true")
	s.wants(s.online("fourth"), 0, "You have returned", "return cad")
	s.wants(s.online("bob"), 0, "", "run cad --user bob --wait 0 -- true")
}

// K13: both machines of a move are told what has happened.
func TestActivationMoves(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 2}")
	before, after := s.online("before"), s.online("after")
	s.wants(before, 0, "has borrowed", "borrow cad --days 30")
	s.wants(after, 3, "add --move to this command", "borrow cad --days 30 --client new")
	s.wants(after, 0, "The seat was moved", "borrow cad --days 30 --client new --move")
	s.wants(before, 3, "was moved or ended", "borrow cad --days 30")
	s.wants(before, 0, "The request is in", "borrow cad --days 30 --request @request")
	s.wants(after, 3, "write the request again", "borrow --for @request --out @response")
}

// K12: a borrowed seat runs one program, and a clock that was ahead doesn't block it for good.
func TestActivationRunsOneProgram(t *testing.T) {
	s := openShop(t, "{days: 30}")
	ann := s.online("ann")
	s.wants(ann, 0, "has borrowed", "run cad -- SEAT borrow cad --days 3")
	s.wants(ann, 3, "covers 1 program at a time", "run cad -- SEAT run cad --wait 0 -- true")
	s.wants(s.offline("ann"), 3, "allows no early return", "return cad --out @cad.return")

	marks, _ := filepath.Glob(s.Path("ann/licet/seats/*.mark"))
	keys, err := client.ParsePublicKeys([]byte(s.Fails(0, "cluster", "keys", "--out", "-")))
	if err != nil || len(marks) != 1 {
		t.Fatalf("found the files %q (%v), want exactly one", marks, err)
	}
	runAhead := func() {
		t.Helper()
		v := &client.Verifier{Keys: keys, Mark: client.FileMark(marks[0])}
		if err := v.Trust(time.Now().AddDate(1, 0, 0)); err != nil {
			t.Fatal(err)
		}
	}
	runAhead()
	s.wants(ann, 0, "", "run cad --wait 0 -- true")
	s.Kill(s.Nodes...)
	s.wants(ann, 6, "Close another program", "run cad -- SEAT run cad --wait 0 --timeout 1s -- true")
	runAhead()
	s.wants(ann, 6, "connect to the license server once", "run cad --wait 0 --timeout 1s -- true")
}

// A bad file gets a clear error, and the borrow that the computer has goes on working.
func TestActivationByBadFiles(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	lab, office := s.offline("lab"), s.online("office")
	activate := func(name string) {
		t.Helper()
		s.wants(lab, 0, "The request is in", "borrow cad --days longest --request @request")
		s.wants(office, 0, "has borrowed", "borrow --for @request --out @"+name)
		s.wants(lab, 0, "has borrowed", "borrow --load @"+name)
	}
	activate("first")
	activate("second")
	s.wants(lab, 0, "has borrowed", "borrow --load @second")
	good := s.read("second")
	s.Write("empty", "")
	s.Write("cut", string(good[:len(good)/2]))
	s.Write("changed", string(bytes.Replace(good, []byte(`"count": 1`), []byte(`"count": 2`), 1)))
	for file, part := range map[string]string{
		"first": "newer borrow", "request": "is a request file", "empty": "not a response file", "cut": "incomplete",
		"changed": "damaged", "desk.licet": "not a response file",
	} {
		s.wants(lab, 3, part, "borrow --load @"+file)
	}
	s.wants(office, 3, "is a response file", "borrow --for @second --out @third")
	s.wants(office, 3, "is a response file", "return --for @second")
	s.wants(office, 2, "--out is missing", "borrow --for @request")
	s.wants(office, 2, "--days can't be used", "borrow --for @request --out @third --days 2")
	s.wants(lab, 1, "nowhere", "return cad --out @nowhere/return")
	s.wants(lab, 0, "", "run cad --wait 0 -- true")
	s.wants(lab, 6, "Close another program", "run cad -- SEAT run cad --wait 0 -- true")

	s.wants(lab, 0, "no longer uses", "return cad --out @lost")
	s.wants(lab, 2, "licet-seat help borrow", "run cad --wait 0 -- true")
	s.wants(lab, 3, "was returned", "borrow --load @second")
	s.wants(lab, 3, "was returned", "borrow --load @first")
	s.wants(lab, 0, "no longer uses", "return cad --out @return")
	s.wants(office, 0, "You have returned", "return --for @return")
	s.wants(office, 0, "had already ended", "return --for @return")

	// Once somebody else has used the seat, the move is spent. With none left, the seat stays taken, and the computer
	// gets it back.
	s.wants(office, 0, "", "run cad --wait 0 -- true")
	activate("third")
	s.wants(lab, 0, "no longer uses", "return cad --out @return")
	s.wants(office, 3, "start over", "return --for @return")
	activate("fourth")
	s.wants(lab, 0, "", "run cad --wait 0 -- true")
}

// K4: a job outlasts its borrowed seat only if the license was extended.
func TestJobOutlastsItsBorrow(t *testing.T) {
	t.Parallel()
	for _, extended := range []bool{false, true} {
		t.Run(fmt.Sprint("extended ", extended), func(t *testing.T) {
			s := openShop(t, "{days: 30}")
			endIn := func(d time.Duration) {
				s.Fails(0, "pool", "update", "desk", "--valid-until", time.Now().Add(d).UTC().Format(time.RFC3339))
			}
			s.Write("job", fmt.Sprintf("until env -i %s lease show 2 --endpoints %s --token-file %s; do sleep 1; done",
				Program, s.Endpoints()[0], s.Path("token")))
			endIn(16 * time.Second)
			s.wants(s.online("ann"), 0, "has borrowed", "borrow cad --days longest")
			if !extended {
				s.wants(s.online("ann"), 9, "the borrowing period ended", "run cad -- sh @job")
				return
			}
			endIn(time.Hour)
			s.wants(s.online("ann"), 0, "", "run cad -- sh @job")
		})
	}
}
