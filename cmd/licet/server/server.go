// Package server runs a node: it reads the configuration, and wires the cluster, the API and the console together.
package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
	"github.com/licet/licet/metrics"
	"github.com/licet/licet/transport"
)

const (
	// operator is whom the configured token stands for, scraper whom the token for metrics.
	operator, scraper = "operator", "metrics"
	// MinToken is the shortest token that is accepted, in bytes.
	MinToken = 16
	// drainTimeout bounds how long requests under way are waited for at a stop.
	drainTimeout = 5 * time.Second
)

// Command is `licet server`. The console shows what examine finds.
func Command(examine Examiner) *cli.Command {
	return command.Verb{
		Name: "server", Usage: "run a node",
		About: "The node runs until SIGINT or SIGTERM. SIGHUP makes it read its certificates and configuration again; the log names\n" +
			"changes that need a restart. The log goes to standard error.\n" +
			"Exit codes:\n" +
			"  0  the node was stopped, or left its cluster\n" +
			"  1  the node failed\n" +
			"  2  the configuration is wrong\n" +
			"  8  the node is no member of its cluster. Do not start it again with this data",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "config", Usage: "`FILE` with the node's configuration (see `licet config example`)", Required: true},
			&cli.StringSliceFlag{Name: "set", Usage: "replace a setting: `KEY=VALUE`, such as log.level=debug; you can repeat the flag"},
			&cli.BoolFlag{Name: "stay-down", Usage: "if a restart would not help, wait for a signal instead of ending; for Docker, which ignores exit codes"},
		},
		Run: func(s *command.Session) error {
			read := func() (config.Config, error) { return LoadConfig(s, s.String("config")) }
			c, err := read()
			if err == nil {
				err = notMember(portTaken(runServer(s.Ctx(), c, read, s.Err, s.Program.Version, examine)))
			}
			if s.Bool("stay-down") && s.Ctx().Err() == nil {
				return stayDown(s, err)
			}
			return err
		},
	}.Command()
}

// stayDown says why the node has ended. Unless it failed in a way that a restart may mend, the process waits to be stopped.
func stayDown(s *command.Session, err error) error {
	code := command.ExitOK
	if err != nil {
		code = command.Report(err, s.Output() == command.OutputJSON, false, s.Err)
	}
	if code != command.ExitInternal {
		s.Note("the node stays down (exit code %d); restart it when you have removed the cause", code)
		<-s.Ctx().Done()
	}
	return command.Ended{Code: code}
}

// notMember gives an error of a node that was removed, or has left, its own exit code.
func notMember(err error) error {
	if !errors.Is(err, cluster.ErrNotMember) {
		return err
	}
	return &command.Failure{
		Exit: command.ExitNotMember, Code: "not_member", Detail: err.Error(), Cause: err,
		Next: "Don't start it again. To bring the machine back, empty the data directory, start it and run `licet cluster replace` with its id.",
	}
}

// portTaken adds to an error what to do if another process has one of the ports.
func portTaken(err error) error {
	// Not errors.Is: memberlist hands on the text only.
	if err == nil || !strings.Contains(err.Error(), syscall.EADDRINUSE.Error()) {
		return err
	}
	return command.Failf(command.ExitInternal, "Another process has that port, maybe this very node: `ss -ltnup` shows which. Stop it, or choose another port.", "%v", err)
}

// runServer runs a node until ctx ends, the node leaves its cluster, or it can't go on. read reads the
// configuration anew.
func runServer(ctx context.Context, c config.Config, read func() (config.Config, error), logs io.Writer, version string, examine Examiner) error {
	loggers := new(levels)
	log := hclog.New(&hclog.LoggerOptions{
		Level: hclog.LevelFromString(c.Log.Level), JSONFormat: c.Log.Format == "json", Output: logs, IndependentLevels: true,
		TimeFn: func() time.Time { return time.Now().UTC() }, SubloggerHook: loggers.add,
	}).With("node", c.Node.ID)
	ctx, left := context.WithCancel(ctx)
	defer left()
	limitMemory(ctx, log)
	tokens, err := readTokens(c.Auth)
	if err != nil {
		return err
	}
	signsIn, err := newIssuer(c.OIDC, log.Named("oidc"))
	if err != nil {
		return err
	}
	measured := metrics.New()
	if err := measured.TakeLibraries(); err != nil {
		return err
	}
	traces, err := startTracing(ctx, c, version, log.Named("tracing"))
	if err != nil {
		return err
	}
	// At the very end: what happened while the node stopped is to be seen, too.
	defer traces.stop()
	if awaitCertificates(ctx, c, log); ctx.Err() != nil {
		return nil
	}
	listener, served, err := listenHTTP(ctx, c.HTTP, api.Connections{Most: c.Limits.Connections, Each: c.Limits.ConnectionsEach, Meter: measured, Log: log.Named("http")}, log)
	if err != nil {
		return err
	}
	running, certificates, err := startNode(ctx, c, version, measured, traces.tracer(), log)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	copies, stopCopies, err := startCopies(ctx, c, log.Named("audit"))
	if err != nil {
		return errors.Join(err, listener.Close(), running.Stop(ctx))
	}
	// After the node, so that its last rows are copied, too.
	defer stopCopies()
	serving := Node{Node: running, Left: left, APICertificate: served.NotAfter, Copies: copies}
	measured.Watch(serving.Sample)
	handler, err := api.New(api.Options{
		Node: serving, Tokens: tokens, Certified: certified, Issued: issuedBy(signsIn), Meter: measured, Tracer: traces.tracer(),
		Log: log.Named("api"), MaxBody: int64(c.Limits.BodyBytes), RequestTimeout: c.Limits.RequestTimeout,
		Rates: ratesOf(c.Limits), MaxWaits: c.Limits.Waits, MaxWaitsEach: c.Limits.WaitsEach, Profiling: c.HTTP.Profiling,
	})
	if err != nil {
		return errors.Join(err, listener.Close(), running.Stop(ctx))
	}
	go boundMemory(ctx)
	all := []reload{{"certificate of the node", certificates}, {"certificate of the API", served}}
	changes := &reconfiguration{read: read, current: c, levels: loggers, node: running, handler: handler, log: log}
	stopReloads := keepReloading(log, []string{c.TLS.CA, c.TLS.Cert, c.TLS.Key, c.HTTP.Cert, c.HTTP.Key, c.HTTP.ClientCA}, all, reload{"configuration", changes})
	go watchExpiry(ctx, log, all...)
	defer stopReloads()
	log.Info("started", "version", version, "http", c.HTTP.Advertise, "address", c.Node.Advertise)
	front := withConsole(ctx, c.HTTP, handler, running, signsIn, examine, log.Named("console"))
	return serve(ctx, running, listener, handler, api.Server(front, api.DefaultTimeouts(c.Limits.RequestTimeout), log.Named("http")), log)
}

// serve answers until ctx ends or the node fails. Then it refuses what is new, while it is still there to say so,
// hands leadership over and finishes what is under way.
func serve(ctx context.Context, running *cluster.Node, listener net.Listener, handler *api.Handler, server *http.Server, log hclog.Logger) error {
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	var err error
	select {
	case err = <-failed:
		err = fmt.Errorf("the API failed: %w", err)
	case err = <-running.Failed():
	case <-ctx.Done():
		log.Info("stopping")
	}
	handler.Drain()
	running.HandOver()
	// Not ctx: it has ended, and what is under way shall not end with it.
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if drainErr := server.Shutdown(drain); drainErr != nil {
		log.Warn("requests under way were cut off", "reason", drainErr)
		err = errors.Join(err, server.Close())
	}
	err = errors.Join(err, running.Stop(context.WithoutCancel(ctx)))
	log.Info("stopped")
	return err
}

func startNode(ctx context.Context, c config.Config, version string, measured *metrics.Metrics, tracer trace.Tracer, log hclog.Logger) (*cluster.Node, *transport.Certificates, error) {
	options, err := nodeOptions(c, log)
	if err != nil {
		return nil, nil, err
	}
	courier, err := newCourier(c, version)
	if err != nil {
		return nil, nil, err
	}
	certificates, err := loadCertificates(c)
	if err != nil {
		return nil, nil, err
	}
	port, err := transport.Listen(ctx, c.Node.Listen.String(), transport.Options{
		Certificates: certificates, Rejected: cluster.NewRefusals(log.Named("port")).Add,
	})
	if err != nil {
		return nil, nil, fmt.Errorf("node.listen: %w", err)
	}
	options.Port, options.Certificates, options.Metrics, options.Tracer = port, certificates, measured, tracer
	options.Version, options.Deliver = version, courier.Deliver
	running, err := cluster.Start(options)
	return running, certificates, err
}
