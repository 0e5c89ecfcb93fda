package people

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/e2e/seed"
)

// staffEntry is a person in a directory, or in its export.
type staffEntry struct {
	id       string
	mail     []string
	disabled bool
}

// syncTarget is a command or a form that replaces a list with a directory or a file.
type syncTarget struct {
	name            string
	isLDAP, isGroup bool
}

// staffChange is a company before and after some changes in its directory.
type staffChange struct {
	before, after []staffEntry
	// want are the names that a sync must leave, and no others.
	want []string
	// mayBeUnclear is set if licet can't tell all leavers from entries without a name.
	mayBeUnclear bool
}

func drawOne[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func drawStaffChange(random *rand.Rand, target syncTarget) (x staffChange) {
	hasIDs := random.IntN(3) > 0
	idsHelp := hasIDs && !target.isGroup // a group stores no ids
	fates := []string{"stays", "stays", "is deleted", "is disabled", "has no address"}
	if target.isLDAP {
		fates = append(fates, "has two addresses", "has two addresses")
	}
	if target.isLDAP && idsHelp {
		fates = append(fates, "has only new addresses", "gets a leaver's address", "gets a colleague's address")
	}

	var leavers []string
	for n := range 6 {
		name := fmt.Sprintf("p%d@acme.example", n)
		entry := staffEntry{mail: []string{name}}
		if hasIDs {
			entry.id = fmt.Sprintf("7c1f0a52-93d4-4b6e-8a10-%012d", n)
		}
		x.before = append(x.before, entry)

		fate := drawOne(random, fates...)
		switch {
		case n == 0: // a list without any name is refused
		case fate == "is deleted":
			leavers = append(leavers, name)
			continue
		case fate == "is disabled":
			entry.disabled = true
			entry.mail = drawOne(random, entry.mail, entry.mail, nil)
			x.mayBeUnclear = x.mayBeUnclear || entry.mail == nil && target.isGroup
		case fate == "has no address":
			entry.mail = nil
			x.mayBeUnclear = x.mayBeUnclear || !idsHelp
		case fate == "has two addresses":
			entry.mail = drawOne(random, []string{name, "a." + name}, []string{"z." + name, strings.ToUpper(name)})
		case fate == "has only new addresses":
			entry.mail = []string{"a." + name, "z." + name}
		case fate == "gets a leaver's address":
			entry.mail = append(slices.Clone(leavers), name)
		case fate == "gets a colleague's address":
			entry.mail = x.before[0].mail
		}
		x.after = append(x.after, entry)
		if !entry.disabled || target.isGroup { // a group may exclude people, so it keeps disabled ones
			x.want = append(x.want, name)
		}
	}
	random.Shuffle(len(x.after), func(i, j int) { x.after[i], x.after[j] = x.after[j], x.after[i] })
	return x
}

func drawDirectory(random *rand.Rand, staff []staffEntry) directoryState {
	d := directoryState{
		largestPage: drawOne(random, 0, 1, 2, 5, 500, 1000),
		refusesPage: drawOne[uint16](random, 0, ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultSizeLimitExceeded),
		emptyPages:  random.IntN(3) == 0,
	}
	for n, person := range staff {
		attributes := map[string][]string{"objectClass": {"top", "person"}}
		if person.mail != nil {
			attributes[drawOne(random, "mail", "Mail", "rfc822Mailbox")] = person.mail
		}
		if person.id != "" {
			attributes["entryUUID"] = []string{person.id}
		}
		if person.disabled {
			attributes["nsAccountLock"] = drawOne(random, []string{"TRUE"}, []string{"false", "true"})
		}
		d.entries = append(d.entries, ldap.NewEntry(fmt.Sprintf("cn=%d,dc=acme", n), attributes))
	}
	return d
}

func staffFile(staff []staffEntry) string {
	text := "Name,mail,objectId,enabled\n"
	for _, person := range staff {
		text += fmt.Sprintf("Some Body,%s,%s,%t\n", strings.Join(person.mail, ""), person.id, !person.disabled)
	}
	return text
}

// A3, W2: whatever a directory answers, a sync leaves exactly those who are employed, or changes nothing and says why.
func TestSyncsWithAnyAnswer(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	n, directory := c.Nodes[0], startMockDirectory(t)
	c.On(n, "contract", "apply", c.Write("acme.contract", c.Sign(ContractYAML("acme", 1, 5000))))
	checkMemberWithSeveralAddresses(t, c, directory)

	v, random := SignedIn(n, Token), seed.Rand(t.Name())
	targets := []syncTarget{
		{"users from LDAP", true, false},
		{"users from LDAP", true, false},
		{"a group from LDAP", true, true},
		{"users from a file", false, false},
		{"a group from a file", false, true},
		{"the console", false, false},
	}

	for round := range 10 * len(targets) {
		target := targets[round%len(targets)]
		list := fmt.Sprint("list", round)
		instance, err := c.Client.CreateInstance(t.Context(), "acme", list, apiv1.Quantities{"primary": 10})
		if err != nil {
			t.Fatal(err)
		}
		serial := instance.Value.Serial
		sync := func(staff []staffEntry, failure uint16) (said string) {
			args, fileFlag := fmt.Sprintf("account sync %d --area primary --block-missing 9 ", serial), ""
			if target.isGroup {
				args, fileFlag = "group create --replace "+list+" ", "--users-from="
			}
			switch {
			case target.name == "the console":
				return submits(v, fmt.Sprintf("/instances/%d/import", serial),
					"list_area=primary&block_missing=9", "file", staffFile(staff))
			case target.isLDAP:
				state := drawDirectory(random, staff)
				state.failure = failure
				directory.set(state)
				args += "--ldap-insecure --base dc=acme --ldap " + directory.url
			default:
				args += fileFlag + c.Write("staff.csv", staffFile(staff))
			}
			env := []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN=" + Token}
			_, out, errs := RunHere(env, strings.Fields(args)...)
			return out + errs
		}
		entitled := func() (people []string) {
			if target.isGroup {
				group, err := c.Client.Group(t.Context(), list)
				if err != nil {
					t.Fatal(err)
				}
				return slices.Sorted(slices.Values(group.Value.Members.Users))
			}
			for a, err := range c.Client.AllAccounts(t.Context(), serial) {
				if err != nil {
					t.Fatal(err)
				}
				if a.State == apiv1.AccountStateActive {
					people = append(people, a.Name)
				}
			}
			return people
		}

		x := drawStaffChange(random, target)
		said := sync(x.before, 0)
		everybody := entitled()
		if len(everybody) != len(x.before) {
			t.Fatalf("round %d, %s: the first sync gave %q: %s", round, target.name, everybody, said)
		}
		if target.isLDAP {
			failure := drawOne[uint16](random, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable, ldap.ErrorNetwork,
				ldap.LDAPResultTimeLimitExceeded, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultAdminLimitExceeded)
			said = sync(x.after, failure)
			if got := entitled(); !slices.Equal(got, everybody) || !strings.Contains(said, "Nothing was changed") {
				t.Fatalf("round %d, %s: result %d for a part of the list left %q: %s",
					round, target.name, failure, got, said)
			}
		}
		for _, attempt := range []string{"the sync", "the next sync"} {
			said, want := sync(x.after, 0), x.want
			if x.mayBeUnclear && strings.Contains(said, "because it is incomplete") {
				want = everybody
			}
			if got := entitled(); !slices.Equal(got, want) {
				t.Fatalf("round %d, %s: %s of %+v left %q, want %q: %s",
					round, target.name, attempt, x.after, got, want, said)
			}
		}
	}
}

// W2: somebody with several addresses joins a group under all of them, so that an exclusion can't miss them.
func checkMemberWithSeveralAddresses(t *testing.T, c *Cluster, directory *mockDirectory) {
	addresses := []string{"e.berg@acme.example", "emil@acme.example"}
	directory.set(drawDirectory(seed.Rand(t.Name()), []staffEntry{{mail: addresses}, {}}))
	for _, step := range []struct {
		verb string
		want []string
	}{{"create", addresses}, {"remove", nil}, {"add", addresses}} {
		c.On(c.Nodes[0], "group", step.verb, "team", "--ldap-insecure", "--base", "dc=acme", "--ldap", directory.url)
		group, err := c.Client.Group(t.Context(), "team")
		if err != nil || !slices.Equal(group.Value.Members.Users, step.want) {
			t.Fatalf("after group %s: %+v, %v; want %q", step.verb, group, err, step.want)
		}
	}
}

// A3, W2: a list that may lack somebody removes nobody, and the advice fits its cause and its source.
func TestAdviceForIncompleteLists(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	n, directory := c.Nodes[0], startMockDirectory(t)
	c.On(n, "contract", "apply", c.Write("acme.contract", c.Sign(ContractYAML("acme", 1, 50))))
	c.On(n, "instance", "create", "acme", "wiki", "--allocate", "primary=5")
	c.On(n, "account", "sync", "1", c.Write("all.csv", "mail,externalId\nann@x,1\nbob@x,2\ndan@x,3\n"))
	c.On(n, "group", "create", "team", "ann@x", "bob@x", "dan@x")

	licet := func(line string) string {
		env := []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN=" + Token}
		code, out, errs := RunHere(env, strings.Fields(line)...)
		return fmt.Sprint(out, errs, "status ", code)
	}
	const replace, sync = "group create team --replace ", "account sync 1 --area primary --block-missing 5 "
	fromFile := func(text string) string { return licet(replace + "--users-from " + c.Write("in.csv", text)) }
	fromLDAP := func(command string, staff ...staffEntry) string {
		directory.set(drawDirectory(seed.Rand(t.Name()), staff))
		return licet(command + "--dry-run --ldap-insecure --base dc=acme --ldap " + directory.url)
	}
	v := SignedIn(n, Token)
	inGroupForm := func(text string) string { return submits(v, "/groups/team/change", "users=", "users_file", text) }
	ann, bob := staffEntry{id: "1", mail: []string{"ann@x"}}, staffEntry{id: "2", mail: []string{"bob@x"}}
	const nameless = "Name,mail\nAnn Adler,ann@x\nBob Baker,\n"

	for _, x := range []struct{ what, said, want, not string }{
		{"an empty file", fromFile(""), "lacks 3 users|on purpose|status 3", "row"},
		{"only a header", fromFile("mail\n"), "lacks 3 users|on purpose|status 3", "row"},
		{"a nameless row", fromFile(nameless), "bob@x, dan@x|Give the row|removes or blocks|status 3", "filter"},
		{
			"a nameless entry", fromLDAP(replace, ann, staffEntry{}),
			"skipped entries: 1|bob@x, dan@x|Give the entry|--filter|removes or blocks|status 3", "by hand",
		},
		{
			"a leaver's address", fromLDAP(sync, ann, bob, staffEntry{id: "4", mail: []string{"dan@x", "eve@x"}}),
			"If dan@x has left, block|status 3", "filter",
		},
		{
			"a second address", fromLDAP(replace, staffEntry{mail: []string{"ann@x", "a@x"}}),
			"skipped entries: 1|already has: 1|status 0", "inactive",
		},
		{
			"a disabled member", fromLDAP(replace, ann, staffEntry{mail: bob.mail, disabled: true}),
			"as inactive: 1|status 0", "skipped",
		},
		{
			"the console's sync",
			submits(v, "/instances/1/import", "list_area=primary&block_missing=5", "file", nameless),
			"bob@x, dan@x|Give the row", "filter",
		},
		{"only a header in the console", inGroupForm("mail\n"), "lists no users|on purpose", "loses"},
		{"an empty file in the console", inGroupForm(""), "a file that is not empty", "loses"},
		{"a nameless row in the console", inGroupForm(nameless), "bob@x, dan@x|Give the row", "loses"},
	} {
		for want := range strings.SplitSeq(x.want, "|") {
			if !strings.Contains(x.said, want) || strings.Contains(x.said, x.not) {
				t.Errorf("%s: want %q without %q: %.600s", x.what, want, x.not, x.said)
				break
			}
		}
	}
	if group, err := c.Client.Group(t.Context(), "team"); err != nil || group.Value.Size != 3 {
		t.Errorf("the group has changed: %+v, %v", group, err)
	}
}
