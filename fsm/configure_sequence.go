package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A retried CI job has outdated files. So the table applied has the highest number that each source, such as a
// repository's pipeline, has applied (rule G5). A pipeline may apply its directories in separate jobs, which can
// overtake each other without harm, so a source has a row for each path. The row's name is SOURCE, or SOURCE:PATH.

const (
	// objectSource is the kind of the rows for sources.
	objectSource = "source"
	// MaxSources is how many sources can have a number. A hosted customer can have MaxCustomerSources of their own.
	MaxSources, MaxCustomerSources = 1000, 10
	// MaxSourcePaths is how many paths of one source can have a number. Beyond that, they share the highest.
	MaxSourcePaths = 32
)

// sourceAndPath reads the name of a source's row. The path of the whole source is empty.
func (x *appliedObject) sourceAndPath() (source, path string) {
	source, path, _ = strings.Cut(x.Object.Name, ":")
	return source, path
}

// containsPath reports whether inner is the path outer, or lies below it.
func containsPath(outer, inner string) bool {
	return outer == "" || strings.HasPrefix(inner+"/", outer+"/")
}

// source names the command's source within its sender's site.
func (c *configurer) source() string {
	return strings.TrimPrefix(c.request.Site+"/"+c.cmd.Source, "/")
}

// sourceOwner keeps the sources of hosted customers apart. It is a hash, because a customer's name may be a person's.
func (c *configurer) sourceOwner() string {
	if c.request.Customer == "" {
		return ""
	}
	return person.Hash(c.request.Customer)
}

// sourceRows returns the rows of the sender's sources whose names begin with a prefix.
func (c *configurer) sourceRows(prefix string) []*appliedObject {
	return slices.Collect(store.RowsWithPrefix(c.applied, objectSource+"\x00"+c.sourceOwner()+"\x00"+prefix))
}

func (c *configurer) rowsOfSource(source string) []*appliedObject {
	return slices.DeleteFunc(c.sourceRows(source), func(x *appliedObject) bool {
		name, _ := x.sourceAndPath()
		return name != source
	})
}

// hasRoomForSource reports whether the sender can have one more source.
func (c *configurer) hasRoomForSource() (limit int, hasRoom bool) {
	limit = MaxSources
	if c.request.Customer != "" {
		limit = MaxCustomerSources
	}
	sources := lists.Set(lists.Map(c.sourceRows(""), func(x *appliedObject) string {
		source, _ := x.sourceAndPath()
		return source
	}))
	return limit, len(sources) < limit
}

// sequenceRefusal refuses a command whose source has applied a higher number to any of the same files. The same number
// may come again, because a failed job is repeated.
func (c *configurer) sequenceRefusal() *fsmpb.Refusal {
	reset := c.cmd.ResetSource
	if reset != "" && len(c.rowsOfSource(reset)) == 0 {
		return refusals.BadInput(fmt.Errorf("reset_source: no source %.130q has applied a number", reset))
	}
	if c.cmd.Sequence == 0 {
		return nil
	}

	err := cmp.Or(signed.CheckName("source", c.cmd.Source), plain.CheckOptional(plain.CheckLine, "path", c.cmd.Path))
	if err != nil {
		return refusals.BadInput(err)
	}
	rows := c.rowsOfSource(c.source())
	if len(rows) == 0 {
		if limit, hasRoom := c.hasRoomForSource(); !hasRoom {
			return refusals.BadInputf("source: %d sources have a number already; reset one that is no longer used",
				limit)
		}
	}

	var latest, highest uint64
	for _, x := range rows {
		highest = max(highest, x.Revision)
		if _, path := x.sourceAndPath(); containsPath(path, c.cmd.Path) || containsPath(c.cmd.Path, path) {
			latest = max(latest, x.Revision)
		}
	}
	// A later pipeline may have moved an object to another path. Since a reset, the source's own number is lower.
	c.eachDefined(func(_ place, key objectKey) {
		if x, ok := c.applied.Get(key.String()); ok && x.Source == c.source() {
			latest = max(latest, min(x.Sequence, highest))
		}
	})
	if latest > c.cmd.Sequence && c.source() != reset {
		return refusals.New(refusals.SequenceOutdated,
			"source", c.source(), "latest", latest, "sequence", c.cmd.Sequence)
	}
	return nil
}

func (c *configurer) rememberSequence() {
	if c.cmd.ResetSource != "" {
		c.forgetRows(c.rowsOfSource(c.cmd.ResetSource))
		c.result.Recorded++
	}
	if c.cmd.Sequence == 0 {
		return
	}

	path, number := c.cmd.Path, c.cmd.Sequence
	rows := c.rowsOfSource(c.source())
	var replaced []*appliedObject
	for _, x := range rows {
		_, stored := x.sourceAndPath()
		if containsPath(stored, path) && x.Revision == number {
			return
		}
		if containsPath(path, stored) {
			replaced = append(replaced, x)
		}
	}
	if len(rows)-len(replaced) >= MaxSourcePaths {
		path, replaced = "", rows
	}

	for _, x := range replaced {
		number = max(number, x.Revision)
	}
	c.forgetRows(replaced)
	key := objectKey{kind: objectSource, contract: c.sourceOwner(), name: c.source()}
	if path != "" {
		key.name += ":" + path
	}
	c.setApplied(&fsmpb.AppliedRecord{Object: key.proto(), Revision: number})
	c.result.Recorded++
}

func (s *State) forgetRows(rows []*appliedObject) {
	for _, x := range rows {
		s.DeleteRow(&s.applied, keyOf(x.Object).String())
	}
}

func (t *tables) sources() []*appliedObject {
	return slices.Collect(store.RowsWithPrefix(t.applied, objectSource))
}

// keepSequences keeps the sources' present numbers, so that a restore doesn't let an old pipeline through.
func (r *restoration) keepSequences() {
	if r.isAncestor() {
		r.forgetRows(r.sources())
	}
	for _, x := range r.present.sources() {
		r.setApplied(x.AppliedRecord)
	}
}
