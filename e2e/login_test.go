package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/e2e/seed"
)

// user is somebody with a home directory of their own, and no variables of licet.
type user struct {
	t   *testing.T
	env []string
}

func newUser(t *testing.T) user {
	home := t.TempDir()
	return user{t, []string{"HOME=" + home, "XDG_CONFIG_HOME=" + home, "BROWSER=", "DISPLAY=", "WAYLAND_DISPLAY="}}
}

func (u user) with(env ...string) user { return user{u.t, slices.Concat(u.env, env)} }

func (u user) want(code int, part string, args ...string) {
	u.t.Helper()
	got, out, errs := runLicet(u.t, u.env, args...)
	if got != code || !strings.Contains(out+errs, part) {
		u.t.Errorf("licet %s: exit code %d instead of %d, or %q is missing:\n%s%s", strings.Join(args, " "), got, code, part, out, errs)
	}
}

// logIn ends the test if it fails, because later commands would go to the default addresses.
func (u user) logIn(part string, args ...string) {
	u.t.Helper()
	u.want(0, part, append([]string{"login"}, args...)...)
	if u.t.Failed() {
		u.t.FailNow()
	}
}

// expire makes the saved token look as if its time were up.
func (u user) expire() {
	u.t.Helper()
	file := filepath.Join(strings.TrimPrefix(u.env[0], "HOME="), "licet", "login.json")
	text, err := os.ReadFile(file)
	var saved map[string]any
	if err != nil || json.Unmarshal(text, &saved) != nil {
		u.t.Fatalf("the saved login is %q (read error %v), want JSON", text, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		u.t.Errorf("the login is no secret: %v, %v", info, err)
	}
	saved["token"] = fmt.Sprint(saved["token"], "-expired") // its header still tells who has signed it
	saved["oidc"].(map[string]any)["expires"] = "2020-01-01T00:00:00Z"
	text, _ = json.Marshal(saved)
	if err := os.WriteFile(file, text, 0o600); err != nil {
		u.t.Fatal(err)
	}
}

func TestLogin(t *testing.T) {
	t.Parallel()
	p := startLoginProvider(t, time.Hour)
	p.set(providerSettings{lifetime: time.Hour, lacks: "groups"})
	with := p.setup()
	with.set["oidc.login_client_id"] = "licet-cli"
	c := startCluster(t, with)
	first, all := c.Endpoints()[0], strings.Join(c.Endpoints(), ",")

	t.Run("token and connection file", func(t *testing.T) {
		u, file := newUser(t), filepath.Join(t.TempDir(), "auditor.licet")
		u.want(2, "Nothing was saved", "login", all, "--token-file", c.write("wrong-token", "wrong"))
		u.want(0, "not logged in", "logout")
		u.logIn("Logged in to "+first, all, "--token-file", c.path("token"))
		u.want(0, "", "token", "create", "audit", "--role", "auditor", "--connection", file)
		u.logIn("with token audit and the role auditor", file)
		u.want(0, "auditor", "token", "self", "--endpoints", first)
		u.with("LICET_TOKEN_FILE="+c.path("token")).want(0, "root", "token", "self")
		// The same node under another name could be another cluster.
		u.want(2, "no Authorization header", "token", "self", "--endpoints", strings.Replace(first, "127.0.0.1", "localhost", 1))
		u.want(0, "Logged out", "logout")
		u.want(2, "licet login", "token", "self", "--endpoints", first)
	})

	t.Run("device flow and refresh", func(t *testing.T) {
		u := newUser(t)
		u.want(6, "can't use the OpenID Connect provider", "login", all)
		u.logIn("enter the code WDJB-MJHT", all, "--ca", c.path("id-ca.pem"))
		u.want(0, "operator", "token", "self")
		before := p.refreshed()
		u.expire()
		var commands sync.WaitGroup
		for range 3 {
			commands.Go(func() { u.want(0, "operator", "token", "self") })
		}
		commands.Wait()
		p.endSessions()
		n := p.refreshed() - before
		if n != 1 || before != 0 {
			t.Errorf("%d refreshes of a valid token, and %d of an expired one", before, n)
		}
		u.expire()
		u.want(2, "Run `licet login` again", "token", "self")
		u.logIn("Logged in")
	})

	t.Run("browser, and a command that outlives its token", func(t *testing.T) {
		u, link := newUser(t), filepath.Join(t.TempDir(), "link")
		browser := "BROWSER=echo >" + link
		p.set(providerSettings{lifetime: 30 * time.Second})
		before := p.refreshed()
		var login sync.WaitGroup
		login.Go(func() {
			u.with(browser).want(0, "with the role operator", "login", all, "--ca", c.path("id-ca.pem"))
		})
		eventually(t, "the browser has signed in", func() error {
			text, _ := os.ReadFile(link)
			answer, err := p.Client().Get(regexp.MustCompile(`https://\S+`).FindString(string(text)))
			if err == nil {
				err = answer.Body.Close()
			}
			return err
		})
		login.Wait()
		if t.Failed() {
			return
		}
		watching := startLicet(t, u.env, "pool", "list", "--watch", "--every", "1s")
		eventually(t, "the running command has refreshed its token", func() error {
			n := p.refreshed() - before
			if n < 2 || !watching.alive() {
				return fmt.Errorf("%d refreshes", n)
			}
			return nil
		})
	})
}

// startLicet runs a command until the test ends.
func startLicet(t *testing.T, env []string, args ...string) *process {
	t.Helper()
	p, err := start("licet", exec.Command(program, args...), env...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.kill)
	return p
}

// Whatever the provider's settings, a login has the role of the user's groups, also after a refresh and on other nodes.
func TestLoginAtProviders(t *testing.T) {
	t.Parallel()
	p := startLoginProvider(t, time.Hour)
	c := startCluster(t, p.setupWithSecret())
	ca := c.path("id-ca.pem")
	browser := "BROWSER=curl -sL -o /dev/null --cacert " + ca
	for name, x := range map[string]providerSettings{
		"no offline scope":        {lacks: "offline_access"},
		"no profile scope":        {lacks: "profile"},
		"no offline role, secret": {noOffline: true, secret: "made-up"},
	} {
		x.lifetime, x.userInfo = time.Hour, true
		p.set(x)
		for flow, env := range map[string]string{"browser": browser, "device": "BROWSER="} {
			t.Run(name+", "+flow, func(t *testing.T) {
				u := newUser(t).with(env)
				u.logIn("with the role operator", strings.Join(c.Endpoints(), ","), "--ca", ca)
				u.expire()
				for _, endpoint := range c.Endpoints() {
					u.want(0, "operator", "token", "self", "--endpoints", endpoint)
				}
				u.want(0, "Logged out", "logout")
				if n := p.endSessions(); n != 0 {
					t.Errorf("%d refresh tokens work after the logout, want none", n)
				}
			})
		}
	}
	p.set(providerSettings{noDevice: true, secret: "made-up"})
	newUser(t).want(3, "Omit --device", "login", c.Endpoints()[0], "--ca", ca, "--device")
	p.set(providerSettings{native: "licet-cli", secret: "made-up"})
	newUser(t).want(3, "a native application", "login", c.Endpoints()[0], "--ca", ca, "--device")
}

// As at Okta, the console's client has a secret, only a second client has the device flow, and the groups come from
// the UserInfo endpoint.
func TestLoginWithNativeClient(t *testing.T) {
	t.Parallel()
	p := startLoginProvider(t, time.Hour)
	p.set(providerSettings{lifetime: time.Hour, secret: "made-up", native: "licet-cli", userInfo: true})
	with := p.setupWithSecret()
	with.nodes = []string{"lyon"}
	with.set["oidc.login_client_id"] = "licet-cli"
	c := startCluster(t, with)
	ca := c.path("id-ca.pem")
	for _, browser := range []string{"", "curl -sL -o /dev/null --cacert " + ca} {
		u := newUser(t).with("BROWSER=" + browser)
		u.logIn("with the role operator", c.Endpoints()[0], "--ca", ca, fmt.Sprint("--device=", browser == ""))
		u.expire()
		u.want(0, "operator", "token", "self")
		u.want(0, "Logged out", "logout")
		if n := p.endSessions(); n != 0 {
			t.Errorf("%d refresh tokens work after the logout, want none", n)
		}
	}
}

// A refresh brings the user's current groups, whatever the provider makes of its scopes. An outage of UserInfo fails
// the command, and leaves the login as it was.
func TestRandomLoginRefreshes(t *testing.T) {
	t.Parallel()
	p := startLoginProvider(t, time.Hour)
	with := p.setupWithSecret()
	with.nodes = []string{"lyon"}
	c := startCluster(t, with)
	ca := c.path("id-ca.pem")
	login := []string{c.Endpoints()[0], "--ca", ca}
	u := newUser(t).with("BROWSER=curl -sL -o /dev/null --cacert " + ca)
	r := seed.Rand(t.Name())

	for n := range 6 {
		x := providerSettings{
			lifetime: time.Hour, wantsScope: n%3 == 1, rejectsScope: n%3 == 2, userInfo: n%2 == 0,
			secret: []string{"", "made-up"}[r.IntN(2)], withholds: []string{"", "profile"}[r.IntN(2)],
		}
		p.set(x)
		u.logIn("with the role operator", login...)
		for range 3 {
			x.removed = r.IntN(3) == 0
			u.expire()
			if x.userInfo {
				x.userInfoStatus = []int{429, 500, 503}[r.IntN(3)]
				p.set(x)
				u.want(6, "UserInfo endpoint", "token", "self")
				x.userInfoStatus = 0
			}

			p.set(x)
			if x.removed {
				u.want(3, "no role", "token", "self")
			} else {
				u.want(0, "operator", "token", "self")
			}
			if t.Failed() {
				t.Fatalf("the provider has %+v", x)
			}
		}
	}

	p.set(providerSettings{lifetime: time.Hour, bare: true})
	u.logIn("with the role operator", login...)
	p.set(providerSettings{lifetime: time.Hour, bare: true, userInfo: true, userInfoStatus: 429})
	u.want(6, "is busy (status 429)", append([]string{"login"}, login...)...)
	u.want(0, "operator", "token", "self")
	u.expire()
	u.want(2, "sent no new ID token", "token", "self")
}

// setupWithSecret configures a cluster whose client at the provider has the secret "made-up".
func (p *loginProvider) setupWithSecret() setup {
	with := p.setup()
	with.set["oidc.client_secret_file"] = "oidc-secret"
	prepare := with.prepare
	with.prepare = func(n *Node) {
		prepare(n)
		n.c.write("oidc-secret", "made-up")
	}
	return with
}
