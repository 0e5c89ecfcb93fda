package health

import (
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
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
			"  members     warns if a member is missing, has a slow disk, lacks processor time or loses large packets\n" +
			"  quorum      warns if one more failure would stop writes, or broken links weaken the quorum\n" +
			"  links       warns if a running node can't connect to another one, or can't look it up in DNS\n" +
			"  latency     shows the round trips between sites; warns near the limit of raft.heartbeat_timeout\n" +
			"  leader      recommends another site for the leader, if writes would be much faster\n" +
			"  sites       says what the loss of each site would mean; warns if other sites would be affected\n" +
			"  clocks      warns if clocks differ by more than a fifth of limits.max_clock_skew\n" +
			"  versions    warns if nodes run different versions\n" +
			"  counts      warns if a node's counts don't match its data\n" +
			"  limits      warns if the cluster, a pool or a group has reached 80 % of a limit on its size\n" +
			"  backups     warns if a node fails to write or copy a backup, if no node copies its backups, or if\n" +
			"              the newest backup is older than twice backup.every\n" +
			"  recovery    warns if the recovery file is outdated or missing\n" +
			"  keys        warns if `licet cluster revoke-node` was interrupted, or is not finished\n" +
			"  partitions  warns about isolated sites, and about pools and seats that would not keep working through\n" +
			"              a network partition; in JSON and in a pipe, the name of this check is cuts\n" +
			"  address     warns if nodes disagree about http.public_url, or it stands for several sites, or if\n" +
			"              a new address or certificate has stranded desktops or shipped programs\n" +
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
			"  space         fails below 64 MiB of free space; warns below 1 GiB or 10 %\n" +
			"  disk          fails if writing 4 KiB usually takes more than 250 ms; warns above 20 ms\n" +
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
			command.StringFlag("config", "`FILE` with the configuration of this machine's node"),
			command.RepeatedFlag("set",
				"override a setting: `KEY=VALUE`, such as log.level=debug; you can repeat the flag"),
		},
		Run: runDoctor,
	}.Command()
}

// doctor is one run of `licet doctor`. It checks this machine's node itself, and leaves the checks of the cluster to
// admin/health.
type doctor struct {
	*command.Session
	health.Report
	// noClusterYet is true if neither this machine's node nor any of its peers belongs to a cluster.
	noClusterYet bool
	// silentPeers maps each address in cluster.peers that didn't respond to the index of its failure in Findings.
	silentPeers map[string]int
	// ownAddress is set if this machine's node runs, but not at that address as seen from here. ownFailure is the index
	// of that failure in Findings.
	ownAddress string
	ownFailure int
}

func runDoctor(s *command.Session) error {
	if s.String("config") == "" && len(s.StringSlice("set")) > 0 {
		return s.Usagef("--set requires --config, whose settings it overrides")
	}
	if s.String("config") != "" {
		s.IgnoreLogin() // the saved login may be for another cluster than this node's
	}
	d := &doctor{Session: s, silentPeers: map[string]int{}}
	options, err := s.ClientOptions()
	if err != nil {
		return err
	}
	if s.String("config") != "" {
		// This also fills in the endpoints and the token from the node's configuration, unless --endpoints is set.
		if err := d.checkLocalNode(&options); err != nil {
			return err
		}
	}
	if d.noClusterYet {
		d.Warn("cluster", "Start all nodes. They form the cluster when they find each other.",
			"the nodes have not formed a cluster yet")
	} else {
		d.checkEndpoints(options)
	}
	failures := d.Count(health.Failed)
	err = s.PrintValue(map[string]any{"checks": d.Findings}, d.show)
	if err != nil || failures == 0 {
		return err
	}
	return &command.Failure{
		Exit: command.ExitInternal, Code: "unhealthy",
		Detail: fmt.Sprintf("%d of %d checks failed.", failures, len(d.Findings)),
		Next:   "Follow the next step under each failed check, starting with the first. Then run the command again.",
	}
}

func (d *doctor) show(p *command.Page) {
	if p.AtTerminal() {
		d.showProblemsLast(p)
		return
	}
	for _, finding := range d.Findings {
		name := finding.Check
		if p.Short { // the output is for a person, not for a script
			name = finding.Title()
		}
		p.Line("%-4s  %-13s %s", finding.Result, name, command.Sanitise(finding.Detail))
		if finding.Next != "" {
			p.SafeLine("      next: %s", finding.Next)
		}
	}
	p.Line("\n%s: %d ok, %s, %d failed", humanize.Plural(len(d.Findings), "check"),
		d.Count(health.Passed), humanize.Plural(d.Count(health.Warning), "warning"), d.Count(health.Failed))
}

// showProblemsLast lists the checks that have passed, then the warnings, and then the failures, which stay on the
// screen.
func (d *doctor) showProblemsLast(p *command.Page) {
	for _, finding := range d.Findings {
		if finding.Result == health.Passed {
			p.Labelled(fmt.Sprintf("ok    %-13s ", finding.Title()), string(finding.Result), finding.Detail)
		}
	}

	p.Gap()
	causes := d.ByCause()
	if len(causes) == 0 {
		p.Line("licet has found no problems.")
		return
	}
	p.Line("licet has found %s:", humanize.Plural(len(causes), "problem"))
	showCauses(p, causes)
}

// showCauses prints each problem on a terminal, with its effects and one next step.
func showCauses(p *command.Page, causes []health.Cause) {
	for _, cause := range causes {
		first := cause[0]
		p.Gap()
		p.Labelled(fmt.Sprintf("%-4s  ", first.Result), string(first.Result),
			humanize.JoinNonEmpty(": ", first.Title(), first.Detail))
		for _, effect := range cause[1:] {
			p.Labelled("      also: ", "", effect.Detail)
		}
		if first.Next != "" {
			p.Labelled("      next: ", "", first.Next)
		}
	}
}

// checkEndpoints checks the cluster at the endpoints, including the members that are not among them.
func (d *doctor) checkEndpoints(options client.Options) {
	c, err := client.New(options)
	if err != nil {
		d.Fail("cluster", "Specify the nodes' addresses with --endpoints.", "%v", err)
		return
	}
	defer c.Close()
	snapshot := takeSnapshot(d.Session, c, true) // of all members
	snapshot.DropIndirectNodes()                 // it is no failure if this machine can't reach a healthy member
	d.excuseFormerPeers(snapshot.Members)
	d.excuseOwnAddress(snapshot.Members)
	if diagnosis := snapshot.Diagnose(); diagnosis.State == health.Working {
		d.OK("cluster", "%s", diagnosis.Summary)
	} else {
		d.Fail("cluster", diagnosis.Next, "%s", diagnosis.Summary)
	}
	// If a vendor hosts the cluster, its customers get only brief statuses, which lack the data for the other checks.
	if !snapshot.DetailsWithheld() {
		d.CheckCluster(d.Ctx(), c, snapshot)
	}
}

// excuseFormerPeers turns the failure of a silent peer into a warning if the peer is no longer a member.
func (d *doctor) excuseFormerPeers(members []apiv1.Member) {
	if len(members) == 0 {
		return // the members are unknown
	}
	for address, i := range d.silentPeers {
		if !slices.ContainsFunc(members, func(m apiv1.Member) bool { return m.Address == address }) {
			d.Findings[i] = health.Finding{
				Result: health.Warning,
				Check:  "peers",
				Detail: address + " doesn't respond, and is not the address of any member",
				Next:   "Replace it in cluster.peers with a current address, which `licet cluster members` shows.",
			}
		}
	}
}

// excuseOwnAddress withdraws the failure of this node's advertised address if another member reaches the node there.
func (d *doctor) excuseOwnAddress(members []apiv1.Member) {
	i := slices.IndexFunc(members, func(m apiv1.Member) bool { return m.Address == d.ownAddress })
	reachesIt := func(m apiv1.Member) bool { return m.Links != nil && slices.Contains(m.Links.Reaches, members[i].ID) }
	if d.ownAddress != "" && i >= 0 && slices.ContainsFunc(members, reachesIt) {
		detail := "only other machines reach this node at " + d.ownAddress + ", which is normal behind NAT"
		d.Findings[d.ownFailure] = health.Finding{Result: health.Passed, Check: "ports", Detail: detail}
	}
}
