package clients

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// The shell commands that turn this machine into another desktop. All of them keep the machine's id.
const (
	onLab1     = "hostname lab-01"
	onLab2     = "hostname lab-02"
	homeIsFull = "ulimit -f 0"
	homeIsRead = `mount --bind "$HOME" "$HOME" && mount -o remount,bind,ro "$HOME"`
)

// desktop returns the shop as it is seen from a desktop that a shell command sets up.
func (s *shop) desktop(setUp string) *shop {
	s.T.Helper()
	const unshare = "unshare --uts --mount --map-root-user"
	if out, err := exec.Command("sh", "-c", unshare+" true").CombinedOutput(); err != nil {
		s.T.Skipf("this test needs user namespaces: %v: %s", err, out)
	}
	script := fmt.Sprintf("#!/bin/sh\nexec %s sh -c '%s && exec \"$0\" \"$@\"' %s \"$@\"\n", unshare, setUp, s.seat)
	// Another process writes the script, because a parallel test's child could inherit an open file and keep it busy.
	path := s.T.TempDir() + "/licet-seat"
	source := s.Write("script", script)
	if out, err := exec.Command("install", source, path).CombinedOutput(); err != nil {
		s.T.Fatalf("%v: %s", err, out)
	}
	return &shop{s.Cluster, path}
}

// home is the environment of a desktop's user, whose scripts need a path.
func (s *shop) home(name string) []string {
	return append(s.online(name), "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
}

func (s *shop) copyHome(from, to string) {
	s.T.Helper()
	if out, err := exec.Command("cp", "-a", s.Path(from), s.Path(to)).CombinedOutput(); err != nil {
		s.T.Fatalf("%v: %s", err, out)
	}
}

// openLabShop sells several seats.
func openLabShop(t *testing.T) *shop {
	s := openShop(t, "{days: 30, moves: 1}")
	terms := "products:\n  cad: {model: floating, quantity: 5, borrow: {days: 30, moves: 1}}\n"
	s.Fails(0, "contract", "apply", s.Write("acme.contract", s.Sign(ContractYAML("acme", 2, 1)+terms)))
	s.Fails(0, "pool", "update", "desk", "--size", "5")
	return s
}

// Neither a start nor a borrow ends the program on the machine that a roaming profile was copied from.
func TestCopiedHomeEndsNoProgram(t *testing.T) {
	s := openLabShop(t)
	s.desktop(onLab1).pipe(s.home("ann"), "take").hears("lease=1\t")
	for i, setUp := range []string{onLab2, onLab1} {
		pc := s.desktop(setUp)
		job, app, trip := fmt.Sprint("job", i), fmt.Sprint("app", i), fmt.Sprint("trip", i)
		for _, name := range []string{job, app, trip} {
			s.copyHome("ann", name)
		}
		pc.wants(s.home(job), 0, "", "run cad --wait 0 -- true")
		program := pc.pipe(s.home(app), "take")
		program.hears("held")
		program.end()
		pc.wants(s.home(trip), 0, "has borrowed", "borrow cad --days 1")
	}
	s.wantsLeases(1, 4, 7)
}

// K12: a borrowed seat follows a renamed machine, but doesn't roam to a clone.
func TestCopiedHomeBringsNoSeatToAClone(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	first, second := s.desktop(onLab1), s.desktop(onLab2)
	first.wants(s.home("ann"), 0, "has borrowed", "borrow cad --days 30")
	s.copyHome("ann", "copy")
	second.wants(s.home("copy"), 3, "1 of 1", "run cad --wait 0 -- true")
	second.pipe(s.home("copy"), "activate").hears("error")
	second.wants(s.home("copy"), 4, "no borrowed seat", "return cad")
	first.wants(s.home("copy"), 0, "", "run cad --wait 0 -- true")
	second.wants(s.home("ann"), 0, "", "run cad --wait 0 -- true")
	s.wantsLeases(1)
}

// A home that can't be written costs no seat and no move, and stops no program.
func TestUnwritableHome(t *testing.T) {
	t.Parallel()
	for name, setUp := range map[string]string{"full": homeIsFull, "read-only": homeIsRead} {
		t.Run(name, func(t *testing.T) {
			s := openShop(t, "{days: 30, moves: 1}")
			healthy, stuck, ann := s.desktop("true"), s.desktop(setUp), s.home("ann")
			healthy.wants(ann, 0, "", "run cad -- true")
			stuck.wants(ann, 1, "can't be saved", "borrow cad --days 30")
			stuck.pipe(ann, "activate").hears("storage")
			stuck.wants(ann, 0, "", "run cad --wait 0 -- true")
			program := stuck.pipe(ann, "take")
			program.hears("lease=3\t")
			program.end()
			s.wantsLeases()

			// The only seat is borrowed, and serves one program at a time.
			healthy.wants(ann, 0, "has borrowed", "borrow cad --days 30")
			program = stuck.pipe(ann, "activate")
			program.hears("borrowed=1")
			stuck.wants(ann, 3, "covers 1 program", "run cad --wait 0 -- true")
			program.end()
			stuck.wants(ann, 0, "", "run cad --wait 0 -- true")
			s.wantsLeases(4)

			// The contract's one move is left. The seat is only returned where its token can be deleted.
			if setUp == homeIsRead {
				stuck.wants(ann, 1, "can't be removed", "return cad")
				s.wantsLeases(4)
				stuck = healthy
			}
			stuck.wants(ann, 0, "You have returned", "return cad")
			s.wantsLeases()
		})
	}
}

// A new connection file with other addresses changes nothing, unless it is another cluster's.
func TestNewConnectionFile(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}")
	connectedBy := func(name, content string) []string {
		return append(s.offline("ann"), "LICET_CONNECTION="+s.Write(name, content))
	}
	renamed := func(name string) string { return strings.ReplaceAll(string(s.read("desk.licet")), "127.0.0.1", name) }
	after, neverUsed := connectedBy("new.licet", renamed("localhost")), connectedBy("late.licet", renamed("LOCALHOST"))

	// A lease is stored with the cluster's id, which a new node tells its clients once it knows the members' addresses.
	Eventually(t, "a desktop learns the members", func() error {
		s.wants(s.online("probe"), 0, "", "mine")
		_, err := os.Stat(s.Path("probe/licet/members"))
		return err
	})
	// The only seat is that of a running program, and becomes the borrow.
	program := s.pipe(s.online("ann"), "take")
	program.hears("lease=1\t")
	s.wants(after, 0, "has borrowed", "borrow cad --days 3")
	program.hears("borrowed=1")
	program.end()
	s.wants(s.online("ann"), 0, "", "run cad --wait 0 -- true")
	s.wants(s.online("ann"), 0, "Lease 2 has ended", "mine --return 2")
	s.wants(s.online("ann"), 0, "has borrowed", "borrow cad --days 3")
	s.wants(after, 0, "", "run cad --wait 0 -- true")
	s.wantsLeases(3)

	other := newShop(t, "{days: 30}")
	elsewhere := connectedBy("other.licet", string(other.read("desk.licet")))
	program = s.pipe(elsewhere, "take")
	program.hears("lease=1\t")
	if page, err := other.Client.Leases(t.Context(), client.LeasePage{}); err != nil || len(page.Value.Leases) != 1 {
		t.Errorf("the other cluster has not granted the seat: %+v, %v", page, err)
	}
	program.end()

	s.Kill(s.Nodes...)
	other.Kill(other.Nodes...)
	const start = "run cad --wait 0 --timeout 1s -- true"
	s.wants(after, 0, "", start)
	s.wants(neverUsed, 0, "", start)
	s.pipe(after, "activate").hears("lease=3\t")
	s.wants(elsewhere, 6, "is not responding", start)
}

// K13: a user whose login has changed moves the seat of their old machine.
func TestMoveToAnotherLogin(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}, seat: machine")
	s.desktop(onLab1).wants(s.home("old"), 0, "has borrowed", "borrow cad --days 30 --user ann")
	laptop, annlee := s.desktop(onLab2), s.home("new")
	laptop.wants(annlee, 3, "Check the host name", "borrow cad --days 30 --user annlee --move-from lab-03")
	laptop.wants(annlee, 0, "The seat was moved", "borrow cad --days 30 --user annlee --move-from lab-01")
	s.wantsLeases(2)
}

// Another cluster takes over the address of the one that granted a borrow.
func TestOtherClusterAtTheSameAddress(t *testing.T) {
	first := openShop(t, "{days: 30, moves: 1}")
	second := newShop(t, "{days: 30, moves: 1}")
	var current atomic.Pointer[shop]
	address := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		node, _ := url.Parse(current.Load().Endpoints()[0])
		httputil.NewSingleHostReverseProxy(node).ServeHTTP(w, r)
	}))
	defer address.Close()
	at := func(s *shop) []string {
		current.Store(s)
		return append(first.offline("ann"), "LICET_CONNECTION="+s.Path("desk.licet"), "LICET_ENDPOINTS="+address.URL)
	}
	first.wants(at(first), 0, "has borrowed", "borrow cad --days 3")

	ann := at(second)
	program := second.pipe(ann, "take")
	program.hears("lease=1\t")
	second.wantsLeases(1)
	program.end()
	second.wants(ann, 0, "from another license server", "mine")
	second.wants(ann, 0, "has borrowed", "borrow cad --days 3")
	second.wants(ann, 0, "(lease 1) is from another license server, and expires on", "return cad")
	second.wantsLeases()
	second.wants(ann, 4, "(lease 1) is from another license server", "return cad")

	address.Close()
	first.wants(at(first), 0, "", "run cad --wait 0 -- true")
}

// A program's seat is left alone by another PC, whether the home directory is copied or shared.
func TestSeatOfAnotherPC(t *testing.T) {
	s := openLabShop(t)
	first, second := s.desktop(onLab1), s.desktop(onLab2)
	first.pipe(s.home("ann"), "take").hears("lease=1\t")
	s.copyHome("ann", "copy")
	for _, home := range []string{"copy", "ann"} {
		second.wants(s.home(home), 0, "on another computer, lab-01", "mine")
		second.wants(s.home(home), 3, "on another computer, lab-01", "mine --return 1")
	}
	second.wants(s.home("ann"), 0, "of cad on lab-02", "borrow cad --days 1")
	second.pipe(s.home("ann"), "take").hears("borrowed=1")
	s.wantsLeases(1, 2)
	second.wants(s.home("copy"), 0, "Lease 1 has ended", "mine --return 1 --client lab-01")
}

// K11: a machine's seat leaves no token behind, under whichever names it was borrowed.
func TestReturnRemovesAllTokensOfASeat(t *testing.T) {
	s := openShop(t, "{days: 30, early_return: true}, seat: machine")
	ann := s.online("ann")
	for _, giveBack := range []string{"return cad --user bob", "mine --return 4", "return cad --user bob --out @ret"} {
		s.wants(ann, 0, "has borrowed", "borrow cad --days longest --user daemon")
		s.wants(ann, 0, "has borrowed", "borrow cad --days longest --user bob")
		s.wants(ann, 0, "", giveBack)
		s.wants(s.offline("ann"), 2, "connection file", "run cad --user daemon --wait 0 -- true")
	}
}
