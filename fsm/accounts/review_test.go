package accounts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func wikiOverdraft(n uint64) wikiTerm {
	return func(c *signed.Contract) { c.UserOverdraft = map[string]uint64{"primary": n} }
}

// A11. Two instances share one user of overdraft, which the second one has.
func TestEveryFreeLicenseReachesWaitingUsers(t *testing.T) {
	for way, free := range map[string]func(wiki){
		"block":            func(w wiki) { w.Must(BlockBody(1, "u0000")) },
		"deletion":         func(w wiki) { w.Must(DeleteBody(1, "u0000")) },
		"merge":            func(w wiki) { w.Must(RenameBody(1, "u0000", "u0001", true)) },
		"person's block":   func(w wiki) { w.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "u0000"})) },
		"lower report":     func(w wiki) { w.report(2, "a", 1) },
		"larger overdraft": func(w wiki) { w.buy("a", 2, 3, wikiDays(0, 100), wikiOverdraft(2)) },
		"dormancy": func(w wiki) {
			w.onDay(40)
			w.Must(DormantBody(1, 30))
		},
		"silent sender": func(w wiki) {
			w.report(2, "b", 1)
			w.onDay(1)
		},
		"unused promise": func(w wiki) {
			w.Must(senderBody(w.LicenseKey(2), "a", 1))
			add := &fsmpb.AddReported{Serial: 2, Area: "primary"}
			w.Must(&fsmpb.Body{Kind: &fsmpb.Body_AddReported{AddReported: add}})
			w.report(2, "a", 1)
			Equal(w.T, "while the license is promised", w.login("zoe"), signed.DeniedWaiting)
			w.onDay(1)
		},
		"renewal after a gap": func(w wiki) {
			w.onDay(150)
			w.Must(DeleteBody(1, "u0000"))
			w.buy("a", 2, 4, wikiDays(200, 300))
			w.onDay(200)
		},
		"restore after a purchase": func(w wiki) {
			backup := SnapshotBytes(w.T, w.State.View())
			w.buy("a", 2, 3, wikiDays(0, 100), wikiOverdraft(2))
			w.State = w.Restored(backup)
		},
	} {
		t.Run(way, func(t *testing.T) {
			w := wiki{NewReplica(t)}
			w.buy("a", 1, 3, wikiDays(0, 100), wikiOverdraft(1))
			w.install("a", 2, 2)
			w.install("a", 1, 0)
			w.report(2, "a", 2)
			w.Must(ProvisionBody(1, "zoe"))
			w.catchUp()
			Equal(t, "before", w.login("zoe"), signed.DeniedWaiting)
			free(w)
			w.catchUp()
			Equal(t, "denial afterwards", w.login("zoe"), "")
		})
	}
}

// A11
func TestWaitingUsersAreServedInBatches(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 2000)
	w.install("a", 1, 3)
	// An earlier release has provisioned u0001. u0002 is from a list with permanent ids.
	w.Must(ProfileBody(1, "u0001", &fsmpb.Profile{ExternalId: "1", DisplayName: "Ann"}))
	w.Must(ProfileBody(1, "u0002", &fsmpb.Profile{ExternalId: "2"}))
	for n := range 1000 {
		body := ProvisionBody(1, fmt.Sprint("s", n))
		w.State.Step(MustCommand(t, fmt.Sprint("scim-", n), body), body)
	}
	w.Must(ResizeBody(1, Primary(2000)))
	first := w.Must(ExpireBody()).GetExpired().Activated[0].Names
	Equal(t, "first batch", fmt.Sprint(len(first), first[:2]), "1000 [u0001 s0]")
	Equal(t, "second batch", w.Must(ExpireBody()).GetExpired().Activated[0].Names, []string{"s999"})
}

func senderBody(key, sender string, users uint64) *fsmpb.Body {
	body := ActivateBody(key, true, Primary(users))
	body.GetActivateInstance().Sender = sender
	return body
}

func (w wiki) report(serial uint64, sender string, users uint64) {
	w.T.Helper()
	w.Must(senderBody(w.LicenseKey(serial), sender, users))
	w.catchUp()
}

// I13
func TestOnlyLastingDisagreementIsReported(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 100)
	w.install("a", 100, 0)
	play := func(rounds uint64, second func(round uint64) uint64) (sent int) {
		for n := range rounds {
			w.Now = w.Now.Add(5 * time.Minute)
			w.report(1, "first", 10+2*n)
			w.report(1, "second", second(n))
		}
		for _, n := range w.State.NoticeTable.Values() {
			if n.Kind == notices.SendersDisagree {
				sent++
			}
		}
		return sent
	}
	staging := func(uint64) uint64 { return 0 }
	Equal(t, "notifications about busy replicas", play(12, func(n uint64) uint64 { return 11 + 2*n }), 0)
	Equal(t, "notifications after 25 minutes", play(6, staging), 0)
	Equal(t, "notifications after 30 minutes", play(1, staging), 1)
	Equal(t, "notifications after another hour", play(12, staging), 1)
	Equal(t, "senders are asked to confirm", w.status(1).MustActivate(), true)
	w.report(1, "first", 32)
	w.onDay(1)
	Equal(t, "disputed without the copy", w.status(1).Disputed || w.status(1).MustActivate(), false)

	for n := range 40 {
		w.report(1, fmt.Sprint("ci-", n), 0)
	}
	Equal(t, "senders", len(w.status(1).Senders), 16)
	Equal(t, "users", w.status(1).Active.Get("primary"), 32)
}

// I14
func TestReplacedKeysAndRestores(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 10)
	w.install("a", 5, 0)
	backup := SnapshotBytes(t, w.State.View())
	leaked := w.status(1).LicenseKey(ClusterID)
	w.Must(ReplaceKeyBody(1))
	installed := w.LicenseKey(1)
	w.State = w.Restored(backup)
	Equal(t, "replaced before the restore", w.State.KeyReplaced(leaked), true)
	w.Must(ActivateBody(installed, false, nil))

	w.Must(ResizeBody(1, Primary(6)))
	w.Must(ResizeBody(1, Primary(7)))
	leaked = w.status(1).LicenseKey(ClusterID)
	w.State = w.Restored(backup)
	Equal(t, "replaced by the restore", w.State.KeyReplaced(leaked), false)
	w.Must(ReplaceKeyBody(1))
	Equal(t, "replaced after the restore", w.State.KeyReplaced(leaked), true)
}

// I15
func TestOverdraftIsBilledToTheContractThatAllowsIt(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 10)
	w.buy("b", 1, 5, wikiOverdraft(3))
	w.install("a", 15, 30)
	w.Must(DeleteBody(1, "u0000"))
	for id, want := range map[string][2]uint64{"a": {10, 0}, "b": {8, 3}} {
		rows := w.State.Metered(w.State.ContractNamed(id), base.MonthOf(w.Now), w.Now)
		area := rows[len(rows)-1]
		Equal(t, "peak and overdraft of "+id, [2]uint64{area.Peak, area.Overdraft}, want)
	}
}

// A11, I10, I15
func TestUsersOfAnEndedTrialGetFreeLicenses(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("trial", 1, 5, wikiTrial)
	w.install("trial", 5, 0)
	for day, name := range []string{"eve", "dan", "cid", "bob", "ann"} {
		w.onDay(day + 1)
		w.Must(AccountBody(1, name, "primary"))
	}
	w.buy("paid", 1, 1, wikiOverdraft(1))
	w.onDay(20)
	Equal(t, "after the trial", w.State.ActiveAccountNames(1), []string{"dan", "eve"})
	w.buy("more", 1, 1)
	Equal(t, "with another license", w.State.ActiveAccountNames(1), []string{"cid", "dan", "eve"})
	withoutBob := SyncBody(1, ListedIn("primary", "ann", "cid", "dan", "eve", "new"))
	withoutBob.GetSyncAccounts().BlockMissing = 1
	w.Must(withoutBob)
	w.buy("more", 2, 9)
	Equal(t, "after Bob has left", w.State.ActiveAccountNames(1), []string{"ann", "cid", "dan", "eve"})
}

// I11
func TestLatestOrderDecidesTheEdition(t *testing.T) {
	w := wiki{NewReplica(t)}
	sets := func(edition string) wikiTerm {
		return func(c *signed.Contract) { c.Values = map[string]string{"edition": edition} }
	}
	edition := func() string { return w.State.GroupOf("v").Purchase(w.State.Now).Values["edition"] }
	w.buy("v", 1, 5, sets("basic"))
	backup := SnapshotBytes(t, w.State.View())
	w.buy("v2", 1, 5, sets("pro"))
	w.buy("a2", 1, 5, sets("ent"))
	Equal(t, "with equal starts", edition(), "ent")
	w.RestoreBackup(backup)
	Equal(t, "after a restore", edition(), "ent")
	w.buy("a2", 2, 0, sets("ent"))
	w.buy("up", 1, 0, sets("max"), wikiDays(10, 20))
	w.RestoreBackup(backup)
	Equal(t, "after a refund", edition(), "pro")
	w.onDay(10)
	Equal(t, "with an upgrade that has no users", edition(), "max")
	w.onDay(90)
	Equal(t, "after that upgrade", edition(), "pro")
}

// I10: the users of a trial are blocked in the order of their licenses, across all instances.
func TestEndOfATrialWithTwoInstances(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("trial", 1, 4, wikiTrial)
	w.install("trial", 2, 0)
	w.install("trial", 2, 0)
	for day, name := range []string{"ann", "bob", "cid", "dan"} {
		w.onDay(day + 1)
		w.Must(AccountBody(uint64(1+day%2), name, "primary"))
	}
	w.buy("paid", 1, 3)

	w.onDay(20)
	Equal(t, "the first instance", w.State.ActiveAccountNames(1), []string{"ann", "cid"})
	Equal(t, "the second instance", w.State.ActiveAccountNames(2), []string{"bob"})
	w.PostNotices()
	for _, n := range w.State.Notices(0, 100) {
		if n.Kind == notices.AreaLimit {
			Equal(t, "the instance and the number of the notification", []uint64{n.Serial, n.Size}, []uint64{2, 1})
		}
	}
}

// I13: a contradicted sender's report lasts as long as before, however long the cluster is down.
func TestOutageDoesNotSilenceASender(t *testing.T) {
	silentAfter := func(outage time.Duration) time.Duration {
		w := wiki{NewReplica(t)}
		w.buy("a", 1, 10)
		w.install("a", 10, 0)
		w.JumpClock(w.Now.Add(outage))
		w.report(1, "old", 5)
		w.report(1, "new", 2)
		due, _ := w.State.NextReviewMs()
		return time.UnixMilli(due).Sub(w.Now)
	}
	Equal(t, "the time until the review", silentAfter(5*time.Hour), silentAfter(0))
	Equal(t, "it is in the future", silentAfter(0) > 0, true)
}

// I10, D4: the areas of a trial share one command's budget, and none is forgotten when that is spent.
func TestEndOfATrialInTwoAreas(t *testing.T) {
	w := wiki{NewReplica(t)}
	extranet := func(n uint64) wikiTerm { return func(c *signed.Contract) { c.Users["extranet"] = n } }
	const many = base.ExpireLimit + 1
	w.buy("trial", 1, 3, wikiTrial, extranet(many))
	w.Must(InstanceBody("trial", "wiki", Areas(map[string]uint64{"primary": 3, "extranet": many})))
	w.Must(SyncBody(1, append(ManyListed("extranet", "guest", many), ManyListed("primary", "u", 3)...)))
	w.buy("paid", 1, 1, extranet(1))

	w.Now = Epoch.AddDate(0, 0, 14)
	first := w.Must(ExpireBody()).GetExpired().Waiting
	Equal(t, "the first batch", Pluck(first, func(x *fsmpb.DormantAccounts) int { return len(x.Names) }),
		[]int{base.ExpireLimit})
	w.catchUp()
	Equal(t, "the active users", fmt.Sprint(w.status(1).Active), "[{extranet 1} {primary 1}]")
}

// I10: a purchase that covers all users of a trial blocks nobody, not even after a later reduction.
func TestPurchaseThatCoversTheTrial(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("trial", 1, 5, wikiTrial)
	w.install("trial", 5, 3)
	w.buy("paid", 1, 3)
	w.onDay(20)
	w.buy("paid", 2, 1)
	Equal(t, "the active users", w.status(1).Active.Get("primary"), 3)
}
