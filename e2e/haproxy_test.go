//go:build haproxy && linux

package e2e

import (
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/internal/connection"
)

// haproxyProgram is where Debian has HAProxy, which is in no user's path.
const haproxyProgram = "/usr/sbin/haproxy"

// startHAProxy runs the manual's configuration with this installation's addresses and files. It logs
// each request with its version of HTTP.
func (x *installation) startHAProxy() (address string) {
	x.t.Helper()
	page, err := os.ReadFile("../docs/deploy.md")
	if err != nil {
		x.t.Fatal(err)
	}
	shown := regexp.MustCompile("(?s)```haproxy\n(.*?)```").FindSubmatch(page)
	ports, err := holdPorts(1)
	if err != nil || shown == nil || ports.release() != nil {
		x.t.Fatalf("the manual shows %q, and a port: %v", shown, err)
	}
	address = loopback(ports.ports[0])
	initTLSIn(x.t, x.path("public"), "--nodes", "proxy", "--hosts", "127.0.0.1")
	x.write("licenses.pem", x.read("public/proxy.pem")+x.read("public/proxy-key.pem"))
	x.write("licet-ca.pem", x.read(sites[0]+"/ca.pem"))
	here := []string{"/etc/haproxy", x.dir, ":443", address}
	for name, n := range x.nodes {
		here = append(here, name+".example.com:7001", n.address)
	}
	here = append(here, "defaults\n", "defaults\n    log stdout format raw local0\n    option httplog\n")
	x.write("haproxy.cfg", strings.NewReplacer(here...).Replace(string(shown[1])))
	x.background("haproxy", exec.Command(haproxyProgram, "-db", "-f", x.path("haproxy.cfg")))
	eventually(x.t, "HAProxy listens", func() error {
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
	x := install(t, sites...)
	link := startVPN(t, x.startHAProxy())
	proxy := "https://" + link.Addr().String()
	x.licet("token", "create", "desktops", "--role", "client", "--pools", "*", "--out", x.path("desk.token"))
	// The desktop trusts the nodes too, so nothing but its own choice keeps it with the proxy.
	file := connection.File{
		Endpoints: []string{proxy}, CA: x.read("public/ca.pem") + x.read("licet-ca.pem"),
		Token: strings.TrimSpace(x.read("desk.token")),
	}
	x.write("desk.licet", string(file.Text()))

	finish := x.work()
	x.awaitOutput("haproxy", "/v1/checkouts HTTP/2.0")
	for range 2 {
		link.reconnections.Add(1)
		x.awaitRenewals(2)
	}
	x.nodes["paris"].kill()
	x.awaitRenewals(3)
	finish()
	x.awaitOutput("haproxy", "/return HTTP/2.0")

	code, out, errs := runBy(t, seatProgram(t), x.desktop("ann"), "check")
	if code != 0 || strings.Count(out, "https://") != 1 || !strings.Contains(out, proxy) {
		t.Errorf("the desktop doesn't use only the proxy: status %d\n%s%s", code, out, errs)
	}
}
