package main

import (
	"context"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/yamlfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

// statementDays is for how long a statement is good if nobody says.
const statementDays = 30

func vendorKeyCommand(streams Streams) *cli.Command {
	return group("vendor-key", "the vendor keys that the cluster accepts",
		verb{
			name: "list", usage: "list the vendor keys, the most senior first", flags: viewFlags(), run: vendorKeyList,
			about: "A key can revoke the keys after it in this list.",
		}.command(streams),
		verb{
			name: "apply", usage: "add, revoke or replace a vendor key", args: []string{"FILE"}, flags: writeFlags(), run: vendorKeyApply,
			about: "FILE is the output of `licet vendor endorse`; - reads standard input. You need the role vendor.\n" +
				"The cluster then refuses new contracts from a revoked key. Contracts in force go on, and `licet contract list` marks\n" +
				"them.",
		}.command(streams),
	)
}

// endorseVerb makes statements, which needs no node.
func endorseVerb() verb {
	return verb{
		name: "endorse", usage: "sign a statement that adds, revokes or replaces a vendor key", run: vendorEndorse,
		flags: signerFlags(
			&cli.StringFlag{Name: "adds", Usage: "`FILE` with the public key to add"},
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the added key"},
			&cli.StringFlag{Name: "limits", Usage: "`FILE` that limits what the added key can sign"},
			&cli.StringFlag{Name: "revokes", Usage: "`ID` of the key to revoke; with --adds, the new key replaces it"},
			&cli.StringFlag{Name: "cluster", Usage: "`ID` of the only cluster that may accept it (default: any)"},
			&cli.Uint64Flag{Name: "days", Usage: "`DAYS` for which the statement is valid, 1 to 366", Value: statementDays},
			&cli.StringFlag{Name: "out", Usage: "write the statement to `FILE`"},
		),
		about: "A key can revoke itself and the keys after it in `licet vendor-key list`. A new key comes last in that list, or takes\n" +
			"the place of the key that it replaces.\n" +
			"`licet vendor-key apply` brings the statement to a cluster.\n\n" + limitsHelp + "\n\n" + signerHelp,
	}
}

const limitsHelp = `A reseller's key can have limits. It then signs contracts within them, and nothing else. FILE looks like this:

  customers: [Acme SA]     # as in the contracts (default: anybody)
  users: {primary: 50}     # accounts per area, in each contract
  products: {editor: 100}  # seats per product, in each contract
  until: 2027-12-31        # the latest end of a contract, grace included`

// limitsOf reads what an added key can sign.
func (s *session) limitsOf(name string) (*signed.Limits, error) {
	text, err := s.readFile("--limits", name, yamlfile.MaxBytes)
	if err != nil {
		return nil, err
	}
	l, err := yamlfile.Format[signed.Limits]{What: "a key"}.Read(name, text)
	if err != nil {
		return nil, &failure{code: exitUsage, word: "usage", detail: err.Error(), next: "Correct the limits; `licet help vendor endorse` shows their form."}
	}
	return l, nil
}

func vendorEndorse(s *session) error {
	key, err := s.signer()
	if err != nil {
		return err
	}
	days := s.Uint64("days")
	if days == 0 || days > signed.MaxStatementDays {
		return s.usagef("--days: %d is not in 1 to %d", days, signed.MaxStatementDays)
	}
	now := time.Now().UTC().Truncate(time.Second)
	statement := &signed.Statement{
		Cluster: s.String("cluster"), Name: s.String("name"), Revokes: s.String("revokes"), Issued: now, Expiry: now.AddDate(0, 0, int(days)),
	}
	if s.IsSet("adds") {
		text, err := s.readPEM("--adds", s.String("adds"))
		if err != nil {
			return err
		}
		added, err := signed.ParsePublicKey(text)
		if err != nil {
			return s.usagef("--adds: %s: %v", s.String("adds"), err)
		}
		statement.Adds = hex.EncodeToString(added)
	}
	if s.IsSet("limits") {
		if statement.Limits, err = s.limitsOf(s.String("limits")); err != nil {
			return err
		}
	}
	document, err := statement.Sign(key)
	if err != nil {
		return s.usagef("%s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	if s.IsSet("out") {
		return s.save(s.String("out"), []byte(document+"\n"), publicMode)
	}
	return s.write([]byte(document + "\n"))
}

func vendorKeyApply(s *session) error {
	document, err := s.readDocument("FILE", s.args[0], signed.StatementKind, signed.LimitedKind)
	if err != nil {
		return err
	}
	if !strings.HasPrefix(document, signed.StatementKind+".") && !strings.HasPrefix(document, signed.LimitedKind+".") {
		return usagef("Have the vendor make one: `licet vendor endorse`.",
			"%s: %s holds no signed statement; one starts with %q", s.name(), s.args[0], signed.StatementKind+".")
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.VendorKeyChange], error) {
		return c.ChangeVendorKeys(ctx, document)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, changed apiv1.VendorKeyChange) {
		if k := changed.Added; k != nil {
			within := ""
			if k.Limits != nil {
				within = ", within its limits"
			}
			p.line("The cluster accepts contracts from key %s (%s)%s.", k.ID, clean(k.Name), within)
		}
		if k := changed.Revoked; k != nil {
			p.line("Every contract that key %s signs is refused.", k.ID)
		}
	})
}

func vendorKeyList(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.VendorKeyList], error) {
		return c.VendorKeys(s.context(), o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, list apiv1.VendorKeyList) {
		var rows [][]string
		for i, k := range list.VendorKeys {
			state, since, by, with := "in force", "founding", "", ""
			if k.Limits != nil {
				state = "in force, with limits"
			}
			if k.Added != nil {
				since, by, with = noun.When(*k.Added), k.AddedBy, k.AddedWith
			}
			if k.Revoked != nil {
				state, since, by, with = "revoked", noun.When(*k.Revoked), k.RevokedBy, k.RevokedWith
			}
			rows = append(rows, []string{strconv.Itoa(i + 1), k.ID, k.Name, state, since, by, with, pemLine(k.Pem)})
		}
		p.table([]string{"RANK", "ID", "NAME", "STATE", "SINCE", "BY", "SIGNED WITH", "PUBLIC KEY"}, rows)
	})
}
