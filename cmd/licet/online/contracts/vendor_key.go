package contracts

import (
	"context"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// vendorKeyGroup is `licet vendors key`. The cluster accepts only contracts that are signed with one of these
// keys.
func vendorKeyGroup() *cli.Command {
	return command.Group("key", "list and rotate the vendor keys that the cluster accepts",
		command.Verb{
			Name: "list", Usage: "list the vendor keys in order of rank", Flags: command.ViewFlags(),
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
	document, err := s.ReadDocument("FILE", s.Args[0], signed.StatementKind, signed.LimitedKind)
	if err != nil {
		return err
	}
	// Both kinds are key rotation records. LimitedKind is for a key with limits.
	if !strings.HasPrefix(document, signed.StatementKind+".") && !strings.HasPrefix(document, signed.LimitedKind+".") {
		return command.Usagef("Ask the vendor to create one with `licet vendor endorse`.",
			"%s: %s contains no key rotation record; a record starts with %q", s.Name(), s.Args[0],
			signed.StatementKind+".")
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.VendorKeyChange], error) {
		return c.ChangeVendorKeys(ctx, document)
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, changed apiv1.VendorKeyChange) {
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
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.VendorKeyList], error) {
		return c.VendorKeys(s.Ctx(), o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.VendorKeyList) {
		var rows [][]string
		ranks := map[string]int{}
		// Scripts parse the values that earlier releases printed into a pipe, so only the brief output, which is for
		// people, has the current wording.
		active, atStart := "in force", "founding"
		if p.Brief {
			active, atStart = "active", "the start"
		}
		for _, key := range list.VendorKeys {
			ranks[key.Vendor]++
			state := active
			since := atStart
			var actor, signedWith string
			if key.Limits != nil {
				state = active + ", with limits"
			}
			if key.Added != nil {
				since = humanize.FormatTime(*key.Added)
				actor = key.AddedBy
				signedWith = key.AddedWith
			}
			if key.Revoked != nil {
				state = "revoked"
				since = humanize.FormatTime(*key.Revoked)
				actor = key.RevokedBy
				signedWith = key.RevokedWith
			}
			rank := humanize.JoinNonEmpty(" of ", strconv.Itoa(ranks[key.Vendor]), key.Vendor)
			rows = append(rows, []string{
				rank, key.ID, key.Name, state, since, actor, signedWith, command.PEMBody(key.Pem),
			})
		}
		p.Table([]string{"RANK", "ID", "NAME", "STATE", "SINCE", "BY", "SIGNED WITH", "PUBLIC KEY"}, rows)
	})
}
