package contracts

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/text"
)

// vendorGroup is `licet contract vendor`.
func vendorGroup() *cli.Command {
	return command.Group("vendor", "manage the vendors that you buy from",
		command.Verb{
			Name: "add", Usage: "add a vendor, so that the cluster accepts its contracts",
			Args: []string{"NAME", "FILE..."}, Flags: command.WriteFlags(), Run: vendorsAdd,
			About: "Each FILE contains public keys of the vendor (- reads standard input). List the vendor's spare\n" +
				"key first, because a key can revoke the keys after it. From then on, only the vendor can change\n" +
				"its keys. If you add a vendor that was removed, its keys and contracts are restored.\n\n" +
				"The vendor's contracts are named NAME:ID, which can be at most 64 bytes long, so keep NAME\n" +
				"short. You can refer to a contract by its ID alone as long as no other vendor uses the same ID.",
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the vendors", Flags: command.ViewFlags(), Run: vendorsList,
			Empty: command.Empty{Items: "vendors", Next: "`licet help contract vendor add` shows how to add one."},
		}.Command(),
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
				"`licet report billing` still works for the final bill.",
		}.Command(),
		vendorKeyGroup(),
	)
}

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
	return s.Change2((*client.Client).AdmitVendor, s.Args[0], keys).Print(showVendorChange)
}

func vendorsRename(s *command.Session) error {
	if err := s.CheckArgs(signed.CheckName("NAME", s.Args[0]), signed.CheckName("NEW", s.Args[1])); err != nil {
		return err
	}
	return s.Change2((*client.Client).RenameVendor, s.Args[0], s.Args[1]).Print(showVendorChange)
}

func vendorsRemove(s *command.Session) error {
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	return s.Change1((*client.Client).RemoveVendor, s.Args[0]).Print(showVendorChange)
}

func showVendorChange(p *command.Page, x apiv1.Vendor) {
	p.SafeLine("%s", noun.DescribeVendorChange(x))
}

func vendorsList(s *command.Session) error {
	return s.Query((*client.Client).Vendors).Print(func(p *command.Page, list apiv1.VendorList) {
		p.PrintList(noun.VendorColumns, list.Vendors)
	})
}

// vendorKeyGroup is `licet contract vendor key`.
func vendorKeyGroup() *cli.Command {
	return command.Group("key", "list and rotate the vendor keys that the cluster accepts",
		command.Verb{
			Name: "list", Usage: "list the vendor keys in order of rank", Flags: command.ViewFlags(),
			Empty: command.Empty{
				Items: "vendor keys",
				Next:  "`licet help contract vendor add` shows how to add a vendor.",
			},
			Run:   vendorKeyList,
			About: "A key can revoke the same vendor's keys that are listed after it.",
		}.Command(),
		command.Verb{
			Name:  "apply",
			Usage: "add, revoke or replace a vendor key",
			Args:  []string{"FILE"},
			Flags: command.WriteFlags(),
			Run:   vendorKeyApply,
			About: "FILE is a key rotation record from `licet vendor endorse` (- reads standard input). You need\n" +
				"the vendor role.\n" +
				"Once a key is revoked, the cluster rejects new contracts signed with it. Current contracts stay\n" +
				"valid, and `licet contract list` flags them.",
		}.Command(),
	)
}

func vendorKeyApply(s *command.Session) error {
	content, err := s.ReadFile("FILE", s.Args[0], command.MaxInputSize)
	if err != nil {
		return err
	}
	document, err := s.ExtractDocument("FILE", string(content), signed.StatementKind, signed.LimitedKind)
	if err != nil {
		return err
	}
	// Both kinds are key rotation records. LimitedKind is for a key with limits.
	if !strings.HasPrefix(document, signed.StatementKind+".") && !strings.HasPrefix(document, signed.LimitedKind+".") {
		return command.Usagef("Ask the vendor to create one with `licet vendor endorse`.",
			"%s: %s contains no key rotation record; a record starts with %q", s.Name(), s.Args[0],
			signed.StatementKind+".")
	}
	request := s.Change1((*client.Client).ChangeVendorKeys, document)
	return request.Print(func(p *command.Page, changed apiv1.VendorKeyChange) {
		if key := changed.Added; key != nil {
			name, limits := "", ""
			if key.Name != "" {
				name = " (" + command.Sanitise(key.Name) + ")"
			}
			if key.Limits != nil {
				limits = ", within its limits"
			}
			p.Line("The cluster accepts contracts from key %s%s%s.", key.ID, name, limits)
		}
		if key := changed.Revoked; key != nil {
			p.Line("The cluster rejects new contracts signed with key %s.", key.ID)
		}
		for _, line := range noun.RevokedRevisionNotes(changed) {
			p.Line("%s", line)
		}
	})
}

func vendorKeyList(s *command.Session) error {
	return s.Query((*client.Client).VendorKeys).Print(func(p *command.Page, list apiv1.VendorKeyList) {
		var rows [][]any
		ranks := map[string]int{}
		// A pipe gets codes, and people get words.
		active, atStart := "in force", "founding"
		if p.Short {
			active, atStart = "active", "the start"
		}
		for _, key := range list.VendorKeys {
			ranks[key.Vendor]++
			state := active
			var since any = atStart
			var actor, signedWith string
			if key.Limits != nil {
				state = active + ", with limits"
			}
			if key.Added != nil {
				since = *key.Added
				actor = key.AddedBy
				signedWith = key.AddedWith
			}
			if key.Revoked != nil {
				state = "revoked"
				since = *key.Revoked
				actor = key.RevokedBy
				signedWith = key.RevokedWith
			}
			rank := humanize.JoinNonEmpty(" of ", strconv.Itoa(ranks[key.Vendor]), key.Vendor)
			rows = append(rows, []any{
				rank, key.ID, key.Name, state, since, actor, signedWith, command.PEMBody(key.Pem),
			})
		}
		p.Table([]string{"RANK", "ID", "NAME", "STATE", "SINCE", "BY?", "SIGNED WITH?", "PUBLIC KEY?"}, rows)
	})
}
