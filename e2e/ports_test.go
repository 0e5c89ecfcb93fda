package e2e

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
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

// portSet are ports of 127.0.0.1, free for TCP and UDP, held until release.
type portSet struct {
	ports []int
	held  []io.Closer
}

// holdPorts collects n ports.
func holdPorts(n int) (*portSet, error) {
	portBook.Lock()
	defer portBook.Unlock()
	s := new(portSet)
	for range 100 * n {
		if len(s.ports) == n {
			return s, nil
		}
		if port := randomPort(lastPort); !portBook.given[port] && s.hold(port) {
			portBook.given[port] = true
			s.ports = append(s.ports, port)
		}
	}
	return nil, errors.Join(fmt.Errorf("%d free ports were not found between %d and %d", n, firstPort, lastPort), s.release())
}

func (s *portSet) hold(port int) bool {
	tcp, err := net.Listen("tcp", loopback(port))
	if err != nil {
		return false
	}
	udp, err := net.ListenPacket("udp", loopback(port))
	if err != nil {
		_ = tcp.Close()
		return false
	}
	s.held = append(s.held, tcp, udp)
	return true
}

// release lets go of the ports, for those who listen on them next.
func (s *portSet) release() error {
	var errs []error
	for _, c := range s.held {
		errs = append(errs, c.Close())
	}
	s.held = nil
	return errors.Join(errs...)
}

// devBasePort returns a value for `licet dev --base-port` that leaves free ports for five nodes.
// It ends in 1 like the default, which the commands in the manual rely on.
func devBasePort(t *testing.T) int {
	t.Helper()
	portBook.Lock()
	defer portBook.Unlock()
	for range 100 {
		base := randomPort(lastPort-300)/10*10 + 1
		set, free := new(portSet), true
		for i := range 15 {
			port := base + i/5*100 + i%5
			free = free && !portBook.given[port] && set.hold(port)
		}
		if err := set.release(); err != nil {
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

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
