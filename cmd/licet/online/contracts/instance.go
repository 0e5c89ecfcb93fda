package contracts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Instance is `licet instance`.
func Instance() *cli.Command {
	outFlag := func() cli.Flag {
		return command.StringFlag("out", "write the license key to `FILE`, which only you can read")
	}
	allocateFlag := func() cli.Flag {
		return command.RepeatedFlag("allocate",
			"`[AREA=]NUMBER` of named users; omit the area if there is only one, or repeat the flag for several areas")
	}
	return command.Group("instance", "divide named-user licenses among the installations of an application",
		command.Verb{
			Name: "create", Usage: "create an instance and its license key", Run: instanceCreate,
			Args: []string{"CONTRACT", "NAME..."},
			About: "To divide a contract with one area among several instances, write each as NAME=NUMBER, and\n" +
				"omit --allocate.",
			Flags: command.WriteFlags(command.FieldFlags(noun.InstanceCreationFields, allocateFlag(), outFlag())...),
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the instances", Run: instanceList,
			Empty: command.Empty{Items: "instances", Next: "`licet help instance create` shows how to create one."},
			Flags: command.ViewFlags(command.StringFlag("contract", "list only the instances of `CONTRACT`")),
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show an instance, by name or serial number",
			Args:  []string{"INSTANCE"},
			Flags: command.ViewFlags(),
			Run:   command.WithArg(readSerial, instanceShow),
		}.Command(),
		command.Verb{
			Name:  "update",
			Usage: "change how many named users an instance may have, or its site or note",
			Args:  []string{"INSTANCE"},
			Run:   command.WithArg(readSerial, instanceUpdate),
			Flags: command.ReplaceFlags(
				command.FieldFlags(noun.InstanceChangeFields, allocateFlag(), outFlag())...),
			About: "Areas that you don't name keep their allocation. You can always reduce an allocation.\n" +
				"Changing the allocation creates a new license key, and the old key becomes stale.\n" +
				"To move licenses to another instance, reduce this allocation first, and then raise the other.\n" +
				"`licet account update --to INSTANCE --with-licenses` moves users together with their licenses.",
		}.Command(),
		command.Verb{
			Name: "delete", Usage: "delete an instance permanently", Args: []string{"INSTANCE"},
			Flags: command.WriteFlags(),
			Run:   instanceChangeAction("delete", "instance", (*client.Client).RemoveInstance),
			About: "The license key stops working, and the instance's allocation is immediately available to other\n" +
				"instances.",
		}.Command(),
		command.Verb{
			Name:  "key",
			Usage: "show the current license key of an instance",
			Args:  []string{"INSTANCE"},
			Flags: command.ReadFlags(outFlag(), command.ProofFlag()),
			Run:   command.WithArg(readSerial, instanceKey),
		}.Command(),
		command.Verb{
			Name: "replace-key", Usage: "replace a license key that has leaked",
			Args:  []string{"INSTANCE"},
			Flags: command.WriteFlags(outFlag()),
			Run:   command.WithArg(readSerial, instanceReplaceKey),
			About: "All earlier keys stop working, and the instance keeps its users. Install the new key in the\n" +
				"application before its offline permit expires. If one of the instance's tokens has leaked too,\n" +
				"revoke it first, because it can read the new key.",
		}.Command(),
		activateVerb().Command(),
		command.Verb{
			Name: "forget-report", Usage: "discard the user counts that an instance reported by mistake",
			Args: []string{"INSTANCE"}, Flags: command.WriteFlags(),
			Run: instanceChangeAction("discard", "the report of instance", (*client.Client).ForgetReport),
			About: "An instance either reports its own user counts or keeps its named users in licet. After this\n" +
				"command, it can keep them in licet. To correct a wrong count, report it again with\n" +
				"`licet instance activate` instead.\n\n" +
				"Neither command lowers the month's peak in `licet report billing`. A count that was too high\n" +
				"shows as overdraft only as far as the contract allows one.",
		}.Command(),
	)
}

// onlyAreaOfContract returns the area that `--allocate NUMBER` means: the only one of the argument CONTRACT.
func onlyAreaOfContract(s *command.Session) (string, error) {
	a, err := s.Query1((*client.Client).Contract, s.Args[0]).Send()
	if err != nil {
		return "", err
	}
	return onlyArea(s, "--allocate", a.Value.Areas)
}

// instanceCreate takes either one NAME with --allocate, or any number of arguments of the form NAME=NUMBER.
func instanceCreate(s *command.Session) error {
	contract := s.Args[0]
	name, _, hasNumber := strings.Cut(s.Args[1], "=")
	if err := cmp.Or(signed.CheckContractName("CONTRACT", contract), signed.CheckName("NAME", name)); err != nil {
		return s.Usagef("%v", err)
	}
	if hasNumber {
		return createSeveralInstances(s)
	}
	if len(s.Args) > 2 {
		return s.Usagef("%.60q is one argument too many. Write numbers without spaces, "+
			"and several instances as NAME=NUMBER", s.Args[2])
	}
	allocation, err := readAllocation(s, func() (string, error) { return onlyAreaOfContract(s) })
	if err != nil {
		return err
	}
	creation := apiv1.InstanceCreation{Contract: contract, Name: name, Allocation: allocation}
	if err := s.ReadFields(noun.InstanceCreationFields, &creation); err != nil {
		return err
	}
	return createInstance(s, creation)
}

func createInstance(s *command.Session, creation apiv1.InstanceCreation) error {
	request := s.Change1((*client.Client).CreateInstanceFor, creation)
	return changeAndPrintInstance(s, request, func(p *command.Page, instance apiv1.Instance) {
		p.Confirm("create", "instance %s with the serial number %d", instance.Name, instance.Serial)
	})
}

func instanceUpdate(s *command.Session, serial uint64) (err error) {
	var change apiv1.InstanceChange
	if err := s.ReadFields(noun.InstanceChangeFields, &change); err != nil {
		return err
	}
	// If no other flag changes anything, --allocate is required, and readAllocation reports that it is missing.
	if s.IsSet("allocate") || reflect.ValueOf(change).IsZero() {
		area := func() (string, error) { return onlyAreaOfInstance(s, "--allocate", serial) }
		if change.Allocation, err = readAllocation(s, area); err != nil {
			return err
		}
	}
	before, err := s.Query1((*client.Client).Instance, serial).BeforeUpdate()
	if err != nil {
		return err
	}
	request := s.Change2((*client.Client).ChangeInstance, serial, change)
	return changeAndPrintInstance(s, request, func(p *command.Page, instance apiv1.Instance) {
		p.ConfirmUpdate("instance "+instance.Name, noun.Changes(updatableFields(before), updatableFields(instance)))
	})
}

func updatableFields(instance apiv1.Instance) any {
	return map[string]any{"allocation": allocationOf(instance), "site": instance.Site, "note": instance.Note}
}

func allocationOf(instance apiv1.Instance) apiv1.Quantities {
	allocation := apiv1.Quantities{}
	for name, area := range instance.Areas {
		allocation[name] = area.Allocation
	}
	return allocation
}

// changeAndPrintInstance sends a change that may issue a license key, and prints the result. With --out, it saves the
// key to that file. confirm prints the brief output, whereas -o wide gets the whole instance.
func changeAndPrintInstance(
	s *command.Session, request command.Request[apiv1.Instance], confirm func(*command.Page, apiv1.Instance),
) error {
	answer, err := request.Send()
	if err != nil {
		return err
	}
	file := s.String("out")
	if file != "" && answer.Value.Key != "" {
		if err := s.Save(file, []byte(answer.Value.Key+"\n"), command.SecretMode); err != nil {
			next := fmt.Sprintf("The change itself succeeded. Get the key with `licet instance key %d`.",
				answer.Value.Serial)
			return command.Failf(command.ExitInternal, next, "%v", err)
		}
	}
	defer s.PrintWarnings(answer.Value.Warnings)
	return s.PrintAnswer(answer, func(p *command.Page, instance apiv1.Instance) {
		command.BriefOrDetailed(confirm, showInstance)(p, instance)
		switch {
		case instance.Key == "": // the change has issued no new key
		case file != "":
			p.Paragraph("The license key is in %s.", command.Sanitise(file))
		case p.Brief:
			p.SafeLine("`licet instance key %s` prints its new license key.", instance.Name)
		default:
			p.SafeLine("\nlicense key\n%s", instance.Key)
		}
	})
}

// instanceChangeAction returns the action of a command that needs only the instance's serial number, and issues no
// license key. The confirmation consists of verb, object and the instance's name, as in "Deleted instance wiki".
func instanceChangeAction(
	verb, object string, send func(*client.Client, context.Context, uint64) (*client.Answer[apiv1.Instance], error),
) func(*command.Session) error {
	confirm := func(p *command.Page, instance apiv1.Instance) { p.Confirm(verb, "%s %s", object, instance.Name) }
	return command.WithArg(readSerial, func(s *command.Session, serial uint64) error {
		return s.Change1(send, serial).Print(command.BriefOrDetailed(confirm, showInstance))
	})
}

func instanceReplaceKey(s *command.Session, serial uint64) error {
	request := s.Change1((*client.Client).ReplaceInstanceKey, serial)
	return changeAndPrintInstance(s, request, func(p *command.Page, instance apiv1.Instance) {
		p.Confirm("replace", "the license key of instance %s", instance.Name)
	})
}

func instanceShow(s *command.Session, serial uint64) error {
	return s.Query1((*client.Client).Instance, serial).Print(showInstance)
}

func instanceList(s *command.Session) error {
	if err := s.CheckFlag("contract", signed.CheckContractName); err != nil {
		return err
	}
	return queryInstances(s, s.String("contract")).Print(func(p *command.Page, list apiv1.InstanceList) {
		p.PrintList(noun.InstanceColumns, list.Instances)
	})
}

func instanceKey(s *command.Session, serial uint64) error {
	answer, err := s.Query1((*client.Client).InstanceKey, serial).Send()
	if err != nil {
		return err
	}
	if s.Bool("proof") && answer.Value.Proof == "" {
		return command.NoProofError("the license key")
	}
	text := s.WithProof(answer.Value.Proof, answer.Value.Key)
	file := s.String("out")
	if file != "" {
		if err := s.Save(file, []byte(text+"\n"), command.SecretMode); err != nil {
			return err
		}
	}
	return s.PrintAnswer(answer, func(p *command.Page, k apiv1.LicenseKey) {
		if file != "" {
			p.SafeLine("The license key of instance %d, revision %d, is in %s.", k.Serial, k.Revision, file)
			return
		}
		p.Line("%s", text)
	})
}

func showInstance(p *command.Page, instance apiv1.Instance) {
	fields := noun.InstanceColumns.Details(instance)
	if instance.DormantDays != 0 {
		fields = append(fields, "dormant after", humanize.Plural(instance.DormantDays, "day"))
	}
	p.Fields(fields...)
	p.Line("")
	p.PrintList(noun.InstanceAreaColumns, noun.AreasOf(instance))
	for _, area := range noun.AreasOf(instance) {
		if p.Short && area.Limit != nil {
			p.Line("In area %s, the contracts leave this instance only %d of the %d licenses that are allocated to it.",
				area.Name, *area.Limit, area.Allocation)
		}
	}
	// Senders are the copies of the application that have reported user counts. Scripts see them only if they disagree.
	if len(instance.Senders) > 0 && (p.Short || instance.SendersDisagree) {
		p.Line("")
		p.PrintList(noun.SenderColumns, instance.Senders)
	}
	for _, line := range append(noun.InstanceWarnings(instance), noun.ShrinkingAreas(instance, time.Now(), false)...) {
		p.Line("%s", line)
	}
}

func activateVerb() command.Verb {
	return command.Verb{
		Name: "activate", Usage: "activate an instance with its license key, and report its active users",
		Run: instanceActivate,
		Flags: command.WriteFlags(
			command.StringFlag("key", "the license key, or a `FILE` that contains it; - reads standard input"),
			command.RepeatedFlag("active",
				"`AREA=NUMBER` of active users; repeat the flag, or separate areas with commas")),
		About: "If the instance has more active users than its allocation, the output says how many to remove.\n" +
			"Areas that you don't report keep their last reported count.\n" +
			"You don't need a token, because the license key authenticates the request.",
	}
}

func instanceActivate(s *command.Session) error {
	if s.String("key") == "" {
		return s.Usagef("--key is missing")
	}
	var active apiv1.Quantities
	if s.IsSet("active") {
		var err error
		if active, err = readQuantities(s, "active"); err != nil {
			return err
		}
	}
	text, err := s.ReadInlineOrFile("--key", s.String("key"))
	if err != nil {
		return err
	}
	key, err := s.ExtractDocument("--key", text, signed.LicenseKeyKind)
	if err != nil {
		return err
	}
	if key == "" {
		return s.Usagef("--key: %s is empty", s.String("key"))
	}
	s.LicenseKey = key // authenticates the request in place of a token
	answer, err := s.Change2((*client.Client).Activate, key, active).Send()
	if client.CodeOf(err) == apiv1.CodeUnauthorized && !strings.HasPrefix(key, signed.LicenseKeyKind) {
		s.Note("%s contains no license key; a license key starts with %s", s.String("key"), signed.LicenseKeyKind)
	}
	if err != nil {
		return err
	}
	defer s.PrintWarnings(answer.Value.Warnings)
	return s.PrintAnswer(answer, command.BriefOrDetailed(func(p *command.Page, instance apiv1.Instance) {
		p.Confirm("activate", "instance %s", instance.Name)
	}, showInstance))
}

const listInstancesHint = "`licet instance list` shows the instances with their names and serial numbers."

// readSerial reads the first argument, which is an instance's serial number or its name.
func readSerial(s *command.Session) (uint64, error) { return ResolveSerial(s, s.Args[0]) }

// ResolveSerial finds the instance that a name or a serial number stands for.
func ResolveSerial(s *command.Session, text string) (uint64, error) {
	if humanize.IsDigits(humanize.StripSeparators(text)) || signed.CheckName("", text) != nil {
		n, err := humanize.ParseUint(text, 1, humanize.MaxSafeInteger)
		if err != nil {
			return 0, command.Usagef(listInstancesHint, "%s: INSTANCE: %.40q is neither a name nor a serial number",
				s.Name(), text)
		}
		return n, nil
	}
	all, err := queryInstances(s, "").Send()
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
	caller, err := s.Query((*client.Client).Principal).Send()
	if err != nil && client.CodeOf(err) != apiv1.CodeForbidden {
		return 0, err
	}
	if err == nil && caller.Value.Instance != 0 {
		own, err := s.Query1((*client.Client).Instance, caller.Value.Instance).Send()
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

func queryInstances(s *command.Session, contract string) command.Request[apiv1.InstanceList] {
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.InstanceList], error) {
		return c.Instances(s.Ctx(), client.InstancePage{Contract: contract, After: after}, o...)
	}
	return s.QueryPages(read)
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
	a, err := s.Query1((*client.Client).Instance, serial).Send()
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
	n, err := s.ParseNumber("--allocate", values[0], 0, signed.MaxQuantity)
	if err != nil {
		return nil, err
	}
	name, err := defaultArea()
	return apiv1.Quantities{name: n}, err
}

// readQuantities reads the NAME=NUMBER items of a flag. The names are products for --product, and areas for all other
// flags. Only --allocate must have at least one item.
func readQuantities(s *command.Session, flag string) (apiv1.Quantities, error) {
	quantities := apiv1.Quantities{}
	kind := "area"
	if flag == "product" {
		kind = "product"
	}
	for _, text := range command.SplitItems(s.StringSlice(flag)) {
		name, count, ok := strings.Cut(text, "=")
		if !ok {
			return nil, s.Usagef("--%s: %.60q is not of the form %s=NUMBER", flag, text, strings.ToUpper(kind))
		}
		if err := signed.CheckName(kind, name); err != nil {
			return nil, s.Usagef("--%s: %v", flag, err)
		}
		n, err := humanize.ParseUint(count, 0, signed.MaxQuantity)
		if err != nil {
			return nil, s.Usagef("--%s: %s: %v", flag, name, err)
		}
		if _, duplicate := quantities[name]; duplicate {
			return nil, s.Usagef("--%s: %s %s is given twice", flag, kind, name)
		}
		quantities[name] = n
	}
	if len(quantities) == 0 && flag == "allocate" {
		return nil, s.Usagef("--allocate NUMBER is missing")
	}
	return quantities, nil
}

// createSeveralInstances takes the arguments NAME=NUMBER, which divide a contract's only area among instances.
func createSeveralInstances(s *command.Session) error {
	for _, flag := range []string{"allocate", "out", "request-id"} {
		if s.IsSet(flag) {
			return s.Usagef("--%s is for one instance; pass only its NAME, and --allocate", flag)
		}
	}
	area, err := onlyAreaOfContract(s)
	if err != nil {
		return err
	}
	var list []apiv1.InstanceCreation
	for _, arg := range s.Args[1:] {
		name, number, _ := strings.Cut(arg, "=")
		n, numberErr := humanize.ParseUint(number, 0, signed.MaxQuantity)
		if err := cmp.Or(signed.CheckName("NAME", name), numberErr); err != nil {
			return s.Usagef("%.80q is not of the form NAME=NUMBER: %v", arg, err)
		}
		if slices.ContainsFunc(list, func(creation apiv1.InstanceCreation) bool { return creation.Name == name }) {
			return s.Usagef("%s is given twice", name)
		}
		creation := apiv1.InstanceCreation{Contract: s.Args[0], Name: name, Allocation: apiv1.Quantities{area: n}}
		if err := s.ReadFields(noun.InstanceCreationFields, &creation); err != nil {
			return err
		}
		list = append(list, creation)
	}
	if err := checkTotalAllocation(s, list, area); err != nil {
		return err
	}
	for _, creation := range list {
		if err := createInstance(s, creation); err != nil {
			return err
		}
	}
	return nil
}

// checkTotalAllocation checks that the contract has room for all instances before any is created. Each instance's
// dry run includes the allocations of the instances before it.
func checkTotalAllocation(s *command.Session, list []apiv1.InstanceCreation, area string) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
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
