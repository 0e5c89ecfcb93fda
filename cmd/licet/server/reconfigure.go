package server

import (
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
)

// configReloader applies a changed configuration file to a running node, on SIGHUP.
type configReloader struct {
	// readConfig reads the configuration from the same sources as at the start.
	readConfig func() (config.Config, error)
	current    config.Config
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
	reloaded, needRestart := config.ChangedKeys(r.current, next)
	if len(needRestart) > 0 {
		r.log.Warn("configuration changes need a restart to take effect", "keys", strings.Join(needRestart, ", "))
	}
	if len(reloaded) == 0 {
		return nil
	}
	r.loggers.setLevel(hclog.LevelFromString(next.Log.Level))
	r.node.SetPolicy(policyOf(next))
	r.node.SetMaxClockSkew(next.Limits.MaxClockSkew)
	r.handler.SetMaxBody(int64(next.Limits.BodyBytes))
	r.handler.SetRates(ratesOf(next.Limits))
	r.copier.settings.Store(&next.Backup)
	r.current = mergeReloadable(r.current, next)
	r.log.Info("configuration changed", "keys", strings.Join(reloaded, ", "))
	return nil
}

// NotAfter returns zero, because a configuration doesn't expire.
func (r *configReloader) NotAfter() time.Time { return time.Time{} }

// mergeReloadable returns current with the reloadable settings of next.
func mergeReloadable(current, next config.Config) config.Config {
	current.Log.Level = next.Log.Level
	current.Autopilot = next.Autopilot
	current.Backup.CopyDir = next.Backup.CopyDir
	current.Backup.CopyCommand = next.Backup.CopyCommand
	current.Limits.MaxClockSkew = next.Limits.MaxClockSkew
	current.Limits.BodyBytes = next.Limits.BodyBytes
	current.Limits.RatePrincipal = next.Limits.RatePrincipal
	current.Limits.RatePrincipalBurst = next.Limits.RatePrincipalBurst
	current.Limits.RateAddress = next.Limits.RateAddress
	current.Limits.RateAddressBurst = next.Limits.RateAddressBurst
	current.Limits.RateUnknown = next.Limits.RateUnknown
	current.Limits.RateUnknownBurst = next.Limits.RateUnknownBurst
	current.Limits.WritesPerSeat = next.Limits.WritesPerSeat
	current.Cluster.RequireJoinToken = next.Cluster.RequireJoinToken
	current.Cluster.PreferredSites = next.Cluster.PreferredSites
	return current
}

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
