package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// networks holds the simulated network of each test that runs virtually. The other tests have real sockets.
var networks sync.Map

// virtually runs a test beside others, under virtual time and with a simulated network. It waits for no timeout,
// and a busy machine costs it no leader. Such a test can have neither gossip nor subtests, and can't use Hold:
// virtual time stands still while a goroutine waits for a mutex.
func virtually(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	defer func() {
		// A node that stops doesn't wait for what Raft never answers, so such a goroutine may be left.
		if p := recover(); p != nil && !strings.Contains(fmt.Sprint(p), "main bubble goroutine has exited") {
			panic(p)
		}
	}()
	today := time.Now()
	synctest.Test(t, func(t *testing.T) {
		pace.Sleep(t.Context(), time.Until(today)) // virtual time begins in the year 2000
		simulated := network.New(seed.Rand(t.Name()))
		simulated.SetLossless()
		networks.Store(t, simulated)
		t.Cleanup(func() {
			// Time stops with the test, so what ends at a timeout gets its time here.
			pace.Sleep(context.Background(), time.Minute)
			networks.Delete(t)
		})
		test(t)
	})
}

// dialFrom returns how the node with this address reaches others.
func dialFrom(t testing.TB, own string) transport.Dial {
	simulated, virtual := networks.Load(t)
	return func(ctx context.Context, to string) (net.Conn, error) {
		if virtual {
			return simulated.(*network.Network).Dial(ctx, own, strings.Replace(to, "localhost", "127.0.0.1", 1))
		}
		return new(net.Dialer).DialContext(ctx, "tcp", to)
	}
}

func openPort(t testing.TB, address string, options transport.Options) *transport.Port {
	t.Helper()
	if simulated, virtual := networks.Load(t); virtual {
		return transport.NewPort(simulated.(*network.Network).Listen(address), options)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return transport.NewPort(listener, options)
}

// lastPort is the port that freeAddress tried last, as an offset from firstPort.
var lastPort atomic.Uint32

func init() { lastPort.Store(rand.Uint32N(portCount)) } //nolint:forbidigo // two runs on one machine need different ports

// Test ports lie below the system's ephemeral range, and each is used only once per run. So a
// stopped node finds its port still free when it restarts.
const (
	firstPort = 10000
	portCount = 8000
)

func freeAddress(t testing.TB) string {
	t.Helper()
	for range portCount {
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+lastPort.Add(1)%portCount)
		tcp, err := net.Listen("tcp", address)
		if err != nil {
			continue
		}
		udp, err := net.ListenPacket("udp", address)
		if err == nil {
			err = udp.Close()
		}
		if errors.Join(err, tcp.Close()) == nil {
			return address
		}
	}
	t.Fatalf("no port is free from %d on", firstPort)
	return ""
}
