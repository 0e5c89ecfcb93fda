package contracts

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/text"
)

// Vendors is `licet vendors`.
func Vendors() *cli.Command {
	return command.Group("vendors", "manage the vendors that you buy from",
		command.Verb{
			Name: "add", Usage: "accept the contracts of a vendor", Args: []string{"NAME", "FILE..."}, Flags: command.WriteFlags(), Run: vendorsAdd,
			About: "Each FILE has public keys of the vendor; - reads standard input. Give the most senior key first: it can revoke the\n" +
				"others. From then on only the vendor changes its keys. A removed vendor comes back with its keys and contracts.\n" +
				"Its contracts are called NAME:ID, in at most 64 bytes, so keep NAME short. You can leave NAME out as long as no other\n" +
				"vendor uses the same id.",
		}.Command(),
		command.Verb{Name: "list", Usage: "list the vendors", Flags: command.ViewFlags(), Run: vendorsList}.Command(),
		command.Verb{
			Name: "rename", Usage: "give the cluster's first vendor a name", Args: []string{"NAME", "NEW"}, Flags: command.ReplaceFlags(), Run: vendorsRename,
			About: "The vendor of cluster.vendor_keys is called first. That name keeps working.",
		}.Command(),
		command.Verb{
			Name: "remove", Usage: "remove a vendor", Args: []string{"NAME"}, Flags: command.WriteFlags(), Run: vendorsRemove,
			About: "Delete its pools and remove its instances first. Its tokens are revoked, and its license requests and quotas are\n" +
				"deleted. Its contracts leave all lists, but `licet contract usage` still works for the last bill.",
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
		saved, err := s.ReadFile("FILE", file, command.MaxInput)
		if err != nil {
			return err
		}
		if _, err := client.ParsePublicKeys(saved); err != nil {
			return command.Usagef("Ask the vendor for its vendor.pub.", "%s: %s: %v", s.Name(), file, err)
		}
		keys = fmt.Appendf(keys, "%s\n", text.PEM(saved))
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
	a, err := command.Change(s, send)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Vendor) { p.Line("%s", command.Clean(noun.VendorChange(x))) })
}

func vendorsList(s *command.Session) error {
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.VendorList], error) {
		return c.Vendors(s.Ctx(), o...)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, list apiv1.VendorList) { command.List(p, noun.Vendors, list.Vendors) })
}
