//go:build suites && linux

package squid

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// squidConfig caches nothing, and looks no names up. Its port's options and its rules follow.
const squidConfig = `
visible_hostname squid.test
hosts_file DIR/hosts
dns_nameservers 127.0.0.1
pid_filename none
access_log none
cache_log /dev/null
netdb_filename none
pinger_enable off
cache deny all
cache_mem 0
sslproxy_session_cache_size 0
shutdown_lifetime 0 seconds
max_filedescriptors 1024
http_port ADDRESS `

const squidInspection = `ssl-bump tls-cert=DIR/inspection.pem tls-key=DIR/inspection.key
sslcrtd_program /usr/lib/squid/security_file_certgen
sslcrtd_children 1 startup=1
tls_outgoing_options cafile=DIR/ca.pem
http_access allow localhost
acl licet dst 127.0.0.1
`

const squidSignIn = "\nacl known proxy_auth REQUIRED\nhttp_access allow known"

var squidRules = map[string]string{
	ProxyOpen:     "\nhttp_access allow localhost",
	ProxyPassword: "\nauth_param basic program /usr/lib/squid/basic_ncsa_auth DIR/passwords" + squidSignIn,
	ProxyNTLM:     "\nauth_param ntlm program /usr/lib/squid/ntlm_fake_auth" + squidSignIn,
	// As in Debian's own configuration.
	ProxyOnly443:  "\nacl SSL_ports port 443\nhttp_access deny CONNECT !SSL_ports\nhttp_access allow localhost",
	ProxyInspects: squidInspection + "ssl_bump stare all\nssl_bump bump all",
	ProxyExempts:  squidInspection + "ssl_bump splice licet\nssl_bump bump all",
}

func TestSquid(t *testing.T) { TryProxies(t, startSquid) }

func startSquid(x *Installation, kind string) (address string) {
	t := x.T
	t.Helper()
	ports, err := HoldPorts(1)
	if err != nil || ports.Release() != nil {
		t.Fatalf("no port: %v", err)
	}
	address = Loopback(ports.Ports[0])
	hash, err := exec.Command("openssl", "passwd", "-apr1", ProxySecret).Output()
	if err != nil {
		t.Fatal(err)
	}
	// Squid gives up root, and then can't enter the test's own directory.
	dir := filepath.Join(os.TempDir(), fmt.Sprint("licet-squid-", os.Getpid(), "-", kind))
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	for name, content := range map[string]string{
		"squid.conf":     strings.NewReplacer("DIR", dir, "ADDRESS", address).Replace(squidConfig + squidRules[kind] + "\n"),
		"hosts":          "127.0.0.1 localhost\n",
		"passwords":      "ann:" + string(hash),
		"ca.pem":         x.Read("lyon/ca.pem"),
		"inspection.pem": x.Read("inspection.pem"),
		"inspection.key": x.Read("inspection.key"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	name := fmt.Sprint("licet", ports.Ports[0])
	squid := x.Background("squid-"+kind,
		exec.Command("/usr/sbin/squid", "-N", "-d1", "-n", name, "-f", dir+"/squid.conf"))
	// If it were killed, it would leave its shared memory behind.
	t.Cleanup(func() {
		if squid.Signal(syscall.SIGINT) == nil {
			<-squid.Ended
		}
	})
	Eventually(t, "Squid listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return address
}
