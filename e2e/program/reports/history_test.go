package reports

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
)

var pastMonths = flag.Int("months", 2, "TestThePastSurvives plays this many months; `make years` plays 24")

// pastYears is a company of three nodes with a history.
type pastYears struct {
	*Cluster
	// questions are the reports of the closed months, and answers what they said at first.
	questions []string
	answers   map[string]string
}

func (p *pastYears) licet(n *Node, line string) string { return p.On(n, strings.Fields(line)...) }

// ask returns the reports of a node. A note makes a report differ.
func (p *pastYears) ask(n *Node) map[string]string {
	answers := map[string]string{}
	for _, line := range p.questions {
		env := []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN_FILE=" + p.Path("token"), "TZ=UTC"}
		_, out, notes := RunLicet(p.T, env, strings.Fields(line+" -o csv")...)
		answers[line] = out + notes
	}
	return answers
}

// wantThePast waits until no node lacks any history, and compares each node's reports with the first ones.
func (p *pastYears) wantThePast(after string, nodes ...*Node) {
	p.T.Helper()
	for _, n := range nodes {
		err := PollEach(time.Second, 5*time.Minute, func() error {
			gaps, err := auditdir.FindGaps(auditdir.Directory(n.DataDir()))
			if len(gaps) > 0 || strings.Contains(p.licet(n, "report usage --by month -o json"), "fetching") {
				return fmt.Errorf("it lacks %v", gaps)
			}
			return err
		})
		if diff := cmp.Diff(p.answers, p.ask(n)); err != nil || diff != "" {
			p.T.Fatalf("after %s, the reports of %s differ (%v):\n%s", after, n.ID, err, diff)
		}
	}
}

func (p *pastYears) replace(n *Node) {
	n.Stop()
	n.Wipe()
	leader := p.Leader()
	n.Start()
	p.licet(leader, "cluster replace "+n.ID)
	p.WaitReady(n)
}

// rebuild loses all nodes, and restores the backups of a directory into new ones.
func (p *pastYears) rebuild(backups string) {
	lost := p.Leader().MustStatus().Cluster
	p.LoseAll()
	p.StartAll()
	leader := p.Leader()
	p.licet(leader, fmt.Sprint("cluster restore ", backups, " --from ", lost, " --into ", leader.MustStatus().Cluster))
}

// R11, B7: whatever happens to the nodes, the prices and the people, a closed month's reports stay as they were.
func TestThePastSurvives(t *testing.T) {
	t.Parallel()
	p := &pastYears{Cluster: StartCluster(t, Setup{})}
	thisMonth := time.Now().UTC().AddDate(0, 0, 1-time.Now().UTC().Day()).Truncate(24 * time.Hour)
	history := p.Fill(company.Options{
		Size: company.Size{People: 12, Vendors: 3, Products: 6, Pools: 12},
		From: thisMonth.AddDate(0, -*pastMonths, 0), Until: time.Now(), Model: true, Record: true,
	})
	p.StartAll()
	leaver, product := absentUser(history.Seats), history.Pools[0].Product
	p.licet(p.Leader(), "settings price set "+product+" 4200")
	p.licet(p.Leader(), "settings set departments=design,sales")
	period := fmt.Sprint(" --from ", thisMonth.AddDate(0, 1-*pastMonths, 0).Format(time.RFC3339),
		" --to ", thisMonth.Format(time.RFC3339))
	p.questions = []string{"report usage --by month" + period, "report week" + period, "denials --summary" + period}
	for _, months := range []int{1, *pastMonths / 2, *pastMonths - 1} {
		month := thisMonth.AddDate(0, -months, 0).Format("2006-01")
		p.questions = append(p.questions, "report seat-hours --month "+month)
	}
	p.answers = p.ask(p.Leader())
	for line, answer := range p.answers {
		if strings.Count(answer, "\n") < 2 || strings.Contains(answer, "error") {
			t.Fatalf("licet %s says too little:\n%s", line, answer)
		}
	}

	for _, n := range p.Nodes {
		p.replace(n)
		p.wantThePast("replacing it", n)
	}
	p.licet(p.Leader(), "settings price set "+product+" 9000")
	p.licet(p.Leader(), "settings set departments=design")
	p.erase(leaver)
	p.wantThePast("a new price, a reorganisation and an erasure", p.Follower())

	backups := p.Path("nightly")
	mustWork(t, os.Mkdir(backups, 0o700))
	p.licet(p.Leader(), "cluster backup "+backups)
	p.wantClosedFilesWrittenOnce(backups)
	p.rebuild(backups)
	p.wantThePast("a rebuild", p.Nodes...)
	p.wantNowhere(leaver)
}

// absentUser returns a user who has had seats, and has none now. Any other can't be erased until their lease has ended.
func absentUser(seats []*company.Seat) string {
	isPresent := map[string]bool{}
	for _, seat := range seats {
		isPresent[seat.User] = isPresent[seat.User] || seat.Until.IsZero()
	}
	return seats[slices.IndexFunc(seats, func(seat *company.Seat) bool { return !isPresent[seat.User] })].User
}

func (p *pastYears) erase(name string) {
	p.licet(p.Leader(), "person block "+name)
	p.licet(p.Leader(), "person forget "+name)
}

// wantNowhere checks each node's audit trail, and that it lacks a name.
func (p *pastYears) wantNowhere(name string) {
	verify := "audit verify --public-key " + p.Path("cluster.pub")
	p.licet(p.Leader(), "cluster keys --out "+p.Path("cluster.pub"))
	for _, n := range p.Nodes {
		verify += " --dir " + n.DataDir()
		if rows := p.licet(n, "report seat-hours --by user --names -o csv"); strings.Contains(rows, name) ||
			!strings.Contains(rows, "forgotten") {
			p.T.Errorf("%s has %s, or no placeholder:\n%s", n.ID, name, rows)
		}
	}
	p.licet(p.Leader(), verify)
}

func (p *pastYears) wantClosedFilesWrittenOnce(backups string) {
	files := func() (list []os.FileInfo) {
		paths, err := filepath.Glob(filepath.Join(backups, "history", "*.pack"))
		for _, path := range paths {
			info, statErr := os.Stat(path)
			list, err = append(list, info), errors.Join(err, statErr)
		}
		mustWork(p.T, err)
		return list
	}
	before := files()
	p.licet(p.Leader(), "cluster backup "+backups)
	if len(before) < 20**pastMonths || !slices.EqualFunc(before, files()[:len(before)], os.SameFile) {
		p.T.Errorf("the second backup has written some of the %d closed files again", len(before))
	}
}

// R11: a node that learns of a restore late counts the seats that were in use then as the others do.
func TestLateNodeKnowsTheSeatsAfterARestore(t *testing.T) {
	t.Parallel()
	p := &pastYears{Cluster: StartCluster(t, Setup{})}
	leader, late := p.Leader(), p.Follower()
	p.licet(leader, "pool create rigs --resources 5")
	p.licet(leader, "checkout rigs --user ci --client runner --count 3 --handle-file "+p.Path("job"))
	restore := p.BackUp()
	late.Stop()
	restore()
	snapshots := func(n *Node) []audit.SeatSnapshot { return audit.ListSeatSnapshots(auditdir.Directory(n.DataDir())) }
	hasSnapshotOf := func(n *Node) func() error {
		return func() error {
			if own, first := snapshots(n), snapshots(leader); len(own) == 0 || own[0].Seq != first[0].Seq {
				return fmt.Errorf("it has %v, and the leader %v", own, first)
			}
			return nil
		}
	}
	Eventually(t, "the leader has saved the seats", hasSnapshotOf(leader))
	p.licet(leader, "checkin --handle-file "+p.Path("job"))
	late.Start()
	Eventually(t, "the late node has the seats as they were at the restore", hasSnapshotOf(late))
	sessions := func(n *Node) string { return strings.SplitN(p.licet(n, "report sessions -o csv"), "\n", 3)[1] }
	if got, want := sessions(late), sessions(leader); got != want {
		t.Errorf("the late node has the session %s, want %s", got, want)
	}
}

func mustWork(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
