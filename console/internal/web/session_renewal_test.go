package web_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/internal/oidc"
)

// later lets time pass, and changes the issuer meanwhile.
func (c *company) later(d time.Duration, change func()) {
	c.ahead.Add(int64(d))
	c.mu.Lock()
	defer c.mu.Unlock()
	if change != nil {
		change()
	}
}

func signedInAdmin(t *testing.T, p provider) *company {
	t.Helper()
	p.id = claims{"groups": []string{"admins"}, "email": "ann@example.com", "email_verified": true}
	c := startCompany(t, p)
	c.browse(signInPath, nil, "· operator")
	return c
}

func TestSessionOutlastsItsToken(t *testing.T) {
	for _, bare := range []bool{false, true} {
		c := signedInAdmin(t, provider{refresh: "r", bare: bare, userInfo: claims{"groups": "admins"}})
		for range 3 {
			c.later(2*time.Hour, nil)
			var tabs sync.WaitGroup
			for range 4 {
				tabs.Go(func() { c.browse("/time-zone", nil, "· operator") })
			}
			tabs.Wait()
		}
		c.later(0, func() {
			if c.refreshes != 3 {
				t.Errorf("%d refresh tokens were used instead of 3", c.refreshes)
			}
		})
	}
}

// The ID token lasts for an hour, and the issuer is asked long before that.
func TestRenewalFollowsTheIssuer(t *testing.T) {
	for words, change := range map[string]func(*company){
		">ann@example.com</span>": func(c *company) { c.id["groups"] = []string{"staff"} },
		"Your session has ended":  func(c *company) { c.refresh = "revoked" },
		"<h1>Sign in":             func(c *company) { c.id["sub"] = "somebody else" },
	} {
		c := signedInAdmin(t, provider{refresh: "r"})
		c.later(11*time.Minute, func() { change(c) })
		c.browse("/time-zone", nil, words)
		c.later(0, func() { c.fail("/token", status(http.StatusBadGateway, "")) })
		c.browse("/time-zone", nil, words)
	}
}

func TestSessionWhileTheIssuerIsDown(t *testing.T) {
	c := signedInAdmin(t, provider{refresh: "r"})
	c.later(time.Hour+web.GraceTime/2, func() { c.fail("/token", status(http.StatusBadGateway, "")) })
	c.browse("/time-zone", nil, "· operator")
	c.later(web.GraceTime, nil)
	c.browse("/time-zone", nil, "<h1>Sign in")
	c.later(2*web.RetryTime, func() { c.faults = nil })
	c.browse("/time-zone", nil, "· operator")
}

func TestSessionWithoutRefreshTokenPassesThroughTheIssuer(t *testing.T) {
	c := signedInAdmin(t, provider{})
	c.later(time.Hour+web.GraceTime/2, nil)
	c.browse("/time-zone", nil, "· operator")
	c.later(web.GraceTime, nil)
	onward := c.browse("/time-zone", url.Values{"zone": {"Europe/Paris"}}, "Your input has been kept").Get("Refresh")
	c.browse(strings.TrimPrefix(onward, "0; url="), nil, "· operator")

	// A pasted JWT may be an ID token of the issuer. If it isn't, Identity stays nil.
	c.browse("/sign-in?next=/time-zone", url.Values{"token": {c.token("")}}, "· operator")
	c.later(time.Hour+time.Minute, nil)
	if onward := c.browse("/time-zone", nil, "Your token has expired").Get("Refresh"); onward != "" {
		t.Errorf("Refresh: %s", onward)
	}
}

// A renewal that gives up on UserInfo is an outage, and keeps the refresh token that it has already got.
func TestUserInfoIsLate(t *testing.T) {
	c := startCompany(t, provider{refresh: "r", userInfo: claims{"groups": "admins"}})
	signIn, err := c.verifier.Redeem(t.Context(), oidc.Attempt{}, "")
	if err != nil {
		t.Fatal(err)
	}

	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	c.later(0, func() {
		c.fail("/userinfo", func(_ http.ResponseWriter, r *http.Request) {
			giveUp()
			<-r.Context().Done()
		})
	})
	if signIn, err = c.verifier.Renew(ctx, signIn); !oidc.IsTemporary(err) {
		t.Fatalf("got %v, want a temporary error", err)
	}

	c.later(0, func() { c.faults = nil })
	if _, err := c.verifier.Renew(t.Context(), signIn); err != nil {
		t.Errorf("after the outage: %v", err)
	}
}

// If UserInfo rejects the access token, the old groups don't count for another minute.
func TestUserInfoRefuses(t *testing.T) {
	c := signedInAdmin(t, provider{refresh: "r", bare: true})
	c.later(11*time.Minute, func() { c.fail("/userinfo", status(http.StatusUnauthorized, "")) })
	c.browse("/time-zone", nil, "Your session has ended")
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// outages are the ways in which an endpoint gives no answer.
var outages = []http.HandlerFunc{
	status(http.StatusTooManyRequests, "{}"),
	status(http.StatusTooManyRequests, `{"error":"too_many_requests"}`),
	status(http.StatusRequestTimeout, ""),
	status(http.StatusInternalServerError, ""),
	status(http.StatusServiceUnavailable, ""),
	status(http.StatusOK, "<h1>Maintenance</h1>"),
	func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
}

// variedCompany has a provider that uses the freedom of the standards at random. Its only user is Ann.
type variedCompany struct {
	*company
	// inToken and atUserInfo say where it lists groups. omitsEmpty leaves out an empty list, as Keycloak does.
	inToken, atUserInfo, omitsEmpty bool
}

func startVariedCompany(t *testing.T, r *rand.Rand) variedCompany {
	t.Helper()
	name := claims{"email": "ann@example.com", "email_verified": pick[any](r, true, "true")}
	p := provider{refresh: "r", id: claims{}, userInfo: claims{}, signsUserInfo: r.IntN(4) == 0}
	maps.Copy(pick(r, p.id, p.userInfo), name)
	*pick(r, new(bool), &p.bare, &p.bare, &p.wantsScope, &p.rejectsScope) = true
	p.granted = pick[any](r, nil, "openid email groups", "email groups", []string{"openid", "email", "groups"})

	c := variedCompany{company: startCompany(t, p), inToken: r.IntN(2) == 0, omitsEmpty: r.IntN(3) == 0}
	c.atUserInfo = !c.inToken || r.IntN(2) == 0
	return c
}

func (c variedCompany) setAdmin(r *rand.Rand, admin bool) {
	groups := pick[any](r, "admins", []string{"admins"}, []string{"staff", "/admins"})
	if !admin {
		groups = pick[any](r, "staff", []string{"staff", "guests"}, []string{})
	}
	if !admin && c.omitsEmpty {
		groups = nil
	}
	if c.inToken {
		c.id["groups"] = groups
	}
	if c.atUserInfo {
		c.userInfo["groups"] = groups
	}
}

// Whatever the provider leaves out, and whenever it fails, a session keeps to the times in docs/reference/roles.md.
func TestRandomRenewals(t *testing.T) {
	companies := 24
	if testing.Short() {
		companies = 3
	}
	for n := range companies {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			r := seed.Rand(t.Name())
			checkRenewals(t, r, startVariedCompany(t, r))
		})
	}
}

func checkRenewals(t *testing.T, r *rand.Rand, c variedCompany) {
	t.Helper()
	const recheck, tokenLife = oidc.RecheckInterval, time.Hour
	// changed is when Ann last joined or left the admins, well the last request without an outage, and ill the last
	// one with an outage.
	var now, changed, well, ill time.Duration
	admin, wasOperator := true, true
	c.later(0, func() { c.setAdmin(r, admin) })
	c.browse(signInPath, nil, "ann@example.com · operator")
	// After a renewal without an ID token, the next one is due before the grace period begins.
	outlasts := tokenLife - recheck + web.GraceTime
	if c.bare {
		outlasts = web.GraceTime
	}

	for range 12 {
		step := time.Duration(pick(r, 2, 7, 11, 11, 29, 75)) * time.Minute
		outage := r.IntN(3) == 0
		c.later(step, func() {
			if r.IntN(4) == 0 {
				admin, changed = !admin, now
				c.setAdmin(r, admin)
			}
			c.faults = nil
			if outage {
				c.fail(pick(r, "/token", "/userinfo", "/userinfo"), pick(r, outages...))
			}
		})
		now += step
		page, _ := c.open("/time-zone", nil)
		operator, ended := strings.Contains(page, "· operator"), strings.Contains(page, "<h1>Sign in")
		cantTellGroups := c.bare && !c.atUserInfo || c.omitsEmpty && !admin
		if outage {
			ill = now
		}

		problem := ""
		switch {
		case ended && !cantTellGroups && (!outage || now-well < outlasts):
			problem = "the session has ended"
		case ended:
		case !strings.Contains(page, "ann@example.com"):
			problem = "she has lost her name"
		case operator && !admin && now-changed > tokenLife+web.GraceTime:
			problem = "an outage has let her keep her role"
		case operator != admin && now-max(changed, ill) > recheck:
			problem = "her groups are out of date"
		case wasOperator && admin && !operator:
			problem = "she has lost her role"
		}
		if problem != "" {
			t.Fatalf("at %v, %s (admin: %t since %v, last outage: %v) with %+v",
				now, problem, admin, changed, ill, c.provider)
		}

		wasOperator = operator
		if ended {
			c.later(0, func() { c.faults = nil })
			page, _ = c.open(signInPath, nil)
			wasOperator = strings.Contains(page, "· operator")
			if wasOperator != admin {
				t.Fatalf("at %v, a new sign-in is an operator: %t, want %t", now, wasOperator, admin)
			}
		}
		if ended || !outage {
			well = now
		}
	}
}

// W2: pools can name groups that have no role.
func TestSessionKeepsGroups(t *testing.T) {
	for others, want := range map[int][]string{0: {"admins", "CAD Users", "équipe"}, 500: {"CAD Users"}} {
		c := startCompany(t, provider{id: claims{"groups": append(manyGroups(others), "/CAD Users", "Équipe")}})
		c.browse(signInPath, nil, "operator")
		c.console.Close()
		c.later(0, func() {
			if !slices.Equal(c.groups, want) {
				t.Errorf("%q instead of %q", c.groups, want)
			}
		})
	}
}
