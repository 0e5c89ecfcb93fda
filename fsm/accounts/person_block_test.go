package accounts_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// addWithEmails creates a primary account in instance 1, whose last address is the main one.
func addWithEmails(r *Replica, name string, addresses ...string) {
	r.Must(AccountBody(1, name, "primary"))
	emails := Pluck(addresses, func(x string) *fsmpb.Email { return &fsmpb.Email{Value: x} })
	emails[len(emails)-1].Primary = true
	r.Must(ProfileBody(1, name, &fsmpb.Profile{Emails: emails}))
}

func activeNames(r *Replica) (names []string) {
	for a := range r.Accounts().InstanceAccounts(1) {
		if a.Active() {
			names = append(names, a.Name)
		}
	}
	return names
}

// R7: a block reaches an account by its name or its own main address, and no namesake.
func TestWhoseAccountABlockReaches(t *testing.T) {
	for _, x := range []struct{ domain, blocked, want string }{
		{"", "john@x.org", "jdoe"},
		{"", "jdoe", "jdoe"},
		{"", "jdoe@x.org", "jdoe"},
		{"", "john", ""},
		{"", "jdoe@y.org", ""},
		{"", "former@x.org", ""},
		{"", "desk@x.org", ""},
		{"", "kim@y.org", "kim"},
		{"x.org", "john", "jdoe"},
		{"x.org", "kim@x.org", ""},
		{"z.org", "jdoe@z.org", "jdoe"},
	} {
		r := ClaroReplica(t)
		r.Must(LoginDomainBody(x.domain))
		addWithEmails(r, "jdoe", "former@x.org", "John@x.org")
		addWithEmails(r, "kim", "john@x.org", "kim@y.org")
		addWithEmails(r, "pat", "desk@x.org")
		addWithEmails(r, "sam", "desk@x.org")
		r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: x.blocked}))

		want := slices.DeleteFunc([]string{"jdoe", "kim", "pat", "sam"}, func(s string) bool { return s == x.want })
		Expect(t, fmt.Sprint("active after ", x), activeNames(r), want)
	}
}

// R6: a search finds an account by its name, or by an address that no other has.
func TestAccountsOfOnePerson(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(InstanceBody("claro", "second", Primary(1)))
	addWithEmails(r, "jdoe", "john@x.org")
	addWithEmails(r, "pat", "desk@x.org")
	addWithEmails(r, "sam", "desk@x.org")
	r.Must(AccountBody(2, "john@x.org", "primary"))
	find := func(names ...string) []string {
		return Pluck(r.State.AccountsOfPerson(names), func(a *accounts.Account) string { return a.Name })
	}
	Expect(t, "by address", find("john@x.org"), []string{"jdoe", "john@x.org"})
	Expect(t, "one in each instance", find("pat", "sam"), []string{"pat"})
	Expect(t, "by a shared address", find("desk@x.org"), nil)
}

// A12: a block follows its person through a rename. After it is lifted, the directory's next list unblocks them.
func TestBlockFollowsThePermanentID(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(SyncBody(1, ListedIn("primary", "ann:1", "bob:2", "cy:3")))
	r.Must(BlockBody(1, "bob"))
	for _, user := range []string{"ann", "bob"} {
		r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: user}))
	}
	r.MustFail(refusals.PersonBlocked, UnblockBody(1, "ann"))
	r.MustFail(refusals.PersonBlocked, RenameBody(1, "cy", "bob", true))

	renamed := ListedIn("primary", "anna:1", "bob:2", "cy:3")
	r.Must(SyncBody(1, renamed))
	Expect(t, "after the rename", activeNames(r), []string{"cy"})

	for _, user := range []string{"ann", "bob"} {
		r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: user, Lift: true}))
	}
	Expect(t, "after the lift", activeNames(r), []string{"cy"})
	r.Must(SyncBody(1, renamed))
	Expect(t, "after the next sync", activeNames(r), []string{"anna", "cy"})
}

// R8: a user's access ends with the first block that is scheduled for them.
func TestAccessEndsWithTheFirstBlock(t *testing.T) {
	r := ClaroReplica(t)
	addWithEmails(r, "jdoe", "john@x.org")
	addWithEmails(r, "kim", "kim@x.org")
	first := Epoch.Add(time.Hour)
	r.Must(BlockFromBody("john@x.org", first.Add(time.Hour)))
	r.Must(BlockFromBody("jdoe", first))
	r.Must(RenameBody(1, "jdoe", "jsmith", false))

	ends := func(name string) int64 {
		a, _ := r.State.Account(1, name)
		return r.State.AccountAccessEndsMs(a)
	}
	Expect(t, "the ends", []int64{ends("jsmith"), ends("kim")}, []int64{first.UnixMilli(), accounts.NoEnd})
	r.JumpClock(first.Add(-time.Millisecond))
	Expect(t, "just before", activeNames(r), []string{"jsmith", "kim"})
	r.JumpClock(first)
	Expect(t, "from then on", activeNames(r), []string{"kim"})
}

// R7, M7: whom a block reaches among hosted customers, and who sees it.
func TestBlocksAmongCustomers(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	r.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: "bolt", LoginDomain: new("x.org")}))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "ann@x.org"}))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "bob", Customer: "acme"}))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "cy", Customer: "bolt"}))
	v := r.State.View()

	for customer, want := range map[string][]string{
		"acme": {"ann@x.org", "bob"}, "bolt": {"ann", "ann@x.org", "cy", "cy@x.org"},
	} {
		var blocked []string
		for _, user := range []string{"ann", "ann@x.org", "bob", "bob@y.org", "cy", "cy@x.org", "cy@y.org"} {
			p := v.PoolDefinition(customer).Pool
			if v.IsBlockedAtCustomer(customer, user) {
				blocked = append(blocked, user)
			}
			Expect(t, user+" in the pool", v.IsBlockedInPool(p, user), slices.Contains(want, user))
			Expect(t, user+" as a sign-in", len(v.BlocksOnSeat(p, "zoe", user)) > 0, slices.Contains(want, user))
		}
		Expect(t, "blocked at "+customer, blocked, want)
		owners := Pluck(v.ForCustomer(customer).Blocks("", 9), (*accounts.Block).GetCustomer)
		Expect(t, "listed for "+customer, owners, []string{customer})
	}
	all := v.Blocks("", 9)
	Equal(t, "all blocks", len(all), 3)
	Expect(t, "the second page", slices.Equal(v.Blocks(all[0].Key(), 1), all[1:2]), true)
}

// R7: a blocked login stays out of a pool whose login domain changes.
func TestBlockOutlastsAPoolsDomain(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2, LoginDomain: "x.org"},
		&fsmpb.Pool{Name: "q", Size: 2, LoginDomain: "y.org"})
	for _, user := range []string{"ann@x.org", "bob@z.org"} {
		r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: user}))
	}
	p := store.Clone(r.State.PoolDefinition("p").Pool)
	p.LoginDomain = "y.org"
	r.Must(PoolBody(p, false))

	r.MustFail(refusals.PersonBlocked, SeatOrTicket("p", "ann"))
	r.Must(SeatOrTicket("p", "ann@y.org"))
	r.Must(SeatOrTicket("p", "bob"))
	r.Must(SeatOrTicket("q", "ann"))
}

// R7.
func TestBlocksAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills the table of blocks")
	}
	pool := SeatPool("p0", 2, &fsmpb.PoolProduct{Name: "f"})
	for _, limit := range []int{2000, 100_000} {
		r := SmallReplica(t, pool)
		customer := map[int]string{2000: r.State.CustomerOf(pool.Contract)}[limit]
		for i := range limit - 1 {
			r.Accounts().SetBlock(&fsmpb.BlockRecord{Customer: customer, Hash: person.Hash(fmt.Sprint(i))})
		}
		block := func(user string, spellings int) *fsmpb.Body {
			users := slices.Repeat([]string{user}, spellings)
			return BlockPersonBody(&fsmpb.BlockPerson{User: user, Users: users, Customer: customer})
		}
		r.MustFail(refusals.Invalid, block("ann", 17))
		r.Do(block("ann", 16))
		r.MustFail(refusals.BlockLimitReached, block("bob", 0))
		r.Do(block("ann", 0))
		Equal(t, "blocks", r.State.BlockTable.Len(), limit)
	}
}

// R7, W1.
func TestWhomABlockMatches(t *testing.T) {
	for _, x := range []struct {
		blocked, loginDomain, user string
		// want is for a block from before revision 11. A later one matches no other spelling without a login domain.
		want bool
	}{
		{"zoe@x.org", "", "ZOE@X.org", true},
		{"zoe@x.org", "", "zoe", true},
		{"zoe@x.org", "", "zoe@y.org", false},
		{"zoe@x.org", "", "zoey", false},
		{"zoe@x.org", "x.org", "zoe", true},
		{"zoe@x.org", "y.org", "zoe", false},
		{"zoe@x.org", "y.org", "zoe@x.org", true},
		{"zoe", "", "zoe@y.org", true},
		{"zoe", "x.org", "zoe@x.org", true},
		{"zoe", "x.org", "zoe@y.org", false},
	} {
		isGuess := x.loginDomain == "" && person.IsAddress(x.blocked) != person.IsAddress(x.user)
		for revision, want := range map[uint32]bool{rules.Revision10: x.want, rules.Revision11: x.want && !isGuess} {
			r := SmallReplica(t, SeatPool("p0", 2, &fsmpb.PoolProduct{Name: "f"}))
			r.SetRules(revision)
			r.Do(BlockPersonBody(&fsmpb.BlockPerson{User: x.blocked}))
			r.SetRules(rules.Revision11)
			r.Restart()
			Equal(t, fmt.Sprint(x, revision),
				r.State.IsBlockedInPool(&fsmpb.Pool{LoginDomain: x.loginDomain}, x.user), want)
		}
	}
}

// R4, R8, R9: a block on a former name follows that on the present name, even if the former name has been erased.
func TestBlockReachesAnErasedFormerName(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, TtlDefault: 3600})
	r.Must(BlockFromBody("a", r.Now.AddDate(0, 1, 0)))
	r.Must(RenamePersonBody(&fsmpb.RenamePerson{User: "a", NewName: "married"}))
	r.Must(ForgetBody("a"))
	r.FinishErasure()
	r.Take("p", 0, 1) // as a

	blocked := r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "married"})).GetBlock()
	Equal(t, "ended leases", blocked.Leases, 1)

	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "married", Lift: true}))
	Equal(t, "blocks after the lift", r.State.BlockTable.Len(), 0)
}

// R7: a block on a sign-in applies under the pool's login domain too.
func TestBlockOfASignInAtAPoolsDomain(t *testing.T) {
	r := SmallReplica(t)
	r.Must(LoginDomainBody("x.org"))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "ann@y.org"}))
	for domain, want := range map[string]bool{"": false, "y.org": true} {
		blocks := r.State.BlocksOnSeat(&fsmpb.Pool{Contract: "acme", LoginDomain: domain}, "job", "ann")
		Expect(t, "blocked at "+domain, blocks.InForce(r.Now.UnixMilli()), want)
	}
}

// R7, A6, A9: a block frees a license, which ends a shortage, and which a dormant user then gets at their login.
func TestBlockFreesALicense(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 1)
	w.install("a", 1, 1)
	w.onDay(40)
	w.Must(DormantBody(1, 30))
	w.Must(AccountBody(1, "zoe", "primary"))
	w.Must(LoginBody(1, "u0000"))
	Equal(t, "the denial before", w.login("u0000"), signed.DeniedWaiting)

	w.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "zoe"}))
	Equal(t, "the shortage", w.State.Shortage(1, "primary").SinceMs, 0)
	Equal(t, "the denial afterwards", w.login("u0000"), signed.DeniedDormant)
}

// R7, M1: a customer lifts its own block, and can't even see the operator's.
func TestWhoLiftsABlock(t *testing.T) {
	r := CustomersReplica(t, "acme")
	asCustomer := func(user string, lift bool) string {
		body := BlockPersonBody(&fsmpb.BlockPerson{User: user, Customer: "acme", Lift: lift})
		c := MustCommand(t, fmt.Sprint(user, lift), body)
		c.Customer = "acme"
		term := r.State.LastTerm
		outcomes, err := r.State.Apply(r.State.LastIndex+1, term, MustEntry(t, term, r.Now, c))
		if err != nil {
			t.Fatal(err)
		}
		return outcomes[0].Refusal.GetCode()
	}

	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "ann", Customer: "acme"}))
	Equal(t, "lifting the operator's block", asCustomer("ann", true), string(refusals.BlockNotFound))
	Equal(t, "ann is blocked", r.State.IsBlockedAtCustomer("acme", "ann"), true)

	Equal(t, "blocking", asCustomer("bob", false), "")
	Equal(t, "lifting its own block", asCustomer("bob", true), "")
	Equal(t, "bob is blocked", r.State.IsBlockedAtCustomer("acme", "bob"), false)
}
