package signing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// listEntry is a row of `licet vendor list`.
type listEntry struct {
	*signed.Contract
	Updates     map[string]time.Time `json:"updates,omitempty"`
	TrialDays   uint32               `json:"trial_days,omitempty"`
	Application string               `json:"application,omitempty"`
	File        string               `json:"file"`
	NotBegun    bool                 `json:"not_begun,omitempty"`
	FollowedBy  uint64               `json:"followed_by,omitempty"`
	// due is when the vendor has to act next.
	due time.Time
}

func (entry listEntry) state() string {
	var states []string
	if entry.TrialDays > 0 {
		states = append(states, "trial of "+humanize.Plural(entry.TrialDays, "day"))
	}
	switch {
	case entry.FollowedBy != 0:
		states = append(states, fmt.Sprintf("followed by revision %d", entry.FollowedBy))
	case entry.NotBegun:
		states = append(states, "not begun")
	}
	return cmp.Or(strings.Join(states, ", "), "-")
}

func runList(s *command.Session) error {
	dir := "."
	if len(s.Args) > 0 {
		dir = s.Args[0]
	}
	names, err := filesWithSuffix(s, dir, signedSuffix)
	if err != nil {
		return err
	}
	list := []listEntry{}
	revisions := map[string][]*signed.Contract{}
	for _, name := range names {
		c, _, err := readSignedFile(name)
		if err != nil {
			return err
		}
		if c == nil {
			s.Note("%s contains no signed contract", name)
			continue
		}
		list = append(list, listEntry{
			Contract: c, Updates: c.Updates, TrialDays: c.TrialDays, File: name, NotBegun: time.Now().Before(c.Start),
			Application: c.Application,
		})
		revisions[c.ID] = append(revisions[c.ID], c)
	}
	for i, entry := range list {
		successor := findSuccessor(entry.Contract, revisions[entry.ID])
		list[i].due = earliestEnd(successor)
		if successor != entry.Contract {
			list[i].FollowedBy = successor.Revision
		}
	}
	slices.SortStableFunc(list, func(a, b listEntry) int {
		return cmp.Or(a.due.Compare(b.due), strings.Compare(a.ID, b.ID), a.Start.Compare(b.Start))
	})
	return s.PrintValue(map[string]any{"contracts": list}, func(p *command.Page) {
		var rows [][]string
		for _, entry := range list {
			rows = append(rows, []string{
				entry.ID,
				humanize.FormatUint(entry.Revision),
				entry.Customer,
				humanize.FormatTime(entry.Start),
				humanize.FormatTime(entry.Expiry),
				humanize.FormatTime(entry.Ends()),
				updatesCell(entry.Contract),
				entry.File,
				entry.state(),
			})
		}
		p.Table([]string{"ID", "REVISION", "CUSTOMER", "START", "EXPIRY", "ENDS", "UPDATES", "FILE", "STATE"}, rows)
	})
}

// findSuccessor returns the highest revision that replaces c or continues it without a gap. It returns c if there is
// none.
func findSuccessor(c *signed.Contract, revisions []*signed.Contract) *signed.Contract {
	successor := c
	for _, other := range revisions {
		encloses := other.Start.Before(c.Start) && !other.Expiry.Before(c.Expiry)
		covers := other.Start.Equal(c.Start) || encloses
		replaces := other.Revision > c.Revision && covers
		continues := outlasts(other, c) && !other.Start.After(c.Ends())
		if !replaces && !continues {
			continue
		}
		if successor == c || other.Revision > successor.Revision {
			successor = other
		}
	}
	return successor
}

// earliestEnd returns when the contract or the updates of one of its products end, whichever is first.
func earliestEnd(c *signed.Contract) time.Time {
	return slices.MinFunc(append(slices.Collect(maps.Values(c.Updates)), c.Ends()), time.Time.Compare)
}

// updatesCell formats the earliest end of a contract's updates for a table.
func updatesCell(c *signed.Contract) string {
	if len(c.Updates) == 0 {
		return "-"
	}
	return humanize.FormatTime(slices.MinFunc(slices.Collect(maps.Values(c.Updates)), time.Time.Compare))
}
