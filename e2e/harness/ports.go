package harness

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// Ports are taken below those that the system gives to outgoing connections,
// so that nothing but another listener can take one while a node is down.
const (
	firstPort = 18000
	lastPort  = 31999
)

// portBook remembers which ports this run gave out: a test's nodes are down at times.
var portBook = struct {
	sync.Mutex
	given map[int]bool
}{given: map[int]bool{}}

// portLocks has a byte for each port, which a test program locks until it exits. Packages are tested side by side, and
// one must not take the port of another's stopped node.
var portLocks = sync.OnceValues(func() (*os.File, error) {
	name := filepath.Join(os.TempDir(), fmt.Sprint("licet-e2e-ports-", os.Getuid()))
	return os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
})

// PortSet are ports of 127.0.0.1, free for TCP and UDP, held until Release.
type PortSet struct {
	Ports []int
	held  []io.Closer
}

// HoldPorts collects n ports.
func HoldPorts(n int) (*PortSet, error) {
	portBook.Lock()
	defer portBook.Unlock()
	s := new(PortSet)
	for range 100 * n {
		if len(s.Ports) == n {
			return s, nil
		}
		if port := randomPort(lastPort); !portBook.given[port] && s.hold(port) {
			portBook.given[port] = true
			s.Ports = append(s.Ports, port)
		}
	}
	return nil, errors.Join(fmt.Errorf("%d free ports were not found between %d and %d", n, firstPort, lastPort),
		s.Release())
}

func (s *PortSet) hold(port int) bool {
	locks, err := portLocks()
	if err != nil {
		panic(err)
	}
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: int64(port), Len: 1}
	if syscall.FcntlFlock(locks.Fd(), syscall.F_SETLK, &lock) != nil {
		return false
	}

	tcp, err := net.Listen("tcp", Loopback(port))
	if err != nil {
		return false
	}
	udp, err := net.ListenPacket("udp", Loopback(port))
	if err != nil {
		_ = tcp.Close()
		return false
	}
	s.held = append(s.held, tcp, udp)
	return true
}

// Release lets go of the ports, for those who listen on them next.
func (s *PortSet) Release() error {
	var errs []error
	for _, c := range s.held {
		errs = append(errs, c.Close())
	}
	s.held = nil
	return errors.Join(errs...)
}

// DevBasePort returns a value for `licet dev --base-port` that leaves free ports for five nodes.
// It ends in 1 like the default, which the commands in the manual rely on.
func DevBasePort(t *testing.T) int {
	t.Helper()
	portBook.Lock()
	defer portBook.Unlock()
	for range 100 {
		base := randomPort(lastPort-300)/10*10 + 1
		set, free := new(PortSet), true
		for i := range 15 {
			port := base + i/5*100 + i%5
			free = free && !portBook.given[port] && set.hold(port)
		}
		if err := set.Release(); err != nil {
			t.Fatal(err)
		}
		if !free {
			continue
		}
		for i := range 15 {
			portBook.given[base+i/5*100+i%5] = true
		}
		return base
	}
	t.Fatal("no free ports")
	return 0
}

// randomPort ignores the tests' seed, because two runs on one machine need different ports.
func randomPort(highest int) int {
	return firstPort + rand.IntN(highest-firstPort+1) //nolint:forbidigo // see above
}

// Loopback returns the address of a port on 127.0.0.1.
func Loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
