//go:build suites && linux

package haproxy

import (
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/connection"
)

// haproxyProgram is where Debian has HAProxy, which is in no user's path.
const haproxyProgram = "/usr/sbin/haproxy"

// startHAProxy runs the manual's configuration with this installation's addresses and files. It logs
// each request with its version of HTTP.
func startHAProxy(x *Installation) (address string) {
	x.T.Helper()
	page, err := os.ReadFile(Source("docs/deploy.md"))
	if err != nil {
		x.T.Fatal(err)
	}
	shown := regexp.MustCompile("(?s)```haproxy\n(.*?)```").FindSubmatch(page)
	ports, err := HoldPorts(1)
	if err != nil || shown == nil || ports.Release() != nil {
		x.T.Fatalf("the manual shows %q, and a port: %v", shown, err)
	}
	address = Loopback(ports.Ports[0])
	InitTLSIn(x.T, x.Path("public"), "--nodes", "proxy", "--hosts", "127.0.0.1")
	x.Write("licenses.pem", x.Read("public/proxy.pem")+x.Read("public/proxy-key.pem"))
	x.Write("licet-ca.pem", x.Read(Sites[0]+"/ca.pem"))
	here := []string{"/etc/haproxy", x.Dir, ":443", address}
	for name, n := range x.Nodes {
		here = append(here, name+".example.com:7001", n.Address)
	}
	here = append(here, "defaults\n", "defaults\n    log stdout format raw local0\n    option httplog\n")
	x.Write("haproxy.cfg", strings.NewReplacer(here...).Replace(string(shown[1])))
	x.Background("haproxy", exec.Command(haproxyProgram, "-db", "-f", x.Path("haproxy.cfg")))
	Eventually(x.T, "HAProxy listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return address
}

// vpn passes connections on. After it has reconnected, the earlier ones stay open but drop all data.
type vpn struct {
	net.Listener
	reconnections atomic.Int32
}

func startVPN(t *testing.T, to string) *vpn {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	v := &vpn{Listener: listener}
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			go v.carry(near, to)
		}
	}()
	return v
}

func (v *vpn) carry(near net.Conn, to string) {
	defer near.Close()
	far, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	defer far.Close()
	born := v.reconnections.Load()
	go func() { _, _ = io.Copy(tunnel{near, v, born}, far) }()
	_, _ = io.Copy(tunnel{far, v, born}, near) // it ends when either side closes
}

// tunnel is one direction of a connection through the VPN.
type tunnel struct {
	to   io.Writer
	vpn  *vpn
	born int32
}

func (w tunnel) Write(b []byte) (int, error) {
	if w.vpn.reconnections.Load() != w.born {
		return len(b), nil
	}
	return w.to.Write(b)
}

// A desktop behind HAProxy keeps its seat when its VPN reconnects and when a node dies, and stays with the proxy.
func TestHAProxy(t *testing.T) {
	x := Install(t, Sites...)
	link := startVPN(t, startHAProxy(x))
	proxy := "https://" + link.Addr().String()
	x.Licet("token", "create", "desktops", "--role", "client", "--pools", "*", "--out", x.Path("desk.token"))
	// The desktop trusts the nodes too, so nothing but its own choice keeps it with the proxy.
	file := connection.File{
		Endpoints: []string{proxy}, CA: x.Read("public/ca.pem") + x.Read("licet-ca.pem"),
		Token: strings.TrimSpace(x.Read("desk.token")),
	}
	x.Write("desk.licet", string(file.Text()))

	finish := x.Work()
	x.AwaitOutput("haproxy", "/v1/checkouts HTTP/2.0")
	for range 2 {
		link.reconnections.Add(1)
		x.AwaitRenewals(2)
	}
	x.Nodes["paris"].KillAndWait()
	x.AwaitRenewals(3)
	finish()
	x.AwaitOutput("haproxy", "/return HTTP/2.0")

	code, out, errs := RunBy(t, SeatProgram(t), x.Desktop("ann"), "check")
	if code != 0 || strings.Count(out, "https://") != 1 || !strings.Contains(out, proxy) {
		t.Errorf("the desktop doesn't use only the proxy: status %d\n%s%s", code, out, errs)
	}
}
