// Package dev starts a cluster on one machine, with all that it needs, to try licet out. It is not a stable API.
package dev

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	_ "embed" // the sample contract
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/template"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/dev/line"
	"github.com/licet/licet/cmd/licet/offline/certs"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/pace"
)

// devSites are the nodes of a development cluster, in the order of their ports.
var devSites = []string{"bordeaux", "lyon", "paris"}

// sampleContract is an unsigned contract for Themis, the example application.
//
//go:embed themis.yaml
var sampleContract []byte

const (
	// devReadyTimeout bounds the wait until all nodes of a development cluster serve.
	devReadyTimeout   = 30 * time.Second
	readyPollInterval = 100 * time.Millisecond
	// devStopTimeout is how long nodes may take to stop before they are killed.
	devStopTimeout = 15 * time.Second
)

// The three API ports begin at --base-port, and the other ports at these offsets from it.
const (
	nodePortOffset   = 100
	gossipPortOffset = 200
	maxBasePort      = 65535 - gossipPortOffset - 2 // the third node's gossip port must be valid
)

// localCluster is a cluster of three nodes on this machine: real processes with data
// directories, certificates, keys and ports of their own.
type localCluster struct {
	dir      string
	basePort int
	program  string // the path of this executable, which also runs the nodes
	out      io.Writer
	// configs has the nodes' configurations, in the order of devSites.
	configs []config.Config

	mu sync.Mutex // guards out
}

// Command is `licet dev`.
func Command() *cli.Command {
	return command.Verb{
		Name: "dev", Usage: "run a three-node cluster on this machine, to try licet",
		About: "The nodes bordeaux, lyon and paris run until you press Ctrl-C. Their data, certificates and keys\n" +
			"stay in the directory, as do your changes to their configurations.\n" +
			"To simulate failures, use --isolate, --heal and --kill-leader in another terminal. An isolated node\n" +
			"can't reach the other nodes, but programs can still reach it.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "dir", Usage: "`DIRECTORY` for the cluster's data", Value: "licet-dev"},
			&cli.IntFlag{
				Name:  "base-port",
				Usage: "first `PORT`: APIs use +0 to +2, nodes +100 to +102, gossip +200 to +202",
				Value: 7001,
			},
			&cli.StringFlag{
				Name: "isolate", Aliases: []string{"cut"},
				Usage: "isolate `SITE` of the running cluster, as a network partition would",
			},
			command.StringFlag("heal", "reconnect the isolated `SITE`"),
			command.BoolFlag("kill-leader", "kill the leader of the running cluster, as a crash would"),
		},
		Run: runDev,
	}.Command()
}

// runDev simulates a failure of the running cluster, or else runs a cluster until the command is interrupted.
func runDev(s *command.Session) (err error) {
	d := &localCluster{dir: s.String("dir"), basePort: s.Int("base-port"), out: s.Out}
	switch {
	case s.Bool("kill-leader"):
		return d.killLeader(s)
	case s.IsSet("isolate") || s.IsSet("heal"):
		return d.isolateOrHeal(s)
	case d.basePort < 1 || d.basePort > maxBasePort:
		return s.Usagef("--base-port: %d is not between 1 and %d", d.basePort, maxBasePort)
	}
	if d.program, err = os.Executable(); err != nil {
		return err
	}
	return d.run(s.Ctx())
}

// run prepares the directory if it is new, starts the nodes, says how to use them, and stops them when ctx ends.
func (d *localCluster) run(ctx context.Context) error {
	if err := d.prepareDirectory(ctx); err != nil {
		return err
	}
	if err := d.checkPorts(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer func() {
		cancel() // stops the nodes
		running.Wait()
	}()
	for _, site := range devSites {
		process, err := d.startNode(ctx, site)
		if err != nil {
			return err
		}
		running.Go(func() { d.reportExit(ctx, site, process) })
	}
	if err := d.waitReady(ctx); err != nil {
		return err
	}
	if err := d.signSampleContract(ctx); err != nil {
		return err
	}
	if err := d.printInstructions(ctx); err != nil {
		return err
	}
	<-ctx.Done()
	d.printf("\nStopping the three nodes; their data stays in %s.\n", d.dir)
	return nil
}

func (d *localCluster) printf(format string, args ...any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	fmt.Fprintf(d.out, format, args...)
}

func (d *localCluster) path(name string) string { return filepath.Join(d.dir, name) }

func (d *localCluster) address(offset int) config.HostPort {
	return config.HostPort(fmt.Sprintf("127.0.0.1:%d", d.basePort+offset))
}

func (d *localCluster) prepareDirectory(ctx context.Context) error {
	dir, err := filepath.Abs(d.dir)
	if err != nil {
		return err
	}
	// The token file shows that an earlier run has prepared the directory.
	if exists(filepath.Join(dir, "token")) {
		d.printf("Resuming the cluster in %s (remove the directory to start over).\n", d.dir)
		return d.writeConfigs(ctx, dir)
	}
	if err := d.createDirectory(ctx, dir); err != nil {
		return err
	}
	return d.writeConfigs(ctx, dir)
}

// createDirectory fills an empty or missing directory. It empties it again after a failure or Ctrl-C, so that the next
// start works. The directory itself stays, because it may be the working directory or a mount point.
func (d *localCluster) createDirectory(ctx context.Context, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if len(entries) > 0 {
		return command.AsUsageError(fmt.Errorf(
			"%s already exists and contains other files; choose another directory with --dir", d.dir))
	}
	if err = d.createSharedFiles(ctx, dir); err != nil {
		entries, _ = os.ReadDir(dir) // if that fails too, the next start asks for another directory
		for _, entry := range entries {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}

// createSharedFiles creates the certificates, keys and tokens, with the commands that an operator and a vendor
// would use.
func (d *localCluster) createSharedFiles(ctx context.Context, dir string) error {
	path := func(name string) string { return filepath.Join(dir, name) }
	sites := strings.Join(devSites, ",")
	if err := runTool(ctx, "tls", "init", "--dir", dir, "--nodes", sites, "--hosts", "127.0.0.1,localhost"); err != nil {
		return err
	}
	if err := runTool(ctx, "vendor", "keygen", "--dir", dir); err != nil {
		return err
	}

	saveToken := func(name string) error {
		token := make([]byte, 16)
		rand.Read(token)
		return command.Save(ctx, path(name), fmt.Appendf(nil, "%x\n", token), command.SecretMode)
	}
	return errors.Join(saveToken("token"), saveToken("metrics.token"))
}

// signSampleContract binds the sample contract to the running cluster and signs it, unless an earlier run has.
func (d *localCluster) signSampleContract(ctx context.Context) error {
	source := d.path("themis.yaml")
	if exists(source) || exists(d.path("themis.contract")) {
		return nil
	}

	c, err := d.clientOf(0)
	if err != nil {
		return err
	}
	defer c.Close()
	keys, err := c.Keys(ctx)
	if err != nil || len(keys.Value.SigningKeys) == 0 {
		return cmp.Or(err, errors.New("the cluster has no signing key"))
	}

	bound := fmt.Appendf(nil, "%scluster_key: %s\n", sampleContract, command.PEMBody(keys.Value.SigningKeys[0].Pem))
	if err := command.Save(ctx, source, bound, command.PublicMode); err != nil {
		return err
	}
	return runTool(ctx, "vendor", "sign", source, "--key", d.path("vendor.key"), "--out", d.path("themis.contract"))
}

// runTool runs one of licet's commands for certificates or contracts. Its output appears only in an error.
func runTool(ctx context.Context, args ...string) error {
	var output bytes.Buffer
	tools := command.Program{Commands: []func() *cli.Command{certs.TLS, signing.Vendor}}
	streams := command.Streams{In: strings.NewReader(""), Out: &output, Err: &output}
	if code := tools.Run(ctx, append([]string{"licet"}, args...), streams); code != command.ExitOK {
		return fmt.Errorf("running `licet %s`: %s", strings.Join(args, " "), output.String())
	}
	return nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// checkPorts reports all ports that are in use, before any node starts.
func (d *localCluster) checkPorts(ctx context.Context) error {
	var errs []error
	for i, site := range devSites {
		c := d.configs[i]
		for _, address := range []config.HostPort{c.HTTP.Listen, c.Node.Listen, c.Gossip.Listen} {
			l, err := new(net.ListenConfig).Listen(ctx, "tcp", address.String())
			if err != nil {
				errs = append(errs, fmt.Errorf("%s needs %s: %w", site, address, err))
				continue
			}
			errs = append(errs, l.Close())
		}
	}
	if err := errors.Join(errs...); err != nil {
		return command.AsUsageError(fmt.Errorf(
			"%w\nStop the programs that use these ports, or choose other ports with --base-port", err))
	}
	return nil
}

func (d *localCluster) startNode(ctx context.Context, site string) (*exec.Cmd, error) {
	// An earlier run may have left the site isolated (--isolate), so reconnect it.
	if err := d.setLinkState(ctx, site, line.Up); err != nil {
		return nil, err
	}
	logs, err := os.OpenFile(d.path(site+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = logs.Close() }() // the node has a descriptor of its own
	//nolint:gosec // G204: the program is this one itself.
	cmd := exec.CommandContext(ctx, d.program, "server", "--config", d.path(site+".yaml"))
	cmd.Stdout, cmd.Stderr = logs, logs
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = devStopTimeout
	cmd.SysProcAttr = nodeProcessAttributes()
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	// The file only serves to kill the node, so an error is ignored.
	_ = command.Save(ctx, d.path(site+".pid"), fmt.Appendln(nil, cmd.Process.Pid), command.PublicMode)
	return cmd, nil
}

// reportExit waits for a node's process, and tells the user if it exits unexpectedly.
func (d *localCluster) reportExit(ctx context.Context, site string, c *exec.Cmd) {
	err := c.Wait()
	_ = os.Remove(d.path(site + ".pid")) // the file is only a convenience
	if ctx.Err() != nil {
		return
	}
	err = cmp.Or(err, errors.New("it stopped by itself"))
	d.printf("\n%s (process %d) has exited: %v; the last lines of its log:\n%s"+
		"The other nodes keep running. Restart this one with:\n  %s server --config %s\n",
		site, c.Process.Pid, err, lastLines(d.path(site+".log"), 3), d.programPath(), d.path(site+".yaml"))
}

func lastLines(file string, lines int) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }() // it was only read
	var last []string
	for s := bufio.NewScanner(f); s.Scan(); {
		last = append(last, "  "+s.Text()+"\n")
		if len(last) > lines {
			last = last[1:]
		}
	}
	return strings.Join(last, "")
}

func (d *localCluster) waitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, devReadyTimeout)
	defer cancel()
	for i, site := range devSites {
		for err := d.checkReady(ctx, i); err != nil; err = d.checkReady(ctx, i) {
			if !pace.Sleep(ctx, readyPollInterval) {
				return fmt.Errorf("%s is not ready after %s (%w); see %s:\n%s", site, devReadyTimeout, err,
					d.path(site+".log"), lastLines(d.path(site+".log"), 5))
			}
		}
	}
	return nil
}

// checkReady returns an error if node i is not ready, or doesn't know yet that the other nodes are healthy. Without the
// second check, the user's first `licet status` could show unhealthy nodes.
func (d *localCluster) checkReady(ctx context.Context, i int) error {
	c, err := d.clientOf(i)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Ready(ctx); err != nil {
		return err
	}
	answer, err := c.Members(ctx)
	if err != nil {
		return err
	}
	unhealthy := func(m apiv1.Member) bool { return !m.Healthy && slices.Contains(devSites, m.ID) }
	if slices.ContainsFunc(answer.Value.Members, unhealthy) {
		return errors.New("not all nodes are healthy")
	}
	return nil
}

// clientOf returns an operator's client for node i.
func (d *localCluster) clientOf(i int) (*client.Client, error) {
	node := d.configs[i]
	return client.New(client.Options{
		Endpoints: []string{node.HTTP.Advertise}, Token: text.Word(readOrEmpty(node.Auth.OperatorTokenFile)),
		CA: trustedCertificates(node), Certificate: readOrEmpty(node.TLS.Cert), Key: readOrEmpty(node.TLS.Key),
	})
}

func readOrEmpty(file string) []byte {
	content, _ := os.ReadFile(file) // the node itself reports unreadable files
	return content
}

// trustedCertificates returns the certificates with which a client can verify a node.
func trustedCertificates(node config.Config) []byte {
	return slices.Concat(readOrEmpty(node.TLS.CA), readOrEmpty(node.HTTP.Cert))
}

// writeConfigs writes a configuration for each node that has none. Existing files keep the user's changes, and are
// adjusted to the current directory and ports.
func (d *localCluster) writeConfigs(ctx context.Context, dir string) error {
	for i, site := range devSites {
		effective, err := d.writeConfig(ctx, filepath.Join(dir, site+".yaml"), d.defaultNodeConfig(dir, i))
		if err != nil {
			return command.AsUsageError(
				fmt.Errorf("%w\nCorrect %s, or remove it to get a new one", err, d.path(site+".yaml")))
		}
		d.configs = append(d.configs, effective)
	}
	return nil
}

// defaultNodeConfig returns the initial configuration of the node at devSites[i].
func (d *localCluster) defaultNodeConfig(dir string, i int) config.Config {
	site := devSites[i]
	c := config.Defaults()
	c.Node = config.Node{
		Voter:     true,
		ID:        site,
		Site:      site,
		DataDir:   filepath.Join(dir, site),
		Listen:    d.address(nodePortOffset + i),
		Advertise: d.address(nodePortOffset + i),
	}
	c.HTTP.Listen = d.address(i)
	c.HTTP.Advertise = "http://" + d.address(i).String()
	c.Gossip = config.Gossip{
		Listen:    d.address(gossipPortOffset + i),
		Advertise: d.address(gossipPortOffset + i),
		KeyFile:   filepath.Join(dir, "gossip.key"),
	}
	c.TLS = config.TLS{
		CA:   filepath.Join(dir, "ca.pem"),
		Cert: filepath.Join(dir, site+".pem"),
		Key:  filepath.Join(dir, site+"-key.pem"),
	}
	c.Cluster = config.Cluster{Expect: len(devSites), VendorKeys: []string{filepath.Join(dir, "vendor.pub")}}
	for peer := range devSites {
		c.Cluster.Peers = append(c.Cluster.Peers, d.address(nodePortOffset+peer))
		c.Cluster.GossipSeeds = append(c.Cluster.GossipSeeds, d.address(gossipPortOffset+peer))
	}
	c.Auth.OperatorTokenFile = filepath.Join(dir, "token")
	// A directory from an earlier version has no metrics token.
	if file := filepath.Join(dir, "metrics.token"); exists(file) {
		c.Auth.MetricsTokenFile = file
	}
	return c
}

// writeConfig creates one node's file from defaults, or adjusts the existing file. It returns the resulting
// configuration.
func (d *localCluster) writeConfig(ctx context.Context, file string, defaults config.Config) (config.Config, error) {
	saved, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return defaults, command.Save(ctx, file, []byte(defaults.YAML()), command.SecretMode)
	}
	if err != nil {
		return defaults, err
	}
	old, err := config.Load(file, nil, nil)
	if err != nil {
		return defaults, err
	}
	moved := d.relocationReplacer(old, filepath.Dir(file)).Replace(string(saved))
	if moved == string(saved) {
		return old, nil
	}
	if err := command.Save(ctx, file, []byte(moved), command.SecretMode); err != nil {
		return defaults, err
	}
	return config.Load(file, nil, nil)
}

// relocationReplacer replaces the directory and the ports in the text of an old configuration with the current ones.
func (d *localCluster) relocationReplacer(old config.Config, dir string) *strings.Replacer {
	var pairs []string
	// The CA file and the data show the old directory, unless the user has moved one of them elsewhere.
	if oldDir := filepath.Dir(old.TLS.CA); oldDir == filepath.Dir(old.Node.DataDir) {
		pairs = append(pairs, oldDir+"/", dir+"/")
	}
	// All ports are at fixed distances from the base port, so the first peer's port reveals the old base port.
	if peers := old.Cluster.Peers; len(peers) > 0 {
		portShift := peers[0].Port() - d.address(nodePortOffset).Port()
		for i := range devSites {
			for _, offset := range []int{i, nodePortOffset + i, gossipPortOffset + i} {
				pairs = append(pairs, d.address(offset+portShift).String(), d.address(offset).String())
			}
		}
	}
	return strings.NewReplacer(pairs...)
}

//go:embed dev.txt
var instructionsTemplate string

// printInstructions writes a connection file for `licet login`, and says how to use the cluster.
func (d *localCluster) printInstructions(ctx context.Context) error {
	token, err := os.ReadFile(d.path("token"))
	if err != nil {
		return err
	}
	type node struct{ ID, URL, Log string }
	var nodes []node
	var urls []string
	console := ""
	for i, site := range devSites {
		url := d.configs[i].HTTP.Advertise
		nodes = append(nodes, node{site, url, d.path(site + ".log")})
		urls = append(urls, url)
		if console == "" && d.configs[i].HTTP.Console {
			console = url
		}
	}
	// The user may have turned on TLS, with the cluster's CA or a certificate of their own.
	var ca []byte
	if first := d.configs[0]; strings.HasPrefix(first.HTTP.Advertise, "https://") {
		ca = trustedCertificates(first)
	}
	file := connection.New(urls, nil, ca, strings.TrimSpace(string(token)))
	if err := command.Save(ctx, d.path("admin.licet"), file.Text(), command.SecretMode); err != nil {
		return err
	}
	text, err := template.New("dev").Parse(instructionsTemplate)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return text.Execute(d.out, map[string]any{
		"Console": console, "Nodes": nodes, "Token": file.Token, "Dir": d.dir, "Licet": d.programPath(),
		"Endpoints": strings.Join(file.Endpoints, ","),
	})
}

// programPath returns the path of this program for printed commands. It is relative if the program is below the
// working directory.
func (d *localCluster) programPath() string {
	wd, err := os.Getwd()
	if err != nil {
		return d.program
	}
	relative, err := filepath.Rel(wd, d.program)
	if err != nil || strings.HasPrefix(relative, "..") {
		return d.program
	}
	return "./" + relative
}

// setLinkState isolates or reconnects a site, by writing the control file that its node watches.
func (d *localCluster) setLinkState(ctx context.Context, site, state string) error {
	return command.Save(ctx, line.File(d.path(site)), []byte(state+"\n"), command.PublicMode)
}

func (d *localCluster) isolateOrHeal(s *command.Session) error {
	flag := "heal"
	state := line.Up
	message := "Site SITE is connected to the other sites."
	if s.IsSet("isolate") {
		flag = "isolate"
		state = line.Cut
		message = "Site SITE is isolated. Run `licet dev --heal SITE` to reconnect it."
	}
	site := strings.ToLower(s.String(flag))
	switch {
	case s.IsSet("isolate") && s.IsSet("heal"):
		return s.Usagef("--isolate and --heal can't be combined")
	case !slices.Contains(devSites, site):
		return s.Usagef("--%s: %.40q is not one of %s", flag, s.String(flag), strings.Join(devSites, ", "))
	case !exists(line.File(d.path(site))):
		return d.errNoCluster()
	}
	if err := d.setLinkState(s.Ctx(), site, state); err != nil {
		return err
	}
	return s.PrintValue(map[string]string{"site": site, "line": state}, func(p *command.Page) {
		p.Line("%s", strings.ReplaceAll(message, "SITE", site))
	})
}

func (d *localCluster) errNoCluster() error {
	return command.Usagef("Start `licet dev` first, or specify its directory with --dir.",
		"dev: no cluster is running in %s", d.dir)
}

func (d *localCluster) killLeader(s *command.Session) error {
	if s.IsSet("isolate") || s.IsSet("heal") {
		return s.Usagef("--kill-leader can't be combined with --isolate or --heal")
	}
	if !slices.ContainsFunc(devSites, func(site string) bool { return exists(d.path(site + ".pid")) }) {
		return d.errNoCluster()
	}
	leader, err := d.leader(s.Ctx())
	if err != nil {
		return err
	}
	pid, err := strconv.Atoi(text.Word(readOrEmpty(d.path(leader + ".pid"))))
	if err != nil || pid <= 0 {
		return command.Usagef("Stop that node in the terminal where you started it.",
			"dev: the leader is %s, which `licet dev` didn't start", leader)
	}
	process, err := os.FindProcess(pid)
	if err == nil {
		err = process.Kill()
	}
	if err != nil {
		return fmt.Errorf("%s (process %d) can't be killed: %w", leader, pid, err)
	}
	return s.PrintValue(map[string]string{"site": leader}, func(p *command.Page) {
		p.Line("Killed the leader, %s.", leader)
	})
}

// leader asks the running cluster for its leader. It ignores the user's login, which may be for another cluster.
func (d *localCluster) leader(ctx context.Context) (string, error) {
	file, err := connection.Read(d.path("admin.licet"))
	if err != nil {
		return "", err
	}
	c, err := client.New(client.Options{Endpoints: file.Endpoints, Token: file.Token, CA: file.CACertificates()})
	if err != nil {
		return "", err
	}
	defer c.Close()
	// A read waits for an election to end, and only a node that is in touch with the leader answers it.
	read, err := c.Keys(ctx)
	if err != nil {
		return "", err
	}
	node, err := c.At(read.Endpoint)
	if err != nil {
		return "", err
	}
	status, err := node.Status(ctx)
	if err != nil {
		return "", err
	}
	return status.Value.Leader, nil
}
