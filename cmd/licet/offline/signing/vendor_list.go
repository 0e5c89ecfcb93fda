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

func (x listEntry) state() string {
	var states []string
	if x.TrialDays > 0 {
		states = append(states, "trial of "+humanize.Plural(x.TrialDays, "day"))
	}
	switch {
	case x.FollowedBy != 0:
		states = append(states, fmt.Sprintf("followed by revision %d", x.FollowedBy))
	case x.NotBegun:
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
	for i, x := range list {
		next := findSuccessor(x.Contract, revisions[x.ID])
		list[i].due = earliestEnd(next)
		if next != x.Contract {
			list[i].FollowedBy = next.Revision
		}
	}
	slices.SortStableFunc(list, func(a, b listEntry) int {
		return cmp.Or(a.due.Compare(b.due), strings.Compare(a.ID, b.ID), a.Start.Compare(b.Start))
	})
	return s.PrintValue(map[string]any{"contracts": list}, func(p *command.Page) {
		var rows [][]string
		for _, x := range list {
			rows = append(rows, []string{
				x.ID,
				humanize.FormatUint(x.Revision),
				x.Customer,
				humanize.FormatTime(x.Start),
				humanize.FormatTime(x.Expiry),
				humanize.FormatTime(x.Ends()),
				updatesCell(x.Contract),
				x.File,
				x.state(),
			})
		}
		p.Table([]string{"ID", "REVISION", "CUSTOMER", "START", "EXPIRY", "ENDS", "UPDATES", "FILE", "STATE"}, rows)
	})
}

// findSuccessor returns the highest revision that replaces c or continues it without a gap. It returns c if there is
// none.
func findSuccessor(c *signed.Contract, revisions []*signed.Contract) *signed.Contract {
	next := c
	for _, x := range revisions {
		covers := x.Start.Equal(c.Start) || x.Start.Before(c.Start) && !x.Expiry.Before(c.Expiry)
		replaces := x.Revision > c.Revision && covers
		continues := outlasts(x, c) && !x.Start.After(c.Ends())
		if (replaces || continues) && (next == c || x.Revision > next.Revision) {
			next = x
		}
	}
	return next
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
