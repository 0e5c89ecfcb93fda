package feature

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/atomicfile"
)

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

// PreviousVersion returns the version before the upgrade. It is nil if the node knows none that lacks a
// feature.
func (m *Members) PreviousVersion() *PreviousVersion { return m.previous.Load() }

// MissingFeature returns a feature that a command needs and the previous version lacks, or "".
func (p *PreviousVersion) MissingFeature(c *fsmpb.Command, body *fsmpb.Body) string {
	name := findMissingFeature(body, p.missingFeatures)
	if name == "" && c.ActorName != "" && p.LacksRules(rules.Revision4) {
		// ActorName is outside the command's body, so it is no feature itself. It needs this revision of the rules.
		name = rulesFeatureName(rules.Revision4)
	}
	return strings.TrimPrefix(name, "licet.fsm.v1.")
}

// LacksRules reports whether the previous version doesn't know a revision of the rules.
func (p *PreviousVersion) LacksRules(revision uint32) bool {
	return p.missingFeatures[rulesFeatureName(revision)]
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
	if err != nil {
		return
	}
	if err := json.Unmarshal(text, &previous); err != nil || previous.UpgradedTo != m.own.Load().Version {
		return
	}
	previous.Announcement = previous.withMissingFeatures()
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
