package serverstatus_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

func TestNamesOfFeatures(t *testing.T) {
	var status serverstatus.Status
	longest := strings.Repeat("x", monitoring.MaxMonitoredName-len("cae."))
	for _, name := range []string{"map/edit", "a/b", "a_b", "c/d", "c+d", "_e", longest, longest + "y"} {
		status.Features = append(status.Features, serverstatus.Feature{Name: name, Issued: 1})
	}
	status.Features = append(status.Features, serverstatus.Feature{Name: "none"})
	parts, skipped := status.ObservationParts(serverstatus.Options{Server: "cae"})
	var kept, left []string
	for _, f := range parts[0].Features {
		kept = append(kept, f.Name)
	}
	for _, x := range skipped {
		left = append(left, x.Name)
	}
	if got, want := fmt.Sprint(
		kept,
		left,
	), "[a_b map_edit "+longest[7:]+"-295f53 "+longest+"] [a/b c/d c+d _e none]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Whatever a status has, each part fits into a request and a command, and the parts leave no name between them.
func TestPartsFit(t *testing.T) {
	for _, tt := range []struct {
		features, lines, skipped int
		user                     string
	}{{2500, 0, 0, "a"}, {500, 10, 0, "ann"}, {2, 11_000, 2, "a"}, {2, 5000, 2, strings.Repeat("é<", 200)}} {
		var status serverstatus.Status
		for i := range tt.features {
			f := serverstatus.Feature{Name: fmt.Sprint("f", i), Issued: 1e9, InUse: 1e9}
			for range tt.lines {
				f.Holders = append(
					f.Holders,
					serverstatus.HolderLine{
						User:      tt.user,
						Machine:   tt.user,
						RawHolder: strings.Repeat(tt.user+" ", 3),
						Seats:     1,
					},
				)
			}
			status.Features = append(status.Features, f)
		}
		parts, skipped := status.ObservationParts(serverstatus.Options{Server: "cae"})
		from, features := "", 0
		for _, part := range parts {
			text, _ := json.Marshal(part)
			lines := 0
			for _, f := range part.Features {
				lines += len(f.Holders)
			}
			size := serverstatus.Command(part).SizeVT()
			if size > fsm.MaxBody || len(text) > 1<<20 || lines > monitoring.MaxObservedLines ||
				len(part.Features) > monitoring.MaxObservedFeatures || part.From != from {
				t.Errorf("the part from %q has %d features and %d lines, in %d or %d bytes", part.From,
					len(part.Features), lines, size, len(text))
			}
			from, features = part.Before, features+len(part.Features)
		}
		if from != "" || features != tt.features || len(skipped) != tt.skipped {
			t.Errorf("%d of %d features, up to %q; skipped: %v", features, tt.features, from, skipped)
		}
	}
}

// Some servers list no holders. A shell's $(…) then leaves nothing after the last feature's totals.
func TestServerThatListsNobody(t *testing.T) {
	const totals = ":  (Total of 4 licenses issued;  Total of 2 licenses in use)\n"
	status, err := serverstatus.Read(strings.NewReader("Users of a" + totals + "\nUsers of b" + totals))
	if err != nil || len(status.Features) != 2 || status.Features[1].InUse != 2 {
		t.Errorf("got status %+v and error %v, want two features, the second with 2 seats in use", status, err)
	}
}
