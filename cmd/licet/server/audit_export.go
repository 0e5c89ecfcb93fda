package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/url"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/export"
)

// copyStopTimeout limits how long a shutdown waits for audit exports or a backup copy, whose target may hang.
const copyStopTimeout = 5 * time.Second

// startAuditExports starts copying the audit trail to the configured file and syslog server, and returns the copiers
// by target name. stop lets them send the remaining entries, and waits up to copyStopTimeout.
func startAuditExports(
	ctx context.Context,
	c config.Config,
	log hclog.Logger,
) (copiers map[string]*export.Copier, stop func(), err error) {
	copiers = make(map[string]*export.Copier)
	if c.Audit.CopyFile != "" {
		target := &export.FileTarget{Path: c.Audit.CopyFile, Node: c.Node.ID}
		copiers["file"] = newAuditCopier(c, "file", c.Audit.CopyFile, target, log)
	}
	if c.Audit.CopySyslog != "" {
		receiver, err := newSyslog(c)
		if err != nil {
			return nil, nil, err
		}
		copiers["syslog"] = newAuditCopier(c, "syslog", c.Audit.CopySyslog, receiver, log)
		// Leave out lease renewals (heartbeats) and repeated denials, unless the configuration asks for them.
		copiers["syslog"].SkipRoutineEntries = !c.Audit.CopySyslogHeartbeats
	}
	// The copiers must outlive ctx, because the node writes its last entries during shutdown.
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	for _, copier := range copiers {
		running.Go(func() { copier.Run(ctx) })
	}
	return copiers, func() {
		cancel()
		if !awaitCopies(&running) {
			log.Warn("copying the audit trail did not finish before shutdown; it resumes at the next start")
		}
	}, nil
}

// awaitCopies reports whether the copiers have finished within copyStopTimeout.
func awaitCopies(running *sync.WaitGroup) bool {
	done := make(chan struct{})
	go func() {
		running.Wait()
		close(done)
	}()
	select {
	case <-done:
		return true
	case <-time.After(copyStopTimeout):
		return false
	}
}

// newAuditCopier creates a copier that logs its failures and recoveries. to is the target's path or URL.
func newAuditCopier(c config.Config, name, to string, target export.Target, log hclog.Logger) *export.Copier {
	return &export.Copier{
		Dir: auditdir.Directory(c.Node.DataDir), Name: name, Target: target,
		OnFailure: func(err error) {
			log.Warn("the audit trail can't be copied; entries stay in this node's files, "+
				"and are sent when copying works again", "to", to,
				"reason", fmt.Sprintf("%.*s", maxLoggedReason, err.Error()))
		},
		OnRecovery: func() { log.Info("copying the audit trail has resumed", "to", to) },
		OnLoss: func(from, to uint64) {
			log.Error("audit entries were deleted from this node's files before they could be copied; "+
				"other nodes may still have them", "target", name, "from", from, "to", to)
		},
	}
}

func newSyslog(c config.Config) (*export.Syslog, error) {
	address, err := url.Parse(c.Audit.CopySyslog)
	if err != nil {
		return nil, fmt.Errorf("audit.copy_syslog: %w", err)
	}
	s := &export.Syslog{URL: address, Node: c.Node.ID}
	if file := c.Audit.CopySyslogCA; file != "" {
		authorities, err := readCertPool("audit.copy_syslog_ca", file)
		if err != nil {
			return nil, err
		}
		s.TLS = &tls.Config{RootCAs: authorities, MinVersion: tls.VersionTLS12}
	}
	return s, nil
}
