package web_test

import (
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/internal/console/web"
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
		c := signedInAdmin(t, provider{refresh: "r", bare: bare})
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
		c.later(0, func() { c.down = true })
		c.browse("/time-zone", nil, words)
	}
}

func TestSessionWhileTheIssuerIsDown(t *testing.T) {
	c := signedInAdmin(t, provider{refresh: "r"})
	c.later(time.Hour+web.GraceTime/2, func() { c.down = true })
	c.browse("/time-zone", nil, "· operator")
	c.later(web.GraceTime, nil)
	c.browse("/time-zone", nil, "<h1>Sign in")
	c.later(2*web.RetryTime, func() { c.down = false })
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
