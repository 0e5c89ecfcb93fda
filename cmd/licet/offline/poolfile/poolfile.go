// Package poolfile reads the definition of a pool from a file and from flags, and prints its file.
package poolfile

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

//go:embed pool.gen.yaml
var exampleFile string

// Example is what `licet pool example` prints. It leaves out the file's first line, which marks it as generated.
var Example = exampleFile[strings.IndexByte(exampleFile, '\n')+1:]

// Format reads the file of a pool.
var Format = command.YAMLFormat[apiv1.PoolDefinition]{
	Description: "a pool", Fields: noun.PoolDefinitionFields,
	MayOmit: func(d *apiv1.PoolDefinition, field string) bool { return field == "size" && noun.FollowsContracts(*d) },
}

// Read reads a pool's file. The fields that it leaves out get the values of defaults.
func Read(s *command.Session, name string, defaults apiv1.PoolDefinition) (*apiv1.PoolDefinition, error) {
	if name == "" {
		return nil, s.Usagef("FILE is missing")
	}
	text, err := s.ReadFile("FILE", name, command.MaxYAMLSize)
	if err != nil {
		return nil, err
	}
	// Don't validate the fields that a flag overrides.
	format := Format
	format.Defaults = defaults
	overridden := func(f noun.Field) bool { return s.IsSet(command.FieldFlagName(&f)) }
	format.Fields = slices.DeleteFunc(slices.Clone(format.Fields), overridden)
	d, err := format.Read(name, text)
	if err != nil {
		return nil, command.Usagef("`licet pool example` prints a pool file with every field.", "%v", err)
	}
	return d, nil
}

// Print returns the YAML file for a pool. The file omits which seats are out of service, so that applying an old file
// can't put a broken resource back into service.
func Print(d apiv1.PoolDefinition) []byte {
	// Older nodes omit this setting and mean true, but a new pool would get false. So always write it.
	d.TrustCallerGroups = new(noun.TrustsClientGroups(d))
	d.Seats = slices.Clone(d.Seats)
	for i := range d.Seats {
		d.Seats[i].OutOfService = nil
	}
	// `licet pool apply` has defaults for these two, so their 0 must be written.
	return Format.Write(&d, "queue_limit", "ride_out")
}
