package server

import (
	"context"
	"crypto/sha256"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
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

// filePollInterval is how often the node checks its certificate and token files for changes.
const filePollInterval = 3 * time.Second

// watchedFiles returns the files that a running node reloads when they change.
func watchedFiles(c config.Config) []string {
	return []string{
		c.TLS.CA,
		c.TLS.CaKey,
		c.TLS.Cert,
		c.TLS.Key,
		c.HTTP.Cert,
		c.HTTP.Key,
		c.HTTP.ConsoleCert,
		c.HTTP.ConsoleKey,
		c.HTTP.ClientCA,
		c.Auth.OperatorTokenFile,
		c.Auth.MetricsTokenFile,
	}
}

// startReloading reloads certificates and tokens when their files change. On SIGHUP, it reloads the configuration too.
// It runs until stop is called.
func startReloading(
	log hclog.Logger,
	files []string,
	credentials []reloadable,
	configuration reloadable,
) (stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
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
			case <-hangups:
				load(append(slices.Clone(credentials), configuration))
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
	return func() {
		signal.Stop(hangups)
		close(done)
	}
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

const (
	// expiryWarningPeriod is how long before a certificate expires the node begins to warn.
	expiryWarningPeriod = 30 * 24 * time.Hour
	// expiryCheckInterval is how often the warning is repeated.
	expiryCheckInterval = 24 * time.Hour
)

// watchExpiry warns of certificates that are about to expire, at once and each day, until ctx ends.
func watchExpiry(ctx context.Context, log hclog.Logger, certificates ...reloadable) {
	tick := time.NewTicker(expiryCheckInterval)
	defer tick.Stop()
	for {
		for _, r := range certificates {
			r.warnIfExpiring(log, time.Now())
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (r reloadable) warnIfExpiring(log hclog.Logger, now time.Time) {
	expiry := r.source.NotAfter()
	remaining := expiry.Sub(now)
	switch validUntil := expiry.UTC().Format(time.RFC3339); {
	case expiry.IsZero() || remaining > expiryWarningPeriod:
	case remaining > 0:
		log.Warn("expires soon; replace it", "what", r.name, "valid_until", validUntil, "days",
			int(remaining/(24*time.Hour)))
	default:
		log.Error("has expired; replace it", "what", r.name, "valid_until", validUntil)
	}
}
