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

// reload is something that can be read anew while the node runs. What can't be
// read leaves the old in use.
type reload struct {
	what string
	from interface {
		Reload() error
		NotAfter() time.Time
	}
}

// lookEvery is how often the files of certificates are looked at.
const lookEvery = 3 * time.Second

// watchedFiles are those that a running node reads again when they change.
func watchedFiles(c config.Config) []string {
	return []string{
		c.TLS.CA, c.TLS.CaKey, c.TLS.Cert, c.TLS.Key, c.HTTP.Cert, c.HTTP.Key, c.HTTP.ConsoleCert, c.HTTP.ConsoleKey, c.HTTP.ClientCA,
		c.Auth.OperatorTokenFile, c.Auth.MetricsTokenFile,
	}
}

// keepReloading reloads certificates and tokens when their files change. On SIGHUP, it reloads the configuration too.
// It runs until stop is called.
func keepReloading(log hclog.Logger, files []string, certificates []reload, configuration reload) (stop func()) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	done := make(chan struct{})
	loaded := fingerprint(files)
	load := func(all []reload) {
		loaded = fingerprint(files)
		for _, r := range all {
			r.run(log)
		}
	}
	go func() {
		for seen := loaded; ; {
			select {
			case <-hangups:
				load(append(slices.Clone(certificates), configuration))
			case <-time.After(lookEvery):
				// A certificate and its key are replaced one after the other: two looks must agree.
				before := seen
				seen = fingerprint(files)
				if seen == before && seen != loaded {
					load(certificates)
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

// fingerprint follows the contents of files, as times and links say little of mounted secrets.
func fingerprint(files []string) string {
	hash := sha256.New()
	for _, file := range files {
		content, _ := text.ReadFile(file) // the reload says what is wrong with it
		hash.Write(content)
	}
	return string(hash.Sum(nil))
}

func (r reload) run(log hclog.Logger) {
	switch err := r.from.Reload(); {
	case err != nil:
		log.Error("reload failed; the previous version stays in use", "what", r.what, "reason", err)
	case !r.from.NotAfter().IsZero():
		log.Info("reloaded", "what", r.what, "valid_until", r.from.NotAfter().UTC().Format(time.RFC3339))
	}
}

const (
	// expiryNotice is how long before the end of a certificate its node begins to warn.
	expiryNotice = 30 * 24 * time.Hour
	// expiryEvery is how often.
	expiryEvery = 24 * time.Hour
)

// watchExpiry warns of certificates that are about to expire, at once and each day, until ctx ends.
func watchExpiry(ctx context.Context, log hclog.Logger, all ...reload) {
	tick := time.NewTicker(expiryEvery)
	defer tick.Stop()
	for {
		for _, r := range all {
			r.warn(log, time.Now())
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (r reload) warn(log hclog.Logger, now time.Time) {
	until := r.from.NotAfter()
	left := until.Sub(now)
	switch valid := until.UTC().Format(time.RFC3339); {
	case until.IsZero() || left > expiryNotice:
	case left > 0:
		log.Warn("expires soon; replace it", "what", r.what, "valid_until", valid, "days", int(left/(24*time.Hour)))
	default:
		log.Error("has expired; replace it", "what", r.what, "valid_until", valid)
	}
}
