package api_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/report"
)

// staffLists says who is on each list, by the people's numbers. The groups design and sales are departments, which have
// pools of the same names. The pool lab includes its list, and the pool open excludes its list.
type staffLists map[string][]int

var staffListNames = []string{"design", "sales", "lab", "open"}

// staffCopy is a set of files or a backup, with the truth of its day.
type staffCopy struct {
	files  *repository
	backup []byte
	lists  staffLists
	names  map[int]string
	// shutOut is as in firm.
	shutOut map[int]string
}

// firm is the truth about a company, which never looks at what licet has made of a name.
type firm struct {
	*rand.Rand
	*repository
	root visitor
	// names has the present name of each person who has not been erased.
	names map[int]string
	// everHad has all the names of each person.
	everHad map[int][]string
	hired   int
	lists   staffLists
	copies  []staffCopy
	hours   map[string]float64
	seen    map[string]int
	// shutOut says how people have lost their named user: by "block", "delete" or "sync".
	shutOut map[int]string
	// admin draws what happens to the named users.
	admin *rand.Rand
}

// R4, R9, R10: whatever old files and backups say, nobody gains or loses a right, and no department's hours change.
// B2, B3, B6: no restore or sync lets a leaver back in, and a preview names everybody whose rights change.
func TestYearsOfStaffChangesWithFilesAndBackups(t *testing.T) {
	if testing.Short() {
		t.Skip("long: simulates years")
	}
	seen := map[string]int{}
	for seed := range 4 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := newFirm(t, seed, seen)
			start := c.node.now
			for range 2 * 52 {
				c.node.setNow(c.node.now.AddDate(0, 0, 7))
				c.change()
				c.writeHistory()
				c.checkAccess()
				c.changeNamedUser()
				c.writeHistory()
				c.checkAccess()
				c.work()
				c.writeHistory()
			}
			c.checkHours(start)
		})
	}

	events := []string{
		"rename", "erase", "apply", "restore", "renamed since", "erased since", "reused since",
		"block since", "delete since", "sync since", "users as in the backup", "right gained", "right lost",
	}
	for _, event := range events {
		if seen[event] == 0 {
			t.Errorf("no history has the event %q", event)
		}
	}
}

func newFirm(t *testing.T, seed int, seen map[string]int) *firm {
	f, dir := newFixture(t), t.TempDir()
	f.node.dir = func() string { return dir }
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts,
		func(x *signed.Contract) { x.Expiry = x.Expiry.AddDate(10, 0, 0) })
	c := &firm{
		Rand: rand.New(rand.NewPCG(uint64(seed), 0)), repository: newRepository(f), root: visitor{f, token, "acme"},
		names: map[int]string{}, everHad: map[int][]string{},
		lists: staffLists{}, hours: map[string]float64{}, seen: seen,
		shutOut: map[int]string{}, admin: rand.New(rand.NewPCG(uint64(seed), 1)),
	}
	if seed%2 == 1 {
		c.root.setsDomain("acme.example").want(200)
	}
	f.create("acme", "hq", 30).want(201)
	c.root.makes(`"role":"operator"`)
	c.root.open("work", `,"ttl_default":7200,"ttl_max":7200`)
	for _, name := range staffListNames {
		c.root.open(name, "")
	}

	for range 4 {
		c.hire()
	}
	c.writeHistory()
	return c
}

// writeHistory saves the audit entries, before the state drops them.
func (c *firm) writeHistory() {
	if _, err := c.node.History(c.t.Context(), c.node.view()); err != nil {
		c.t.Fatal(err)
	}
}

func (c *firm) staff() []int { return slices.Sorted(maps.Keys(c.names)) }

func (c *firm) holderOf(name string) int {
	for id, present := range c.names {
		if present == name {
			return id
		}
	}
	return 0
}

// freeName draws from so few names that they often pass to somebody else.
func (c *firm) freeName() string {
	all := strings.Fields("ann bob cid dan eve fay gus hal ida joe kim lee")
	free := slices.DeleteFunc(all, func(name string) bool { return c.holderOf(name) != 0 })
	return free[c.IntN(len(free))]
}

func (c *firm) change() {
	id := c.staff()[c.IntN(len(c.names))]
	events := strings.Fields("hire move move rename rename erase copy copy apply apply restore")
	event := events[c.IntN(len(events))]
	c.t.Log(event, id, c.names, c.lists)
	switch {
	case event == "hire" && len(c.names) < 7:
		c.hire()
	case event == "move":
		c.move(id)
	case event == "rename":
		c.writeLists() // an exclusion may still have the name that somebody else is about to get
		name := c.freeName()
		c.root.renames(c.names[id], name).want(200)
		c.names[id], c.everHad[id] = name, append(c.everHad[id], name)
	case event == "erase" && len(c.names) > 2:
		c.erase(id)
	case event == "copy":
		files := *c.repository
		files.dir = c.t.TempDir()
		files.run(0, "export")
		c.copies = append(c.copies, staffCopy{
			&files, c.backUp(), maps.Clone(c.lists), maps.Clone(c.names), maps.Clone(c.shutOut),
		})
	case (event == "apply" || event == "restore") && len(c.copies) > 0:
		c.goBack(c.copies[len(c.copies)-1-c.IntN(min(3, len(c.copies)))], event == "apply")
	default:
		return
	}
	c.seen[event]++
}

func (c *firm) hire() {
	c.hired++
	name := c.freeName()
	c.names[c.hired], c.everHad[c.hired] = name, []string{name}
	c.addAccount(c.hired)
	c.root.ask("POST", "tokens",
		fmt.Sprintf(`{"name":"laptop-%d","role":"client","pools":["work"],"user":%q}`, c.hired, name)).want(201)
	c.move(c.hired)
}

// erase also rewrites the audit files, as a node does.
func (c *firm) erase(id int) {
	c.root.person("forget", c.names[id]).want(200)
	delete(c.names, id)
	c.writeHistory()

	v, dir := c.node.view(), c.node.dir()
	options := auditdir.Options{Dir: dir, Node: "lyon", MaxFileBytes: 1 << 20, MaxTotalBytes: 1 << 30}
	files := audittest.OpenWriter(c.t, options)
	err := errors.Join(files.Rotate(), files.Close())
	_, eraseErr := audit.Erase(dir, audit.Erasure{
		NameEraser: v.Eraser(c.lastRow() - 1), SigningKey: clusterKey, TrustedKeys: v.SigningKeys(),
		Yield: c.t.Context().Err,
	})
	if err := errors.Join(err, eraseErr); err != nil {
		c.t.Fatal(err)
	}

	// Whoever was kept out is now blocked. The administrator lifts that, so that newcomers can have the names.
	if slices.Contains(c.lists["open"], id) || c.shutOut[id] == "block" {
		wantNames(c.t, c.root.admitted("open", c.everHad[id][len(c.everHad[id])-1]))
		for _, name := range c.everHad[id] {
			c.root.person("unblock", name)
		}
	}
}

func (c *firm) addAccount(id int) {
	c.root.ask("POST", "instances/1/accounts", fmt.Sprintf(`{"name":%q,"area":"primary"}`, c.names[id])).want(201)
}

// move gives a person a department, and draws their other rights.
func (c *firm) move(id int) {
	inDesign := c.IntN(2) == 0
	for i, isOn := range []bool{inDesign, !inDesign, c.IntN(2) == 0, c.IntN(2) == 0} {
		c.setOn(staffListNames[i], id, isOn)
	}
	c.writeLists()
}

// writeLists sets all lists by hand.
func (c *firm) writeLists() {
	users := func(list string) []byte {
		names := []string{"nobody"} // an empty allow list would admit everybody
		for _, id := range c.lists[list] {
			if c.names[id] != "" {
				names = append(names, c.names[id])
			}
		}
		text, _ := json.Marshal(names)
		return text
	}

	for _, name := range staffListNames[:2] {
		c.root.ask("PUT", "groups/"+name, fmt.Sprintf(`{"users":%s}`, users(name))).want(200)
		c.root.define("PUT", name, 2, fmt.Sprintf(`,"restriction":{"include_groups":[%q]}`, name)).want(200)
	}
	c.root.define("PUT", "lab", 2, fmt.Sprintf(`,"restriction":{"include_users":%s}`, users("lab"))).want(200)
	c.root.define("PUT", "open", 2, fmt.Sprintf(`,"restriction":{"exclude_users":%s}`, users("open"))).want(200)
}

// goBack applies old files, or restores a backup. Either puts the people of its day back on their lists.
func (c *firm) goBack(old staffCopy, applies bool) {
	for id, name := range old.names {
		switch heir := c.holderOf(name); {
		case heir != id && heir != 0:
			c.seen["reused since"]++
		case c.names[id] == "":
			c.seen["erased since"]++
		case heir != id:
			c.seen["renamed since"]++
		}
	}

	before := c.lists
	c.lists = maps.Clone(old.lists)
	if applies {
		c.t.Log(old.files.apply("--allow-empty"))
		for _, list := range staffListNames {
			c.allowForNamesakes(list, before[list], old)
		}
		return
	}

	for _, id := range before["open"] {
		c.setOn("open", id, true) // an exclusion outlasts a restore
	}
	c.writeHistory()
	c.previewAndRestore(old, before)
	c.writeHistory()
	// A node saves such a snapshot after each restore, from which reports learn the restored groups.
	if _, err := audit.SaveSeatSnapshot(c.node.dir(), c.node.view(), func() error { return nil }); err != nil {
		c.t.Fatal(err)
	}
}

// allowForNamesakes covers the one case that a file leaves open: it lists a name whose other owner is on that list
// already, and so may mean either person. Both may then stay as they were.
func (c *firm) allowForNamesakes(list string, before []int, old staffCopy) {
	for _, id := range old.lists[list] {
		for _, heir := range before {
			isShared := func(name string) bool { return slices.Contains(c.everHad[heir], name) }
			if heir == id || !slices.ContainsFunc(c.everHad[id], isShared) {
				continue
			}
			for _, x := range []int{id, heir} {
				was := slices.Contains(before, x)
				if c.names[x] != "" && c.isOn(list, x) == was {
					c.setOn(list, x, was)
				}
			}
		}
	}
}

// isOn asks the cluster whether a person is on a list.
func (c *firm) isOn(list string, id int) bool {
	return len(c.root.admitted(list, c.names[id])) > 0 != (list == "open")
}

func (c *firm) setOn(list string, id int, isOn bool) {
	c.lists[list] = slices.DeleteFunc(slices.Clone(c.lists[list]), func(x int) bool { return x == id })
	if isOn {
		c.lists[list] = append(c.lists[list], id)
	}
}

func (c *firm) checkAccess() {
	var owners []string
	for _, id := range c.staff() {
		owners = append(owners, fmt.Sprintf("laptop-%d:%s", id, c.names[id]))
		for _, list := range staffListNames {
			if got := c.isOn(list, id); got != slices.Contains(c.lists[list], id) {
				c.t.Fatalf("%s (%d) is on the list %s: %t, want %v", c.names[id], id, list, got, c.lists)
			}
		}
	}

	// A name that nobody has opens no door.
	for _, list := range staffListNames[:3] {
		wantNames(c.t, c.root.admitted(list, c.freeName()))
	}
	wantNames(c.t, c.tokenOwners()[1:], owners...)
	wantNames(c.t, c.node.view().ActiveAccountNames(1), c.namesOf("")...)
	if c.t.Failed() {
		c.t.FailNow()
	}
}

// work lets somebody use a seat for an hour.
func (c *firm) work() {
	id := c.staff()[c.IntN(len(c.names))]
	isIn := func(list string) bool { return slices.Contains(c.lists[list], id) }
	if isIn("design") == isIn("sales") {
		return // old files have left them in no department, or in both
	}

	c.node.setNow(c.node.now.Add(time.Minute))
	seat := c.root.seat("work", c.names[id]).want(201)
	c.writeHistory()
	c.node.setNow(c.node.now.Add(time.Hour))
	c.returned(seat).want(200)
	c.hours[map[bool]string{true: "design", false: "sales"}[isIn("design")]]++
}

func (c *firm) checkHours(start time.Time) {
	got := map[string]float64{}
	c.node.setNow(c.node.now.Add(time.Hour))
	for from := start; from.Before(c.node.now); from = from.AddDate(1, 0, 0) {
		query := fmt.Sprintf("?by=group&from=%s&to=%s",
			from.UTC().Format(time.RFC3339), from.AddDate(1, 0, 0).UTC().Format(time.RFC3339))
		for text := range bytes.Lines(c.get("/v1/reports/seat-hours" + query).want(200).body) {
			var line report.Line
			if err := json.Unmarshal(text, &line); err != nil {
				c.t.Fatal(err)
			}
			for _, x := range line.Charges {
				got[x.Payer] += x.SeatHours
			}
		}
	}
	if !maps.Equal(got, c.hours) {
		c.t.Errorf("the departments' hours are %v, want %v", got, c.hours)
	}
}
