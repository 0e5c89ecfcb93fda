//go:build suites

package languages

import (
	"encoding/binary"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// runExamples: each language's example waits for a seat, works with it and returns it.
func (o *languageOffice) runExamples(t *testing.T) {
	for _, l := range o.languages {
		t.Run(l.name, func(t *testing.T) {
			a := o.application(t, l, "desk")
			defer a.finish()
			leave := a.rival()
			a.launch(append(l.example, o.key), "LICET_CONNECTION="+l.path(a.connection), "PYTHONUNBUFFERED=1")
			a.expect("You are number 1.")
			leave()
			a.do("a line")
			a.input.Close()
			a.expect("a line")
			a.forget("You are number 1.")
			if code := a.ExitCode(); code != 0 {
				t.Errorf("exit code %d", code)
			}
			a.leases(0, 0)
		})
	}
}

// followPage builds and runs the programs of the page with the page's commands, each in an empty
// directory with licet-seat and the packages. TestProgramOutsideTheSource does that for Go.
func (o *languageOffice) followPage(t *testing.T) {
	kinds := map[string]string{
		"python": "python", "c": "c", "cpp": "cpp", "java": "java", "csharp": "csharp", "js": "node",
	}
	seen := map[string]bool{}
	o.openPool(t, "page", trial{})
	for _, part := range MustReadPage(t, DevelopersPage) {
		for i, f := range part.Fences {
			kind, found := kinds[f.Language]
			if !found {
				continue
			}
			seen[f.Language] = true
			if !isChosen(kind) {
				continue
			}
			name := regexp.MustCompile(`[Cc]ad\.\w+`).FindString(part.Fences[i+1].Text)
			t.Run(name, func(t *testing.T) {
				dir := t.TempDir()
				if err := os.WriteFile(filepath.Join(dir, name),
					[]byte(strings.ReplaceAll(f.Text, "YOUR-KEY", o.key)), 0o600); err != nil {
					t.Fatal(err)
				}
				o.shell(t, dir, `ln -s "$DIST" dist; cp "$APPS/licet-seat" .`, "DIST="+o.dist, "APPS="+o.apps)
				out := o.shell(t, dir, part.Fences[i+1].Text, "LICET_CONNECTION="+o.connectionFile("page"))
				if LastLines(out, 1) != "Drawing, with a seat." {
					t.Errorf("it says %q", out)
				}
				if left := o.Open("page"); len(left.Leases) > 0 {
					t.Errorf("the seat was not returned: %s", left)
				}
			})
		}
	}
	if len(seen) < len(kinds) {
		t.Errorf("the page has programs only for %v", seen)
	}
}

// useProxyOfWindows: a desktop that can't reach its node finds the proxy in Windows' settings. A setup script
// isn't tried, because the script engine of this Wine hangs.
func (o *languageOffice) useProxyOfWindows(t *testing.T) {
	x := Install(t, "lyon")
	x.Licet("token", "create", "desktops", "--role", "client", "--pools", "*", "--connection", x.Path("desk.licet"))
	ports, err := HoldPorts(1)
	if err != nil || ports.Release() != nil {
		t.Fatalf("no port: %v", err)
	}
	proxy := StartGoProxy(x, ProxyOpen)
	windows, used := o.languages[len(o.languages)-1], "through the proxy "+proxy+" (from the Windows settings)."
	script := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		// Wine passes on only the first proxy of a list.
		fmt.Fprintf(w, `function FindProxyForURL(url, host) { return "PROXY %s; DIRECT"; }`, proxy)
	}))
	defer script.Close()
	for _, tt := range []struct{ proxy, bypass, script, node, wanted string }{
		{proxy, "*", script.URL + "/proxy.pac", Loopback(ports.Ports[0]), used},
		{"https=" + proxy, "<-loopback>", "", Loopback(ports.Ports[0]), used},
		{proxy, "<-loopback>;127.*", "", Loopback(ports.Ports[0]), "No proxy was used."},
		{proxy, "<-loopback>", "", x.Root.Address, "The node is ready.\n"},
	} {
		// The registry's value has a version, a counter, the mode "manual or script", and three counted texts.
		value := []byte{0x46, 0, 0, 0, 1, 0, 0, 0, 7, 0, 0, 0}
		for _, text := range []string{tt.proxy, tt.bypass, tt.script} {
			value = append(binary.LittleEndian.AppendUint32(value, uint32(len(text))), text...)
		}
		said := o.shell(t, x.Dir, `
			$WINE reg add 'HKCU\Software\Microsoft\Windows\CurrentVersion\Internet Settings\Connections' \
				/v DefaultConnectionSettings /t REG_BINARY /d "$VALUE" /f
			# A script makes Wine start its desktop, which takes longer than the check waits.
			WINEDLLOVERRIDES="$WINEDLLOVERRIDES;explorer.exe=" $WINE "$SEAT" check || true`,
			"WINE="+wine, fmt.Sprintf("VALUE=%x", value), "SEAT="+windows.program, "HTTPS_PROXY=", "https_proxy=",
			"LICET_CONNECTION="+windows.path(x.Path("desk.licet")), "LICET_ENDPOINTS=https://"+tt.node)
		if !strings.Contains(said, tt.wanted) {
			t.Errorf("%+v:\n%s", tt, said)
		}
	}
}

// runOnWindows: `licet-seat run` keeps the seat for all that its program started, and ends all
// that when the seat is lost or it is killed itself.
func (o *languageOffice) runOnWindows(t *testing.T) {
	windows := o.languages[len(o.languages)-1]
	for name, end := range map[string]func(a *application, dir string){
		"ends": func(a *application, dir string) {
			a.leases(1, 1)
			if err := os.WriteFile(dir+"/stop", nil, 0o600); err != nil {
				a.t.Fatal(err)
			}
			a.leases(0, 0)
			if code := a.ExitCode(); code != 3 {
				a.t.Errorf("exit code %d instead of the launcher's", code)
			}
		},
		"revoked": func(a *application, _ string) { a.revoke(a.leases(1, 0)[0]) },
		"killed":  func(a *application, _ string) { a.send(syscall.SIGKILL, a.Cmd.Process.Pid) },
	} {
		t.Run(name, func(t *testing.T) {
			a, dir := o.application(t, windows, "run-"+name), t.TempDir()
			o.openPool(t, a.pool, trial{ttl: 15})
			a.launch([]string{
				"env", "-C", dir, wine, a.program, "run", a.pool, "cad", "--", a.path(o.apps + "/launcher.exe"),
			}, "LICET_CONNECTION="+a.path(a.connection))
			defer func() {
				a.forget("")
				a.finish()
			}()
			Eventually(t, "the launcher's program runs", func() error {
				_, err := os.Stat(dir + "/started")
				return err
			})
			other := a.pids("other")
			if len(other) != 1 {
				t.Fatalf("the launcher's programs are %v", other)
			}
			end(a, dir)
			a.gone(other[0])
		})
	}
}
