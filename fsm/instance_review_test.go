package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
)

func provisionBody(serial uint64, name string) *fsmpb.Body {
	body := accountBody(serial, name, "primary")
	body.GetCreateAccount().ScimArea = "primary"
	return body
}

func replaceKeyBody(serial uint64) *fsmpb.Body {
	command := &fsmpb.ReplaceLicenseKey{Serial: serial}
	return &fsmpb.Body{Kind: &fsmpb.Body_ReplaceLicenseKey{ReplaceLicenseKey: command}}
}

// goldenProviders is part of goldenLog; never change its entries.
func goldenProviders() []goldenEntry {
	return []goldenEntry{
		{"create_account", 0, provisionBody(5, "gil")},
		{"replace_license_key", 0, replaceKeyBody(5)},
	}
}

func wikiOverdraft(n uint64) wikiTerm {
	return func(c *signed.Contract) { c.UserOverdraft = map[string]uint64{"primary": n} }
}

// A11. Two instances share one user of overdraft, which the second one has.
func TestEveryFreeLicenseReachesWaitingUsers(t *testing.T) {
	for way, free := range map[string]func(wiki){
		"block":            func(w wiki) { w.must(blockBody(1, "u0000")) },
		"deletion":         func(w wiki) { w.must(deleteBody(1, "u0000")) },
		"merge":            func(w wiki) { w.must(renameBody(1, "u0000", "u0001", true)) },
		"person's block":   func(w wiki) { w.must(blockPersonBody(&fsmpb.BlockPerson{User: "u0000"})) },
		"lower report":     func(w wiki) { w.report(2, "a", 1) },
		"larger overdraft": func(w wiki) { w.buy("a", 2, 3, wikiDays(0, 100), wikiOverdraft(2)) },
		"dormancy": func(w wiki) {
			w.onDay(40)
			w.must(dormantBody(1, 30))
		},
		"silent sender": func(w wiki) {
			w.report(2, "b", 1)
			w.onDay(1)
		},
		"unused promise": func(w wiki) {
			w.must(senderBody(w.key(2), "a", 1))
			add := &fsmpb.AddReported{Serial: 2, Area: "primary"}
			w.must(&fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: add}})
			w.report(2, "a", 1)
			equal(w.t, "while the license is promised", w.login("zoe"), signed.DeniedWaiting)
			w.onDay(1)
		},
		"renewal after a gap": func(w wiki) {
			w.onDay(150)
			w.must(deleteBody(1, "u0000"))
			w.buy("a", 2, 4, wikiDays(200, 300))
			w.onDay(200)
		},
		"restore after a purchase": func(w wiki) {
			backup := snapshotBytes(w.t, w.s.View())
			w.buy("a", 2, 3, wikiDays(0, 100), wikiOverdraft(2))
			w.s = w.restored(backup)
		},
	} {
		t.Run(way, func(t *testing.T) {
			w := wiki{newReplica(t)}
			w.buy("a", 1, 3, wikiDays(0, 100), wikiOverdraft(1))
			w.install("a", 2, 2)
			w.install("a", 1, 0)
			w.report(2, "a", 2)
			w.must(provisionBody(1, "zoe"))
			w.catchUp()
			equal(t, "before", w.login("zoe"), signed.DeniedWaiting)
			free(w)
			w.catchUp()
			equal(t, "denial afterwards", w.login("zoe"), "")
		})
	}
}

// A11
func TestWaitingUsersAreServedInBatches(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 2000)
	w.install("a", 1, 3)
	// An earlier release has provisioned u0001. u0002 is from a list with permanent ids.
	w.must(profileBody(1, "u0001", &fsmpb.Profile{ExternalId: "1", DisplayName: "Ann"}))
	w.must(profileBody(1, "u0002", &fsmpb.Profile{ExternalId: "2"}))
	for n := range 1000 {
		body := provisionBody(1, fmt.Sprint("s", n))
		w.s.Step(mustCommand(t, fmt.Sprint("scim-", n), body), body)
	}
	w.must(resizeBody(1, primary(2000)))
	first := w.must(expireBody()).GetExpired().Activated[0].Names
	equal(t, "first batch", fmt.Sprint(len(first), first[:2]), "1000 [u0001 s0]")
	equal(t, "second batch", w.must(expireBody()).GetExpired().Activated[0].Names, []string{"s999"})
}

func senderBody(key, sender string, users uint64) *fsmpb.Body {
	body := activateBody(key, true, primary(users))
	body.GetActivateInstance().Sender = sender
	return body
}

func (w wiki) report(serial uint64, sender string, users uint64) {
	w.t.Helper()
	w.must(senderBody(w.key(serial), sender, users))
	w.catchUp()
}

// I13
func TestOnlyLastingDisagreementIsReported(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 100)
	w.install("a", 100, 0)
	play := func(rounds uint64, second func(round uint64) uint64) (sent int) {
		for n := range rounds {
			w.now = w.now.Add(5 * time.Minute)
			w.report(1, "first", 10+2*n)
			w.report(1, "second", second(n))
		}
		for _, n := range w.s.NoticeTable.Rows.Values() {
			if n.Kind == notices.SendersDisagree {
				sent++
			}
		}
		return sent
	}
	staging := func(uint64) uint64 { return 0 }
	equal(t, "notifications about busy replicas", play(12, func(n uint64) uint64 { return 11 + 2*n }), 0)
	equal(t, "notifications after 25 minutes", play(6, staging), 0)
	equal(t, "notifications after 30 minutes", play(1, staging), 1)
	equal(t, "notifications after another hour", play(12, staging), 1)
	equal(t, "senders are asked to confirm", w.status(1).MustActivate(), true)
	w.report(1, "first", 32)
	w.onDay(1)
	equal(t, "disputed without the copy", w.status(1).Disputed || w.status(1).MustActivate(), false)

	for n := range 40 {
		w.report(1, fmt.Sprint("ci-", n), 0)
	}
	equal(t, "senders", len(w.status(1).Senders), 16)
	equal(t, "users", w.status(1).Active.Get("primary"), 32)
}

// I14
func TestReplacedKeysAndRestores(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 10)
	w.install("a", 5, 0)
	backup := snapshotBytes(t, w.s.View())
	leaked := w.status(1).LicenseKey(testCluster)
	w.must(replaceKeyBody(1))
	installed := w.key(1)
	w.s = w.restored(backup)
	equal(t, "replaced before the restore", w.s.KeyReplaced(leaked), true)
	w.must(activateBody(installed, false, nil))

	w.must(resizeBody(1, primary(6)))
	w.must(resizeBody(1, primary(7)))
	leaked = w.status(1).LicenseKey(testCluster)
	w.s = w.restored(backup)
	equal(t, "replaced by the restore", w.s.KeyReplaced(leaked), false)
	w.must(replaceKeyBody(1))
	equal(t, "replaced after the restore", w.s.KeyReplaced(leaked), true)
}

// I15
func TestOverdraftIsBilledToTheContractThatAllowsIt(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("a", 1, 10)
	w.buy("b", 1, 5, wikiOverdraft(3))
	w.install("a", 15, 30)
	w.must(deleteBody(1, "u0000"))
	for id, want := range map[string][2]uint64{"a": {10, 0}, "b": {8, 3}} {
		rows := w.s.Metered(w.s.ContractNamed(id), base.MonthOf(w.now), w.now)
		area := rows[len(rows)-1]
		equal(t, "peak and overdraft of "+id, [2]uint64{area.Peak, area.Overdraft}, want)
	}
}

// A11, I10, I15
func TestUsersOfAnEndedTrialGetFreeLicenses(t *testing.T) {
	w := wiki{newReplica(t)}
	w.buy("trial", 1, 5, wikiTrial)
	w.install("trial", 5, 0)
	for day, name := range []string{"eve", "dan", "cid", "bob", "ann"} {
		w.onDay(day + 1)
		w.must(accountBody(1, name, "primary"))
	}
	w.buy("paid", 1, 1, wikiOverdraft(1))
	w.onDay(20)
	equal(t, "after the trial", w.s.ActiveAccountNames(1), []string{"dan", "eve"})
	w.buy("more", 1, 1)
	equal(t, "with another license", w.s.ActiveAccountNames(1), []string{"cid", "dan", "eve"})
	withoutBob := syncBody(1, listedIn("primary", "ann", "cid", "dan", "eve", "new"))
	withoutBob.GetSyncAccounts().BlockMissing = 1
	w.must(withoutBob)
	w.buy("more", 2, 9)
	equal(t, "after Bob has left", w.s.ActiveAccountNames(1), []string{"ann", "cid", "dan", "eve"})
}

// I11
func TestLatestOrderDecidesTheEdition(t *testing.T) {
	w := wiki{newReplica(t)}
	sets := func(edition string) wikiTerm {
		return func(c *signed.Contract) { c.Values = map[string]string{"edition": edition} }
	}
	edition := func() string { return w.s.GroupOf("v").Purchase(w.s.Now).Values["edition"] }
	w.buy("v", 1, 5, sets("basic"))
	backup := snapshotBytes(t, w.s.View())
	w.buy("v2", 1, 5, sets("pro"))
	w.buy("a2", 1, 5, sets("ent"))
	equal(t, "with equal starts", edition(), "ent")
	w.restoreOwn(backup)
	equal(t, "after a restore", edition(), "ent")
	w.buy("a2", 2, 0, sets("ent"))
	w.buy("up", 1, 0, sets("max"), wikiDays(10, 20))
	w.restoreOwn(backup)
	equal(t, "after a refund", edition(), "pro")
	w.onDay(10)
	equal(t, "with an upgrade that has no users", edition(), "max")
	w.onDay(90)
	equal(t, "after that upgrade", edition(), "pro")
}
