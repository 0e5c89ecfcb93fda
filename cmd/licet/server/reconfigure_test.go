package server

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/config"
)

// otherValues has a value that is not the default for each key that a running node takes over.
var otherValues = map[string]string{
	"cluster.require_join_token":  "true",
	"cluster.preferred_sites":     "paris",
	"autopilot.stabilisation":     "4s",
	"autopilot.preferred_after":   "40s",
	"autopilot.remove_dead_after": "5m",
	"autopilot.min_voters":        "5",
	"limits.max_clock_skew":       "4s",
	"limits.body_bytes":           "2 KiB",
	"log.level":                   "warn",
	"limits.rate_principal":       "7",
	"limits.rate_principal_burst": "7",
	"limits.rate_address":         "7",
	"limits.rate_address_burst":   "7",
	"limits.rate_unknown":         "7",
	"limits.rate_unknown_burst":   "7",
	"limits.writes_per_seat":      "7",
	"backup.copy_dir":             "/mnt/a",
	"backup.copy_command":         "true",
}

// What the documentation says is taken over at SIGHUP is, and nothing else.
func TestTakenOver(t *testing.T) {
	least := []string{
		"node.id=a", "node.data_dir=d", "tls.ca=c", "tls.cert=c", "tls.key=k", "cluster.expect=1",
		"cluster.vendor_keys=v", "auth.operator_token_file=t",
	}
	load := func(more ...string) config.Config {
		t.Helper()
		c, err := config.Load("", nil, slices.Concat(least, more))
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	var said []string
	section := ""
	// The comment above a key may be wrapped at any of its spaces.
	reloadable := strings.ReplaceAll(`Reloaded on SIGHUP, without a restart\.`, " ", `[\s#]+`)
	for _, m := range regexp.MustCompile(`(?m)^(\w+):$|`+reloadable+`\n  (\w+):`).FindAllStringSubmatch(config.Example(), -1) {
		section = cmp.Or(m[1], section)
		if m[2] != "" {
			said = append(said, section+"."+m[2])
		}
	}
	slices.Sort(said)
	if tried := slices.Sorted(maps.Keys(otherValues)); !slices.Equal(said, tried) {
		t.Errorf("%v are said to be taken over, and %v have another value here", said, tried)
	}
	for key, value := range otherValues {
		next := load(key + "=" + value)
		if reloaded, _ := config.ChangedKeys(load(), next); len(reloaded) != 1 {
			t.Errorf("%s=%s changes %v", key, value, reloaded)
		}
		if reloaded, fixed := config.ChangedKeys(load().WithReloadable(next), next); len(reloaded)+len(fixed) > 0 {
			t.Errorf("%s: after a reload, %v and %v are still to be taken over", key, reloaded, fixed)
		}
	}
	next := load("raft.trailing_logs=99", "log.level=warn")
	_, needRestart := config.ChangedKeys(load().WithReloadable(next), next)
	if !slices.Equal(needRestart, []string{"raft.trailing_logs"}) {
		t.Errorf("what needs a restart was taken over: %v", needRestart)
	}
}
