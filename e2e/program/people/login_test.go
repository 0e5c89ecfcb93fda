package people

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/e2e/seed"
)

func TestLogin(t *testing.T) {
	t.Parallel()
	p := StartLoginProvider(t, time.Hour)
	p.Set(ProviderSettings{Lifetime: time.Hour, Lacks: "groups"})
	with := p.Setup()
	with.Set["oidc.login_client_id"] = "licet-cli"
	c := StartCluster(t, with)
	first, all := c.Endpoints()[0], strings.Join(c.Endpoints(), ",")

	t.Run("token and connection file", func(t *testing.T) {
		u, file := NewUser(t), filepath.Join(t.TempDir(), "auditor.licet")
		u.Want(2, "Nothing was saved", "login", all, "--token-file", c.Write("wrong-token", "wrong"))
		u.Want(0, "not logged in", "logout")
		u.LogIn("Logged in to "+first, all, "--token-file", c.Path("token"))
		u.Want(0, "", "token", "create", "audit", "--role", "auditor", "--connection", file)
		u.LogIn("with token audit and the role auditor", file)
		u.Want(0, "auditor", "token", "self", "--endpoints", first)
		u.With("LICET_TOKEN_FILE="+c.Path("token")).Want(0, "root", "token", "self")
		// The same node under another name could be another cluster.
		u.Want(2, "no Authorization header", "token", "self", "--endpoints",
			strings.Replace(first, "127.0.0.1", "localhost", 1))
		u.Want(0, "Logged out", "logout")
		u.Want(2, "licet login", "token", "self", "--endpoints", first)
	})

	t.Run("device flow and refresh", func(t *testing.T) {
		u := NewUser(t)
		u.Want(6, "can't use the OpenID Connect provider", "login", all)
		u.LogIn("enter the code WDJB-MJHT", all, "--ca", c.Path("id-ca.pem"))
		u.Want(0, "operator", "token", "self")
		before := p.Refreshed()
		u.Expire()
		var commands sync.WaitGroup
		for range 3 {
			commands.Go(func() { u.Want(0, "operator", "token", "self") })
		}
		commands.Wait()
		p.EndSessions()
		n := p.Refreshed() - before
		if n != 1 || before != 0 {
			t.Errorf("%d refreshes of a valid token, and %d of an expired one", before, n)
		}
		u.Expire()
		u.Want(2, "Run `licet login` again", "token", "self")
		u.LogIn("Logged in")
	})

	t.Run("browser, and a command that outlives its token", func(t *testing.T) {
		u, link := NewUser(t), filepath.Join(t.TempDir(), "link")
		browser := "BROWSER=echo >" + link
		p.Set(ProviderSettings{Lifetime: 30 * time.Second})
		before := p.Refreshed()
		var login sync.WaitGroup
		login.Go(func() {
			u.With(browser).Want(0, "with the role operator", "login", all, "--ca", c.Path("id-ca.pem"))
		})
		Eventually(t, "the browser has signed in", func() error {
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
		watching := startLicet(t, u.Env, "pool", "list", "--watch", "--every", "1s")
		Eventually(t, "the running command has refreshed its token", func() error {
			n := p.Refreshed() - before
			if n < 2 || !watching.Alive() {
				return fmt.Errorf("%d refreshes", n)
			}
			return nil
		})
	})
}

// startLicet runs a command until the test ends.
func startLicet(t *testing.T, env []string, args ...string) *Process {
	t.Helper()
	p, err := StartProcess("licet", exec.Command(Program, args...), env...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.KillAndWait)
	return p
}

// Whatever the provider's settings, a login has the role of the user's groups, also after a refresh and on other nodes.
func TestLoginAtProviders(t *testing.T) {
	t.Parallel()
	p := StartLoginProvider(t, time.Hour)
	c := StartCluster(t, setupWithSecret(p))
	ca := c.Path("id-ca.pem")
	browser := "BROWSER=curl -sL -o /dev/null --cacert " + ca
	for name, x := range map[string]ProviderSettings{
		"no offline scope":        {Lacks: "offline_access"},
		"no profile scope":        {Lacks: "profile"},
		"no offline role, secret": {NoOffline: true, Secret: "made-up"},
	} {
		x.Lifetime, x.UserInfo = time.Hour, true
		p.Set(x)
		for flow, env := range map[string]string{"browser": browser, "device": "BROWSER="} {
			t.Run(name+", "+flow, func(t *testing.T) {
				u := NewUser(t).With(env)
				u.LogIn("with the role operator", strings.Join(c.Endpoints(), ","), "--ca", ca)
				u.Expire()
				for _, endpoint := range c.Endpoints() {
					u.Want(0, "operator", "token", "self", "--endpoints", endpoint)
				}
				u.Want(0, "Logged out", "logout")
				if n := p.EndSessions(); n != 0 {
					t.Errorf("%d refresh tokens work after the logout, want none", n)
				}
			})
		}
	}
	p.Set(ProviderSettings{NoDevice: true, Secret: "made-up"})
	NewUser(t).Want(3, "Omit --device", "login", c.Endpoints()[0], "--ca", ca, "--device")
	p.Set(ProviderSettings{Native: "licet-cli", Secret: "made-up"})
	NewUser(t).Want(3, "a native application", "login", c.Endpoints()[0], "--ca", ca, "--device")
}

// As at Okta, the console's client has a secret, only a second client has the device flow, and the groups come from
// the UserInfo endpoint.
func TestLoginWithNativeClient(t *testing.T) {
	t.Parallel()
	p := StartLoginProvider(t, time.Hour)
	p.Set(ProviderSettings{Lifetime: time.Hour, Secret: "made-up", Native: "licet-cli", UserInfo: true})
	with := setupWithSecret(p)
	with.Nodes = []string{"lyon"}
	with.Set["oidc.login_client_id"] = "licet-cli"
	c := StartCluster(t, with)
	ca := c.Path("id-ca.pem")
	for _, browser := range []string{"", "curl -sL -o /dev/null --cacert " + ca} {
		u := NewUser(t).With("BROWSER=" + browser)
		u.LogIn("with the role operator", c.Endpoints()[0], "--ca", ca, fmt.Sprint("--device=", browser == ""))
		u.Expire()
		u.Want(0, "operator", "token", "self")
		u.Want(0, "Logged out", "logout")
		if n := p.EndSessions(); n != 0 {
			t.Errorf("%d refresh tokens work after the logout, want none", n)
		}
	}
}

// A refresh brings the user's current groups, whatever the provider makes of its scopes. An outage of UserInfo fails
// the command, and leaves the login as it was.
func TestRandomLoginRefreshes(t *testing.T) {
	t.Parallel()
	p := StartLoginProvider(t, time.Hour)
	with := setupWithSecret(p)
	with.Nodes = []string{"lyon"}
	c := StartCluster(t, with)
	ca := c.Path("id-ca.pem")
	login := []string{c.Endpoints()[0], "--ca", ca}
	u := NewUser(t).With("BROWSER=curl -sL -o /dev/null --cacert " + ca)
	r := seed.Rand(t.Name())

	for n := range 6 {
		x := ProviderSettings{
			Lifetime: time.Hour, WantsScope: n%3 == 1, RejectsScope: n%3 == 2, UserInfo: n%2 == 0,
			Secret: []string{"", "made-up"}[r.IntN(2)], Withholds: []string{"", "profile"}[r.IntN(2)],
		}
		p.Set(x)
		u.LogIn("with the role operator", login...)
		for range 3 {
			x.Removed = r.IntN(3) == 0
			u.Expire()
			if x.UserInfo {
				x.UserInfoStatus = []int{429, 500, 503}[r.IntN(3)]
				p.Set(x)
				u.Want(6, "UserInfo endpoint", "token", "self")
				x.UserInfoStatus = 0
			}

			p.Set(x)
			if x.Removed {
				u.Want(3, "no role", "token", "self")
			} else {
				u.Want(0, "operator", "token", "self")
			}
			if t.Failed() {
				t.Fatalf("the provider has %+v", x)
			}
		}
	}

	p.Set(ProviderSettings{Lifetime: time.Hour, Bare: true})
	u.LogIn("with the role operator", login...)
	p.Set(ProviderSettings{Lifetime: time.Hour, Bare: true, UserInfo: true, UserInfoStatus: 429})
	u.Want(6, "is busy (status 429)", append([]string{"login"}, login...)...)
	u.Want(0, "operator", "token", "self")
	u.Expire()
	u.Want(2, "sent no new ID token", "token", "self")
}

// setupWithSecret configures a cluster whose client at the provider has the secret "made-up".
func setupWithSecret(p *LoginProvider) Setup {
	with := p.Setup()
	with.Set["oidc.client_secret_file"] = "oidc-secret"
	prepare := with.Prepare
	with.Prepare = func(n *Node) {
		prepare(n)
		n.Cluster.Write("oidc-secret", "made-up")
	}
	return with
}
