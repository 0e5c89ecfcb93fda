package admin

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/contracts"
	"github.com/licet/licet/cmd/licet/role"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/connection/proxy"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func tokenCreateVerb() command.Verb {
	return command.Verb{
		Name: "create", Usage: "create a token with a role", Args: []string{"NAME"}, Run: tokenCreate,
		Flags: command.WriteFlags(role.Flags(
			command.StringFlag("expires", "`TIME` when the token expires, "+command.ExpiryExamples+" (default: never)"),
			&cli.Uint64Flag{
				Name:  "max-leases",
				Usage: "with the role client: at most `N` leases at a time; 0 means no limit (default 250,000)",
			},
			&cli.Uint64Flag{
				Name:  "max-tickets",
				Usage: "with the role client: at most `N` tickets at a time; 0 means no limit (default 25,000)",
			},
			command.StringFlag("max-head-start",
				"with the role client: let urgent requests claim a priority of up to `DURATION`, as if "+
					"they had been queued that much earlier"),
			command.RepeatedFlag("group",
				"with the role client: treat the token's requests as members of `GROUP`; you can repeat the flag"),
			command.BoolFlag("reports-faults",
				"with the role client: let a job take its own shared resource out of service"),
			command.RepeatedFlag("sells-to", "with --only shop: sell only to `CUSTOMER`; you can repeat the flag"),
			command.BoolFlag("read-only",
				"with the role instance: allow reading named users and checking logins, but no changes"),
			command.StringFlag("person", "give the role to the company account `NAME` instead of creating a secret"),
			command.StringFlag("connection",
				"write the addresses, CA certificate and token to the connection `FILE`, which only you can read"),
			oneLineFlag(),
			licenseKeyFlag(),
			&cli.Uint64Flag{Name: "replaces", Usage: "revoke the customer's key `NUMBER` in the same step"},
			command.StringFlag("proxy",
				"with --connection: make desktops use the proxy at `URL`, or none with \"direct\""),
			tokenOutFlag())...),
		About: role.Help + "\nlicet shows the token only once. " +
			"To use it, set LICET_TOKEN, LICET_TOKEN_FILE or --token-file.\n" + connectionHelp,
	}
}

func tokenOutFlag() cli.Flag {
	return command.StringFlag("out", "write the token to `FILE`, which only you can read")
}

func tokenCreate(s *command.Session) error {
	request, err := readTokenCreation(s)
	if err != nil {
		return err
	}
	if err := cmp.Or(checkConnectionFlags(s), s.CheckWritable("out")); err != nil {
		return err
	}
	var file connectionFile
	if s.IsSet("connection") {
		if err := file.open(s, s.String("connection")); err != nil {
			return err
		}
		defer file.output.Discard()
		if file.File, err = s.DesktopConnection(); err != nil {
			return err
		}
		file.Proxy = s.String("proxy")
	}
	answer, err := s.Change1((*client.Client).CreateToken, request).Send()
	if err != nil {
		return err
	}
	s.PrintWarnings(answer.Value.Warnings)
	if file.output != nil && answer.Value.Token != "" { // a dry run returns no secret
		return file.saveAndPrint(s, answer.Value)
	}
	return printToken(s, answer)
}

func tokenBootstrap(s *command.Session) error {
	if err := cmp.Or(s.CheckFlag("name", signed.CheckName), s.CheckWritable("out")); err != nil {
		return err
	}
	a, err := s.Change1((*client.Client).BootstrapTokens, s.String("name")).Send()
	if err != nil {
		return err
	}
	return printToken(s, a)
}

func readTokenCreation(s *command.Session) (request apiv1.TokenCreation, err error) {
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return request, s.Usagef("%v", err)
	}
	if s.Bool("license-key") {
		if err := prepareLicenseKey(s); err != nil {
			return request, err
		}
	}
	// --only limits the token to one task, which implies a role.
	if !s.IsSet("role") && roles.RoleOfTask(s.String("only")) == "" {
		return request, s.Usagef("--role is missing")
	}
	if name := s.String("instance"); isNameRatherThanNumber(name) {
		serial, err := contracts.ResolveSerial(s, name)
		if err != nil {
			return request, err
		}
		_ = s.Set("instance", humanize.FormatUint(serial)) // the flag exists, and takes any text
	}
	switch isShop := s.String("only") == roles.OnlyShop; {
	case isShop && s.IsSet("customer"):
		return request, s.Usagef("a shop's token belongs to no customer; to limit it to some, use --sells-to")
	case !isShop && s.IsSet("sells-to"):
		return request, s.Usagef("--sells-to needs --only shop")
	}
	role, scope, err := role.FromFlags(s)
	if err != nil {
		return request, err
	}
	request = apiv1.TokenCreation{
		Name:       s.Args[0],
		Role:       apiv1.AccessRole(role),
		Site:       scope.Site,
		Instance:   scope.Instance,
		Pools:      scope.Pools,
		User:       scope.User,
		ReadOnly:   s.Bool("read-only"),
		Customer:   scope.Customer,
		Only:       scope.Only,
		Names:      scope.Names,
		Vendor:     scope.Vendor,
		Groups:     command.SplitItems(s.StringSlice("group")),
		SellsTo:    s.StringSlice("sells-to"),
		Person:     s.String("person"),
		LicenseKey: s.Bool("license-key"),
		Replaces:   s.Uint64("replaces"),
		MaxLeases:  s.IfSet("max-leases", s.Uint64),
		MaxTickets: s.IfSet("max-tickets", s.Uint64),

		ReportsFaults: s.Bool("reports-faults"),
	}
	var priorityErr, expiresErr error
	request.MaxHeadStart, priorityErr = readMaxHeadStart(s)
	request.Expires, expiresErr = s.ParseIfSet("expires", s.Expiry)
	return request, cmp.Or(checkPerson(s), priorityErr, expiresErr)
}

// checkPerson checks --person, which gives the role to a company account instead of creating a secret. An empty value
// is an error, because the cluster would take it as a request for an ordinary token.
func checkPerson(s *command.Session) error {
	switch {
	case !s.IsSet("person"):
	case s.String("person") == "":
		return s.Usagef("--person: the value is missing")
	case s.IsSet("out") || s.IsSet("connection"):
		return s.Usagef("--person creates no secret, so it can't be combined with --out or --connection")
	}
	return nil
}

// readMaxHeadStart returns --max-head-start in seconds. The flag and the API call a priority in the queue a head start.
func readMaxHeadStart(s *command.Session) (uint32, error) {
	return s.ScaledFlag("max-head-start", noun.InSeconds, 0, base.MaxTTL)
}

// printToken prints a new token. The secret goes to the file of --out, or else to the output.
func printToken(s *command.Session, answer *client.Answer[apiv1.Token]) error {
	file := s.String("out")
	if file != "" && answer.Value.Token != "" {
		if err := s.Save(file, []byte(answer.Value.Token+"\n"), command.SecretMode); err != nil {
			return tokenNotSavedError(answer.Value, err)
		}
		redacted := answer.Value
		redacted.Token = ""
		return s.PrintValue(map[string]any{"token": redacted, "file": file}, func(p *command.Page) {
			showNewToken(p, redacted)
			p.Paragraph("The token is in %s.", command.Sanitise(file))
		})
	}
	return s.PrintAnswer(answer, func(p *command.Page, token apiv1.Token) {
		if token.LicenseKey != "" {
			p.SafeLine("Created a further key for %s. Their other keys keep working.", token.Customer)
			showLicenseKey(p, token)
			return
		}
		showNewToken(p, token)
		if token.Token != "" {
			p.Paragraph("token (shown only once)\n%s", command.Sanitise(token.Token))
		}
	})
}

func showNewToken(p *command.Page, token apiv1.Token) {
	if p.Brief {
		access := humanize.JoinNonEmpty(", for ", string(token.Role), noun.TokenScope(token))
		p.Confirm("create", "token %s (number %d) with the role %s", token.Name, token.ID, access)
	} else {
		showToken(p, token)
	}
}

func tokenNotSavedError(token apiv1.Token, err error) error {
	next := fmt.Sprintf("The token was created, but could not be saved. "+
		"Revoke it with `licet token revoke %d`, and create another one.", token.ID)
	return command.Failf(command.ExitInternal, next, "%v", err)
}

const connectionHelp = `For desktops, copy the connection file to each one as default.licet or VENDOR.licet, and let its
users read it. The directory is C:\ProgramData\licet on Windows, /Library/Application Support/licet
on macOS, and /etc/licet on Linux. For a named-user application, set LICET_CONNECTION to the file.`

// connectionFile is a connection file that is being written. Its token is filled in last.
type connectionFile struct {
	connection.File
	name   string
	output *command.OutputFile
}

func oneLineFlag() cli.Flag {
	return command.BoolFlag("one-line",
		"write the connection file as a connection string, which a user can paste into an application")
}

func checkConnectionFlags(s *command.Session) error {
	switch {
	case s.Bool("one-line") && !s.IsSet("connection"):
		return s.Usagef("--one-line needs --connection FILE")
	case s.IsSet("proxy") && !s.IsSet("connection"):
		return s.Usagef("--proxy needs --connection FILE")
	}
	if _, err := proxy.Parse(s.String("proxy")); err != nil {
		return s.Usagef("--%v", err)
	}
	return nil
}

// content returns the file in the form that the flags ask for.
func (f *connectionFile) content(s *command.Session) []byte {
	if s.Bool("one-line") {
		return []byte(f.ConnectionString() + "\n")
	}
	return f.Text()
}

// addEndpoints adds the addresses from a connection string that the cluster has returned. They complete the file if
// the caller, such as a web shop, is not allowed to list the cluster's members.
func (f *connectionFile) addEndpoints(line string) {
	if !connection.IsConnectionString(line) {
		return
	}
	if other, err := connection.Read(line); err == nil {
		f.File = connection.New(append(f.Endpoints, other.Endpoints...), nil, f.CACertificates(), f.Token)
	}
}

// open opens the file before the token is created, so that a bad path leaves no unused token behind.
func (f *connectionFile) open(s *command.Session, name string) (err error) {
	if name == "" || name == s.String("out") {
		return s.Usagef("--connection needs a separate file, such as %s", connection.DefaultName)
	}
	f.name = name
	f.output, err = s.OpenOutput(name, command.SecretMode)
	return err
}

func licenseKeyFlag() cli.Flag {
	return command.BoolFlag("license-key", "print a short license key, which the customer can type")
}

func showLicenseKey(p *command.Page, token apiv1.Token) {
	p.SafeLine("\nSend the customer this license key:\n\n  %s\n", token.LicenseKey)
	p.Line("You can revoke it with `licet token revoke %d`.", token.ID)
}

// prepareLicenseKey checks that the customer exists, and gives their new key the access of the key from a sale.
func prepareLicenseKey(s *command.Session) error {
	if s.String("customer") == "" || s.IsSet("connection") || s.IsSet("out") {
		return s.Usagef("--license-key needs --customer, and can't be combined with --connection or --out")
	}
	_, err := s.Query1((*client.Client).Customer, s.String("customer")).Send()
	return cmp.Or(err,
		s.Set("role", cmp.Or(s.String("role"), string(roles.Client))),
		s.Set("pools", cmp.Or(s.String("pools"), roles.AllPools)))
}

// saveAndPrint writes the file, and shows the token without its secret.
func (f *connectionFile) saveAndPrint(s *command.Session, token apiv1.Token) error {
	name := s.String("connection")
	f.Token = token.Token
	token.Token = ""
	if err := f.output.WriteAndCommit(name, f.content(s)); err != nil {
		return tokenNotSavedError(token, err)
	}
	if out := s.String("out"); out != "" {
		if err := s.Save(out, []byte(f.Token+"\n"), command.SecretMode); err != nil {
			return command.Failf(command.ExitInternal, "The token is in the connection file.", "%v", err)
		}
	}
	if f.IsLoopbackOnly() {
		s.Note("the addresses in the connection file work only on this machine")
	}
	output := map[string]any{"token": token, "connection": name, "endpoints": f.Endpoints}
	return s.PrintValue(output, func(p *command.Page) {
		showNewToken(p, token)
		p.Paragraph("The connection file is %s. It points to %s.", command.Sanitise(name),
			strings.Join(f.Endpoints, ", "))
		p.Line("`licet help token create` says where desktops look for it.")
	})
}
