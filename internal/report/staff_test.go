package report_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// newOffice returns a node with the pool "lyon" that keeps a search index.
func newOffice(t *testing.T, revision uint32, reservations ...*fsmpb.Reservation) *node {
	t.Helper()
	n := &node{Recorder: reporttest.NewCompanyWith(t, revision)}
	n.restart()
	n.figures.Index = new(auditindex.Index)
	n.AddSite("lyon", 90, reservations...)
	return n
}

func (n *node) must(body *fsmpb.Body) *fsmpb.Outcome {
	n.T.Helper()
	outcome := n.Do(body)
	if outcome.Refusal != nil {
		n.T.Fatalf("%v was rejected: %v", body, outcome.Refusal)
	}
	return outcome
}

func (n *node) check(errs ...error) {
	n.T.Helper()
	if err := cmp.Or(errs...); err != nil {
		n.T.Fatal(err)
	}
}

func (n *node) withState() report.Source {
	s := n.source()
	s.State = n.State.View()
	return s
}

func (n *node) rename(from, to string) {
	n.T.Helper()
	n.must(fsmtest.RenamePersonBody(&fsmpb.RenamePerson{User: from, NewName: to, SamePerson: true}))
}

// erase forgets some names, and removes them from the files as a node does.
func (n *node) erase(names ...string) {
	n.T.Helper()
	row := n.must(fsm.BodyOf(&fsmpb.ForgetPerson{Marks: trail.NameMarks(names)})).GetForgotten().Row
	n.Wait(time.Millisecond)
	n.check(n.Files.Rotate())

	eraser, goOn := n.State.View().Eraser(row-1), context.Background().Err
	_, err := audit.Erase(n.Files.Dir, audit.Erasure{
		NameEraser: eraser, SigningKey: reporttest.VendorKey, TrustedKeys: n.State.View().SigningKeys(), Yield: goOn,
	})
	n.check(err, report.EraseDayRecords(n.Files.Dir, eraser, 0, goOn))
	n.figures.ClearCaches()
}

// employee is a person as the test knows them. Their present login is the last one.
type employee struct {
	logins      []string
	departments []string
	isErased    bool
}

func (e *employee) login() string { return e.logins[len(e.logins)-1] }

// stint is a time in which an employee held a seat, and was in some departments.
type stint struct {
	who         *employee
	departments []string
	from, to    time.Time
}

// staff changes a company's people at random, and keeps its own count of their hours.
type staff struct {
	*node
	rt     *rapid.T
	domain string
	people []*employee
	// leases also has the ended ones, which a restore may bring back.
	leases map[uint64]*employee
	stints []stint
	// restore has the commands that restore the last backup, and backedUp the departments in it.
	restore  []*fsmpb.Body
	backedUp map[*employee][]string
}

var (
	departmentNames = []string{"Design", "dept-a", "dept-b"}
	// The placeholder of an erased name sorts among these.
	staffLogins = strings.Fields("alf bea cho dan eve hal ida kai lea max ned ola pia tom uma zia")
)

// spell returns a login, or the address that stands for it.
func (s *staff) spell(login string) string {
	if s.domain != "" && rapid.Bool().Draw(s.rt, "as an address") {
		return login + "@" + s.domain
	}
	return login
}

func (s *staff) present() []*employee {
	return slices.DeleteFunc(slices.Clone(s.people), func(e *employee) bool { return e.isErased })
}

// freeLogin prefers a login that somebody has given up.
func (s *staff) freeLogin() string {
	var former []string
	for _, e := range s.people {
		former = append(former, e.logins...)
	}
	isTaken := func(login string) bool {
		return slices.ContainsFunc(s.present(), func(e *employee) bool { return e.login() == login })
	}
	return fsmtest.Pick(s.rt, "login", slices.DeleteFunc(slices.Concat(former, former, staffLogins), isTaken)...)
}

func (s *staff) hire() {
	if len(s.present()) < len(staffLogins)/2 {
		e := &employee{logins: []string{s.freeLogin()}}
		s.people = append(s.people, e)
		s.move(e)
		s.checkOut(e)
	}
}

func (s *staff) move(e *employee) {
	choices := rapid.SliceOfNDistinct(rapid.SampledFrom(departmentNames), 0, 2, rapid.ID)
	e.departments = choices.Draw(s.rt, "departments")
	for _, group := range append(slices.Clone(departmentNames), "CAD Users") {
		change := &fsmpb.ChangeGroup{Group: group, Remove: &fsmpb.Members{Users: s.spellings(e.login())}}
		if group == "CAD Users" || slices.Contains(e.departments, group) {
			change.Add = &fsmpb.Members{Users: []string{s.spell(e.login())}}
		}
		s.must(fsm.BodyOf(change))
	}
}

func (s *staff) spellings(logins ...string) []string {
	names := slices.Clone(logins)
	for _, login := range logins {
		if s.domain != "" {
			names = append(names, login+"@"+s.domain)
		}
	}
	return names
}

func (s *staff) checkOut(e *employee) {
	checkout := &fsmpb.Checkout{Pool: "lyon", Product: "cad", User: s.spell(e.login())}
	s.leases[s.must(reporttest.Checkout(checkout)).GetLease().Lease.Id] = e
}

// running asks the state machine which leases exist.
func (s *staff) running() (list []*fsmpb.LeaseRecord) {
	for _, id := range slices.Sorted(maps.Keys(s.leases)) {
		if status, _ := s.State.View().Lease(id); status != nil {
			list = append(list, status.Lease)
		}
	}
	return list
}

func (s *staff) checkIn(wanted func(*fsmpb.LeaseRecord) bool) {
	for _, lease := range s.running() {
		if wanted(lease) {
			s.must(reporttest.CheckIn(lease.Id))
		}
	}
}

// forget erases the former names too, unless the person shares one with somebody. Two people would otherwise get the
// same placeholder.
func (s *staff) forget(e *employee) {
	logins := e.logins
	isTheirs := func(login string) bool { return slices.Contains(e.logins, login) }
	for _, other := range s.people {
		if other != e && slices.ContainsFunc(other.logins, isTheirs) {
			logins = []string{e.login()}
		}
	}
	names := s.spellings(logins...)
	s.checkIn(func(x *fsmpb.LeaseRecord) bool { return s.leases[x.Id] == e || slices.Contains(names, x.User) })
	s.erase(names...)
	e.isErased, e.departments = true, nil
}

func (s *staff) backUp() {
	s.restore = fsmtest.RestoreCommands(s.rt, s.State)
	s.backedUp = map[*employee][]string{}
	for _, e := range s.people {
		s.backedUp[e] = e.departments
	}
}

// restoreBackup writes the groups again under earlier rules, whose restore brings back former names.
func (s *staff) restoreBackup() {
	for _, body := range s.restore {
		s.must(body)
	}
	s.Flush()

	members := map[string][]string{}
	for _, e := range s.present() {
		e.departments = s.backedUp[e]
		for _, name := range e.departments {
			members[name] = append(members[name], e.login())
		}
	}
	if s.State.Rules() < rules.Revision10 {
		for _, name := range departmentNames {
			putGroup(s.Recorder, "", name, members[name]...)
		}
	}
}

func (s *staff) step() {
	if len(s.present()) == 0 {
		s.hire()
		return
	}

	e := fsmtest.Pick(s.rt, "who", s.present()...)
	switch fsmtest.Pick(s.rt, "what", "hire", "rename", "out", "move", "rename", "hire", "erase", "in", "block",
		"backup", "restore", "snapshot", "records", "report") {
	case "hire":
		s.hire()
	case "move":
		s.move(e)
	case "out":
		s.checkOut(e)
	case "in":
		s.checkIn(func(x *fsmpb.LeaseRecord) bool { return s.leases[x.Id] == e })
	case "rename":
		login := s.freeLogin()
		s.rename(s.spell(e.login()), s.spell(login))
		e.logins = append(e.logins, login)
	case "block":
		s.must(fsmtest.BlockPersonBody(&fsmpb.BlockPerson{User: e.login()}))
		s.must(fsmtest.BlockPersonBody(&fsmpb.BlockPerson{User: e.login(), Lift: true}))
	case "erase":
		s.forget(e)
	case "backup":
		s.backUp()
	case "restore":
		s.restoreBackup()
	case "snapshot":
		s.Flush()
	case "records":
		s.check(report.UpdateDayRecords(s.withState()))
	case "report":
		today := core.Span{From: core.Later(s.Now.Truncate(day), reporttest.Epoch)}
		answer(s.rt, s.withState(), report.Question{Kind: "seat-hours", GroupBy: "user", Span: today}) // fills caches
	}
}

func (s *staff) work(d time.Duration) {
	for _, lease := range s.running() {
		e := s.leases[lease.Id]
		s.stints = append(s.stints, stint{e, e.departments, s.Now, s.Now.Add(d)})
	}
	s.Wait(d)
}

// compare checks the hours of each department and each person from a time on. Erased people count together.
func (s *staff) compare(source report.Source, from time.Time) {
	want := map[string]figures{"department": {}, "user": {}}
	for _, x := range s.stints {
		hours := x.to.Sub(core.Later(x.from, from)).Hours()
		if hours <= 0 {
			continue
		}
		for _, name := range x.departments {
			want["department"][name] += hours / float64(len(x.departments))
		}
		if len(x.departments) == 0 {
			want["department"][""] += hours
		}
		if x.who.isErased {
			want["user"][base.ErasedName] += hours
		} else {
			want["user"][x.who.login()] += hours
		}
	}

	for by, hours := range want {
		got := figures{}
		question := report.Question{Kind: "seat-hours", GroupBy: by, Span: core.Span{From: from}}
		for _, x := range answer(s.rt, source, question).Charges {
			name := strings.TrimSuffix(x.Payer, "@"+s.domain)
			if base.IsErased(name) {
				name = base.ErasedName
			}
			if x.SeatHours > 1e-4 { // an erasure takes a millisecond
				got[name] += x.SeatHours
			}
		}
		if diff := gocmp.Diff(hours, got, cmpopts.EquateApprox(0, 1e-3)); diff != "" {
			s.rt.Fatalf("the hours by %s from %s, -want +got:\n%s", by, from, diff)
		}
	}
}

// R4, R7, R9: nothing that is done to one person changes anybody's bill, also in the audit trail of release 0.8.0.
func TestStaffChangesChangeNoBill(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		s := &staff{rt: rt, leases: map[uint64]*employee{}, domain: fsmtest.Pick(rt, "domain", "", "acme.example")}
		s.node = newOffice(t, fsmtest.Pick[uint32](rt, "rules", rules.Newest, rules.Revision9))
		s.T = rt
		s.must(fsmtest.LoginDomainBody(s.domain))
		for _, name := range append(slices.Clone(departmentNames), "CAD Users") {
			putGroup(s.Recorder, "", name)
		}
		s.backUp()

		for range rapid.IntRange(15, 40).Draw(rt, "steps") {
			s.step()
			s.work(fsmtest.Pick(rt, "wait", time.Minute, time.Hour, 11*time.Hour))
		}
		s.must(fsmtest.DepartmentsBody("design, dept-*"))

		from := fsmtest.Pick(rt, "from", append(s.stints, stint{from: reporttest.Epoch})...).from
		offline := s.withState()
		offline.LastSeq, offline.Stats = 0, nil
		for _, source := range []report.Source{s.withState(), offline} {
			s.compare(source, reporttest.Epoch)
			s.compare(source, from)
			s.compare(source, s.Now.Truncate(day))
		}
		s.check(report.UpdateDayRecords(s.withState()))
		s.compare(s.withState(), reporttest.Epoch)
	})
}

func (n *node) wantHours(by, want string) {
	n.T.Helper()
	var rows []string
	for _, x := range answer(n.T, n.withState(), report.Question{Kind: "seat-hours", GroupBy: by}).Charges {
		rows = append(rows, fmt.Sprintf("%s=%.4g", x.Payer, x.SeatHours))
	}
	if got := strings.Join(rows, " "); got != want {
		n.T.Fatalf("the hours by %s are %s, want %s", by, got, want)
	}
}

// R4, R9: a reservation's hours are those of its people, under whatever names.
func TestReservationsOutlastNames(t *testing.T) {
	t.Parallel()
	team := []string{"alf", "bea", "hal", "ida", "kai", "tom", "zia"}
	n := newOffice(t, rules.Newest, &fsmpb.Reservation{Name: "team", Seats: 9, Users: team})
	leases := map[string]uint64{}
	for _, user := range team {
		leases[user] = n.RequestSeats("lyon", user, 1)
	}
	n.Wait(time.Hour)
	n.rename("alf", "uma")
	n.RequestSeats("lyon", "uma", 1)
	n.must(reporttest.CheckIn(leases["zia"]))
	n.erase("zia")
	n.Wait(time.Hour)
	n.wantHours("reservation", "team=14")
}

// R9: a rename moves the sessions of a shared seat, and a person's denials.
func TestRenamedPersonHasOneHistory(t *testing.T) {
	t.Parallel()
	n := newOffice(t, rules.Newest)
	n.SellPerPerson("cad", 0)
	putGroup(n.Recorder, "", "wings", "ann")
	n.RequestSeats("lyon", "ann", 1)
	n.RequestSeats("lyon", "ann", 1)
	n.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "cad", User: "ann", Count: 99}))
	n.Wait(time.Hour)
	n.rename("ann", "bea")
	n.Wait(2 * time.Hour)
	n.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "cad", User: "bea", Count: 99}))
	n.wantHours("user", "bea=3")
	n.wantHours("group", "wings=3")

	denials := answer(t, n.withState(), report.Question{Kind: "denials", GroupBy: "user", User: "bea"}).Denials
	if len(denials) != 1 || denials[0].Attempts != 2 {
		t.Errorf("Bea's denials are %v, want one row with two", denials)
	}
}

// M1, R9: the cluster's Ann is not a hosted customer's Ann.
func TestRenameKeepsToItsCompany(t *testing.T) {
	t.Parallel()
	n := newOffice(t, rules.Newest)
	putGroup(n.Recorder, "Acme", "wings", "ann")
	n.RequestSeats("lyon", "ann", 1)
	n.Wait(time.Hour)
	n.rename("ann", "bea")
	n.Wait(time.Hour)
	n.wantHours("user", "ann=2")

	n.must(fsmtest.RenamePersonBody(&fsmpb.RenamePerson{Customer: "Acme", User: "ann", NewName: "cho"}))
	n.Wait(time.Hour)
	n.wantHours("user", "cho=3")
	n.wantHours("group", "wings=3")
}

// R4: the audit entry of a large group omits Zoe, and today's group lacks her.
func TestLargeGroupKeepsAnErasedMember(t *testing.T) {
	t.Parallel()
	n := newOffice(t, rules.Newest)
	users := []string{"zoe"}
	for i := range 1500 {
		users = append(users, fmt.Sprint("user-", i))
	}
	putGroup(n.Recorder, "", "all", users...)
	n.upkeep()
	if got := n.figures.NeededSnapshot(); got != n.LastSeq {
		t.Errorf("the statistics ask for a snapshot at entry %d, want %d", got, n.LastSeq)
	}

	lease := n.RequestSeats("lyon", "zoe", 1)
	n.Wait(2 * time.Hour)
	n.must(reporttest.CheckIn(lease))
	n.erase("zoe")
	n.wantHours("group", "all=2")
}

// The search index finds a rename among many entries, and the next report continues the search.
func TestRenamesAreFoundThroughTheIndex(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs a large history")
	}
	t.Parallel()
	n := newOffice(t, rules.Newest)
	n.RequestSeats("lyon", "ann", 1)
	for i, names := range [][2]string{{"ann", "bea"}, {"bea", "cho"}} {
		n.Wait(time.Hour)
		for entry := range 2 * auditindex.BlockEntries {
			n.Do(reporttest.Activate("lyon", true))
			if entry == auditindex.BlockEntries {
				n.rename(names[0], names[1])
			}
		}
		n.check(n.figures.Index.Update(n.Files.Dir, nil, n.LastSeq, t.Context().Err))
		n.wantHours("user", fmt.Sprintf("%s=%d", names[1], i+1))
	}
}

func BenchmarkSeatHoursByGroup(b *testing.B) {
	for _, groups := range []int{200, 2000} {
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			r := reporttest.NewCompany(b)
			r.AddSite("lyon", 90)
			for group := range groups {
				users := make([]string, 100)
				for i := range users {
					users[i] = fmt.Sprint("user-", group, "-", i)
				}
				putGroup(r, "", fmt.Sprint("group-", group), users...)
				lease := r.RequestSeats("lyon", users[0], 1)
				r.Wait(time.Second)
				r.Do(reporttest.CheckIn(lease))
			}

			for b.Loop() {
				r.Answer(report.Question{Kind: "seat-hours", GroupBy: "group"}, r.LastSeq)
			}
		})
	}
}
