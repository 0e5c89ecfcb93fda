package feature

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

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm"
)

// During a rolling upgrade, the members of a cluster run different versions. So each member announces its features: the
// kinds of commands, their fields, and the revisions of the rules that it understands. This file stores those
// announcements.

const announcedFile = "announced.json"

// baselineKinds are the command kinds that every compatible version knows. A voter that has never
// announced its features is assumed to know only these.
var baselineKinds = []int32{
	1, 2, 3, 4, 5, 6, 7, 8,
	20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30,
	40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52,
}

// BaselineSnapshot is the snapshot version that every compatible version can read.
const BaselineSnapshot = 1

// Announcement lists the commands and formats that a node can read.
type Announcement struct {
	Version string `json:"version"`
	// Kinds are the numbers of command kinds.
	Kinds []int32 `json:"kinds"`
	// Features holds the hashes of the node's features. It is empty for versions that announce
	// none. The file and the protobuf message call them "words".
	Features []uint32 `json:"words"`
	// Snapshot is the newest snapshot version that the node can read.
	Snapshot uint32 `json:"snapshot_version"`
	// Admissions is set if the node can tell a member from an earlier one with the same id.
	Admissions bool `json:"admissions,omitempty"`
	// missing holds the features of this build that the node doesn't support.
	missing map[string]bool
}

// AnnouncementOf extracts a member's announcement from its probe reply.
func AnnouncementOf(r *clusterpb.ProbeReply) Announcement {
	return Announcement{
		Version:    r.Version,
		Kinds:      r.Kinds,
		Features:   r.Words,
		Snapshot:   r.SnapshotVersion,
		Admissions: r.Admissions,
	}
}

func (a Announcement) equal(b Announcement) bool {
	return a.Version == b.Version && a.Snapshot == b.Snapshot && a.Admissions == b.Admissions &&
		slices.Equal(a.Kinds, b.Kinds) && slices.Equal(a.Features, b.Features)
}

// OwnAnnouncement returns this build's announcement.
func OwnAnnouncement(version string) Announcement {
	own := Announcement{Version: version, Kinds: fsm.Known(), Snapshot: fsm.SnapshotVersion, Admissions: true}
	for _, f := range ownFeatures() {
		own.Features = append(own.Features, f.hash)
	}
	return own
}

// baselineAnnouncement is the announcement assumed for a member that has never sent one.
var baselineAnnouncement = sync.OnceValue(func() Announcement {
	return Announcement{Version: "unknown", Kinds: baselineKinds, Snapshot: BaselineSnapshot}.withMissingFeatures()
})

// withMissingFeatures returns the announcement with a.missing filled in.
func (a Announcement) withMissingFeatures() Announcement {
	a.missing = map[string]bool{}
	for _, f := range ownFeatures() {
		if !a.supportsFeature(f) {
			a.missing[f.name] = true
		}
	}
	return a
}

// supportsFeature reports whether the node supports one of this build's features: a kind of command, a field of a
// command, or a revision of the rules.
func (a Announcement) supportsFeature(f feature) bool {
	if isCommandKind := f.kind != 0; isCommandKind {
		return slices.Contains(a.Kinds, f.kind)
	}
	// A version that announces no features is judged by its command kinds alone.
	return len(a.Features) == 0 || slices.Contains(a.Features, f.hash)
}

// Members stores the other members' announcements on disk, so that they survive restarts and
// outages. During an upgrade, no node may write anything that another member can't read. It is safe
// for concurrent use.
type Members struct {
	node, path string
	own        atomic.Pointer[Announcement]

	// members is replaced, never changed in place. changing is held while it is replaced and saved.
	members  atomic.Pointer[map[string]Announcement]
	changing sync.Mutex
	// previous describes the version that ran before an upgrade.
	previous atomic.Pointer[PreviousVersion]
}

// Open reads the announcements that an earlier process saved in dir. node and version are this node's own.
func Open(dir, node, version string) (*Members, error) {
	m := &Members{node: node, path: filepath.Join(dir, announcedFile)}
	m.Announce(OwnAnnouncement(version))
	members, err := readAnnouncements(m.path)
	if err != nil {
		return nil, err
	}
	m.members.Store(&members) // nobody else has m yet, so the map may still change below
	m.loadPreviousVersion()
	for _, id := range slices.Sorted(maps.Keys(members)) {
		members[id] = members[id].withMissingFeatures()
		// The first announcement that lacks one of this build's features is saved as that of the previous version.
		if err := m.detectPreviousVersion(members[id]); err != nil {
			return nil, err
		}
	}
	// Save the node's own announcement too. After an upgrade, it tells the new version which version ran before.
	if own := m.Announcement(node); !own.equal(members[node]) {
		members[node] = own
		return m, saveJSON(m.path, members)
	}
	return m, nil
}

// readAnnouncements reads the saved announcements by node id. A missing or damaged file counts as empty.
func readAnnouncements(path string) (map[string]Announcement, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	members := map[string]Announcement{}
	if err := json.Unmarshal(text, &members); err != nil {
		clear(members)
	}
	return members, nil
}

// Announce replaces what this node announces. Tests use it to simulate an older build.
func (m *Members) Announce(own Announcement) {
	own = own.withMissingFeatures()
	m.own.Store(&own)
}

// Announcement returns a member's last announcement.
func (m *Members) Announcement(id string) Announcement {
	if id == m.node {
		return *m.own.Load()
	}
	if a, ok := (*m.members.Load())[id]; ok {
		return a
	}
	return baselineAnnouncement()
}

// Record records a member's announcement. If it has changed, Record forgets former members and saves the file
// before it returns.
func (m *Members) Record(id string, a Announcement, isMember func(string) bool) error {
	if before, ok := (*m.members.Load())[id]; ok && before.equal(a) {
		return nil
	}
	m.changing.Lock()
	defer m.changing.Unlock()
	members := maps.Clone(*m.members.Load())
	maps.DeleteFunc(members, func(id string, _ Announcement) bool { return id != m.node && !isMember(id) })
	members[id] = a.withMissingFeatures()
	m.members.Store(&members)
	return errors.Join(m.detectPreviousVersion(members[id]), saveJSON(m.path, members))
}

// CheckSnapshotFormat returns an error that names the members which could not read a snapshot of this
// build.
func (m *Members) CheckSnapshotFormat(members []string) error {
	var outdated []string
	for _, id := range members {
		if a := m.Announcement(id); a.Snapshot < fsm.SnapshotVersion {
			outdated = append(outdated, fmt.Sprintf("%s (version %s, reads up to format %d)",
				id, a.Version, a.Snapshot))
		}
	}
	if outdated == nil {
		return nil
	}
	return fmt.Errorf("snapshots are paused until all members can read snapshot format %d; nodes to upgrade: %s",
		fsm.SnapshotVersion, strings.Join(outdated, ", "))
}
