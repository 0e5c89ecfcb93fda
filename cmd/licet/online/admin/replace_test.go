package admin

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// memberAnswer is a member in JSON: id, then v(oter), l(eader), h(ealthy), r(eplica).
func memberAnswer(text string) string {
	id, is, _ := strings.Cut(text, ":")
	has := func(c string) bool { return strings.Contains(is, c) }
	return fmt.Sprintf(`{"id":%q,"address":"127.0.0.1:7101","voter":%v,"leader":%v,"healthy":%v,"replica":%v}`, id,
		has("v"), has("l"), has("h"), has("r"))
}

// TestReplace: the new node is a voter before the old one is removed, whatever happens in between, and a repeat does nothing.
func TestReplace(t *testing.T) {
	others := " bordeaux:vlh lyon:vh"
	for name, c := range map[string]struct {
		// views are the members as they are at each look; the last one stays.
		views []string
		wait  string
		code  int
		calls string
		says  string
	}{
		"it joins, catches up and is promoted": {
			views: []string{"paris:v", "paris:v nice:", "paris:v nice:h", "paris:v nice:vh"},
			calls: "DELETE paris", says: "note: waiting for nice to join\nnote: waiting for nice to catch up\nnote: waiting for nice to become a voter\nnote: removing paris\nnice has replaced paris.\n",
		},
		"the old one leads": {
			views: []string{"paris:vlh nice:vh"}, calls: "POST transfer, DELETE paris",
			says: "moving leadership away from paris",
		},
		"it was done before":      {views: []string{"nice:vh"}, says: "nothing was removed. The members are nice, bordeaux, lyon."},
		"it was done half":        {views: []string{"nice:h", "nice:vh"}, says: "become a voter"},
		"a replica for a replica": {views: []string{"paris:r nice:hr"}, calls: "DELETE paris"},
		"a replica for a voter": {
			views: []string{"paris:v nice:hr"}, code: command.ExitRefused, says: "next: Set node.voter to true on nice",
		},
		"neither is there": {views: []string{""}, code: command.ExitNotFound, says: "neither paris nor nice is a member"},
		"it never joins": {
			views: []string{"paris:v"}, wait: "1s", code: command.ExitUnreachable,
			says: "paris was not removed: waiting for nice to join",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var calls []string
			looks := 0
			f := commandtest.NewFake(t, 200, "")
			f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method != http.MethodGet {
					calls = append(calls, r.Method+" "+r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:])
					w.WriteHeader(http.StatusNoContent)
					return
				}
				var list []string
				for _, m := range strings.Fields(c.views[min(looks, len(c.views)-1)] + others) {
					list = append(list, memberAnswer(m))
				}
				looks++
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprintf(w, `{"leader":"bordeaux","members":[%s]}`, strings.Join(list, ","))
			})
			wait := c.wait
			if wait == "" {
				wait = "1m"
			}
			got := run(t, commandtest.EnvironFor(f.Server), "cluster", "replace", "paris", "nice", "--wait", wait)
			if text := got.Err + got.Out; got.Code != c.code || !strings.Contains(text, c.says) || strings.Join(calls, ", ") != c.calls {
				t.Errorf("exit %d, calls %q:\n%s", got.Code, calls, text)
			}
		})
	}
}

// TestReplaceInPlace: a node that lost its data is asked for until it is a voter again.
func TestReplaceInPlace(t *testing.T) {
	for name, c := range map[string]struct {
		views []string
		// refusal is what the leader says to it, if it refuses.
		refusal string
		wait    string
		code    int
		asked   int
		says    string
	}{
		"it is taken in": {
			views: []string{"v0", "v0", "0", "5", "h5", "vh5"}, asked: 4,
			says: "note: waiting for paris to be added to the cluster\nnote: waiting for paris to catch up\nnote: waiting for paris to become a voter\nparis has rejoined the cluster.\n",
		},
		"it is off": {
			views: []string{"v", "v0", "vh9"}, asked: 2,
			says: "waiting for paris to start with an empty data directory",
		},
		"it was forgotten": {
			views: []string{"-", "h9", "vh9"}, refusal: "member_not_found", asked: 1,
			says: "paris has rejoined the cluster.",
		},
		"it was removed":    {views: []string{"-", "0", "vh9"}, asked: 2, says: "paris has rejoined the cluster."},
		"it is a replica":   {views: []string{"r0", "rh9"}, asked: 1, says: "paris has rejoined the cluster."},
		"it has its data":   {views: []string{"vh9"}, says: "has the cluster's data, so there is nothing to replace."},
		"it has other data": {views: []string{"v9"}, refusal: "member_refused", code: command.ExitRefused, asked: 1, says: "why"},
		"it never starts": {
			views: []string{"v"}, wait: "1200ms", code: command.ExitUnreachable, asked: 3,
			says: "paris has not rejoined: waiting for paris to start",
		},
		"nobody knows it": {
			views: []string{"-"}, refusal: "member_not_found", code: command.ExitNotFound, asked: unknownNodePolls,
			says: "why",
		},
		"an upgrade goes on": {views: []string{"v0"}, refusal: "member_refused", code: command.ExitRefused, asked: 1, says: "why"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			asked, looks := 0, 0
			f := commandtest.NewFake(t, 200, "")
			f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method != http.MethodGet {
					asked++
					if r.URL.Path != "/v1/cluster/members/paris/replace" {
						t.Errorf("got request %s %s, want no write other than replacing paris", r.Method, r.URL)
					}
					status := map[string]int{"": 204, "member_not_found": 404, "member_refused": 409}[c.refusal]
					if c.refusal != "" {
						w.Header().Set("Content-Type", "application/problem+json")
					}
					w.WriteHeader(status)
					if c.refusal != "" {
						fmt.Fprintf(w,
							`{"type":"about:blank","title":"t","status":%d,"code":%q,"detail":"why","next":"what","request_id":"r"}`, status, c.refusal)
					}
					return
				}
				view := c.views[min(looks, len(c.views)-1)]
				looks++
				list := memberAnswer("bordeaux:vlh")
				if view != "-" {
					m := memberAnswer("paris:" + view)
					if index := strings.Trim(view, "vhr"); index != "" {
						m = strings.Replace(m, "}", `,"index":`+index+"}", 1)
					}
					list += "," + m
				}
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprintf(w, `{"leader":"bordeaux","members":[%s]}`, list)
			})
			wait := cmp.Or(c.wait, "1m")
			got := run(t, commandtest.EnvironFor(f.Server), "cluster", "replace", "paris", "--wait", wait)
			if text := got.Err + got.Out; got.Code != c.code || !strings.Contains(text, c.says) || asked != c.asked {
				t.Errorf("exit %d, asked %d times:\n%s", got.Code, asked, text)
			}
		})
	}
}

func TestReplaceIsCalledRight(t *testing.T) {
	for _, args := range []string{
		"", "Paris", "paris nice lyon", "paris paris", "paris Nice", "paris nice --wait soon", "paris nice --wait 0s",
	} {
		if got := run(t, nil, append([]string{"cluster", "replace"}, strings.Fields(args)...)...); got.Code != command.ExitUsage {
			t.Errorf("cluster replace %s: got %+v, want a usage error", args, got)
		}
	}
}
