package clients

import (
	"bufio"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// piped is a licet-seat that serves one request of the pipe protocol.
type piped struct {
	t     testing.TB
	lines *bufio.Scanner
	// end closes the pipe, and waits for the process.
	end func()
}

// pipe sends a request for cad. Its fields are separated by spaces.
func (s *shop) pipe(env []string, request string) *piped {
	s.T.Helper()
	cmd := exec.Command(s.seat, "keep", "1")
	cmd.Env = env
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		s.T.Fatal(err)
	}
	hangs := time.AfterFunc(Patience, func() { _ = cmd.Process.Kill() })
	p := &piped{t: s.T, lines: bufio.NewScanner(out), end: sync.OnceFunc(func() {
		_ = in.Close()
		_ = cmd.Wait()
		hangs.Stop()
	})}
	s.T.Cleanup(p.end)
	fmt.Fprintln(in, strings.ReplaceAll(request, " ", "\t")+"\tproduct=cad")
	return p
}

// hears waits for a line with a text. A loss or an error before that fails the test.
func (p *piped) hears(text string) {
	p.t.Helper()
	for p.lines.Scan() {
		line := p.lines.Text()
		if strings.Contains(line, text) {
			return
		}
		if strings.HasPrefix(line, "lost") || strings.HasPrefix(line, "error") {
			break
		}
	}
	p.t.Fatalf("the application heard %q, want %q", p.lines.Text(), text)
}

// through returns ann's environment with a proxy, which calls before ahead of passing on each response.
func (s *shop) through(before func(*http.Request)) []string {
	node, err := url.Parse(s.Endpoints()[0])
	if err != nil {
		s.T.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(node)
	proxy.ModifyResponse = func(r *http.Response) error {
		before(r.Request)
		return nil
	}
	server := httptest.NewServer(proxy)
	s.T.Cleanup(server.Close)
	return append(s.online("ann"), "LICET_ENDPOINTS="+server.URL)
}

// K9: the second request begins when the cluster has granted the only seat to the first, which doesn't know it yet.
func TestBorrowAndStartAtOnce(t *testing.T) {
	s := openShop(t, "{days: 30, early_return: true}")
	const borrow = "borrow days=3650"
	for _, order := range [][2]string{{"take", borrow}, {borrow, "take"}, {"activate", borrow}, {borrow, "activate"}} {
		t.Log(order)
		var checkouts atomic.Int32
		granted, overtaken := make(chan struct{}), make(chan struct{})
		ann := s.through(func(r *http.Request) {
			if r.URL.Path != "/v1/checkouts" {
				return
			}
			switch checkouts.Add(1) {
			case 1:
				close(granted)
				select {
				case <-overtaken:
				case <-time.After(700 * time.Millisecond): // the network's delay
				}
			case 2:
				close(overtaken)
			}
		})
		first := s.pipe(ann, order[0])
		select {
		case <-granted:
		case <-time.After(Patience):
			t.Fatal("the first request has not reached the cluster")
		}
		second := s.pipe(ann, order[1])
		second.hears("borrowed=1")
		first.hears("borrowed=1")
		first.end()
		second.end()
		s.wants(ann, 0, "You have returned", "return cad")
	}
}

// K4
func TestStoredSeatStartsWhileTheNetworkHangs(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 0}")
	var hangs atomic.Bool
	var hanging atomic.Int32
	mended := make(chan struct{})
	ann := s.through(func(*http.Request) {
		if hangs.Load() {
			hanging.Add(1)
			<-mended
		}
	})
	mend := sync.OnceFunc(func() { close(mended) })
	defer mend()
	s.wants(ann, 0, "has borrowed", "borrow cad --days 1")
	hangs.Store(true)
	borrow := s.pipe(ann, "borrow days=3650")
	Eventually(t, "the borrow hangs", func() error {
		if hanging.Load() == 0 {
			return errors.New("it has sent nothing")
		}
		return nil
	})
	s.wants(ann, 0, "", "run cad --wait 0 -- true")
	program := s.pipe(ann, "activate")
	program.hears("lease=1\t")
	mend()
	borrow.hears("borrowed")
	program.hears("lease=3\t")
}

// K4: a return neither interrupts the program while a seat is free, nor is it undone.
func TestProgramOutlivesItsActivation(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	program := s.pipe(s.online("ann"), "activate")
	program.hears("borrowed=1")
	s.wants(s.online("ann"), 0, "You have returned", "return cad")
	program.hears("lease=2\t")
	program.end()
	if page, err := s.Client.Leases(t.Context(), client.LeasePage{}); err != nil || len(page.Value.Leases) != 0 {
		t.Errorf("want no lease after the program has ended, got %+v, %v", page, err)
	}
}

// K13: a program doesn't queue behind its own machine's borrow.
func TestQueuedProgramUsesANewBorrow(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	s.wants(s.online("old"), 0, "has borrowed", "borrow cad --days 30 --client old")
	program := s.pipe(s.online("ann"), "take wait=1")
	program.hears("waiting")
	s.pipe(s.online("ann"), "move").hears("borrowed=1")
	program.hears("borrowed=1")
}

// K11: a borrow has replaced the program's lease, and never reached its store.
func TestProgramRecoversTheBorrowThatReplacedIt(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 0}")
	pool := "{name: desk, contract: acme, size: 1, ttl_min: 10, products: {cad: {max_checkout_days: 30}}}"
	s.Fails(0, "pool", "apply", "-f", s.Write("pool.yaml", pool))
	program := s.pipe(s.online("ann"), "take ttl=10")
	program.hears("held")
	// Links to the lease's files let the borrow replace it from another store.
	files, _ := filepath.Glob(s.Path("ann/licet/seats/1-*"))
	err := os.MkdirAll(s.Path("other/licet/seats"), 0o700)
	for _, file := range files {
		err = errors.Join(err, os.Symlink(file, s.Path("other/licet/seats/"+filepath.Base(file))))
	}
	if err != nil {
		t.Fatal(err)
	}
	s.wants(s.online("other"), 0, "has borrowed", "borrow cad --days 30")
	program.hears("borrowed=1")
}

// K4, K6: a running program extends its seat again and again, but doesn't undo a revocation.
func TestRunningProgramExtendsItsSeat(t *testing.T) {
	t.Parallel()
	for _, revoked := range []bool{false, true} {
		t.Run(fmt.Sprint("revoked ", revoked), func(t *testing.T) {
			s := openShop(t, "{days: 30, moves: 1}")
			endIn := func(d time.Duration) {
				s.Fails(0, "pool", "update", "desk", "--valid-until", time.Now().Add(d).UTC().Format(time.RFC3339))
			}
			endIn(16 * time.Second)
			program := s.pipe(s.online("ann"), "activate")
			program.hears("lease=1\t")
			endIn(time.Hour)
			if revoked {
				s.Fails(0, "lease", "revoke", "1")
			}
			program.hears("lease=2\t")
			if line := program.lines.Text(); strings.Contains(line, "borrowed=1") == revoked {
				t.Errorf("want a borrowed seat: %t, got %q", !revoked, line)
			}
		})
	}
}

// C7: a borrow that a newer release of the application can't use doesn't count as that release's borrow.
func TestBorrowMustCoverTheRelease(t *testing.T) {
	s := openShop(t, "{days: 30}")
	terms := "products:\n  cad: {model: floating, quantity: 1, borrow: {days: 30}}\nupdates: {cad: 2030-01-01}\n" +
		regexp.MustCompile(`cluster_key: \S+`).FindString(s.Fails(0, "cluster",
			"keys")) // only a proof names the releases
	s.Fails(0, "contract", "apply", s.Write("second.contract", s.Sign(ContractYAML("acme", 2, 1)+terms)))
	s.pipe(s.online("ann"), "borrow days=9").hears("lease=1\t")
	s.pipe(s.online("ann"), "borrow days=3 released=2029-01-01").hears("lease=1\t")
	s.pipe(s.online("ann"), "borrow days=3 released=2031-01-01").hears("release_not_covered")
}
