package contracts

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// readInstanceArguments reads the arguments NAME=NUMBER, which divide a contract's only area among instances.
func readInstanceArguments(s *command.Session) (list []apiv1.InstanceCreation, err error) {
	for _, flag := range []string{"allocate", "out", "request-id"} {
		if s.IsSet(flag) {
			return nil, s.Usagef("--%s is for one instance; pass only its NAME, and --allocate", flag)
		}
	}
	area, err := onlyAreaOfContract(s)
	if err != nil {
		return nil, err
	}
	for _, arg := range s.Args[1:] {
		name, number, _ := strings.Cut(arg, "=")
		n, numberErr := humanize.ParseUint(number, 0, signed.MaxQuantity)
		if err := cmp.Or(signed.CheckName("NAME", name), numberErr); err != nil {
			return nil, s.Usagef("%.80q is not of the form NAME=NUMBER: %v", arg, err)
		}
		if slices.ContainsFunc(list, func(creation apiv1.InstanceCreation) bool { return creation.Name == name }) {
			return nil, s.Usagef("%s is given twice", name)
		}
		creation := apiv1.InstanceCreation{Contract: s.Args[0], Name: name, Allocation: apiv1.Quantities{area: n}}
		if err := s.ReadFields(noun.InstanceCreationFields, &creation); err != nil {
			return nil, err
		}
		list = append(list, creation)
	}
	return list, checkTotalAllocation(s, list, area)
}

// checkTotalAllocation checks that the contract has room for all instances before any is created. Each instance's
// dry run includes the allocations of the instances before it.
func checkTotalAllocation(s *command.Session, list []apiv1.InstanceCreation, area string) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	var total uint64
	for _, creation := range list {
		total += creation.Allocation[area]
		creation.Allocation = apiv1.Quantities{area: total}
		if _, err := c.CreateInstanceFor(client.WithDryRun(s.Ctx()), creation); err != nil {
			return err
		}
	}
	return nil
}

func createSeveralInstances(s *command.Session) error {
	list, err := readInstanceArguments(s)
	if err != nil {
		return err
	}
	for _, x := range list {
		if err := createInstance(s, x); err != nil {
			return err
		}
	}
	return nil
}
