package server

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/threshold"
)

// reloadable is something that a running node can read again: a certificate, the tokens or the configuration. If a
// reload fails, the previous version stays in use. NotAfter is zero for a source that doesn't expire.
type reloadable struct {
	name   string
	source interface {
		Reload() error
		NotAfter() time.Time
	}
}

const filePollInterval = 3 * time.Second

// watchedFiles returns the files that a running node reloads when they change.
func watchedFiles(c config.Config) []string {
	return []string{
		c.TLS.CA, c.TLS.CaKey, c.TLS.Cert, c.TLS.Key,
		c.HTTP.Cert, c.HTTP.Key, c.HTTP.ConsoleCert, c.HTTP.ConsoleKey, c.HTTP.ClientCA,
		c.Auth.OperatorTokenFile, c.Auth.MetricsTokenFile,
	}
}

// startReloading reloads certificates and tokens when their files change. On SIGHUP, it reloads the configuration too.
// It runs until stop is called.
func (p Process) startReloading(
	log hclog.Logger, files []string, credentials []reloadable, settings reloadable,
) (stop func()) {
	done := make(chan struct{})
	loadedHash := hashFiles(files)
	load := func(sources []reloadable) {
		loadedHash = hashFiles(files)
		for _, r := range sources {
			r.reloadAndLog(log)
		}
	}
	go func() {
		currentHash := loadedHash
		for {
			select {
			case <-p.Hangups:
				load(append(slices.Clone(credentials), settings))
			case <-time.After(filePollInterval):
				// A certificate and its key are replaced one after the other, so wait until two polls agree.
				previousHash := currentHash
				currentHash = hashFiles(files)
				if currentHash == previousHash && currentHash != loadedHash {
					load(credentials)
				}
			case <-done:
				return
			}
		}
	}()
	return func() { close(done) }
}

// hashFiles hashes the contents of files. Modification times are unreliable for mounted secrets.
func hashFiles(files []string) string {
	hash := sha256.New()
	for _, file := range files {
		content, _ := text.ReadFile(file) // the reload reports an unreadable file
		hash.Write(content)
	}
	return string(hash.Sum(nil))
}

func (r reloadable) reloadAndLog(log hclog.Logger) {
	err := r.source.Reload()
	switch {
	case err != nil:
		log.Error("reload failed; the previous version stays in use", "what", r.name, "reason", err)
	case !r.source.NotAfter().IsZero():
		log.Info("reloaded", "what", r.name, "valid_until", r.source.NotAfter().UTC().Format(time.RFC3339))
	}
}

const expiryCheckInterval = 24 * time.Hour

// watchExpiry warns of certificates that are about to expire, at once and each day, until ctx ends.
func watchExpiry(ctx context.Context, log hclog.Logger, certificates ...reloadable) {
	for {
		for _, r := range certificates {
			r.warnIfExpiring(log, time.Now())
		}
		if !pace.Sleep(ctx, expiryCheckInterval) {
			return
		}
	}
}

func (r reloadable) warnIfExpiring(log hclog.Logger, now time.Time) {
	expiry := r.source.NotAfter()
	remaining := expiry.Sub(now)
	switch validUntil := expiry.UTC().Format(time.RFC3339); {
	case expiry.IsZero() || remaining > threshold.CertificateWarning:
	case remaining > 0:
		log.Warn("expires soon; replace it", "what", r.name, "valid_until", validUntil, "days",
			int(remaining/(24*time.Hour)))
	default:
		log.Error("has expired; replace it", "what", r.name, "valid_until", validUntil)
	}
}

// configReloader applies a changed configuration file to a running node, on SIGHUP.
type configReloader struct {
	// readConfig reads the configuration from the same sources as at the start.
	readConfig func() (config.Config, error)
	current    atomic.Pointer[config.Config]
	loggers    *loggerSet
	node       *cluster.Node
	handler    *api.Handler
	copier     *backupCopier
	log        hclog.Logger
}

// Reload applies the reloadable settings, or none if the configuration is invalid. A change that needs a restart is
// only logged, and is logged again by each later reload.
func (r *configReloader) Reload() error {
	next, err := r.readConfig()
	if err != nil {
		return err
	}
	reloaded, needRestart := config.ChangedKeys(*r.current.Load(), next)
	if len(needRestart) > 0 {
		r.log.Warn("configuration changes need a restart to take effect", "keys", strings.Join(needRestart, ", "))
	}
	if len(reloaded) == 0 {
		return nil
	}
	next = r.current.Load().WithReloadable(next)
	r.current.Store(&next)
	r.loggers.setLevel(hclog.LevelFromString(next.Log.Level))
	r.node.SetPolicy(policyOf(next))
	r.node.SetMaxClockSkew(next.Limits.MaxClockSkew)
	r.handler.SetMaxBody(int64(next.Limits.BodyBytes))
	r.handler.SetRates(ratesOf(next.Limits))
	r.copier.settings.Store(&next.Backup)
	r.log.Info("configuration changed", "keys", strings.Join(reloaded, ", "))
	return nil
}

// NotAfter returns zero, because a configuration doesn't expire.
func (r *configReloader) NotAfter() time.Time { return time.Time{} }

func ratesOf(l config.Limits) api.Rates {
	return api.Rates{
		Principal:       api.Rate{PerSecond: l.RatePrincipal, Burst: l.RatePrincipalBurst},
		Address:         api.Rate{PerSecond: l.RateAddress, Burst: l.RateAddressBurst},
		Unauthenticated: api.Rate{PerSecond: l.RateUnknown, Burst: l.RateUnknownBurst},

		WritesPerSeat: l.WritesPerSeat,
	}
}

func policyOf(c config.Config) cluster.Policy {
	return cluster.Policy{
		PreferredSites:   c.Cluster.PreferredSites,
		RequireJoinToken: c.Cluster.RequireJoinToken,
		Rejoin:           c.Cluster.Rejoin,
		Stabilisation:    c.Autopilot.Stabilisation,
		PreferredAfter:   c.Autopilot.PreferredAfter,
		RemoveDeadAfter:  c.Autopilot.RemoveDeadAfter,
		MinVoters:        uint(c.Autopilot.MinVoters),
	}
}

// loggerSet collects a node's loggers. Each has its own level, so a reload must set them all. It is safe for
// concurrent use.
type loggerSet struct {
	mu      sync.Mutex
	loggers []hclog.Logger
}

func (l *loggerSet) add(log hclog.Logger) hclog.Logger {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loggers = append(l.loggers, log)
	return log
}

func (l *loggerSet) setLevel(level hclog.Level) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, log := range l.loggers {
		log.SetLevel(level)
	}
}
