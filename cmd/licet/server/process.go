// Package server runs a node: it reads the configuration, and wires the cluster, the API and the console together.
// It is not a stable API.
//
// process.go starts and stops the parts, config.go turns settings into options, and reload.go applies changes to a
// running node. node.go and node_status.go adapt the cluster's types to the API's. log.go buffers the log.
package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/dev/line"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// Process starts and stops the parts of one node: the cluster member, the API, the console, backups and audit
// exports. Its fields come from the calling command.
type Process struct {
	// Hangups asks for a reload, for which ReadConfig reads the configuration again.
	Hangups    <-chan os.Signal
	ReadConfig func() (config.Config, error)
	Logs       io.Writer
	Version    string
	// Clock and FirstBackupDelay are for tests that move the clock. If they are zero, the node has the
	// system's clock and writes no scheduled backup in its first minute.
	Clock            cluster.Clock
	FirstBackupDelay time.Duration
}

// wallClock returns the wall clock for certificates, or nil for the system's.
func (p Process) wallClock() func() time.Time {
	if p.Clock == nil {
		return nil
	}
	return func() time.Time {
		wall, _ := p.Clock.Now()
		return wall
	}
}

// Run runs a node until ctx ends, the node leaves its cluster, or it fails.
func (p Process) Run(ctx context.Context, c config.Config) error {
	_ = os.Remove(lastFailureFile(c)) // usually there is no failure of an earlier run
	err := p.run(ctx, c)
	if err != nil {
		recordFailure(c, err)
	}
	return err
}

// run starts the parts of the node, each after those that it needs, and then serves the API until the node stops.
func (p Process) run(ctx context.Context, c config.Config) error {
	log, loggers := p.newLog(c)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	tuneRuntime(ctx, log)
	tokens, err := readTokens(c.Auth)
	if err != nil {
		return err
	}
	// The issuer verifies OpenID Connect sign-ins. Its key comes from the node, which starts before any request.
	var node *cluster.Node
	loginKey := func() ([]byte, error) { return node.TokenSecret("login tokens", "v1") }
	issuer, err := newIssuer(c.OIDC, loginKey, log.Named("oidc"))
	if err != nil {
		return err
	}
	meter := metrics.New()
	if err := meter.InstallGlobalSink(); err != nil {
		return err
	}
	tracer, stopTracing, err := startTracing(ctx, c, p.Version, log.Named("tracing"))
	if err != nil {
		return err
	}
	// Tracing stops last, so that it covers the shutdown.
	defer stopTracing()
	awaitCertificates(ctx, c, p.wallClock(), log)
	if ctx.Err() != nil {
		return nil // the node was stopped while it waited
	}

	// Open the ports, and start the cluster member.
	listener, httpTLS, certificates, err := p.openAPI(ctx, c, meter, log)
	if err != nil {
		return err
	}
	allCertificates := []reloadable{{"certificate of the node", certificates}, {"certificate of the API", httpTLS}}
	backups := newBackupScheduler(c, log.Named("backup"))
	secrets := &secretFiles{config: c, certificates: certificates, log: log}
	reloader := &configReloader{readConfig: p.ReadConfig, loggers: loggers, copier: backups.copier, log: log}
	reloader.current.Store(&c)
	node, err = p.startNode(ctx, reloader.current.Load, certificates, log, func(o *cluster.Options) {
		o.Metrics = meter
		o.Tracer = tracer
		o.Safeguards = backups.safeguards
		o.SecretFiles = secrets
		o.CertificateEnds = func() time.Time { return earliestExpiry(allCertificates) }
	})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	auditExports, stopAuditExports, err := startAuditExports(ctx, c, node.View, log.Named("audit"))
	if err != nil {
		return errors.Join(err, listener.Close(), node.Stop(ctx))
	}
	// The exports stop after the node, so that they include its last audit entries.
	defer stopAuditExports()

	// Build the API on top of the member.
	stranded := &strandedWatch{config: c, log: log}
	given := reloadable{"record of the addresses given to clients", stranded}
	given.reloadAndLog(log)
	apiNode := Node{
		Node: node, OnLeave: cancel, APICertificateNotAfter: httpTLS.NotAfter,
		AuditCopiers: auditExports, backups: backups, stranded: stranded, logs: p.Logs,
	}
	handler, err := api.New(apiOptions(c, apiNode, tokens, issuer, meter, tracer, log))
	if err != nil {
		return errors.Join(err, listener.Close(), node.Stop(ctx))
	}
	secrets.attachHandler(handler)
	meter.RegisterNode(apiNode.Sampler(handler))

	// Start the background work. Tokens and certificates reload when their files change, the configuration on SIGHUP.
	go tuneGarbageCollector(ctx)
	go handler.FollowCustomers(ctx)
	go warnOfUnknownVendorKeys(ctx, apiNode, c.Cluster.VendorKeys, log)
	stopBackups := backups.start(ctx, node, cmp.Or(p.FirstBackupDelay, firstBackupDelay))
	defer stopBackups()
	reloader.node, reloader.handler = node, handler
	watched := append([]reloadable{{"tokens", secrets}, given}, allCertificates...)
	stopReloads := p.startReloading(log, watchedFiles(c), watched, reloadable{"configuration", reloader})
	go watchExpiry(ctx, log, allCertificates...)
	defer stopReloads()
	p.logStart(log, c)
	server := api.NewServer(withConsole(ctx, c, handler, node, issuer, log.Named("console")),
		api.DefaultTimeouts(c.Limits.RequestTimeout), log.Named("http"))
	return serveUntilStopped(ctx, node, listener, handler, server, log)
}

// tuneRuntime adapts Go's memory and timers to a node.
func tuneRuntime(ctx context.Context, log hclog.Logger) {
	limitMemory(ctx, log)
	relaxTimers()
}

func (p Process) logStart(log hclog.Logger, c config.Config) {
	log.Info("started", "version", p.Version, "http", c.HTTP.Advertise, "address", c.Node.Advertise)
	if !metrics.HasRaft {
		log.Warn("this build has no metrics of Raft and gossip: build licet with make, or with -tags hashicorpmetrics")
	}
}

// serveUntilStopped serves HTTP until ctx ends or the node fails. It then shuts down gracefully: it rejects new
// requests while the port is still open, transfers leadership, and finishes the requests in progress.
func serveUntilStopped(
	ctx context.Context, node *cluster.Node,
	listener net.Listener, handler *api.Handler, server *http.Server, log hclog.Logger,
) error {
	failed := make(chan error, 1)
	go func() { failed <- acceptConnections(server, listener) }()
	var err error
	select {
	case err = <-failed:
		err = fmt.Errorf("the API failed: %w", err)
	case err = <-node.Failed():
	case <-ctx.Done():
		log.Info("stopping")
	}
	handler.Drain()
	node.HandOver(context.WithoutCancel(ctx))
	// ctx may be cancelled by now, but the requests in progress need time to finish.
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if drainErr := server.Shutdown(drain); drainErr != nil {
		log.Warn("requests in progress were aborted", "reason", drainErr)
		err = errors.Join(err, server.Close())
	}
	err = errors.Join(err, node.Stop(context.WithoutCancel(ctx)))
	log.Info("stopped")
	return err
}

// acceptConnections serves a listener until it is closed, and then closes the connections that have not sent a request
// yet. http.Server.Shutdown would wait five seconds for such connections, without serving them.
func acceptConnections(server *http.Server, listener net.Listener) error {
	var mu sync.Mutex
	unused := map[net.Conn]bool{}
	server.ConnState = func(c net.Conn, state http.ConnState) {
		mu.Lock()
		defer mu.Unlock()
		if state == http.StateNew {
			unused[c] = true
		} else {
			delete(unused, c)
		}
	}
	err := server.Serve(listener)
	mu.Lock()
	defer mu.Unlock()
	for c := range unused {
		_ = c.Close() // its client may have closed it already
	}
	return err
}

// startNode opens the node port and starts the cluster member. current returns the configuration as of the last
// reload, and customise sets the options that don't come from it.
func (p Process) startNode(
	ctx context.Context, current func() *config.Config, certificates *transport.Certificates,
	log hclog.Logger, customise func(*cluster.Options),
) (*cluster.Node, error) {
	c := *current()
	options, err := nodeOptions(c, log)
	if err != nil {
		return nil, err
	}
	sender, err := newNotificationSender(c, p.Version)
	if err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", c.Node.Listen.String())
	if err != nil {
		return nil, fmt.Errorf("node.listen: open node port: %w", err)
	}
	// `licet dev` passes the traffic between nodes through a link, so that it can simulate a network partition.
	link := line.Watch(ctx, c.Node.DataDir, func(state string) {
		event := "simulated network partition ended"
		if state == line.Cut {
			event = "simulated network partition started; this node is isolated"
		}
		log.Warn(event, "file", line.File(c.Node.DataDir))
	})
	if link != nil {
		listener = link.Listener(listener)
		options.Dial = link.Dial
	}
	// The port must exist before the node, so the join handler gets the node through this pointer later.
	var started atomic.Pointer[cluster.Node]
	port := transport.NewPort(listener, transport.Options{
		Certificates: certificates,
		OnRejected:   cluster.NewRefusals(log.Named("port")).LogIncoming,
		Welcome:      newJoinHandler(current, &started),
	})
	options.Port = port
	options.Certificates = certificates
	options.Clock = p.Clock
	options.Version = p.Version
	options.DeliverNotification = sender.Deliver
	customise(&options)
	node, err := cluster.Start(options)
	started.Store(node)
	return node, err
}

func (p Process) openAPI(
	ctx context.Context, c config.Config, meter *metrics.Metrics, log hclog.Logger,
) (net.Listener, *apiTLS, *transport.Certificates, error) {
	certificates, err := LoadCertificates(c, p.wallClock())
	if err != nil {
		return nil, nil, nil, err
	}
	var nodeCerts *transport.Certificates
	if c.APIEncrypted() {
		nodeCerts = certificates
	}
	limits := api.Connections{
		MaxTotal:      c.Limits.Connections,
		MaxPerAddress: c.Limits.ConnectionsEach,
		Meter:         meter,
		Log:           log.Named("http"),
	}
	listener, httpTLS, err := listenHTTP(ctx, c.HTTP, nodeCerts, limits, log)
	return listener, httpTLS, certificates, err
}

func earliestExpiry(certificates []reloadable) (first time.Time) {
	for _, r := range certificates {
		first = earlierExpiry(first, r.source.NotAfter())
	}
	return first
}

func apiOptions(
	c config.Config, node Node, tokens []api.Token, issuer *oidc.Issuer,
	meter *metrics.Metrics, tracer trace.Tracer, log hclog.Logger,
) api.Options {
	o := api.Options{
		Node:              node,
		Tokens:            tokens,
		VerifyCertificate: certificatePrincipal,
		Meter:             meter,
		Tracer:            tracer,
		PublicURL:         c.HTTP.PublicURL,
		CACertificate:     func(address string) []byte { return ClientCA(c, address) },
		LoginProvider: apiv1.LoginProvider{
			Issuer:   c.OIDC.Issuer,
			ClientID: cmp.Or(c.OIDC.LoginClientID, c.OIDC.Audience),
		},
		Log:               log.Named("api"),
		MaxBody:           int64(c.Limits.BodyBytes),
		RequestTimeout:    c.Limits.RequestTimeout,
		Rates:             ratesOf(c.Limits),
		MaxWaits:          c.Limits.Waits,
		MaxWaitsPerCaller: c.Limits.WaitsEach,
		Profiling:         c.HTTP.Profiling,
		TrustedProxies:    c.HTTP.TrustedProxies,
	}
	if issuer != nil {
		o.VerifyOIDCToken = issuer.Principal
		o.SignIns = issuer
		o.LoginProvider.Relays = issuer.Relays()
	}
	return o
}

// LastFailure says why a node last stopped. It stays in the data directory until the node runs again, so that
// `licet doctor` can name the cause without access to the log.
type LastFailure struct {
	At     time.Time `json:"at"`
	Reason string    `json:"reason"`
}

func lastFailureFile(c config.Config) string {
	return filepath.Join(c.Node.DataDir, "last-failure.json")
}

// ReadLastFailure returns nil if the node didn't fail, or couldn't record it.
func ReadLastFailure(c config.Config) *LastFailure {
	text, err := os.ReadFile(lastFailureFile(c))
	var last LastFailure
	if err != nil || json.Unmarshal(text, &last) != nil {
		return nil
	}
	return &last
}

// recordFailure leaves alone a directory that doesn't have this node's data.
func recordFailure(c config.Config, reason error) {
	identity, err := cluster.DirectoryOf(c.Node.DataDir)
	if err != nil || identity.Node != c.Node.ID || identity.Cluster == "" {
		return
	}
	text, _ := json.Marshal(LastFailure{time.Now().UTC(), reason.Error()}) // a time and a text can be encoded
	_ = atomicfile.WriteDurably(lastFailureFile(c), text)                  // the disk may be why the node has stopped
}

// joinTokenTTL is how long a machine has to start its node after `licet join`.
const joinTokenTTL = 24 * time.Hour

// Welcome is a node's response to `licet join`. It has the settings and secrets that the new node needs.
type Welcome struct {
	Cluster string `json:"cluster"`
	config.Shared
	// Peers are the members' node addresses.
	Peers     []string `json:"peers"`
	JoinToken string   `json:"join_token"`
}

// newJoinHandler returns the handler for machines that present an invitation at the node port. started is nil until
// this node runs.
func newJoinHandler(current func() *config.Config, started *atomic.Pointer[cluster.Node]) transport.Welcome {
	var mu sync.Mutex
	return func(ctx context.Context, invitation, name string) (json.RawMessage, error) {
		node := started.Load()
		switch {
		case !command.IsNodeID(name):
			return nil, fmt.Errorf("%.80q is not a valid node id", name)
		case node == nil:
			return nil, errors.New("it is starting")
		}
		mu.Lock()
		defer mu.Unlock()
		var w Welcome
		c := *current()
		fill := func() error { return w.fill(ctx, c, node, name) }
		if err := InvitationDirOf(c).redeem(invitation, name, fill); err != nil {
			return nil, err
		}
		return json.Marshal(w)
	}
}

// fill builds the response for a new node with the given name, and records that in the audit trail.
func (w *Welcome) fill(ctx context.Context, c config.Config, node *cluster.Node, name string) error {
	if err := awaitReady(ctx, node); err != nil {
		return err
	}
	w.Cluster = node.View().ClusterID()
	members, err := node.Members(ctx)
	if err != nil {
		return err
	}
	for _, m := range members {
		if m.ID == name && m.LastIndex > 0 {
			return fmt.Errorf("the cluster has a running member %s at %s; choose another name with --name",
				name, m.Address)
		}
		if m.ID != name {
			w.Peers = append(w.Peers, m.Address)
		}
	}
	if w.JoinToken, _, err = node.SignJoinToken(name, joinTokenTTL); err != nil {
		return err
	}
	if w.Shared, err = c.Shared(); err != nil {
		return err
	}
	return auditJoin(ctx, node, name)
}

// awaitReady waits for a leader election to finish. It uses at most half of the handshake's timeout, which leaves
// time to respond.
func awaitReady(ctx context.Context, node *cluster.Node) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		if err := node.CanServe(); err == nil || !pace.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
}

// auditJoin records that a machine fetches the cluster's secrets. They must not be sent without this audit entry
// (rule R2).
func auditJoin(ctx context.Context, node *cluster.Node, name string) error {
	cmd, err := fsm.NewCommand("invitation", rand.Text(), &fsmpb.Body{
		Kind: &fsmpb.Body_NoteAccess{NoteAccess: &fsmpb.NoteAccess{What: trail.AccessJoin, Of: name}},
	})
	if err != nil {
		return err
	}
	outcome, err := node.Propose(ctx, cmd)
	if err == nil && outcome.Refusal != nil {
		return errors.New(refusals.Detail(outcome.Refusal))
	}
	return err
}

const (
	// These are the names of the callers who use the operator token and the metrics token.
	operatorActor = "operator"
	metricsActor  = "metrics"
	// MinTokenBytes is the length of the shortest token that is accepted.
	MinTokenBytes = 16
	// drainTimeout limits how long a shutdown waits for requests in progress.
	drainTimeout = 5 * time.Second
)

// Command is `licet server`.
func Command() *cli.Command {
	return command.Verb{
		Name: "server", Usage: "run a node",
		About: "The node runs until it receives SIGINT or SIGTERM. On SIGHUP it reloads its certificates and\n" +
			"configuration, and logs any changes that need a restart. The log goes to standard error.\n" +
			"Exit codes:\n" +
			"  0  the node was stopped, or left its cluster (8 if LICET_SUPERVISED is 1)\n" +
			"  1  the node failed\n" +
			"  2  the configuration is invalid\n" +
			"  8  the node is not a member of its cluster. Do not start it again with this data",
		Flags: []cli.Flag{
			&cli.StringFlag{
				Name:     "config",
				Usage:    "`FILE` with the node's configuration (see `licet cluster config example`)",
				Required: true,
			},
			command.RepeatedFlag("set",
				"override a setting: `KEY=VALUE`, such as log.level=debug; you can repeat the flag"),
			command.BoolFlag("stay-down", "if a restart would not help, wait for a signal instead of exiting; "+
				"for Docker, which ignores exit codes"),
		},
		Run: runServer,
	}.Command()
}

// runServer catches the signals that must not end a node. A SIGHUP during the start waits until the node can reload.
func runServer(s *command.Session) error {
	hangups, brokenPipes := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	signal.Notify(brokenPipes, syscall.SIGPIPE) // child processes would inherit an ignored signal
	defer signal.Stop(brokenPipes)
	return runWithLog(s, hangups)
}

// runWithLog prints its own error, through the log's buffer, so that a blocked log can't keep the process from exiting.
func runWithLog(s *command.Session, hangups <-chan os.Signal) error {
	logs := newLogBuffer(s.Err)
	defer logs.flush(logFlushTimeout) // also after a panic
	s.Err = logs

	code := command.ExitOK
	if err := loadConfigAndRun(s, hangups); err != nil {
		var message strings.Builder
		code = s.PrintError(err, &message)
		fmt.Fprint(logs, logs.withPriority(hclog.Error, message.String()))
	}

	// Unless a restart may fix the failure, the process waits to be stopped.
	if s.Bool("stay-down") && s.Ctx().Err() == nil && code != command.ExitInternal {
		s.Note("the node stays down (exit code %d); fix the cause, then restart it", code)
		<-s.Ctx().Done()
	}
	return command.ProgramExit{Code: s.ExitStatus(code)}
}

func loadConfigAndRun(s *command.Session, hangups <-chan os.Signal) error {
	readConfig := func() (config.Config, error) { return LoadConfig(s, s.String("config")) }
	c, err := readConfig()
	if err == nil && s.Supervised() {
		err = confirmStart(s, c)
	}
	if err != nil {
		return explainFailedRead(err)
	}
	process := Process{Hangups: hangups, ReadConfig: readConfig, Logs: s.Err, Version: s.Program.Version}
	err = ExplainPortInUse(explainFailedRead(process.Run(s.Ctx(), c)))
	// A node that has left ends without an error or a signal. Its unit would restart it after status 0.
	if err == nil && s.Ctx().Err() == nil && s.Supervised() {
		err = fmt.Errorf("node %s has left its cluster: %w", c.Node.ID, cluster.ErrNotMember)
	}
	if !errors.Is(err, cluster.ErrNotMember) {
		return err
	}
	return &command.Failure{
		Exit: command.ExitNotMember, Code: "not_member", Detail: err.Error(), Cause: err,
		Next: "Don't restart the node with this data. To bring the machine back, empty the data directory, " +
			"start the node and run `licet cluster replace` with its id.",
	}
}

// explainFailedRead turns a configuration error into an ordinary failure, after which the node is restarted, if the
// system has failed to read a file. A share whose server is still booting is no mistake in the configuration.
func explainFailedRead(err error) error {
	mistakes := []syscall.Errno{
		syscall.ENOENT, syscall.EACCES, syscall.EPERM, syscall.ENOTDIR, syscall.EISDIR, syscall.ELOOP,
		syscall.ENAMETOOLONG, syscall.EINVAL,
	}
	failure, isFailure := errors.AsType[*command.Failure](err)
	errno, isFromSystem := errors.AsType[syscall.Errno](err)
	if !isFailure || failure.Exit != command.ExitUsage || !isFromSystem || slices.Contains(mistakes, errno) {
		return err
	}
	return command.Failf(command.ExitInternal, "Check the disk or the network share, then start the node again.",
		"%v", err)
}

// ExplainPortInUse adds a next step to an "address already in use" error, and returns other errors unchanged.
func ExplainPortInUse(err error) error {
	// errors.Is would not work, because memberlist doesn't wrap the error.
	if err == nil || !strings.Contains(err.Error(), syscall.EADDRINUSE.Error()) {
		return err
	}
	return command.Failf(command.ExitInternal,
		"Another process is using that port, possibly this same node: `ss -ltnup` shows which. "+
			"Stop it, or choose another port.", "%v", err)
}
