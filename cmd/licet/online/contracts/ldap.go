package contracts

import (
	"errors"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/directory"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// accountPageSize is the number of existing accounts that one request reads.
const accountPageSize = 1000

// ldapArea is an area of an instance, with the LDAP filter that selects its users.
type ldapArea struct{ name, filter string }

// directoryAreas parses the flags --area AREA[=FILTER]. Each area's filter narrows the common filter.
func directoryAreas(s *command.Session, common string) (areas []ldapArea, err error) {
	for _, text := range s.StringSlice("area") {
		area, filter, hasFilter := strings.Cut(text, "=")
		if err := signed.CheckName("--area", area); err != nil {
			return nil, s.Usagef("%v", err)
		}
		if slices.ContainsFunc(areas, func(a ldapArea) bool { return a.name == area }) {
			return nil, s.Usagef("you set --area for %s twice; put both conditions into one filter: (|(…)(…))", area)
		}
		if _, err := ldap.CompileFilter(filter); hasFilter && err != nil {
			return nil, s.Usagef("--area: %s: %.200q is not a filter, such as (ou=sales): %v",
				area, filter, errors.Unwrap(err))
		}
		if hasFilter {
			filter = "(&" + common + filter + ")"
		} else {
			filter = common
		}
		areas = append(areas, ldapArea{area, filter})
	}
	if len(areas) == 0 {
		return nil, s.Usagef("--area is missing; it sets the area that the users belong to")
	}
	return areas, nil
}

// readDirectoryUsers returns the users that an LDAP directory lists, and reports skipped entries. As in a file,
// disabled people count as not listed. emptiedAreas are the areas that have only disabled people (rule A3).
func readDirectoryUsers(
	s *command.Session, serial uint64,
) (list []apiv1.StagedAccount, emptiedAreas []string, err error) {
	source, err := directory.New(s)
	if err != nil {
		return nil, nil, err
	}
	areas, err := directoryAreas(s, source.Filter)
	if err != nil {
		return nil, nil, err
	}
	builder := newUserListBuilder()
	err = source.Read(func() error { return builder.build(s, source, serial, areas) })
	if err != nil {
		return nil, nil, err
	}
	directory.NoteAll(s, "entries were skipped", builder.skipped)
	for _, note := range builder.notes {
		s.Note("%s", note)
	}
	if builder.disabled > 0 && !s.IsSet("block-missing") {
		s.Note("%s in the directory. Disabled accounts get no seat; use --block-missing N to also block those that "+
			"already have one", humanize.Plural(builder.disabled, "disabled account"))
	}
	if len(builder.accounts)+len(builder.emptiedAreas) == 0 {
		return nil, nil, source.NoUsersError()
	}
	for _, area := range areas {
		builder.noteEmptyArea(s, area.name)
	}
	return builder.accounts, builder.emptiedAreas, nil
}

// build reads the directory's entries and the instance's accounts, and combines them into the user list.
func (builder *userListBuilder) build(
	s *command.Session, d *directory.Directory, serial uint64, areas []ldapArea,
) error {
	for _, area := range areas {
		people, err := d.FindPeople("area "+area.name, area.filter)
		if err != nil {
			return err
		}
		builder.addEntries(area.name, people)
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	page := client.AccountPage{Limit: accountPageSize}
	for {
		answer, err := c.Accounts(s.Ctx(), serial, page)
		if err != nil {
			return err
		}
		builder.addExistingAccounts(answer.Value.Accounts)
		page.After = answer.Value.Next
		if page.After == "" {
			return builder.resolveNames(d.FindByName)
		}
	}
}

// noteEmptyArea warns if the directory lists nobody for an area, and names the area's users who stay active. The sync
// blocks nobody in such an area, because the likely cause is a filter that has stopped working.
func (builder *userListBuilder) noteEmptyArea(s *command.Session, area string) {
	listed := slices.ContainsFunc(builder.accounts, func(a apiv1.StagedAccount) bool { return a.Area == area })
	if listed || slices.Contains(builder.emptiedAreas, area) {
		return
	}
	s.Note("the directory lists nobody for area %s, so this sync blocks nobody there. Check the area's filter", area)
	var unlisted []string
	for _, a := range builder.byName {
		isMissing := builder.entries[names.Key(a.Name)] == nil
		if a.State == apiv1.AccountStateActive && strings.EqualFold(a.Area, area) && isMissing {
			unlisted = append(unlisted, a.Name)
		}
	}
	slices.Sort(unlisted)
	directory.NoteAll(s, "users there stay active; block those who have left with `licet account block`", unlisted)
}
