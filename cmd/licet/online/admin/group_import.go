package admin

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// groupImport runs `licet group import`, which creates or replaces the groups that a YAML file lists.
func groupImport(s *command.Session) error {
	if s.IsSet("request-id") {
		return s.Usagef("--request-id can't be used here, because each group is a separate request; " +
			"it is safe to run the command again without it")
	}
	text, err := s.ReadFile("FILE", s.Args[0], command.MaxYAMLSize)
	if err != nil {
		return err
	}
	file, err := poolfile.GroupFormat.Read(s.Args[0], text)
	if err != nil {
		return s.Usagef("%v", err)
	}
	// Validate all users first. Each group is a separate request, so a later error would leave a partial import.
	for _, name := range slices.Sorted(maps.Keys(file.Groups)) {
		for _, user := range file.Groups[name].Users {
			if _, err := accountlist.ParseEntry(user); err != nil {
				return s.Usagef("%s: group %s: %v", s.Args[0], name, err)
			}
		}
	}
	if err := checkCaseCollisions(s, slices.Sorted(maps.Keys(file.Groups))); err != nil {
		return err
	}
	return putImportedGroups(s, file.Groups)
}

// putImportedGroups sends one request for each group, and prints the responses as if they were a single one.
func putImportedGroups(s *command.Session, groups map[string]apiv1.GroupMembers) (err error) {
	all := &client.Answer[[]apiv1.GroupChange]{Value: []apiv1.GroupChange{}}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		answer, err := command.SendChange(s, func(ctx context.Context, c *client.Client) (*groupAnswer, error) {
			return c.PutGroup(ctx, name, groups[name])
		})
		if err != nil {
			s.Note("group %s and the groups after it in alphabetical order were not imported", name)
			return err
		}
		all.Meta = answer.Meta
		all.Value = append(all.Value, answer.Value)
	}
	if all.Raw, err = json.Marshal(all.Value); err != nil {
		return err
	}
	return command.PrintAnswer(s, all, func(p *command.Page, list []apiv1.GroupChange) {
		for _, x := range list {
			showGroupChange(p, x)
		}
	})
}

// checkCaseCollisions rejects group names that differ only in case, because one group would replace the other. Such
// names are allowed if the cluster already has a group with each exact spelling, as earlier releases permitted.
func checkCaseCollisions(s *command.Session, groups []string) error {
	spellings := map[string][]string{}
	for _, name := range groups {
		spellings[names.Key(name)] = append(spellings[names.Key(name)], name)
	}
	for _, name := range groups {
		variants := spellings[names.Key(name)]
		if len(variants) == 1 {
			continue
		}
		fetch := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.Group], error) {
			return c.Group(s.Ctx(), name)
		}
		answer, err := command.Read(s, fetch)
		if err != nil && client.CodeOf(err) != apiv1.CodeGroupNotFound {
			return err
		}
		existsWithExactSpelling := err == nil && answer.Value.Name == name
		if !existsWithExactSpelling {
			return s.Usagef("%s: the names %s differ only in case, so they mean the same group; "+
				"merge the groups, or rename one", s.Args[0], strings.Join(variants, " and "))
		}
	}
	return nil
}
