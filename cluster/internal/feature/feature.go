// Package feature keeps a node from writing what another member can't read during an upgrade.
//
// A feature is a field of a command or a revision of the rules. The list comes from the protobuf
// descriptors, so a new field needs no code here. Each node announces its features when it answers
// a probe, and Members keeps the announcements on disk.
//
// The leader asks a Gate before it proposes a command. The gate refuses a command that needs a
// feature which some voter lacks, and names the voters to upgrade.
package feature

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/atomicfile"
)

// feature is something that a version may or may not support: a field of a command, at any depth,
// or a revision of the state machine's rules. Nodes announce their features to each other as hashes of the names.
type feature struct {
	name string
	hash uint32
	// commandKind is the field number if the field is a whole kind of command, such as a checkout. Otherwise it is 0.
	commandKind int32
}

// ownFeatures are the features of this build.
var ownFeatures = sync.OnceValue(func() []feature {
	features := fieldFeatures((&fsmpb.Body{}).ProtoReflect().Descriptor())
	for revision := range uint32(rules.Newest) {
		name := rulesFeatureName(revision + 1)
		features = append(features, feature{name: name, hash: Hash(name)})
	}
	return features
})

func rulesFeatureName(revision uint32) string { return fmt.Sprint("rules ", revision) }

// Hash returns the hash under which nodes announce a feature.
func Hash(name string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	return h.Sum32()
}

// fieldFeatures returns a feature for each field of a message, and of all messages within it.
func fieldFeatures(message protoreflect.MessageDescriptor) []feature {
	var features []feature
	seen := map[protoreflect.FullName]bool{}
	var visit func(protoreflect.MessageDescriptor)
	visit = func(m protoreflect.MessageDescriptor) {
		if seen[m.FullName()] {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			field := m.Fields().Get(i)
			f := feature{name: string(field.FullName()), hash: Hash(string(field.FullName()))}
			if m == message {
				f.commandKind = int32(field.Number())
			}
			features = append(features, f)
			if field.Message() != nil {
				visit(field.Message())
			}
		}
	}
	visit(message)
	return features
}

// findMissingFeature returns the name of a feature that the command needs and that is in lacks, the set of features
// that another node doesn't support. It returns "" if there is none. It also checks the revision of the rules, because
// a node that knows the field `rules` would still stop at an unknown revision.
func findMissingFeature(body *fsmpb.Body, lacks map[string]bool) string {
	if name := findMissingField(body.ProtoReflect(), lacks); name != "" {
		return name
	}
	if name := rulesFeatureName(fsm.RulesFor(body)); lacks[name] {
		return name
	}
	return ""
}

// findMissingField returns the name of a field that is set in m and listed in lacks, or "" if there is none.
func findMissingField(m protoreflect.Message, lacks map[string]bool) string {
	found := ""
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch name := string(f.FullName()); {
		case lacks[name]:
			found = name
		case f.Message() == nil:
			// A scalar has no fields of its own.
		case f.IsList():
			for i := 0; i < v.List().Len() && found == ""; i++ {
				found = findMissingField(v.List().Get(i).Message(), lacks)
			}
		default:
			found = findMissingField(v.Message(), lacks)
		}
		return found == ""
	})
	return found
}

// Gate holds back commands that some voter can't read. It lists the voters that lack features, and
// is nil if there are none.
type Gate map[string]Announcement

// Gate returns the gate for a list of voters, while the cluster follows a revision of the rules.
func (m *Members) Gate(voters []string, revision uint32) Gate {
	var g Gate
	for _, id := range voters {
		a := m.Announcement(id)
		if a.LacksRules(revision) {
			// The node is unknown, or it can't follow the log until it is upgraded. So it holds back only newer rules.
			a.missingFeatures = rulesAfter(revision)
		}
		if len(a.missingFeatures) > 0 {
			if g == nil {
				g = Gate{}
			}
			g[id] = a
		}
	}
	return g
}

func rulesAfter(revision uint32) map[string]bool {
	names := map[string]bool{}
	for later := revision + 1; later <= rules.Newest; later++ {
		names[rulesFeatureName(later)] = true
	}
	return names
}

// Check returns an error that names the voters to upgrade before the command can be proposed, or nil.
func (g Gate) Check(body *fsmpb.Body) *failure.Error {
	var outdated []string
	missing := ""
	for _, id := range slices.Sorted(maps.Keys(g)) {
		if name := findMissingFeature(body, g[id].missingFeatures); name != "" {
			missing = strings.TrimPrefix(name, "licet.fsm.v1.")
			outdated = append(outdated, fmt.Sprintf("%s (version %s)", id, g[id].Version))
		}
	}
	if outdated == nil {
		return nil
	}
	return failure.Errorf(failure.Unsupported,
		"The command needs %s, which not all voting nodes support yet. Nodes to upgrade: %s. Nothing was done.",
		missing, strings.Join(outdated, ", "))
}

// CheckAllFeatures returns an error that names the voters that lack any feature of this build, or nil.
func (g Gate) CheckAllFeatures() *failure.Error {
	if g == nil {
		return nil
	}
	var outdated []string
	for _, id := range slices.Sorted(maps.Keys(g)) {
		outdated = append(outdated, fmt.Sprintf("%s (version %s)", id, g[id].Version))
	}
	return failure.Errorf(failure.Unsupported,
		"Some voting nodes can't read everything that this node writes. Nodes to upgrade: %s. Nothing was done.",
		strings.Join(outdated, ", "))
}

const announcementsFile = "announced.json"

// BaselineSnapshotVersion is the snapshot version that every compatible version can read.
const BaselineSnapshotVersion = 1

// Announcement lists the commands and formats that a node can read.
type Announcement struct {
	Version            string   `json:"version"`
	CommandKinds       []int32  `json:"kinds"`
	FeatureHashes      []uint32 `json:"words"`
	MaxSnapshotVersion uint32   `json:"snapshot_version"`
	// missingFeatures holds the features of this build that the node doesn't support.
	missingFeatures map[string]bool
	// sum is a checksum of CommandKinds and FeatureHashes.
	sum uint64
}

// AnnouncementOf extracts a member's announcement from its probe reply.
func AnnouncementOf(r *clusterpb.ProbeReply) Announcement {
	a := Announcement{
		Version:            r.Version,
		CommandKinds:       r.Kinds,
		FeatureHashes:      r.Words,
		MaxSnapshotVersion: r.SnapshotVersion,
	}
	if r.SameFeatures {
		a.CommandKinds = thisBuild().CommandKinds
		a.FeatureHashes = thisBuild().FeatureHashes
	}
	return a
}

// AddTo puts the announcement into the reply to a probe. Its lists would be most of the reply, so they are left out if
// the caller has the same.
func (a Announcement) AddTo(reply *clusterpb.ProbeReply, request *clusterpb.ProbeRequest) {
	reply.Version = a.Version
	reply.SnapshotVersion = a.MaxSnapshotVersion
	reply.Admissions = true // 0.9.0 replaces no member unless all voters say so
	reply.SameFeatures = request.FeaturesSum == a.sum
	if !reply.SameFeatures {
		reply.Kinds = a.CommandKinds
		reply.Words = a.FeatureHashes
	}
}

var thisBuild = sync.OnceValue(func() Announcement { return OwnAnnouncement("").withDerivedFields() })

// OwnSum returns the checksum of this build's kinds of commands and features.
func OwnSum() uint64 { return thisBuild().sum }

func (a Announcement) equal(b Announcement) bool {
	return a.Version == b.Version && a.MaxSnapshotVersion == b.MaxSnapshotVersion &&
		slices.Equal(a.CommandKinds, b.CommandKinds) && slices.Equal(a.FeatureHashes, b.FeatureHashes)
}

// OwnAnnouncement returns this build's announcement.
func OwnAnnouncement(version string) Announcement {
	own := Announcement{
		Version:            version,
		CommandKinds:       fsm.KnownCommandKinds(),
		MaxSnapshotVersion: fsm.SnapshotVersion,
	}
	for _, f := range ownFeatures() {
		own.FeatureHashes = append(own.FeatureHashes, f.hash)
	}
	return own
}

// unknownVersion stands for a member that has never sent an announcement. It supports no feature.
var unknownVersion = sync.OnceValue(func() Announcement {
	return Announcement{Version: "unknown", MaxSnapshotVersion: BaselineSnapshotVersion}.withDerivedFields()
})

func (a Announcement) withDerivedFields() Announcement {
	sum := sha256.Sum256(fmt.Append(nil, a.CommandKinds, a.FeatureHashes))
	a.sum = binary.BigEndian.Uint64(sum[:])
	a.missingFeatures = map[string]bool{}
	for _, f := range ownFeatures() {
		if !a.supportsFeature(f) {
			a.missingFeatures[f.name] = true
		}
	}
	return a
}

// supportsFeature reports whether the node supports one of this build's features.
func (a Announcement) supportsFeature(f feature) bool {
	if f.commandKind != 0 {
		return slices.Contains(a.CommandKinds, f.commandKind)
	}
	return slices.Contains(a.FeatureHashes, f.hash)
}

// LacksRules reports whether the node doesn't know a revision of the rules.
func (a Announcement) LacksRules(revision uint32) bool {
	return a.missingFeatures[rulesFeatureName(revision)]
}

// Members stores the other members' announcements on disk, so that they survive restarts and outages. During an
// upgrade, no node may write anything that another member can't read. It is safe for concurrent use.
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
	text, err := os.ReadFile(m.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	members := map[string]Announcement{}
	if err := json.Unmarshal(text, &members); err != nil {
		clear(members) // a missing or damaged file counts as empty
	}
	m.announcements.Store(&members) // nobody else has m yet, so the map may still change below
	m.loadPreviousVersion()
	for _, id := range slices.Sorted(maps.Keys(members)) {
		members[id] = members[id].withDerivedFields()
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

// SetOwnAnnouncement replaces what this node announces. Tests use it to simulate an older build.
func (m *Members) SetOwnAnnouncement(own Announcement) {
	own = own.withDerivedFields()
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
	return unknownVersion()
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
	members[id] = a.withDerivedFields()
	m.announcements.Store(&members)
	return errors.Join(m.saveIfPreviousVersion(members[id]), saveJSON(m.path, members))
}

// CheckSnapshotFormat returns an error that names the members which could not read a snapshot of this build.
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

const previousVersionFile = "former.json"

// PreviousVersion is the version from which the cluster was upgraded to this one. A node learns it from its
// own last announcement, or from a member that is not upgraded yet.
type PreviousVersion struct {
	Announcement
	// UpgradedTo is the version that wrote this record. A later upgrade starts afresh.
	UpgradedTo string `json:"successor"`
	// RollbackBlocker names the first write that the previous version can't read. It is empty while a rollback is
	// possible.
	RollbackBlocker     string `json:"closed_by,omitempty"`
	RollbackBlockedAtMs int64  `json:"closed_ms,omitempty"`
}

// PreviousVersion returns the version before the upgrade. It is nil if the node knows none that lacks a feature.
func (m *Members) PreviousVersion() *PreviousVersion { return m.previous.Load() }

// MissingFeature returns a feature that a command needs and the previous version lacks, or "".
func (p *PreviousVersion) MissingFeature(body *fsmpb.Body) string {
	return strings.TrimPrefix(findMissingFeature(body, p.missingFeatures), "licet.fsm.v1.")
}

// BlockRollback records why the previous version can't run any more.
func (m *Members) BlockRollback(reason string, wallMs int64) error {
	m.saveMu.Lock()
	defer m.saveMu.Unlock()
	previous := *m.previous.Load()
	previous.RollbackBlocker = reason
	previous.RollbackBlockedAtMs = wallMs
	return m.savePreviousVersion(&previous)
}

func (m *Members) previousVersionPath() string {
	return filepath.Join(filepath.Dir(m.path), previousVersionFile)
}

// loadPreviousVersion reads what an earlier process of this version saved. A damaged file counts as none.
func (m *Members) loadPreviousVersion() {
	var previous PreviousVersion
	text, err := os.ReadFile(m.previousVersionPath())
	if err != nil || json.Unmarshal(text, &previous) != nil || previous.UpgradedTo != m.own.Load().Version {
		return
	}
	previous.Announcement = previous.withDerivedFields()
	m.previous.Store(&previous)
}

// saveIfPreviousVersion takes the first announcement that lacks a feature as that of the previous version. The
// caller holds m.saveMu, or is Open.
func (m *Members) saveIfPreviousVersion(a Announcement) error {
	if len(a.missingFeatures) == 0 || m.previous.Load() != nil {
		return nil
	}
	return m.savePreviousVersion(&PreviousVersion{Announcement: a, UpgradedTo: m.own.Load().Version})
}

func (m *Members) savePreviousVersion(previous *PreviousVersion) error {
	m.previous.Store(previous)
	return saveJSON(m.previousVersionPath(), previous)
}

func saveJSON(path string, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	err = atomicfile.Write(path, append(text, '\n'))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // The directory is being removed.
	}
	return err
}
