package poolfile

import (
	"errors"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

// Groups is the file that `licet group import` reads.
type Groups struct {
	Groups map[string]apiv1.GroupMembers `json:"groups"`
}

// GroupFormat reads a file of groups.
var GroupFormat = command.YAMLFormat[Groups]{
	Description: "a list of groups",
	Fields: noun.Fields{{
		Name: "groups",
		Kind: noun.KindMap,
		Max:  2000,
		Of:   &noun.Field{Kind: noun.KindObject, Fields: noun.GroupMembersFields},
	}},
	Validate: func(file *Groups) error {
		var errs []error
		for _, name := range slices.Sorted(maps.Keys(file.Groups)) {
			errs = append(errs, plain.CheckGroup("groups", names.Person(name)))
		}
		return errors.Join(errs...)
	},
}
