package signing

import (
	"cmp"
	"encoding/hex"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

// statementDays is for how long a statement is good if nobody says.
const statementDays = 30

// endorseVerb makes statements, which needs no node.
func endorseVerb() command.Verb {
	return command.Verb{
		Name: "endorse", Usage: "sign a statement that adds, revokes or replaces a vendor key", Run: vendorEndorse,
		Flags: signerFlags(
			&cli.StringFlag{Name: "adds", Usage: "`FILE` with the public key to add"},
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the added key"},
			&cli.StringFlag{Name: "limits", Usage: "`FILE` that limits what the added key can sign"},
			&cli.BoolFlag{Name: "older-programs", Usage: "let programs built with the client of b008f8e follow this statement, too"},
			&cli.StringFlag{Name: "revokes", Usage: "`ID` of the key to revoke; with --adds, the new key replaces it"},
			&cli.StringFlag{Name: "cluster", Usage: "`ID` of the only cluster that may accept it (default: any)"},
			&cli.StringFlag{Name: "days", Usage: "`DAYS` for which the statement is valid, 1 to 366"},
			&cli.StringFlag{Name: "out", Usage: "write the statement to `FILE`"},
		),
		About: "A key can revoke itself and the keys after it in `licet vendors key list`. A new key comes last in that list, or takes\n" +
			"the place of the key that it replaces.\n" +
			"`licet vendors key apply` brings the statement to a cluster. Programs that have the signing key built in then accept\n" +
			"the added key. Those built with the client of b008f8e need --older-programs, and then accept it only if they have\n" +
			"the key that signs this statement. The cluster must be later than b008f8e.\n\n" + limitsHelp + "\n\n" + signerHelp,
	}
}

const limitsHelp = `A reseller's key can have limits. It then signs contracts within them, and nothing else. FILE looks like this:

  customers: [Acme SA]     # as in the contracts (default: anybody)
  users: {primary: 50}     # accounts per area, in each contract
  products: {editor: 100}  # seats per product, in each contract
  until: 2027-12-31        # the latest end of a contract, grace included

Terms grant no more: a product counts with the sessions that its seats or units allow, and such a key signs no values.`

// limitsOf reads what an added key can sign.
func limitsOf(s *command.Session, name string) (*signed.Limits, error) {
	text, err := s.ReadFile("--limits", name, command.MaxYAML)
	if err != nil {
		return nil, err
	}
	// A forgotten value must not lift a limit.
	l, err := command.Format[signed.Limits]{What: "a key", NoBlanks: true}.Read(name, text)
	if err != nil {
		return nil, &command.Failure{Exit: command.ExitUsage, Code: "usage", Detail: err.Error(), Next: "Correct the limits; `licet help vendor endorse` shows their form."}
	}
	return l, nil
}

func vendorEndorse(s *command.Session) error {
	key, err := signerOf(s)
	if err != nil {
		return err
	}
	days, err := s.Whole("days", noun.InDays, 1, signed.MaxStatementDays)
	if err != nil {
		return err
	}
	days = cmp.Or(days, statementDays)
	now := time.Now().UTC().Truncate(time.Second)
	statement := &signed.Statement{
		Cluster: s.String("cluster"), Name: s.String("name"), Revokes: s.String("revokes"), Issued: now, Expiry: now.AddDate(0, 0, int(days)),
	}
	if s.IsSet("adds") {
		text, err := s.ReadPEM("--adds", s.String("adds"))
		if err != nil {
			return err
		}
		added, err := signed.ParsePublicKey(text)
		if err != nil {
			return s.Usagef("--adds: %s: %v", s.String("adds"), err)
		}
		statement.Adds = hex.EncodeToString(added)
	}
	if err := limitKey(s, statement); err != nil {
		return err
	}
	document, err := statement.Sign(key)
	if err != nil {
		return s.Usagef("%s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	if statement.Adds != "" && statement.Limits == nil {
		s.Note("programs built with the client of b008f8e accept the new key only after a statement with --older-programs")
	}
	if s.IsSet("out") {
		return s.Save(s.String("out"), []byte(document+"\n"), command.PublicMode)
	}
	return s.Write([]byte(document + "\n"))
}

// limitKey gives the added key the limits that the flags ask for.
func limitKey(s *command.Session, statement *signed.Statement) (err error) {
	if s.IsSet("limits") {
		if statement.Limits, err = limitsOf(s, s.String("limits")); err != nil {
			return err
		}
	}
	switch older := s.Bool("older-programs"); {
	case older && (statement.Adds == "" || statement.Revokes != "" || statement.Limits != nil):
		return s.Usagef("--older-programs needs --adds, and goes with neither --revokes nor --limits: add the key first, and revoke with a second statement")
	case older:
		statement.Limits = signed.NominalLimits()
	}
	return nil
}
