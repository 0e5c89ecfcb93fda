package metrics

import (
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/internal/testsupport/manual"
)

// Dashboards and alert rules elsewhere rely on these names, so the manual lists every one.
func TestManualMetrics(t *testing.T) {
	groups := map[string][]Family{"node": nodeFamilies, "seats": seatFamilies, "requests": requestFamilies, "raft": raftFamilies}
	sections, listed := map[string]string{}, 0
	for mark, families := range groups {
		sections[mark] = manual.Table("Name and labels", "Type", "Meaning")
		for _, f := range families {
			name := f.Name
			if len(f.Labels) > 0 {
				name += "{" + strings.Join(f.Labels, ",") + "}"
			}
			sections[mark] += manual.Row("`"+name+"`", f.Type, f.Help)
			listed++
		}
	}
	if listed != len(Families()) {
		t.Errorf("the manual lists %d of %d metrics", listed, len(Families()))
	}
	manual.CheckSections(t, "reference/metrics.md", sections)
}

// Names follow Prometheus' conventions, so that they can be read without the document.
func TestNames(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range Families() {
		if seen[f.Name] {
			t.Errorf("%s is there twice", f.Name)
		}
		seen[f.Name] = true
		if !regexp.MustCompile(`^licet(_[a-z0-9]+)+$`).MatchString(f.Name) || f.Help == "" || strings.Contains(f.Help, "|") {
			t.Errorf("%s: its name or its meaning is no good", f.Name)
		}
		if (f.Type == counter) != strings.HasSuffix(f.Name, "_total") {
			t.Errorf("%s is a %s", f.Name, f.Type)
		}
		for word, unit := range map[string]string{"_seconds": "seconds", "_bytes": "bytes"} {
			if strings.HasSuffix(strings.TrimSuffix(f.Name, "_total"), word) && !strings.HasPrefix(f.Unit, unit) {
				t.Errorf("%s is in %q", f.Name, f.Unit)
			}
		}
	}
}

// A signal goes to a family that has as many labels as it has values.
func TestSignals(t *testing.T) {
	fed := map[string]bool{}
	for key, x := range mappings {
		f := findFamily(raftFamilies, x.family)
		values := len(x.labelValues)
		if x.libraryLabel != "" {
			values++
		}
		if values != len(f.Labels) {
			t.Errorf("%s: %d values for the labels %v of %s", key, values, f.Labels, f.Name)
		}
		if f.Unit == "seconds" && x.scale != secondsPerMs {
			t.Errorf("%s: %s is in seconds, and go-metrics measures milliseconds", key, f.Name)
		}
		fed[x.family] = true
	}
	for _, f := range raftFamilies {
		if !fed[f.Name] {
			t.Errorf("nothing feeds %s", f.Name)
		}
	}
}
