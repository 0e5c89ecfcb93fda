package cluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm/roles"
)

// kept is a log buffer that can be read while it is written.
type kept struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (k *kept) Write(p []byte) (int, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.text.Write(p)
}

// lines returns the decoded log lines from package cluster itself.
func (k *kept) lines(t *testing.T) (lines []map[string]any) {
	t.Helper()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, text := range strings.Split(strings.TrimSpace(k.text.String()), "\n") {
		var line map[string]any
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatalf("log line %q is not JSON: %v", text, err)
		}
		if line["@module"] == "cluster" {
			lines = append(lines, line)
		}
	}
	return lines
}

// The leader logs each admission, promotion, transfer and removal once, with the name of the
// requester.
func TestChangesOfMembersAreLogged(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, logs := sites(t, 4), map[string]*kept{}
		for _, s := range list {
			logs[s.options.ID] = new(kept)
			s.options.ExpectedNodes, s.options.Log = 3, hclog.New(&hclog.LoggerOptions{
				Level: hclog.Info, JSONFormat: true, Output: logs[s.options.ID], IndependentLevels: true,
			})
			s.options.Peers = s.options.Peers[:3]
		}
		for _, s := range list[:3] {
			s.start()
		}
		for _, s := range list[:3] {
			s.ready()
		}
		fourth := list[3]
		once := func(message, by string, more map[string]any) {
			t.Helper()
			want := map[string]any{"by": by}
			maps.Copy(want, more)
			eventually(t, message, func() error {
				var found []string
				for _, id := range slices.Sorted(maps.Keys(logs)) {
					for _, line := range logs[id].lines(t) {
						if line["@message"] == message {
							for key, value := range want {
								if line[key] != value {
									return fmt.Errorf("%s: %s is %v, not %v", message, key, line[key], value)
								}
							}
							found = append(found, id)
						}
					}
				}
				led := func(line map[string]any) bool { return line["@message"] == "this node is now the leader" }
				if len(found) != 1 || !slices.ContainsFunc(logs[found[0]].lines(t), led) {
					return fmt.Errorf("%q is told by %v", message, found)
				}
				return nil
			})
		}
		fourth.start()
		fourth.ready()
		once("node added as non-voter", "node "+fourth.options.ID, map[string]any{
			"node": fourth.options.ID, "address": fourth.options.Advertise,
		})
		once("member promoted to voter", "autopilot", map[string]any{"node": fourth.options.ID})
		// Send this request through a follower.
		err := fourth.node.RemoveMember(t.Context(), fourth.options.ID,
			roles.Principal{Kind: roles.ByCertificate, ID: "ann", Role: roles.Operator})
		if err != nil {
			t.Fatal(err)
		}
		once("member removed", "cert-ann", map[string]any{"node": fourth.options.ID, "voter": true})
		next := another(list[:3], leaderOf(t, list[:3]))
		err = next.node.TransferLeadership(
			t.Context(),
			next.options.ID,
			roles.Principal{Kind: roles.ByCertificate, ID: "bob", Role: roles.Operator},
		)
		if err != nil {
			t.Fatal(err)
		}
		once("leadership transferred", "cert-bob", map[string]any{"to": next.options.ID, "reason": "requested"})
		eventually(t, "the next one leads", func() error {
			if next.node.Status().Role != cluster.Leader {
				return fmt.Errorf("%s does not lead", next.options.ID)
			}
			return nil
		})
		for _, id := range slices.Sorted(maps.Keys(logs)) {
			for _, line := range logs[id].lines(t) {
				if text := fmt.Sprint(
					line["@message"],
				); strings.Contains(text, "Promoting") ||
					strings.Contains(text, "Transferring") {
					t.Errorf("%s tells it again: %v", id, line)
				}
			}
		}
	})
}
