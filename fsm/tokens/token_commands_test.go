package tokens_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// TestTokenModel applies random token commands. Once a permanent operator token exists, one must
// always exist. The tokens must match a simple model, also after a snapshot.
func TestTokenModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r, list, last, bootstrapped := NewBareReplica(t), map[uint64]tokens.Token{}, uint64(0), false
		permanent := func() (n int) {
			for _, x := range list {
				if x.Role == roles.Operator && x.ExpiryMs == 0 {
					n++
				}
			}
			return n
		}
		t.Repeat(map[string]func(*rapid.T){
			"create": func(t *rapid.T) {
				role := rapid.SampledFrom([]roles.Role{
					roles.Operator, roles.Operator, roles.Auditor, roles.Vendor, "root", "metrics",
				}).Draw(t, "role")
				expiry := rapid.SampledFrom([]time.Duration{
					0, 0, -time.Hour, time.Hour, 48 * time.Hour,
				}).Draw(t, "expiry")
				body := TokenBody("n", role, nil)
				c := body.GetCreateToken()
				if expiry != 0 {
					c.ExpiryMs = r.Now.Add(expiry).UnixMilli()
				}
				c.Bootstrap = rapid.Bool().Draw(t, "bootstrap")
				want := ""
				switch {
				case role == "root" || role == "metrics" || c.Bootstrap && (role != roles.Operator || expiry != 0):
					want = "invalid"
				case c.Bootstrap && permanent() > 0:
					want = "already_bootstrapped"
				case expiry < 0:
					want = "token_expired"
				}
				o := r.Do(body)
				if got := o.Refusal.GetCode(); got != want {
					t.Fatalf("create %s, bootstrap %t: %q instead of %q", role, c.Bootstrap, got, want)
				}
				if want == "" {
					last++
					list[last] = tokens.Token{
						ID: last, Name: "n", Role: role, ExpiryMs: c.ExpiryMs, CreatedMs: r.Now.UnixMilli(),
					}
					if o.GetToken().GetId() != last || len(o.GetToken().GetHash()) != 0 {
						t.Fatalf("outcome %v", o)
					}
				}
			},
			"revoke": func(t *rapid.T) {
				id := rapid.Uint64Range(0, last+1).Draw(t, "id")
				x, there := list[id]
				want := ""
				switch {
				case !there:
					want = "token_not_found"
				case x.Role == roles.Operator && x.ExpiryMs == 0 && permanent() == 1:
					want = "last_operator_token"
				}
				if got := r.Do(RevokeTokenBody(id)).Refusal.GetCode(); got != want {
					t.Fatalf("revoke %d: %q instead of %q", id, got, want)
				}
				if want == "" {
					delete(list, id)
				}
			},
			"use": func(t *rapid.T) {
				id := rapid.Uint64Range(0, last+1).Draw(t, "id")
				r.Do(TokenUsesBody(id, id))
				if x, ok := list[id]; ok && r.Now.UnixMilli()-x.LastUsedMs >= tokens.TokenUseIntervalMs {
					x.LastUsedMs = r.Now.UnixMilli()
					list[id] = x
				}
			},
			"time": func(t *rapid.T) {
				r.Now = r.Now.Add(rapid.SampledFrom([]time.Duration{time.Second, time.Hour, 72 * time.Hour}).Draw(t,
					"time"))
				r.Do(ExpireBody())
			},
			"restore": func(t *rapid.T) { r.State = MustRestore(r.T, SnapshotBytes(r.T, r.State.View())) },
			"": func(t *rapid.T) {
				v := r.State.View()
				bootstrapped = bootstrapped || permanent() > 0
				alive := 0
				for _, x := range v.Tokens(0, tokens.MaxTokens) {
					want := list[x.ID]
					if x.Name != want.Name || x.Role != want.Role || x.ExpiryMs != want.ExpiryMs ||
						x.CreatedMs != want.CreatedMs || x.LastUsedMs != want.LastUsedMs {
						t.Fatalf("token %d is %+v instead of %+v", x.ID, x, want)
					}
					if x.Role == roles.Operator && !x.Expired(r.Now.AddDate(100, 0, 0).UnixMilli()) {
						alive++
					}
				}
				if n := len(v.Tokens(0, tokens.MaxTokens)); n != len(list) || v.LastToken() != last {
					t.Fatalf("%d tokens instead of %d, the last one %d instead of %d", n, len(list), v.LastToken(),
						last)
				}
				if bootstrapped && alive == 0 {
					t.Fatal("every operator is locked out")
				}
				CheckDigest(r.T, r.State)
			},
		})
	})
}

// A malformed command creates no token.
func TestTokensThatAreNone(t *testing.T) {
	r := NewBareReplica(t)
	for name, change := range map[string]func(*fsmpb.CreateToken){
		"name: the value is missing": func(c *fsmpb.CreateToken) { c.Name = "" },
		`role: "boss" is not one of`: func(c *fsmpb.CreateToken) { c.Role = "boss" },
		`role: "root" is not one of`: func(c *fsmpb.CreateToken) { c.Role = string(roles.Root) },
		"site: the role operator does not support it": func(c *fsmpb.CreateToken) {
			c.Scope = &fsmpb.TokenScope{Site: "lyon"}
		},
		"instance: the role operator does not support it": func(c *fsmpb.CreateToken) {
			c.Scope = &fsmpb.TokenScope{Instance: 1}
		},
		"pools: the role operator does not support it": func(c *fsmpb.CreateToken) {
			c.Scope = &fsmpb.TokenScope{Pools: []string{"a"}}
		},
		"user: the role auditor does not support it": func(c *fsmpb.CreateToken) {
			c.Role, c.Scope = "auditor", &fsmpb.TokenScope{User: "a"}
		},
		"site: the role site-operator needs one": func(c *fsmpb.CreateToken) { c.Role = string(roles.SiteOperator) },
		"instance: the role instance needs one":  func(c *fsmpb.CreateToken) { c.Role = string(roles.Instance) },
		"pools: the role client needs one":       func(c *fsmpb.CreateToken) { c.Role = string(roles.Client) },
		`site: "a b" is not a valid name`: func(c *fsmpb.CreateToken) {
			c.Role, c.Scope = "site-operator", &fsmpb.TokenScope{Site: "a b"}
		},
		`pools: "a" appears twice`: func(c *fsmpb.CreateToken) {
			c.Role, c.Scope = "client", &fsmpb.TokenScope{Pools: []string{"a", "b", "a"}}
		},
		"pools: 65 exceed the limit of 64": func(c *fsmpb.CreateToken) {
			c.Role, c.Scope = "client", &fsmpb.TokenScope{Pools: make([]string, 65)}
		},
		"hash: it has 31 bytes instead of 32":      func(c *fsmpb.CreateToken) { c.Hash = c.Hash[1:] },
		"expires: it is not between 1970 and 9900": func(c *fsmpb.CreateToken) { c.ExpiryMs = -1 },
		"bootstrap: the token must have the role o": func(c *fsmpb.CreateToken) {
			c.Role, c.Bootstrap = "auditor", true
		},
	} {
		body := TokenBody("n", roles.Operator, nil)
		change(body.GetCreateToken())
		if o := r.Do(body); o.Refusal.GetCode() != "invalid" || !strings.Contains(o.Refusal.Hint, name) {
			t.Errorf("%s: got %v, want the error invalid with a hint that names the field", name, o.Refusal)
		}
	}
	for code, scope := range map[string]*fsmpb.TokenScope{
		"pool_not_found": {Pools: []string{"none"}}, "instance_not_found": {Instance: 1},
	} {
		role := roles.Client
		if scope.Instance != 0 {
			role = roles.Instance
		}
		if o := r.Do(TokenBody("n", role, scope)); o.Refusal.GetCode() != code {
			t.Errorf("%v instead of %s", o.Refusal, code)
		}
	}
	if n := r.State.View().TokenTable.Len(); n != 0 {
		t.Errorf("%d tokens came of it", n)
	}
}

func TestTokensAreBounded(t *testing.T) {
	r := NewBareReplica(t)
	for i := range tokens.MaxTokens {
		r.State.Counters.LastToken++
		tokens.NewState(r.State.TokenTables(), &r.State.Current).
			SetToken(&tokens.Token{ID: uint64(i + 1), Name: "n", Role: roles.Auditor})
	}
	if o := r.Do(TokenBody("n", roles.Auditor, nil)); o.Refusal.GetCode() != "token_limit_reached" {
		t.Errorf("one token too many: got %v, want token_limit_reached", o)
	}
	const tokenUsesAtOnce = 1000
	for _, n := range []int{0, tokenUsesAtOnce + 1} {
		if o := r.Do(TokenUsesBody(make([]uint64, n)...)); o.Refusal.GetCode() != "invalid" {
			t.Errorf("%d uses: %v", n, o)
		}
	}
}

// The audit trail records that a token was created, but not its hash.
func TestTrailHoldsNoHash(t *testing.T) {
	r := NewBareReplica(t)
	body := TokenBody("secretive", roles.Operator, nil)
	r.Do(body)
	for _, w := range r.State.View().WritesAfter(0, 10) {
		if bytes.Contains(w.Body(), body.GetCreateToken().Hash[:8]) ||
			bytes.Contains(w.Outcome(), body.GetCreateToken().Hash[:8]) {
			t.Errorf("row %d holds the hash", w.Seq)
		}
	}
}

// Restoring a backup neither revives revoked tokens nor removes new ones. A cluster without an
// operator token takes the backup's tokens.
func TestTokensOfARestoredBackup(t *testing.T) {
	backup := NewBareReplica(t)
	backup.Do(BootstrapBody("first"))
	backup.Do(TokenBody("leaked", roles.Auditor, nil))
	old := SnapshotBytes(t, backup.State.View())
	present := MustRestore(t, old)
	run := &BareReplica{T: t, State: present, Now: Epoch, Index: backup.Index}
	run.Do(RevokeTokenBody(2))
	run.Do(TokenBody("since", roles.Vendor, nil))
	fresh := NewBareReplica(t)
	names := func(s *fsm.State) (list []string) {
		for _, x := range s.View().Tokens(0, 10) {
			list = append(list, x.Name)
		}
		return list
	}
	for _, c := range []struct {
		into *fsm.State
		want []string
	}{{present, []string{"first", "since"}}, {fresh.State, []string{"first", "leaked"}}} {
		s := MustRestore(t, old)
		if err := s.TakeOverFrom(c.into.View(), fsm.Restoration{
			Index: 50, Term: 1, NowMs: Epoch.UnixMilli(), Actor: "operator", RequestID: "r",
		}); err != nil {
			t.Fatal(err)
		}
		if got := names(s); !slices.Equal(got, c.want) {
			t.Errorf("tokens %v instead of %v", got, c.want)
		}
		again := &BareReplica{T: t, State: s, Now: Epoch, Index: 50}
		if o := again.Do(BootstrapBody("again")); o.Refusal.GetCode() != "already_bootstrapped" {
			t.Errorf("a second bootstrap: got %v, want already_bootstrapped", o)
		}
		if o := again.Do(TokenBody("next", roles.Vendor, nil)); o.GetToken().GetId() <= c.into.Counters.LastToken {
			t.Errorf("a number is given twice: %v", o)
		}
		CheckDigest(t, s)
	}
}
