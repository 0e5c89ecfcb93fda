package signing

import (
	"cmp"
	"encoding/hex"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// defaultRotationDays is how long a key rotation record is valid by default.
const defaultRotationDays = 30

// endorseVerb is `licet vendor endorse`, which signs a key rotation record (signed.Statement) offline.
func endorseVerb() command.Verb {
	return command.Verb{
		Name: "endorse", Usage: "sign a key rotation record that adds, revokes or replaces a vendor key",
		Run: runEndorse,
		Flags: signerFlags(
			&cli.StringFlag{Name: "adds", Usage: "`FILE` with the public key to add"},
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the added key"},
			&cli.StringFlag{Name: "limits", Usage: "`FILE` that limits what the added key can sign"},
			&cli.BoolFlag{
				Name:  "older-programs",
				Usage: "make programs built with the 0.2.0 client library accept the added key too",
			},
			&cli.StringFlag{Name: "revokes", Usage: "`ID` of the key to revoke; with --adds, the new key replaces it"},
			&cli.StringFlag{
				Name: "cluster", Usage: "`ID` of the only cluster that may accept the record (default: any)",
			},
			&cli.StringFlag{Name: "days", Usage: "number of `DAYS` the record is valid, 1 to 366 (default 30)"},
			&cli.StringFlag{Name: "out", Usage: "write the record to `FILE`"},
		),
		About: "A key can revoke itself and the keys listed after it in `licet vendors key list`. A new key\n" +
			"goes to the end of that list, or takes the position of the key that it replaces.\n\n" +
			"Apply the record to a cluster with `licet vendors key apply`. Programs that have your vendor\n" +
			"key (--key) built in then accept the added key too. Programs built with the 0.2.0 client library\n" +
			"need --older-programs, and accept the added key only if they have the key that signs this record\n" +
			"built in. The cluster must run a release later than 0.2.0.\n\n" + limitsHelp + "\n\n" + signerHelp,
	}
}

const limitsHelp = `You can limit a key, for example a reseller's. A limited key can sign only contracts, and only
within its limits. The --limits file looks like this:

  customers: [Acme SA]     # as named in the contracts (default: any customer)
  users: {primary: 50}     # maximum named users per area, in each contract
  products: {editor: 100}  # maximum seats per product, in each contract
  until: 2027-12-31        # latest expiry of a contract, including its grace period

License terms can't get around the limits: each product counts as the number of sessions that
its seats or units allow, and a limited key can't sign custom values.`

// readLimits reads the file of --limits, which restricts what the added key can sign.
func readLimits(s *command.Session, name string) (*signed.Limits, error) {
	text, err := s.ReadFile("--limits", name, command.MaxYAMLSize)
	if err != nil {
		return nil, err
	}
	// A forgotten value must not lift a limit.
	limits, err := command.YAMLFormat[signed.Limits]{Description: "a key", RejectBlanks: true}.Read(name, text)
	if err != nil {
		return nil, &command.Failure{
			Exit: command.ExitUsage, Code: "usage", Detail: err.Error(),
			Next: "Fix the limits file; `licet help vendor endorse` shows the format.",
		}
	}
	return limits, nil
}

func runEndorse(s *command.Session) error {
	key, err := loadSigner(s)
	if err != nil {
		return err
	}
	days, err := s.ScaledFlag("days", noun.InDays, 1, signed.MaxStatementDays)
	if err != nil {
		return err
	}
	days = cmp.Or(days, defaultRotationDays)
	now := time.Now().UTC().Truncate(time.Second)
	record := &signed.Statement{
		Cluster: s.String("cluster"),
		Name:    s.String("name"),
		Revokes: s.String("revokes"),
		Issued:  now,
		Expiry:  now.AddDate(0, 0, int(days)),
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
		record.Adds = hex.EncodeToString(added)
	}
	if err := limitKey(s, record); err != nil {
		return err
	}
	document, err := record.Sign(key)
	if err != nil {
		return s.Usagef("%s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	if record.Adds != "" && record.Limits == nil {
		s.Note("programs built with the 0.2.0 client library accept the new key only from a key rotation record " +
			"signed with --older-programs")
	}
	if s.IsSet("out") {
		return s.Save(s.String("out"), []byte(document+"\n"), command.PublicMode)
	}
	return s.Write([]byte(document + "\n"))
}

// limitKey gives the added key the limits that the flags ask for.
func limitKey(s *command.Session, record *signed.Statement) (err error) {
	if s.IsSet("limits") {
		if record.Limits, err = readLimits(s, s.String("limits")); err != nil {
			return err
		}
	}
	if !s.Bool("older-programs") {
		return nil
	}
	if record.Adds == "" || record.Revokes != "" || record.Limits != nil {
		return s.Usagef("--older-programs needs --adds, and can't be combined with --revokes or --limits: " +
			"add the key first, then revoke the old one with a second record")
	}
	// The 0.2.0 client library accepts an added key only if the record has limits.
	record.Limits = signed.NominalLimits()
	return nil
}
