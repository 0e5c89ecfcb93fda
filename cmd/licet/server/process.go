package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/dev/line"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/transport"
)

// Process starts and stops the parts of one node: the cluster member, the API, the console, backups and audit
// exports. Its fields come from the calling command.
type Process struct {
	// ReadConfig reads the configuration again, for a reload.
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
	recordExit(c, nil) // clear the failure of an earlier run
	err := p.run(ctx, c)
	recordExit(c, err)
	return err
}

// run starts the parts of the node, each after those that it needs, and then serves the API until the node stops.
func (p Process) run(ctx context.Context, c config.Config) error {
	log, loggers := p.newLog(c)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	limitMemory(ctx, log)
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
	traces, err := startTracing(ctx, c, p.Version, log.Named("tracing"))
	if err != nil {
		return err
	}
	// Tracing stops last, so that it covers the shutdown.
	defer traces.stop()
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
	node, err = p.startNode(ctx, c, certificates, log, func(o *cluster.Options) {
		o.Metrics = meter
		o.Tracer = traces.tracer()
		o.Safeguards = backups.safeguards
		o.SecretFiles = secrets
		o.CertificateEnds = func() time.Time { return earliestExpiry(allCertificates) }
	})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	auditExports, stopAuditExports, err := startAuditExports(ctx, c, log.Named("audit"))
	if err != nil {
		return errors.Join(err, listener.Close(), node.Stop(ctx))
	}
	// The exports stop after the node, so that they include its last audit entries.
	defer stopAuditExports()

	// Build the API on top of the member.
	apiNode := Node{
		Node: node, OnLeave: cancel, APICertificateNotAfter: httpTLS.NotAfter,
		AuditCopiers: auditExports, backups: backups,
	}
	meter.RegisterNode(apiNode.Sample)
	options := apiOptions(c, apiNode, tokens, meter, traces.tracer(), log)
	handler, err := api.New(withIssuer(options, issuer))
	if err != nil {
		return errors.Join(err, listener.Close(), node.Stop(ctx))
	}
	secrets.attachHandler(handler)

	// Start the background work. Tokens and certificates reload when their files change, the configuration on SIGHUP.
	go tuneGarbageCollector(ctx)
	go warnOfUnknownVendorKeys(ctx, apiNode, c.Cluster.VendorKeys, log)
	stopBackups := backups.start(ctx, node, cmp.Or(p.FirstBackupDelay, firstBackupDelay))
	defer stopBackups()
	reloader := &configReloader{
		readConfig: p.ReadConfig, current: c, loggers: loggers,
		node: node, handler: handler, copier: backups.copier, log: log,
	}
	watched := append([]reloadable{{"tokens", secrets}}, allCertificates...)
	stopReloads := startReloading(log, watchedFiles(c), watched, reloadable{"configuration", reloader})
	go watchExpiry(ctx, log, allCertificates...)
	defer stopReloads()
	log.Info("started", "version", p.Version, "http", c.HTTP.Advertise, "address", c.Node.Advertise)
	rootHandler := withConsole(ctx, c, handler, node, certificates, issuer, log.Named("console"))
	server := api.NewServer(rootHandler, api.DefaultTimeouts(c.Limits.RequestTimeout), log.Named("http"))
	return serveUntilStopped(ctx, node, listener, handler, server, log)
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
	node.HandOver()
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

// startNode opens the node port and starts the cluster member. customise sets the options that don't come from the
// configuration.
func (p Process) startNode(
	ctx context.Context, c config.Config, certificates *transport.Certificates,
	log hclog.Logger, customise func(*cluster.Options),
) (*cluster.Node, error) {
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
	if link := watchSimulatedLink(ctx, c.Node.DataDir, log); link != nil {
		listener = link.Listener(listener)
		options.Dial = link.Dial
	}
	// The port must exist before the node, so the join handler gets the node through this pointer later.
	var started atomic.Pointer[cluster.Node]
	port := transport.NewPort(listener, transport.Options{
		Certificates: certificates,
		OnRejected:   cluster.NewRefusals(log.Named("port")).LogIncoming,
		Welcome:      newJoinHandler(c, &started),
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

// watchSimulatedLink returns the link through which `licet dev` passes the traffic between nodes, so that it can
// simulate a network partition. It returns nil for an ordinary node.
func watchSimulatedLink(ctx context.Context, dataDir string, log hclog.Logger) *line.Line {
	return line.Watch(ctx, dataDir, func(state string) {
		event := "simulated network partition ended"
		if state == line.Cut {
			event = "simulated network partition started; this node is isolated"
		}
		log.Warn(event, "file", line.File(dataDir))
	})
}

// openAPI loads the node's certificates and opens the API's port.
func (p Process) openAPI(
	ctx context.Context, c config.Config, meter *metrics.Metrics, log hclog.Logger,
) (net.Listener, *apiTLS, *transport.Certificates, error) {
	certificates, err := LoadCertificates(c, p.wallClock())
	if err != nil {
		return nil, nil, nil, err
	}
	// The API presents either the node's certificate or, if nodeCerts stays nil, what its own settings say.
	var nodeCerts *transport.Certificates
	if c.APIUsesOwnCertificate() {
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

// earliestExpiry returns when the first of the certificates expires.
func earliestExpiry(certificates []reloadable) (first time.Time) {
	for _, r := range certificates {
		expiry := r.source.NotAfter()
		if expiry.IsZero() {
			continue
		}
		if first.IsZero() || expiry.Before(first) {
			first = expiry
		}
	}
	return first
}

func (p Process) newLog(c config.Config) (hclog.Logger, *loggerSet) {
	loggers := new(loggerSet)
	return hclog.New(&hclog.LoggerOptions{
		Level:             hclog.LevelFromString(c.Log.Level),
		JSONFormat:        c.Log.Format == "json",
		Output:            command.EscapeIfTerminal(p.Logs),
		IndependentLevels: true,
		TimeFn:            func() time.Time { return time.Now().UTC() },
		SubloggerHook:     loggers.add,
	}).With("node", c.Node.ID), loggers
}

func apiOptions(
	c config.Config, node Node, tokens []api.Token,
	meter *metrics.Metrics, tracer trace.Tracer, log hclog.Logger,
) api.Options {
	return api.Options{
		Node:              node,
		Tokens:            tokens,
		VerifyCertificate: certificatePrincipal,
		Meter:             meter,
		Tracer:            tracer,
		PublicURL:         c.HTTP.PublicURL,
		CACertificate:     func() []byte { return apiCAPEM(c) },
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
}
