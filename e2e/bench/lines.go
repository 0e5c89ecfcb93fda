package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// farLayouts has two sets of round trips between the far sites, in milliseconds. Site 0 has the leader.
var farLayouts = [2][nodes][nodes]time.Duration{
	{{0, 20, 160}, {20, 0, 300}, {160, 300, 0}},
	{{0, 160, 160}, {160, 0, 160}, {160, 160, 0}},
}

// lines connects far sites, each of which is a network namespace. Packets between them pass through this process,
// which delays them, because not every kernel has netem. The callers reach each site without delay.
//
// A nil *lines stands for loopback.
type lines struct {
	tunnel *os.File
	// sent counts the bytes between the sites, with their Ethernet headers.
	sent atomic.Int64
	// layout is the index in farLayouts.
	layout atomic.Int64
}

// host returns the IP address of a node.
func (l *lines) host(node int) string {
	if l == nil {
		return "127.0.0.1"
	}
	return fmt.Sprintf("10.77.%d.2", node)
}

// traffic returns the bytes that have crossed the lines.
func (l *lines) traffic() int64 {
	if l == nil {
		return 0
	}
	return l.sent.Load()
}

// at returns a command line that runs at a node's site.
func (l *lines) at(node int, argv ...string) []string {
	if l == nil {
		return argv
	}
	return append([]string{"nsenter", fmt.Sprint("--net=/run/netns/site", node)}, argv...)
}

// privateVariable is set for the copy of this program that has namespaces of its own.
const privateVariable = "BENCH_HAS_PRIVATE_NETWORK"

// runInPrivateNetwork runs this program again, with more flags, where it can make sites and leaves nothing behind.
func runInPrivateNetwork(ctx context.Context, flags ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	argv := append([]string{"--map-root-user", "--net", "--mount", self}, os.Args[1:]...)
	c := exec.CommandContext(ctx, "unshare", append(argv, flags...)...)
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) }
	c.Env = append(os.Environ(), privateVariable+"=1")
	c.Stdout = os.Stdout
	c.Stderr = os.Stderr
	return c.Run()
}

// siteScript makes the sites, and routes what they send each other into the tunnel.
const siteScript = `
mount -t tmpfs none /run
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter
ip link set lo up
ip link set lines up txqueuelen 10000
ip route add default dev lines table 7
for n in 0 1 2; do
	ip netns add site$n
	ip link add site$n up type veth peer name eth0 netns site$n
	ip address add 10.77.$n.1/24 dev site$n
	ip rule add iif site$n table 7
	ip -n site$n link set lo up
	ip -n site$n link set eth0 up
	ip -n site$n address add 10.77.$n.2/24 dev eth0
	ip -n site$n route add default via 10.77.$n.1
done
`

// openLines makes the far sites. They last as long as this process.
func openLines(ctx context.Context) (*lines, error) {
	request, err := unix.NewIfreq("lines")
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err := errors.Join(err, unix.IoctlIfreq(fd, unix.TUNSETIFF, request)); err != nil {
		return nil, fmt.Errorf("/dev/net/tun: %w", err)
	}
	if out, err := exec.CommandContext(ctx, "sh", "-ec", siteScript).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("making the sites: %w\n%s", err, out)
	}
	l := &lines{tunnel: os.NewFile(uintptr(fd), "lines")}
	go l.route()
	return l, nil
}

type packet struct {
	due  time.Time
	data []byte
}

// route puts each packet on the line between its two sites.
func (l *lines) route() {
	const ethernetHeader, maxPacket = 14, 1500
	var queues [nodes][nodes]chan packet
	for {
		data := make([]byte, maxPacket)
		size, err := l.tunnel.Read(data)
		if err != nil {
			return
		}
		// A site's number is the third byte of its address in the IPv4 header.
		version, from, to := data[0]>>4, data[14], data[18]
		if version != 4 || from >= nodes || to >= nodes {
			continue
		}
		if queues[from][to] == nil {
			queues[from][to] = make(chan packet, 1<<16)
			go l.deliver(queues[from][to])
		}
		l.sent.Add(int64(size + ethernetHeader))
		delay := farLayouts[l.layout.Load()][from][to] * time.Millisecond / 2
		queues[from][to] <- packet{time.Now().Add(delay), data[:size]}
	}
}

func (l *lines) deliver(queue <-chan packet) {
	for p := range queue {
		time.Sleep(time.Until(p.due))
		_, _ = l.tunnel.Write(p.data) // a real line loses packets too
	}
}
