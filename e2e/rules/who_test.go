package rules_test

import (
	"cmp"
	"context"
	"net/http"
	"net/netip"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
)

// proxies are where the scripts' requests really come from: this machine, and httptest's address.
var proxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32"), netip.MustParsePrefix("192.0.2.1/32")}

type addressKey struct{}

// viaProxy says where a request comes from, as a proxy would.
type viaProxy struct{ next http.RoundTripper }

func (p viaProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	if address, ok := r.Context().Value(addressKey{}).(string); ok {
		r = r.Clone(r.Context())
		r.Header.Set("X-Forwarded-For", address)
	}
	if rides, _ := r.Context().Value(rideOutKey{}).(bool); rides {
		r = r.Clone(r.Context())
		r.Header.Set("Licet-Ride-Out", "true")
	}
	return cmp.Or(p.next, http.DefaultTransport).RoundTrip(r)
}

func (p *player) cmdFrom(_ *testscript.TestScript, args []string) {
	p.ctx = context.WithValue(p.ctx, addressKey{}, args[0])
}

// whom reads ann@example.org,login:bob,*.example.net,group:devs,machine:ws-1,10.0.0.0/8.
func whom(list string) (w apiv1.SeatLimit) {
	for _, entry := range strings.FieldsFunc(list, func(c rune) bool { return c == ',' }) {
		switch kind, name, _ := strings.Cut(entry, ":"); {
		case kind == "group":
			w.Groups = append(w.Groups, name)
		case kind == "machine":
			w.Machines = append(w.Machines, name)
		case kind == "login":
			w.Users = append(w.Users, name)
		case strings.Contains(entry, "@"):
			w.Users = append(w.Users, entry)
		case strings.Contains(entry, "/"):
			w.Networks = append(w.Networks, entry)
		default:
			w.Domains = append(w.Domains, entry)
		}
	}
	return w
}

// describeWho takes what a pool says about people: limit.NAME=SEATS[/EACH[/PRODUCT]][:WHOM], limits=none,
// trust=yes|no|unsaid and login-domain=.
func describeWho(ts *testscript.TestScript, d *apiv1.PoolDefinition, name, value string) bool {
	switch limit, isLimit := strings.CutPrefix(name, "limit."); {
	case isLimit:
		terms, list, _ := strings.Cut(value, ":")
		x, parts := whom(list), strings.Split(terms+"//", "/")
		x.Name, x.Seats, x.Each, x.Product = limit, rules.Number(ts, parts[0]), parts[1], parts[2]
		d.Limits = append(d.Limits, x)
	case name == "limits":
		d.Limits = nil
	case name == "trust":
		d.TrustCallerGroups = map[string]*bool{"yes": new(true), "no": new(false)}[value]
	case name == "login-domain":
		d.LoginDomain = value
	default:
		return false
	}
	return true
}

func changeGroup(verb string) writer {
	return func(_ *player, _ *testscript.TestScript, args []string) send {
		w := whom(strings.Join(args[1:], ","))
		m := apiv1.GroupMembers{Users: w.Users, Machines: w.Machines, Networks: w.Networks}
		return func(ctx context.Context, c *client.Client) (reply, error) {
			switch verb {
			case "set":
				return replied(c.PutGroup(ctx, args[0], m))
			case "add":
				return replied(c.EditGroup(ctx, args[0], apiv1.GroupEdit{Add: &m}))
			case "remove":
				return replied(c.EditGroup(ctx, args[0], apiv1.GroupEdit{Remove: &m}))
			}
			return replied(c.DeleteGroup(ctx, args[0]))
		}
	}
}

func (*player) renamePerson(_ *testscript.TestScript, args []string) send {
	return func(ctx context.Context, c *client.Client) (reply, error) {
		rename := apiv1.PersonRename{Name: args[0], NewName: args[1], SamePerson: len(args) > 2}
		return replied(c.RenamePerson(ctx, rename))
	}
}

func (*player) setLoginDomain(_ *testscript.TestScript, args []string) send {
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.UpdateSettings(ctx, apiv1.SettingsChange{LoginDomain: &args[0]}))
	}
}
