package contracts

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/text"
)

// Vendors is `licet vendors`.
func Vendors() *cli.Command {
	return command.Group("vendors", "manage the vendors that you buy from",
		command.Verb{
			Name: "add", Usage: "add a vendor, so that the cluster accepts its contracts",
			Args: []string{"NAME", "FILE..."}, Flags: command.WriteFlags(), Run: vendorsAdd,
			About: "Each FILE contains public keys of the vendor (- reads standard input). List the vendor's main\n" +
				"key first, because a key can revoke the keys after it. From then on, only the vendor can change\n" +
				"its keys. If you add a vendor that was removed, its keys and contracts are restored.\n\n" +
				"The vendor's contracts are named NAME:ID, which can be at most 64 bytes long, so keep NAME\n" +
				"short. You can refer to a contract by its ID alone as long as no other vendor uses the same ID.",
		}.Command(),
		command.Verb{Name: "list", Usage: "list the vendors", Flags: command.ViewFlags(), Run: vendorsList}.Command(),
		command.Verb{
			Name:  "rename",
			Usage: "give the cluster's first vendor a name",
			Args:  []string{"NAME", "NEW"},
			Flags: command.ReplaceFlags(),
			Run:   vendorsRename,
			About: "The vendor whose keys are in the cluster.vendor_keys setting is initially named \"first\". That\n" +
				"name keeps working after you rename it.",
		}.Command(),
		command.Verb{
			Name: "remove", Usage: "remove a vendor", Args: []string{"NAME"}, Flags: command.WriteFlags(),
			Run: vendorsRemove,
			About: "Delete the vendor's pools and instances first. licet revokes the vendor's tokens, and deletes\n" +
				"its license requests and quotas. Its contracts no longer appear in lists, but\n" +
				"`licet contract usage` still works for the final bill.",
		}.Command(),
		vendorKeyGroup(),
	)
}

type vendorAnswer = client.Answer[apiv1.Vendor]

func vendorsAdd(s *command.Session) error {
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	var keys []byte
	for _, file := range s.Args[1:] {
		content, err := s.ReadFile("FILE", file, command.MaxInputSize)
		if err != nil {
			return err
		}
		if _, err := client.ParsePublicKeys(content); err != nil {
			return command.Usagef("Ask the vendor for its vendor.pub.", "%s: %s: %v", s.Name(), file, err)
		}
		keys = fmt.Appendf(keys, "%s\n", text.PEM(content))
	}
	return changeVendor(s, func(ctx context.Context, c *client.Client) (*vendorAnswer, error) {
		return c.AdmitVendor(ctx, s.Args[0], keys)
	})
}

func vendorsRename(s *command.Session) error {
	for i, what := range []string{"NAME", "NEW"} {
		if err := signed.CheckName(what, s.Args[i]); err != nil {
			return s.Usagef("%v", err)
		}
	}
	return changeVendor(s, func(ctx context.Context, c *client.Client) (*vendorAnswer, error) {
		return c.RenameVendor(ctx, s.Args[0], s.Args[1])
	})
}

func vendorsRemove(s *command.Session) error {
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	return changeVendor(s, func(ctx context.Context, c *client.Client) (*vendorAnswer, error) {
		return c.RemoveVendor(ctx, s.Args[0])
	})
}

func changeVendor(s *command.Session, send func(context.Context, *client.Client) (*vendorAnswer, error)) error {
	a, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Vendor) {
		p.Line("%s", command.Sanitise(noun.DescribeVendorChange(x)))
	})
}

func vendorsList(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.VendorList], error) {
		return c.Vendors(s.Ctx(), o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.VendorList) {
		command.PrintList(p, noun.VendorColumns, list.Vendors)
	})
}
