package health

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/console"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
)

// Doctor is `licet doctor`.
func Doctor() *cli.Command {
	return command.Verb{
		Name: "doctor", Usage: "find problems with the cluster or this node, and show how to fix them",
		About: "Each check prints ok, warn or fail, and what to do next. Exit code 1: at least one check failed.\n" +
			"Without --config, the command checks the cluster at --endpoints:\n" +
			"  cluster     fails if no node responds, there is no leader, or nodes are inconsistent with each other\n" +
			"  node        fails if an endpoint does not respond; warns if a node is not ready or has a problem\n" +
			"  replicas    fails if two nodes have different states at the same index; warns if a node is behind\n" +
			"  history     warns if the audit trail will cover fewer days than its target, at the current rate\n" +
			"  time        fails if the cluster's time differs from the clocks of its nodes\n" +
			"  members     warns if a member is missing\n" +
			"  quorum      warns if one more failure would stop writes, or broken links weaken the quorum\n" +
			"  links       warns if a running node can't connect to another one\n" +
			"  sites       says what the loss of each site would mean; warns if other sites would be affected\n" +
			"  clocks      warns if clocks differ by more than a fifth of limits.max_clock_skew\n" +
			"  versions    warns if nodes run different versions\n" +
			"  counts      warns if a node's counts don't match its data\n" +
			"  backups     warns if a node fails to write or copy a backup, if no node copies its backups, or if\n" +
			"              the newest backup is older than twice backup.every\n" +
			"  recovery    warns if the recovery file is outdated or missing\n" +
			"  keys        warns if `licet cluster revoke-node` was interrupted, or is not finished\n" +
			"  partitions  warns about isolated sites, and about pools and seats that would not keep working through\n" +
			"              a network partition; in JSON and in a pipe, the name of this check is cuts\n" +
			"  gossip      warns if a node can't reach another node's gossip port over TCP or UDP\n" +
			"  contracts   warns if a contract's vendor key was revoked, or the vendor's programs reject its seats\n" +
			"  seats       warns about purchased seats that no pool can grant\n" +
			"  tokens      warns if an API token expires within 30 days and is past half of its lifetime\n" +
			"  names       warns if a person exists twice in an instance, or a pool includes and excludes a user\n" +
			"  pools       warns if a pool will soon shrink, can't use a contract's seats, has a limit that is too\n" +
			"              small for one seat, or has stale data from a monitored server\n" +
			"  groups      warns if a pool has rules for groups, and trusts the groups that clients send\n" +
			"With --config, the command first checks this machine's node, whether or not it is running. Run\n" +
			"the command as root or as the node's user:\n" +
			"  config        fails if the configuration, or a file that it refers to, is invalid\n" +
			"  certificates  fails if a certificate does not match or has expired; warns 30 days before it expires\n" +
			"  data          fails if the directory belongs to another node, or to one that left the cluster\n" +
			"  space         fails below 100 MiB of free space; warns below 1 GiB or 10 %\n" +
			"  disk          fails if writing 4 KiB usually takes more than 200 ms; warns above 20 ms\n" +
			"  process       fails if the node has stopped with an error, and shows it; warns if it is not running\n" +
			"  ports         fails if another program is using a port, or the running node is unreachable\n" +
			"  peers         fails if another node does not respond, expects a different number of nodes, or\n" +
			"                belongs to a different cluster\n" +
			"  clocks        fails if clocks differ by more than limits.max_clock_skew\n" +
			"licet queries other nodes with the node's certificate, so you need no token. Unless you set\n" +
			"--endpoints, licet also finds the cluster through the configuration, and uses the token in\n" +
			"auth.operator_token_file.\n" +
			"To measure the disk, the command writes a temporary file to the data directory.\n" +
			"With -o json the output is {\"checks\": [{\"result\", \"check\", \"detail\", \"next\"}]}.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "config", Usage: "`FILE` with the configuration of this machine's node"},
			&cli.StringSliceFlag{
				Name: "set", Usage: "override a setting: `KEY=VALUE`, such as log.level=debug; you can repeat the flag",
			},
		},
		Run: runDoctor,
	}.Command()
}

// grade is what a check came to.
type grade string

const (
	fine   grade = "ok"
	warned grade = "warn"
	failed grade = "fail"
)

// checked is one line of a report.
type checked struct {
	Result grade  `json:"result"`
	Check  string `json:"check"`
	Detail string `json:"detail"`
	Next   string `json:"next,omitempty"`
}

// title is the name of the check for people. JSON and pipes keep the released name, which scripts parse.
func (c checked) title() string {
	if c.Check == "cuts" {
		return "partitions"
	}
	return c.Check
}

// doctor collects the results of checks.
type doctor struct {
	*command.Session
	Checks []checked `json:"checks"`
	// unborn is true if neither this machine's node nor any that it names belongs to a cluster yet.
	unborn bool
	// silentPeers has the index in Checks for each address in cluster.peers that didn't respond.
	silentPeers map[string]int
}

func (d *doctor) ok(check, format string, args ...any) {
	d.Checks = append(d.Checks, checked{fine, check, fmt.Sprintf(format, args...), ""})
}

func (d *doctor) warn(check, next, format string, args ...any) {
	d.Checks = append(d.Checks, checked{warned, check, fmt.Sprintf(format, args...), next})
}

func (d *doctor) fail(check, next, format string, args ...any) {
	d.Checks = append(d.Checks, checked{failed, check, fmt.Sprintf(format, args...), next})
}

// took reports what a group of checks found: each of it is a warning, and nothing is fine.
func (d *doctor) took(check string, f diagnosis, format string, args ...any) {
	d.warnOf(check, f)
	if len(f.wrong) == 0 {
		d.ok(check, format, args...)
	}
}

func (d *doctor) warnOf(check string, f diagnosis) {
	for _, wrong := range f.wrong {
		d.warn(check, wrong.next, "%s", wrong.what)
	}
}

func runDoctor(s *command.Session) error {
	if s.String("config") == "" && len(s.StringSlice("set")) > 0 {
		return s.Usagef("--set requires --config, whose settings it overrides")
	}
	if s.String("config") != "" {
		s.IgnoreLogin()
	}
	d := &doctor{Session: s, silentPeers: map[string]int{}}
	o, err := s.ClientOptions()
	if err != nil {
		return err
	}
	if s.String("config") != "" {
		d.examineNode(&o)
	}
	if d.unborn {
		d.warn("cluster", "Start all nodes. They form the cluster when they find each other.",
			"the nodes have not formed a cluster yet")
	} else {
		d.examineCluster(o)
	}
	bad := d.count(failed)
	if err := s.PrintOwn(map[string]any{"checks": d.Checks}, d.show); err != nil || bad == 0 {
		return err
	}
	return &command.Failure{
		Exit: command.ExitInternal, Code: "unhealthy", Detail: fmt.Sprintf("%d of %d checks failed.", bad, len(d.Checks)),
		Next: "Follow the next step under each failed check, starting at the top. Then run the command again.",
	}
}

func (d *doctor) count(v grade) (n int) {
	for _, c := range d.Checks {
		if c.Result == v {
			n++
		}
	}
	return n
}

func (d *doctor) show(p *command.Page) {
	for _, c := range d.Checks {
		name := c.Check
		if p.Short {
			name = c.title()
		}
		p.Line("%-4s  %-13s %s", c.Result, name, command.Clean(c.Detail))
		if c.Next != "" {
			p.Line("      next: %s", command.Clean(c.Next))
		}
	}
	p.Line("\n%s: %d ok, %s, %d failed",
		noun.Count(len(d.Checks), "check"), d.count(fine), noun.Count(d.count(warned), "warning"), d.count(failed))
}

// examineCluster asks the nodes at the endpoints, and what they say of the others.
func (d *doctor) examineCluster(o client.Options) {
	c, err := client.New(o)
	if err != nil {
		d.fail("cluster", "Specify the nodes' addresses with --endpoints.", "%v", err)
		return
	}
	defer c.Close()
	nodes := AskAll(d.Ctx(), c, d.EachNode(c))
	members := membersOf(d.Ctx(), c, nodes)
	var indirect diagnosis
	for _, x := range AskAll(d.Ctx(), c, unasked(nodes, members)) {
		healthy := func(m apiv1.Member) bool { return m.Healthy && m.HTTP == x.Endpoint }
		if x.Value == nil && slices.ContainsFunc(members, healthy) {
			indirect.add("This is normal behind a load balancer. Otherwise check the firewall and http.advertise.",
				"the node at %s is healthy, but this command can't query it to check its disk", x.Endpoint)
			continue
		}
		nodes = append(nodes, x)
	}
	d.excuseFormerPeers(members)
	whole := examine(nodes, members, max(len(nodes), len(members)))
	if whole.code != command.ExitOK {
		d.fail("cluster", whole.next, "%s", whole.summary)
	} else {
		d.ok("cluster", "%s", whole.summary)
	}
	d.warnOf("node", indirect)
	if brief(nodes) == "" {
		d.examineParts(c, nodes, members)
	}
}

// examineParts looks at each node that was asked, at the members, and at what the cluster holds.
func (d *doctor) examineParts(c *client.Client, nodes []Asked, members []apiv1.Member) {
	d.examineAnswers(nodes)
	var clock diagnosis
	clock.clusterTime(nodes)
	for _, wrong := range clock.wrong {
		d.fail("time", wrong.next, "%s", wrong.what)
	}
	var partitions diagnosis
	partitions.partitions(nodes)
	if members == nil {
		d.warnOf("cuts", partitions)
		d.warn("members", "Fix the problem above first.",
			"licet reached no leader, so it could not check the members, their versions and their clocks")
		return
	}
	var absent, quorum, clocks diagnosis
	absent.absent(nodes, members)
	if slices.ContainsFunc(members, LostData) && len(absent.wrong) == 0 {
		absent.add("Fix the problem above.",
			"all %d members are present, but not all of them have their data", len(members))
	}
	present := fmt.Sprintf("all %d members are present", len(members))
	if len(members) == 1 {
		present = "the only member is present"
	}
	d.took("members", absent, "%s", present)
	quorum.quorum(members)
	d.took("quorum", quorum, "%s", quorumText(len(topology.Cluster(members).Voters())))
	d.report(topology.Cluster(members).Findings())
	clocks.clocks(allowedSkew(nodes), members)
	d.took("clocks", clocks, "%s within %s of each other", noun.Count(len(members), "member"), worstClock(members))
	versions := versionsOf(members)
	if len(versions) > 1 {
		d.warn("versions", "Finish upgrading all nodes.",
			"the members run different versions: %s", strings.Join(versions, ", "))
	} else {
		d.ok("versions", "all members run %s", strings.Join(versions, ""))
	}
	d.examineCounts(members)
	d.report(append(noun.Safeguards(members, time.Now()), noun.NotSetUp(members)...))
	d.examineContracts(c)
	d.examineTokens(c)
	d.examineSetback(nodes)
	d.examineShutOut(c)
	d.examinePartitions(partitions, exposureOf(d.Ctx(), c, nodes, members), members)
	d.examineGossip(members)
	d.examineNames(c, members)
}

func (d *doctor) report(lines []noun.Upkeep) {
	for _, line := range lines {
		if line.Next == "" {
			d.ok(line.Check, "%s", line.What)
		} else {
			d.warn(line.Check, line.Next, "%s", line.What)
		}
	}
}

// examineAnswers reports each node by what it says of itself.
func (d *doctor) examineAnswers(nodes []Asked) {
	var all diagnosis
	contradiction := all.compare(nodes)
	for _, wrong := range all.wrong {
		if contradiction {
			d.fail("replicas", wrong.next, "%s", wrong.what)
		} else {
			d.warn("replicas", wrong.next, "%s", wrong.what)
		}
	}
	for _, x := range nodes {
		if x.Value == nil {
			e, _ := command.AsFailure(x.err)
			d.fail("node", e.Next, "%s", describeSilence(x.Endpoint, e.Detail))
			continue
		}
		var f diagnosis
		f.readiness(x.Value)
		f.vitals(x.Value, time.Now())
		d.took("node", f, "%s is ready, %s", x.Value.ID, strings.Join(strengths(x), ", "))
	}
	d.examineHistory(nodes)
}

// examineHistory says how far back history will reach on the node where that is least.
func (d *doctor) examineHistory(nodes []Asked) {
	var least *apiv1.NodeStatus
	for _, x := range nodes {
		if v := x.Value; v != nil && v.History != nil && (least == nil || v.History.ReachDays < least.History.ReachDays) {
			least = v
		}
	}
	if least == nil {
		return
	}
	if what, next := noun.Reach(least.ID, least.History); next != "" {
		d.warn("history", next, "%s", what)
	} else {
		d.ok("history", "%s", what)
	}
}

// within bounds a part of the examination.
func (d *doctor) within(limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(d.Ctx(), limit)
}

// loadForDoctor is loadConfig whose error becomes a line.
func (d *doctor) loadForDoctor(file string) (config.Config, bool) {
	c, err := server.LoadConfig(d.Session, file)
	if err == nil {
		d.ok("config", "%s and the files that it refers to are valid (node %s)", file, c.Node.ID)
		return c, true
	}
	f, _ := command.AsFailure(err)
	d.fail("config", f.Next, "%s", strings.ReplaceAll(f.Detail, "\n", "; "))
	return c, false
}

// ForConsole is the doctor for a client that reaches one node only.
func ForConsole(ctx context.Context, c *client.Client) (checks []console.Check) {
	d := &doctor{Session: &command.Session{Context: &cli.Context{Context: ctx}}}
	nodes := AskAll(ctx, c, c.Endpoints())
	d.examineParts(c, nodes, membersOf(ctx, c, nodes))
	for _, x := range d.Checks {
		checks = append(checks, console.Check{
			Result: string(x.Result), Detail: x.title() + ": " + x.Detail, Next: x.Next,
		})
	}
	return checks
}
