package admin

import (
	"bytes"
	"context"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/contracts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func customerAddVerb() command.Verb {
	return command.Verb{
		Name: "add", Usage: "set up a customer from a contract, or add a further order or a renewal",
		Args: []string{"FILE"}, Run: customerAdd,
		Flags: command.WriteFlags(
			&cli.BoolFlag{
				Name:  "existing",
				Usage: "add the contract as another purchase of the existing customer with this name",
			},
			&cli.StringFlag{
				Name:  "pool",
				Usage: "put the seats into the pool `NAME` (default: the customer's pool, or else the contract's id)",
			},
			&cli.StringFlag{Name: "size", Usage: "`N` concurrent seats (default: all seats of the contract)"},
			&cli.StringFlag{
				Name:  "valid-until",
				Usage: "`TIME` when the pool expires: 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day",
			},
			&cli.BoolFlag{Name: "fixed", Usage: "allow only operators to change the pool's size and expiry"},
			&cli.StringFlag{
				Name:  "person",
				Usage: "let the administrator sign in with the company account `NAME` instead of a token",
			},
			&cli.StringFlag{
				Name:  "connection",
				Usage: "write the connection file to `FILE` (default: the contract's id followed by .licet)",
			},
			oneLineFlag(),
			&cli.StringFlag{Name: "out", Usage: "write the administrator's token to `FILE`, which only you can read"}),
		About: "FILE is a contract or a renewal from `licet vendor sign`; - reads standard input.\n" +
			"A new customer gets a pool, a sign-in and a connection file. A further order adds its seats to the\n" +
			"customer's pool. It is safe to run the command again. It completes an interrupted setup, and returns\n" +
			"the same secrets.",
	}
}

// readOrder builds the order from the flags and the signed contract in FILE.
func readOrder(s *command.Session) (order apiv1.CustomerOrder, err error) {
	order = apiv1.CustomerOrder{
		Existing: s.Bool("existing"),
		Pool:     s.String("pool"),
		Fixed:    s.Bool("fixed"),
		Person:   s.String("person"),
	}
	for _, flag := range []string{"pool", "person", "connection", "out"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return order, s.Usagef("--%s is empty", flag)
		}
	}
	if order.Person != "" && s.IsSet("out") {
		return order, s.Usagef("--person creates no secret, so it can't be combined with --out")
	}
	if s.IsSet("size") {
		if order.Size, err = humanize.ParseUint(s.String("size"), 1, signed.MaxQuantity); err != nil {
			return order, s.Usagef("--size: %v", err)
		}
	}
	if s.IsSet("valid-until") {
		const endOfDay = true
		until, err := s.TimeFlag("valid-until", endOfDay)
		if err != nil {
			return order, err
		}
		order.ValidUntil = &until
	}
	order.Document, err = contracts.ReadSigned(s)
	return order, err
}

// customerAdd sets up a customer whose licenses the vendor hosts on this cluster. The customer gets a connection file,
// with the cluster's addresses and a token for their programs, and a sign-in for their administrator. customerAdd opens
// the output files first, so that a bad path changes nothing.
func customerAdd(s *command.Session) error {
	order, err := readOrder(s)
	if err != nil {
		return err
	}
	connectionPath := s.String("connection")
	if connectionPath == "" {
		connectionPath = connectionPathForContract(order.Document)
	}
	file, err := prepareConnectionFile(s, connectionPath)
	if err != nil {
		return err
	}
	defer file.output.Discard()
	var tokenFile *command.OutputFile
	if s.IsSet("out") {
		if tokenFile, err = s.OpenOutput(s.String("out"), command.SecretMode); err != nil {
			return command.SaveError(s.String("out"), err)
		}
		defer tokenFile.Discard()
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.CustomerSetup], error) {
		return c.AddCustomer(ctx, order)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	summary := noun.DescribeSetup(answer.Value, order, time.Now())
	if answer.DryRun {
		return command.PrintAnswer(s, answer, func(p *command.Page, _ apiv1.CustomerSetup) { showSetup(p, summary) })
	}
	return saveSetup(s, answer.Value, summary, connectionPath, file, tokenFile)
}

// connectionPathForContract names a connection file after the contract in a signed document.
func connectionPathForContract(document string) string {
	firstLine := strings.Fields(document)[0] // a second line may bind the contract to a cluster
	contract, err := signed.ReadContract(firstLine)
	if err != nil {
		return "customer.licet" // any name will do, because the cluster will reject the contract and say why
	}
	return contract.ID + ".licet"
}

// customerAddOutput is what `licet customer add` prints.
type customerAddOutput struct {
	apiv1.CustomerSetup
	// ConnectionPath and TokenPath name the files that were written, if any.
	ConnectionPath string `json:"connection,omitempty"`
	TokenPath      string `json:"file,omitempty"`
}

// saveSetup writes the connection file and, with --out, the administrator's token. It then prints the summary of the
// setup, without the secrets that it has saved.
func saveSetup(
	s *command.Session, setup apiv1.CustomerSetup, summary []string, connectionPath string, file *connectionFile,
	tokenFile *command.OutputFile,
) error {
	const retryAdvice = "The customer was added. Run the command again to get the files."
	output := customerAddOutput{CustomerSetup: setup}
	if setup.Desktops != nil { // the token for the customer's programs
		if err := writeCustomerConnection(s, setup, connectionPath, file); err != nil {
			return command.Failf(command.ExitInternal, retryAdvice, "%v", err)
		}
		output.ConnectionPath = connectionPath
		output.Desktops.Token = ""
		output.ConnectionString = "" // it contains the token too
	}
	if setup.Administrator != nil && tokenFile != nil {
		output.TokenPath = s.String("out")
		if err := tokenFile.WriteAndCommit(output.TokenPath, []byte(setup.Administrator.Token+"\n")); err != nil {
			return command.Failf(command.ExitInternal, retryAdvice, "%v", err)
		}
		output.Administrator.Token = ""
	}
	return s.PrintValue(output, func(p *command.Page) {
		showSetup(p, summary)
		output.showSecrets(p, file.Endpoints)
	})
}

// writeCustomerConnection completes the connection file from the cluster's response, and writes it to path.
func writeCustomerConnection(s *command.Session, setup apiv1.CustomerSetup, path string, file *connectionFile) error {
	file.Token = setup.Desktops.Token
	file.addEndpoints(setup.ConnectionString)
	replacesOtherContent := fileDiffers(path, file.content(s))
	if err := file.output.WriteAndCommit(path, file.content(s)); err != nil {
		return err
	}
	if replacesOtherContent {
		s.Note("replaced the existing file %s, which had different content", path)
	}
	return nil
}

// showSecrets says where the secrets were saved, and prints the administrator's token if it wasn't saved.
func (o customerAddOutput) showSecrets(p *command.Page, endpoints []string) {
	if o.ConnectionPath != "" {
		p.Line("\nThe connection file is %s. It points to %s.", command.Sanitise(o.ConnectionPath),
			strings.Join(endpoints, ", "))
	}
	if o.TokenPath != "" {
		p.Line("The administrator's token is in %s.", command.Sanitise(o.TokenPath))
	} else if o.Administrator != nil && o.Administrator.Token != "" {
		p.Line("\nthe administrator's token\n%s", command.Sanitise(o.Administrator.Token))
	}
}

// fileDiffers reports whether a regular file exists with content other than text. The name "-" is standard output.
func fileDiffers(name string, text []byte) bool {
	info, err := os.Stat(name)
	if name == "-" || err != nil || !info.Mode().IsRegular() {
		return false
	}
	old, err := os.ReadFile(name)
	return err == nil && !bytes.Equal(old, text)
}

func showSetup(p *command.Page, lines []string) {
	for _, line := range lines {
		p.Line("%s", command.Sanitise(line))
	}
}
