package contracts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

const listInstancesHint = "`licet instance list` shows the instances with their names and serial numbers."

// readSerial reads the first argument, which is an instance's serial number or its name.
func readSerial(s *command.Session) (uint64, error) { return ResolveSerial(s, s.Args[0]) }

// ResolveSerial finds the instance that a name or a serial number stands for.
func ResolveSerial(s *command.Session, text string) (uint64, error) {
	isName := !humanize.IsDigits(humanize.StripSeparators(text)) && signed.CheckName("", text) == nil
	if !isName {
		n, err := humanize.ParseUint(text, 1, humanize.MaxSafeInteger)
		if err != nil {
			return 0, command.Usagef(listInstancesHint, "%s: INSTANCE: %.40q is neither a name nor a serial number",
				s.Name(), text)
		}
		return n, nil
	}
	all, err := readAllInstances(s, "")
	if client.CodeOf(err) == apiv1.CodeForbidden {
		return ownSerial(s, text)
	}
	if err != nil {
		return 0, err
	}
	return serialByName(s, all.Value.Instances, text)
}

// ownSerial looks up a name for a caller who may not list instances, but whose token may belong to one.
func ownSerial(s *command.Session, name string) (uint64, error) {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Principal], error) {
		return c.Principal(s.Ctx(), o...)
	}
	caller, err := command.Read(s, read)
	if err != nil && client.CodeOf(err) != apiv1.CodeForbidden {
		return 0, err
	}
	if err == nil && caller.Value.Instance != 0 {
		own, err := readInstance(s, caller.Value.Instance)
		if err != nil {
			return 0, err
		}
		if strings.EqualFold(own.Value.Name, name) {
			return own.Value.Serial, nil
		}
	}
	return 0, s.Usagef("INSTANCE: your role can't look up instances by name, so use the serial number; " +
		"`licet token self` shows it")
}

func serialByName(s *command.Session, all []apiv1.Instance, name string) (uint64, error) {
	matches := slices.DeleteFunc(all, func(x apiv1.Instance) bool {
		return !strings.EqualFold(x.Name, name) || x.State == apiv1.InstanceStateRemoved
	})
	switch len(matches) {
	case 0:
		return 0, command.Usagef(listInstancesHint, "%s: there is no instance %s", s.Name(), name)
	case 1:
		return matches[0].Serial, nil
	}
	var choices []string
	for _, x := range matches {
		choices = append(choices, fmt.Sprintf("%d (%s of contract %s)", x.Serial, x.Name, x.Contract))
	}
	return 0, s.Usagef("%d instances are named %s; use one of the serial numbers %s", len(matches), name,
		humanize.AbbreviateList(choices))
}

func readAllInstances(s *command.Session, contract string) (*client.Answer[apiv1.InstanceList], error) {
	return command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.InstanceList], error) {
		return command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.InstanceList], error) {
			return c.Instances(s.Ctx(), client.InstancePage{Contract: contract, After: after}, o...)
		}, func(l *apiv1.InstanceList) uint64 { return l.Next })
	})
}

func readInstance(s *command.Session, serial uint64) (*client.Answer[apiv1.Instance], error) {
	return command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Instance], error) {
		return c.Instance(s.Ctx(), serial, o...)
	})
}

// onlyArea returns the default for a flag that names no area. It fails unless there is exactly one area.
func onlyArea[V any](s *command.Session, flag string, areas map[string]V) (string, error) {
	names := slices.Sorted(maps.Keys(areas))
	if len(names) != 1 {
		available := cmp.Or(humanize.AbbreviateList(names), "none")
		return "", s.Usagef("%s must name an area; available areas: %s", flag, available)
	}
	return names[0], nil
}

func onlyAreaOfInstance(s *command.Session, flag string, serial uint64) (string, error) {
	a, err := readInstance(s, serial)
	if err != nil {
		return "", err
	}
	return onlyArea(s, flag, a.Value.Areas)
}

// readAllocation reads --allocate. If the value is a bare number, defaultArea supplies the area.
func readAllocation(s *command.Session, defaultArea func() (string, error)) (apiv1.Quantities, error) {
	values := s.StringSlice("allocate")
	if len(values) != 1 || !humanize.IsDigits(humanize.StripSeparators(values[0])) {
		return readQuantities(s, "allocate")
	}
	n, err := humanize.ParseUint(values[0], 0, signed.MaxQuantity)
	if err != nil {
		return nil, s.Usagef("--allocate: %v", err)
	}
	name, err := defaultArea()
	return apiv1.Quantities{name: n}, err
}
