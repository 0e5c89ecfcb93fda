package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/google/renameio/v2"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

const announcedFile = "announced.json"

// foundingKinds are the command kinds that every compatible build knows. A voter that has never announced anything may know
// no others.
var foundingKinds = []int32{
	1, 2, 3, 4, 5, 6, 7, 8,
	20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30,
	40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52,
}

// foundingSnapshot is the snapshot version that all of those builds read.
const foundingSnapshot = 1

// announcement is what a node says that it can read.
type announcement struct {
	Version string `json:"version"`
	// Kinds are the numbers of command kinds.
	Kinds []int32 `json:"kinds"`
	// Features are the hashes of the node's features; empty for builds that announce none.
	Features []uint32 `json:"words"`
	// Snapshot is the newest version of snapshots that it reads.
	Snapshot uint32 `json:"snapshot_version"`
	// Admissions reports that the node can tell a member from an earlier one of the same name.
	Admissions bool `json:"admissions,omitempty"`
	// lacks are the features of this build that the node does not know.
	lacks map[string]bool
}

func announcementOf(r *clusterpb.ProbeReply) announcement {
	return announcement{Version: r.Version, Kinds: r.Kinds, Features: r.Words, Snapshot: r.SnapshotVersion, Admissions: r.Admissions}
}

func (a announcement) equal(b announcement) bool {
	return a.Version == b.Version && a.Snapshot == b.Snapshot && a.Admissions == b.Admissions && slices.Equal(a.Kinds, b.Kinds) && slices.Equal(a.Features, b.Features)
}

// unheard is what is assumed of a member that has never announced anything.
var unheard = announcement{Version: "unknown", Kinds: foundingKinds, Snapshot: foundingSnapshot}.compared()

// compared returns the announcement with lacks filled in.
func (a announcement) compared() announcement {
	a.lacks = map[string]bool{}
	for _, f := range ownFeatures {
		known := len(a.Features) == 0 || slices.Contains(a.Features, f.hash)
		if f.kind != 0 {
			known = slices.Contains(a.Kinds, f.kind)
		}
		if !known {
			a.lacks[f.name] = true
		}
	}
	return a
}

// memberFeatures remembers what the other members announced, even while they or this node are down: during an upgrade, no
// node may write what another member can't read. Safe for concurrent use.
type memberFeatures struct {
	node, path string
	own        atomic.Pointer[announcement]

	// members is replaced, never changed in place. changing is held while it is replaced and the file is written.
	members  atomic.Pointer[map[string]announcement]
	changing sync.Mutex
}

// openMemberFeatures reads the announcements that an earlier process saved. A damaged file counts as empty.
func openMemberFeatures(dir, node, version string) (*memberFeatures, error) {
	m := &memberFeatures{node: node, path: filepath.Join(dir, announcedFile)}
	own := announcement{Version: version, Kinds: fsm.Known(), Snapshot: fsm.SnapshotVersion, Admissions: true}
	for _, f := range ownFeatures {
		own.Features = append(own.Features, f.hash)
	}
	m.own.Store(&own)
	members := map[string]announcement{}
	m.members.Store(&members)
	text, err := os.ReadFile(m.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return m, nil
	case err != nil:
		return nil, err
	case json.Unmarshal(text, &members) != nil:
		clear(members)
	}
	for id, a := range members {
		members[id] = a.compared()
	}
	return m, nil
}

// of returns a member's last announcement.
func (m *memberFeatures) of(id string) announcement {
	if id == m.node {
		return *m.own.Load()
	}
	if a, ok := (*m.members.Load())[id]; ok {
		return a
	}
	return unheard
}

// hear records a member's announcement. If it has changed, hear forgets former members and saves the file before it returns.
func (m *memberFeatures) hear(id string, a announcement, isMember func(string) bool) error {
	if before, ok := (*m.members.Load())[id]; ok && before.equal(a) {
		return nil
	}
	m.changing.Lock()
	defer m.changing.Unlock()
	members := maps.Clone(*m.members.Load())
	maps.DeleteFunc(members, func(id string, _ announcement) bool { return !isMember(id) })
	members[id] = a.compared()
	m.members.Store(&members)
	text, err := json.Marshal(members)
	if err != nil {
		return err
	}
	err = renameio.WriteFile(m.path, append(text, '\n'), 0o600)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // The directory is being removed.
	}
	return err
}

// gate holds back the commands that some voter can't read. It lists the voters that lack features, and is nil if none does.
type gate map[string]announcement

func (m *memberFeatures) gate(voters []string) gate {
	var g gate
	for _, id := range voters {
		if a := m.of(id); len(a.lacks) > 0 {
			if g == nil {
				g = gate{}
			}
			g[id] = a
		}
	}
	return g
}

// refuse says which voters must be upgraded before a command can be proposed, nil if none must.
func (g gate) refuse(body *fsmpb.Body) *Error {
	var behind []string
	missing := ""
	for _, id := range slices.Sorted(maps.Keys(g)) {
		if name := unknownField(body.ProtoReflect(), g[id].lacks); name != "" {
			missing = strings.TrimPrefix(name, "licet.fsm.v1.")
			behind = append(behind, fmt.Sprintf("%s (version %s)", id, g[id].Version))
		}
	}
	if behind == nil {
		return nil
	}
	return errorf(Unsupported, "The command needs %s, which not every voter knows yet; to be upgraded: %s. Nothing was done.", missing, strings.Join(behind, ", "))
}

// dropOptionalFields clears the fields that a command can do without, so that contracts can be loaded during an upgrade, too.
// It reports whether any was set.
func dropOptionalFields(body *fsmpb.Body) bool {
	put := body.GetPutContract()
	if !put.GetWaits() && !put.GetReplacesRevoked() {
		return false
	}
	put.Waits, put.ReplacesRevoked = false, false
	return true
}

// refuseEncoded is refuse for a command whose body was checked before. If the voters lack only optional fields, it removes
// those from the command instead.
func (g gate) refuseEncoded(c *fsmpb.Command) *Error {
	if g == nil {
		return nil
	}
	body, err := fsm.DecodeBody(c.GetBody())
	if err != nil {
		return errorf(Unsupported, "The command can't be read: %v.", err)
	}
	fault := g.refuse(body)
	if fault == nil || !dropOptionalFields(body) || g.refuse(body) != nil {
		return fault
	}
	reduced, err := fsm.NewCommand(c.Actor, c.RequestId, body)
	if err != nil {
		return errorf(Unsupported, "%v", err)
	}
	c.Body = reduced.Body
	return nil
}

// refuseAll says which voters lack any feature of this build, nil if none does.
func (g gate) refuseAll() *Error {
	if g == nil {
		return nil
	}
	var behind []string
	for _, id := range slices.Sorted(maps.Keys(g)) {
		behind = append(behind, fmt.Sprintf("%s (version %s)", id, g[id].Version))
	}
	return errorf(Unsupported, "Not every voter can read all that this node writes; to be upgraded: %s. Nothing was done.", strings.Join(behind, ", "))
}

// gate returns the gate for the current voters.
func (n *Node) gate() gate {
	var voters []string
	for _, m := range n.members() {
		if m.Suffrage == raft.Voter {
			voters = append(voters, string(m.ID))
		}
	}
	return n.features.gate(voters)
}

// dropUnreadable refuses the proposals that some voter can't read, and returns the others.
func (n *Node) dropUnreadable(batch []*proposal) []*proposal {
	g := n.gate()
	if g == nil {
		return batch
	}
	kept := batch[:0]
	for _, p := range batch {
		if fault := g.refuseEncoded(p.command); fault != nil {
			p.done <- answer{err: fault}
		} else {
			kept = append(kept, p)
		}
	}
	return kept
}

// hear records what a member reports in its answer to a probe.
func (n *Node) hear(r *clusterpb.ProbeReply) {
	list, members := n.members(), map[string]bool{}
	for _, m := range list {
		members[string(m.ID)] = true
	}
	if !members[r.Node] || r.Node == n.options.ID {
		return
	}
	n.hearOfMembers(r)
	n.progress.note(r.Node, reached{r.Admission, r.LastTerm, r.AppliedIndex}, list)
	if err := n.features.hear(r.Node, announcementOf(r), func(id string) bool { return members[id] }); err != nil {
		n.fail(fmt.Errorf("the data directory can't be written: %w; %s", err, remedy(err)))
	}
}

// snapshotReadable returns an error while a member could not read a snapshot of this build.
func (n *Node) snapshotReadable() error {
	var members []string
	for _, m := range n.members() {
		members = append(members, string(m.ID))
	}
	return n.features.readableByAll(members)
}

// readableByAll returns an error that names the members which could not read a snapshot of this build.
func (m *memberFeatures) readableByAll(members []string) error {
	var behind []string
	for _, id := range members {
		if a := m.of(id); a.Snapshot < fsm.SnapshotVersion {
			behind = append(behind, fmt.Sprintf("%s (version %s) up to %d", id, a.Version, a.Snapshot))
		}
	}
	if behind == nil {
		return nil
	}
	return fmt.Errorf("no snapshot is written while members could not read its version %d; to be upgraded: %s", fsm.SnapshotVersion, strings.Join(behind, ", "))
}
