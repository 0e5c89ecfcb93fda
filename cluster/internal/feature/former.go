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

const formerFile = "former.json"

// Former is the version from which the cluster was upgraded to this one. A node learns it from its
// own last announcement, or from a member that is not upgraded yet.
type Former struct {
	Announcement
	// Successor is the version that wrote this. A later upgrade starts afresh.
	Successor string `json:"successor"`
	// ClosedBy says what the former version can't read, and ClosedMs when that happened. They are
	// empty while the upgrade can be undone.
	ClosedBy string `json:"closed_by,omitempty"`
	ClosedMs int64  `json:"closed_ms,omitempty"`
}

// Former returns the version before the upgrade. It is nil if the node knows none that lacks a
// feature.
func (m *Members) Former() *Former { return m.former.Load() }

// Unreadable returns the name of what a command needs and the former version lacks, or "".
func (f *Former) Unreadable(c *fsmpb.Command, body *fsmpb.Body) string {
	name := unknownFeature(body, f.lacks)
	if name == "" && c.ActorName != "" && f.LacksRules(rules.OfYears) {
		name = rulesName(rules.OfYears)
	}
	return strings.TrimPrefix(name, "licet.fsm.v1.")
}

// LacksRules reports whether the former version doesn't know a revision of the rules.
func (f *Former) LacksRules(revision uint32) bool { return f.lacks[rulesName(revision)] }

// CloseWayBack records why the former version can't run any more.
func (m *Members) CloseWayBack(by string, wallMs int64) error {
	m.changing.Lock()
	defer m.changing.Unlock()
	f := *m.former.Load()
	f.ClosedBy = by
	f.ClosedMs = wallMs
	return m.saveFormer(&f)
}

func (m *Members) formerPath() string { return filepath.Join(filepath.Dir(m.path), formerFile) }

// loadFormer reads what an earlier process of this version saved. A damaged file counts as none.
func (m *Members) loadFormer() {
	var f Former
	if text, err := os.ReadFile(m.formerPath()); err == nil && json.Unmarshal(text, &f) == nil && f.Successor == m.own.Load().Version {
		f.Announcement = f.compared()
		m.former.Store(&f)
	}
}

// noteFormer keeps the first announcement that lacks a feature. The caller holds m.changing, or is
// Open.
func (m *Members) noteFormer(a Announcement) error {
	if len(a.lacks) == 0 || m.former.Load() != nil {
		return nil
	}
	return m.saveFormer(&Former{Announcement: a, Successor: m.own.Load().Version})
}

func (m *Members) saveFormer(f *Former) error {
	m.former.Store(f)
	return save(m.formerPath(), f)
}

func save(path string, v any) error {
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
