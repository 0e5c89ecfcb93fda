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

const announcementsFile = "announced.json"

// baselineKinds are the command kinds that every compatible version knows. A voter that has never
// announced its features is assumed to know only these.
var baselineKinds = []int32{
	1, 2, 3, 4, 5, 6, 7, 8,
	20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30,
	40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52,
}

// BaselineSnapshotVersion is the snapshot version that every compatible version can read.
const BaselineSnapshotVersion = 1

// Announcement lists the commands and formats that a node can read.
type Announcement struct {
	Version      string  `json:"version"`
	CommandKinds []int32 `json:"kinds"`
	// FeatureHashes is empty for versions that announce only their command kinds.
	FeatureHashes      []uint32 `json:"words"`
	MaxSnapshotVersion uint32   `json:"snapshot_version"`
	// SupportsAdmissionNumbers is set if the node can tell a member from an earlier one with the same id.
	SupportsAdmissionNumbers bool `json:"admissions,omitempty"`
	// missingFeatures holds the features of this build that the node doesn't support.
	missingFeatures map[string]bool
}

// AnnouncementOf extracts a member's announcement from its probe reply.
func AnnouncementOf(r *clusterpb.ProbeReply) Announcement {
	return Announcement{
		Version:                  r.Version,
		CommandKinds:             r.Kinds,
		FeatureHashes:            r.Words,
		MaxSnapshotVersion:       r.SnapshotVersion,
		SupportsAdmissionNumbers: r.SupportsAdmissionNumbers(),
	}
}

func (a Announcement) equal(b Announcement) bool {
	return a.Version == b.Version && a.MaxSnapshotVersion == b.MaxSnapshotVersion &&
		a.SupportsAdmissionNumbers == b.SupportsAdmissionNumbers &&
		slices.Equal(a.CommandKinds, b.CommandKinds) && slices.Equal(a.FeatureHashes, b.FeatureHashes)
}

// OwnAnnouncement returns this build's announcement.
func OwnAnnouncement(version string) Announcement {
	own := Announcement{
		Version:                  version,
		CommandKinds:             fsm.KnownCommandKinds(),
		MaxSnapshotVersion:       fsm.SnapshotVersion,
		SupportsAdmissionNumbers: true,
	}
	for _, f := range ownFeatures() {
		own.FeatureHashes = append(own.FeatureHashes, f.hash)
	}
	return own
}

// baselineAnnouncement is the announcement assumed for a member that has never sent one.
var baselineAnnouncement = sync.OnceValue(func() Announcement {
	a := Announcement{Version: "unknown", CommandKinds: baselineKinds, MaxSnapshotVersion: BaselineSnapshotVersion}
	return a.withMissingFeatures()
})

func (a Announcement) withMissingFeatures() Announcement {
	a.missingFeatures = map[string]bool{}
	for _, f := range ownFeatures() {
		if !a.supportsFeature(f) {
			a.missingFeatures[f.name] = true
		}
	}
	return a
}

// supportsFeature reports whether the node supports one of this build's features: a kind of command, a field of a
// command, or a revision of the rules.
func (a Announcement) supportsFeature(f feature) bool {
	if f.commandKind != 0 {
		return slices.Contains(a.CommandKinds, f.commandKind)
	}
	// A version that announces no features is judged by its command kinds alone.
	return len(a.FeatureHashes) == 0 || slices.Contains(a.FeatureHashes, f.hash)
}

// Members stores the other members' announcements on disk, so that they survive restarts and
// outages. During an upgrade, no node may write anything that another member can't read. It is safe
// for concurrent use.
type Members struct {
	ownID, path string
	own         atomic.Pointer[Announcement]

	// announcements is replaced, never changed in place. saveMu is held while it is replaced and saved.
	announcements atomic.Pointer[map[string]Announcement]
	saveMu        sync.Mutex
	// previous describes the version that ran before an upgrade.
	previous atomic.Pointer[PreviousVersion]
}

// Open reads the announcements that an earlier process saved in dir. node and version are this node's own.
func Open(dir, node, version string) (*Members, error) {
	m := &Members{ownID: node, path: filepath.Join(dir, announcementsFile)}
	m.SetOwnAnnouncement(OwnAnnouncement(version))
	members, err := readAnnouncements(m.path)
	if err != nil {
		return nil, err
	}
	m.announcements.Store(&members) // nobody else has m yet, so the map may still change below
	m.loadPreviousVersion()
	for _, id := range slices.Sorted(maps.Keys(members)) {
		members[id] = members[id].withMissingFeatures()
		// The first announcement that lacks one of this build's features is saved as that of the previous version.
		if err := m.saveIfPreviousVersion(members[id]); err != nil {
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

// SetOwnAnnouncement replaces what this node announces. Tests use it to simulate an older build.
func (m *Members) SetOwnAnnouncement(own Announcement) {
	own = own.withMissingFeatures()
	m.own.Store(&own)
}

// Announcement returns a member's last announcement.
func (m *Members) Announcement(id string) Announcement {
	if id == m.ownID {
		return *m.own.Load()
	}
	if a, ok := (*m.announcements.Load())[id]; ok {
		return a
	}
	return baselineAnnouncement()
}

// Record records a member's announcement. If it has changed, Record forgets former members and saves the file
// before it returns.
func (m *Members) Record(id string, a Announcement, isMember func(string) bool) error {
	if before, ok := (*m.announcements.Load())[id]; ok && before.equal(a) {
		return nil
	}
	m.saveMu.Lock()
	defer m.saveMu.Unlock()
	members := maps.Clone(*m.announcements.Load())
	maps.DeleteFunc(members, func(id string, _ Announcement) bool { return id != m.ownID && !isMember(id) })
	members[id] = a.withMissingFeatures()
	m.announcements.Store(&members)
	return errors.Join(m.saveIfPreviousVersion(members[id]), saveJSON(m.path, members))
}

// CheckSnapshotFormat returns an error that names the members which could not read a snapshot of this
// build.
func (m *Members) CheckSnapshotFormat(members []string) error {
	var outdated []string
	for _, id := range members {
		if a := m.Announcement(id); a.MaxSnapshotVersion < fsm.SnapshotVersion {
			outdated = append(outdated, fmt.Sprintf("%s (version %s, reads up to format %d)",
				id, a.Version, a.MaxSnapshotVersion))
		}
	}
	if outdated == nil {
		return nil
	}
	return fmt.Errorf("snapshots are paused until all members can read snapshot format %d; nodes to upgrade: %s",
		fsm.SnapshotVersion, strings.Join(outdated, ", "))
}
