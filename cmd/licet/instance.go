package main

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func instanceCommand(streams Streams) *cli.Command {
	out := func() cli.Flag {
		return &cli.StringFlag{Name: "out", Usage: "write the license key to `FILE`, which only you can read"}
	}
	allocate := func() cli.Flag {
		return &cli.StringSliceFlag{Name: "allocate", Usage: "`AREA=NUMBER` of accounts; repeat the flag, or separate areas with commas"}
	}
	return group("instance", "installations that use a contract",
		verb{
			name: "create", usage: "create an instance and its license key", args: []string{"CONTRACT", "NAME"}, run: instanceCreate,
			flags: writeFlags(fieldFlags(noun.InstanceCreationFields, allocate(), out())...),
		}.command(streams),
		verb{
			name: "list", usage: "list the instances", run: instanceList,
			flags: viewFlags(&cli.StringFlag{Name: "contract", Usage: "only those of `CONTRACT`"}),
		}.command(streams),
		verb{name: "show", usage: "show an instance", args: []string{"SERIAL"}, flags: viewFlags(), run: instanceShow}.command(streams),
		verb{
			name: "resize", usage: "change an instance's allocation, site or note", args: []string{"SERIAL"}, run: instanceResize,
			flags: writeFlags(fieldFlags(noun.InstanceChangeFields, allocate(), out())...),
			about: "Areas that you do not name stay as they are. You can always reduce an area.\n" +
				"A new allocation makes a new license key, and the old key becomes stale.",
		}.command(streams),
		verb{
			name: "remove", usage: "remove an instance for good", args: []string{"SERIAL"}, flags: writeFlags(), run: instanceWrite((*client.Client).RemoveInstance),
			about: "The license key stops working, and the accounts are free for other instances at once.",
		}.command(streams),
		verb{name: "key", usage: "show the current license key of an instance", args: []string{"SERIAL"}, flags: readFlags(out(), proofFlag()), run: instanceKey}.command(streams),
		activateVerb().command(streams),
		verb{
			name: "forget-report", usage: "undo a report that was sent by mistake", args: []string{"SERIAL"}, flags: writeFlags(), run: instanceWrite((*client.Client).ForgetReport),
			about: "Afterwards the instance can have its accounts in the cluster. To correct a number, report again instead.",
		}.command(streams),
	)
}

func activateVerb() verb {
	return verb{
		name: "activate", usage: "activate an instance with its license key, and report its active accounts", run: activate,
		flags: writeFlags(
			&cli.StringFlag{Name: "key", Usage: "the license key, or a `FILE` with it; - reads standard input"},
			&cli.StringSliceFlag{Name: "active", Usage: "`AREA=NUMBER` of active accounts; repeat the flag, or separate areas with commas"}),
		about: "If an instance has more active accounts than it may have, the answer says how many must go.\n" +
			"Areas that you do not report keep the last reported number. You need no token: the license key is enough.",
	}
}

func (s *session) serial() (uint64, error) {
	n, err := noun.Whole(s.args[0], 1, noun.MaxExact)
	if err != nil {
		return 0, s.usagef("SERIAL: %v", err)
	}
	return n, nil
}

// quantities reads a flag of the form AREA=NUMBER.
func (s *session) quantities(flag string) (apiv1.Quantities, error) {
	q := apiv1.Quantities{}
	what := "area"
	if flag == "product" {
		what = flag
	}
	for _, text := range items(s.StringSlice(flag)) {
		area, count, ok := strings.Cut(text, "=")
		if !ok {
			return nil, s.usagef("--%s: %.60q is not of the form %s=NUMBER", flag, text, strings.ToUpper(what))
		}
		if err := signed.CheckName(what, area); err != nil {
			return nil, s.usagef("--%s: %v", flag, err)
		}
		n, err := noun.Whole(count, 0, signed.MaxQuantity)
		if err != nil {
			return nil, s.usagef("--%s: %s: %v", flag, area, err)
		}
		if _, twice := q[area]; twice {
			return nil, s.usagef("--%s: %s %s is given twice", flag, what, area)
		}
		q[area] = n
	}
	if len(q) == 0 && flag == "allocate" {
		return nil, s.usagef("--allocate AREA=NUMBER is missing")
	}
	return q, nil
}

func instanceCreate(s *session) error {
	for i, what := range []string{"CONTRACT", "NAME"} {
		if err := signed.CheckName(what, s.args[i]); err != nil {
			return s.usagef("%v", err)
		}
	}
	allocation, err := s.quantities("allocate")
	wanted := apiv1.InstanceCreation{Contract: s.args[0], Name: s.args[1], Allocation: allocation}
	if err == nil {
		err = s.readFields(noun.InstanceCreationFields, &wanted)
	}
	if err != nil {
		return err
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Instance], error) {
		return c.CreateInstanceFor(ctx, wanted)
	})
	return s.printInstance(a, err)
}

func instanceResize(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	var wanted apiv1.InstanceChange
	if err := s.readFields(noun.InstanceChangeFields, &wanted); err != nil {
		return err
	}
	if reflect.ValueOf(wanted).IsZero() || s.IsSet("allocate") {
		if wanted.Allocation, err = s.quantities("allocate"); err != nil {
			return err
		}
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Instance], error) {
		return c.ChangeInstance(ctx, serial, wanted)
	})
	return s.printInstance(a, err)
}

// printInstance shows an instance after a write, its key going to a file if --out is set.
func (s *session) printInstance(a *client.Answer[apiv1.Instance], err error) error {
	if err != nil {
		return err
	}
	file := s.String("out")
	if file != "" && a.Value.Key != "" {
		if err := s.save(file, []byte(a.Value.Key+"\n"), secretMode); err != nil {
			return failf(exitInternal, fmt.Sprintf("The request itself was carried out. Get the key with `licet instance key %d`.", a.Value.Serial), "%v", err)
		}
	}
	return printAnswer(s, a, func(p *page, x apiv1.Instance) {
		showInstance(p, x)
		switch {
		case x.Key == "":
		case file != "":
			p.line("\nThe license key is in %s.", clean(file))
		default:
			p.line("\nlicense key\n%s", clean(x.Key))
		}
	})
}

// instanceWrite runs a write that needs nothing but the serial number.
func instanceWrite(send func(*client.Client, context.Context, uint64) (*client.Answer[apiv1.Instance], error)) func(*session) error {
	return func(s *session) error {
		serial, err := s.serial()
		if err != nil {
			return err
		}
		a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Instance], error) {
			return send(c, ctx, serial)
		})
		if err != nil {
			return err
		}
		return printAnswer(s, a, showInstance)
	}
}

func instanceShow(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Instance], error) {
		return c.Instance(s.context(), serial, o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showInstance)
}

func instanceList(s *session) error {
	contract := s.String("contract")
	if s.IsSet("contract") {
		if err := signed.CheckName("--contract", contract); err != nil {
			return s.usagef("%v", err)
		}
	}
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.InstanceList], error) {
		return pages(func(after uint64) (*client.Answer[apiv1.InstanceList], error) {
			return c.Instances(s.context(), client.InstancePage{Contract: contract, After: after}, o...)
		}, func(l *apiv1.InstanceList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.InstanceList) {
		p.table(noun.Instances.List(list.Instances))
	})
}

func instanceKey(s *session) error {
	serial, err := s.serial()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LicenseKey], error) {
		return c.InstanceKey(s.context(), serial, o...)
	})
	if err != nil {
		return err
	}
	if s.Bool("proof") && a.Value.Proof == "" {
		return unproven("the license key")
	}
	text := s.withProof(a.Value.Proof, a.Value.Key)
	file := s.String("out")
	if file != "" {
		if err := s.save(file, []byte(text+"\n"), secretMode); err != nil {
			return err
		}
	}
	return printAnswer(s, a, func(p *page, k apiv1.LicenseKey) {
		if file != "" {
			p.line("The license key of instance %d, revision %d, is in %s.", k.Serial, k.Revision, clean(file))
			return
		}
		p.line("%s", text)
	})
}

func activate(s *session) error {
	if s.String("key") == "" {
		return s.usagef("--key is missing")
	}
	var active apiv1.Quantities
	if s.IsSet("active") {
		var err error
		if active, err = s.quantities("active"); err != nil {
			return err
		}
	}
	key, err := s.readSigned("--key", s.String("key"), signed.LicenseKeyKind)
	if err != nil {
		return err
	}
	if key == "" {
		return s.usagef("--key: %s is empty", s.String("key"))
	}
	s.licenseKey = key
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Instance], error) {
		return c.Activate(ctx, key, active)
	})
	if client.CodeOf(err) == apiv1.CodeUnauthorized && !strings.HasPrefix(key, signed.LicenseKeyKind) {
		s.note("%s holds no license key; one begins with %s", s.String("key"), signed.LicenseKeyKind)
	}
	if err != nil {
		return err
	}
	return printAnswer(s, a, showInstance)
}

func showInstance(p *page, x apiv1.Instance) {
	p.fields(noun.Instances.Details(x)...)
	p.line("")
	p.table(noun.InstanceAreas.List(noun.AreasOf(x)))
}
