//go:build suites

package size

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/config"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/audit/auditdir"
)

var smaller = flag.Bool("small", false, "measure the history of the small company")

// historyBytes sums up the files that stay. Plain files are left out, as they will be packed.
func historyBytes(t *testing.T, n *Node) (total float64, kinds map[string]int64) {
	kinds = map[string]int64{}
	dir := auditdir.Directory(n.DataDir())
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || filepath.Ext(path) == ".jsonl" {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		kind := "rows"
		if name := strings.TrimPrefix(path, dir+"/"); filepath.Ext(name) != ".pack" {
			kind, _, _ = strings.Cut(name, "/")
			kind, _, _ = strings.Cut(kind, "-0")
		}
		kinds[kind] += info.Size()
		total += float64(info.Size())
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return total, kinds
}

// timedFill prints what it takes to play a history.
func timedFill(c *Cluster, o company.Options) {
	own := func() time.Duration {
		var used syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it fails for wrong arguments only
		return time.Duration(used.Utime.Nano() + used.Stime.Nano())
	}
	began, before := time.Now(), own()
	h := c.Fill(o)
	fmt.Printf("%d people, %.0f days: %d rows, of them %d renewals; played in %.0f s, with %.0f s of processor time\n",
		o.People, o.Until.Sub(o.From).Hours()/24, h.Rows, h.Renewals, time.Since(began).Seconds(), (own() - before).Seconds())
}

// TestSizeWeek plays a week with every heartbeat, and fails if thirteen such months of the large
// company would not fit into the default size.
func TestSizeWeek(t *testing.T) {
	c, size := StartCluster(t, Setup{Nodes: Sites[:1]}), company.Size{People: 500, Vendors: 3, Products: 9, Pools: 22}
	if *smaller {
		size = company.Small
	}
	// The last day is packed in the night after it.
	monday := time.Date(2025, 6, 2, 0, 0, 0, 0, time.UTC)
	week := 7*24*time.Hour + 3*time.Hour
	timedFill(c, company.Options{Size: size, From: monday, Until: monday.Add(week), Heartbeats: week})
	total, kinds := historyBytes(t, c.Nodes[0])
	each := total / float64(size.People) / 7
	year, room := each*float64(company.Large.People)*396, float64(config.Defaults().Audit.TotalBytes)
	fmt.Printf("%.0f bytes of history for a person and calendar day; the week's files have %v\n", each, kinds)
	fmt.Printf("thirteen months of %d people would take %.0f MiB of %.0f MiB\n", company.Large.People, year/(1<<20), room/(1<<20))
	if year > room {
		t.Error("they don't fit")
	}
}

// TestSizeYear times the reports of a renewal on a node that has just started.
func TestSizeYear(t *testing.T) {
	c, size := sized{Cluster: StartCluster(t, Setup{Nodes: Sites[:1]}), filled: time.Now()}, company.Large
	if *smaller {
		size = company.Small
	}
	timedFill(c.Cluster, company.Options{Size: size, From: c.filled.AddDate(0, -13, 0), Until: c.filled, Busy: true})
	total, kinds := historyBytes(t, c.Nodes[0])
	fmt.Printf("the history has %.0f MiB: %v\n", total/(1<<20), kinds)
	began := time.Now()
	c.StartAll()
	fmt.Printf("the node serves after %.1f s\n", time.Since(began).Seconds())
	c.awaitIndex()
	fmt.Printf("it has indexed its history after %.1f s, with %.1f s of processor time and %d MiB at most\n",
		time.Since(began).Seconds(), c.processor().Seconds(), c.peak())
	fmt.Println("| `licet …` | month | year | node's memory |\n| --- | --- | --- | --- |")
	for _, line := range []string{
		"report recommend", "report recommend --product cad", "report week",
		"report seat-hours --by site", "report seat-hours --by group",
		"report seat-hours --by user", "report seat-hours --by cost-centre", "report usage", "report forecast",
		"denials --summary", "report what-if --pool cad-lyon --seats 5",
	} {
		month, year := c.timed(line+" --from "+c.ago(31*24*time.Hour)), c.timed(line+" --from "+c.ago(365*24*time.Hour))
		fmt.Printf("| `%s` | %s | %s | %d MiB |\n", line, month, year, c.peak())
	}
	fmt.Printf("| `report billing alpha` | %s | | %d MiB |\n", c.timed("report billing alpha"), c.peak())
}

// TestSizeFetch times checkouts while a new node fetches thirteen months, and prints that node's memory as it goes.
func TestSizeFetch(t *testing.T) {
	c, size := sized{Cluster: StartCluster(t, Setup{Nodes: Sites[:2], Expect: 1}), filled: time.Now()}, company.Large
	if *smaller {
		size = company.Small
	}
	all := c.Nodes
	c.Nodes = all[:1]
	timedFill(c.Cluster, company.Options{Size: size, From: c.filled.AddDate(0, -13, 0), Until: c.filled, Busy: true})
	c.StartAll()
	c.awaitIndex()
	c.licet("pool create rigs --resources 100")
	total, _ := historyBytes(t, c.Nodes[0])

	c.Nodes = all
	began, newcomer := time.Now(), all[1]
	// A node that expects only itself would create its own cluster.
	c.Write(newcomer.ID+".yaml", newcomer.Config(map[string]string{"cluster.expect": "3"}))
	newcomer.Start()
	c.WaitReady()
	// A checkout counts from when it was due, so that a stall delays all later ones.
	var took []time.Duration
	var memory []int
	ask := apiv1.Checkout{Pool: "rigs", Product: "rigs", User: "ann", Client: "ws"}
	for due := time.Now(); !strings.Contains(newcomer.Log(), "fetched history"); {
		for range 200 {
			due = due.Add(50 * time.Millisecond)
			<-time.After(time.Until(due))
			lease, err := c.Client.Checkout(t.Context(), ask)
			took = append(took, time.Since(due))
			if err == nil {
				_, err = c.Client.Return(t.Context(), lease.Value.Lease.ID, lease.Value.Lease.Handle)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		memory = append(memory, peakOf(newcomer))
	}
	slices.Sort(took)
	fmt.Printf("a new node has fetched %.0f MiB in %.0f s; %d checkouts meanwhile: median %s, p99 %s\n",
		total/(1<<20), time.Since(began).Seconds(), len(took), took[len(took)/2], took[len(took)*99/100])
	fmt.Printf("its peak memory in each ten seconds, in MiB: %v\n", memory)
	if gaps, err := auditdir.FindGaps(auditdir.Directory(newcomer.DataDir())); err != nil || len(gaps) > 0 {
		t.Errorf("it still lacks %v: %v", gaps, err)
	}
}

// timed runs a command. It returns the wall time, and the processor time of node and command.
func (c sized) timed(line string) string {
	command, began, before := c.command(line), time.Now(), c.processor()
	var errs strings.Builder
	command.Stderr = &errs
	if err := command.Run(); err != nil {
		c.T.Errorf("running %s: %v: %s", line, err, &errs)
		return "failed"
	}
	used := c.processor() - before + command.ProcessState.UserTime() + command.ProcessState.SystemTime()
	return fmt.Sprintf("%.1f s (%.1f s)", time.Since(began).Seconds(), used.Seconds())
}

// processor returns the processor time that the node has used.
func (c sized) processor() (used time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.Nodes[0].Cmd.Process.Pid))
	if err != nil {
		c.T.Fatal(err)
	}
	// utime and stime, in hundredths of a second.
	for _, field := range strings.Fields(string(stat))[13:15] {
		ticks, _ := strconv.Atoi(field)
		used += time.Duration(ticks) * 10 * time.Millisecond
	}
	return used
}
