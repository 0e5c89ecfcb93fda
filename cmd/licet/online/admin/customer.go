package admin

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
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

// Customer is `licet customer`. A vendor that hosts a cluster for its customers manages them with these commands.
func Customer() *cli.Command {
	customerArg := []string{"CUSTOMER"}
	return command.Group("customer", "host the licenses of your customers",
		customerAddVerb().Command(),
		command.Verb{
			Name:  "list",
			Usage: "list the customers by renewal date",
			Empty: command.Empty{
				Items: "customers",
				Next:  "`licet help customer add` shows how to add one.",
			},
			Run:   customerList,
			Flags: command.ViewFlags(command.BoolFlag("removed", "also list the customers that were removed")),
			About: "RENEWAL DUE is when the customer's next contract or pool expires. DENIALS counts the denials of\n" +
				"the last 30 days. In a pipe, these columns are called DUE and REFUSALS. REQUESTS counts the open\n" +
				"requests for more seats, which `licet contract request list` shows.",
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show whether a customer can work, and their licenses, keys and computers",
			Args: customerArg, Flags: command.ViewFlags(), Run: customerShow,
			About: "CUSTOMER is the customer's current name or its id, which is the name in its first contract.\n" +
				"It can also be their e-mail address, a license key, an order's reference or a computer's host name.",
		}.Command(),
		customerUpdateVerb().Command(),
		command.Verb{
			Name:  "suspend",
			Usage: "stop a customer's licenses, such as after a missed payment",
			Args:  customerArg,
			Run:   customerSuspend,
			Flags: command.WriteFlags(
				command.StringFlag("contact",
					"tell users to contact `WHOM`, such as an e-mail address (default: the setting operator_address)"),
				eventTimeFlag()),
			About: "licet denies the customer's checkouts and logins at once. Running programs lose their seats when\n" +
				"their leases expire. Activated computers stop within a day if they are online.",
		}.Command(),
		command.Verb{
			Name: "resume", Usage: "let a suspended customer use its licenses again", Args: customerArg,
			Flags: command.WriteFlags(eventTimeFlag()), Run: customerResume,
		}.Command(),
		command.Verb{
			Name:  "export",
			Usage: "export a customer's data, as JSON",
			Args:  customerArg,
			Run:   customerExport,
			Flags: command.ReadFlags(command.StringFlag("out", "write to `FILE`, which only you can read")),
			About: "The file has the customer's contracts, pools, groups, instances, named users, tokens, leases, requests\n" +
				"and usage by day. It has no secrets and nothing of other customers, so you can hand it over.",
		}.Command(),
		command.Verb{
			Name:  "remove",
			Usage: "remove a customer with its pools, tokens, groups and instances",
			Args:  customerArg,
			Flags: command.WriteFlags(),
			Run:   customerRemove,
			About: "You can't undo this, so run `licet customer export` first. --dry-run says what would be deleted, and\n" +
				"what would remain and why. It is safe to run the command again.",
		}.Command(),
	)
}

func customerUpdateVerb() command.Verb {
	return command.Verb{
		Name: "update", Usage: "rename or merge a customer, or change its settings", Args: []string{"CUSTOMER"},
		Run: customerUpdate,
		Flags: command.ReplaceFlags(
			command.StringFlag("name", "rename the customer to `NAME`"),
			command.StringFlag("contact-address",
				"send the customer's notifications to `ADDRESS`; '' restores the address in its contracts"),
			command.StringFlag("login-domain",
				"let the customer's login ann mean ann@`DOMAIN`; '' removes the setting"),
			command.StringFlag("shop",
				"hand the customer's contracts over to the shop whose token is called `NAME`; '' takes them back"),
			command.StringFlag("merge",
				"give the customer the licenses and keys of the private buyer `OTHER`, who is the same person"),
			command.BoolFlag("recommend-fewer-seats",
				"let recommendations suggest giving up seats; turn it off with --recommend-fewer-seats=false")),
		About: "After a rename, the customer's tokens and connections keep working. Further contracts can have\n" +
			"either the new name or the customer's id, which is the name in its first contract.\n" +
			"A new name that is an e-mail address also gets the notifications, unless you have set another address.\n" +
			"After a merge, both names find the customer, and both keys work for all licenses. You can't undo it.",
	}
}

func customerList(s *command.Session) error {
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.CustomerList], error) {
		if s.Bool("removed") {
			o = append(o, client.WithRemoved())
		}
		return c.Customers(s.Ctx(), after, 0, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.CustomerList) {
		p.PrintList(noun.CustomerColumns(), list.Customers)
	})
}

func customerUpdate(s *command.Session) error {
	change := apiv1.CustomerUpdate{
		Name:                s.IfSet("name", s.String),
		ContactAddress:      s.IfSet("contact-address", s.String),
		LoginDomain:         s.IfSet("login-domain", s.String),
		Shop:                s.IfSet("shop", s.String),
		Merge:               s.IfSet("merge", s.String),
		RecommendFewerSeats: s.IfSet("recommend-fewer-seats", s.Bool),
	}
	if change == (apiv1.CustomerUpdate{}) {
		return s.Usagef("give at least one of --name, --contact-address, --login-domain, --shop, --merge " +
			"and --recommend-fewer-seats")
	}
	before, err := s.Query1((*client.Client).Customer, s.Args[0]).BeforeUpdate()
	if err != nil {
		return err
	}
	request := s.Change2((*client.Client).UpdateCustomer, s.Args[0], change)
	return request.Print(func(p *command.Page, customer apiv1.Customer) {
		p.ConfirmUpdate("customer "+before.Name, noun.CustomerChanges(before, customer))
		if customer.Warnings != nil {
			s.PrintWarnings(*customer.Warnings)
		}
	})
}

// eventTimeFlag lets the cluster ignore an event that a web shop has delivered out of order.
func eventTimeFlag() cli.Flag {
	return command.StringFlag("event-time",
		"the `TIME` of the shop's event, such as 2026-12-31T18:00:00Z; licet ignores an overtaken event")
}

// eventTime returns the value of --event-time, or nil. It requires a time of day, because a date alone can't put the
// events of one day in order.
func eventTime(s *command.Session) (*time.Time, error) {
	if !s.IsSet("event-time") {
		return nil, nil
	}
	at, err := time.Parse(time.RFC3339, s.String("event-time"))
	if err != nil {
		return nil, s.Usagef("--event-time: %.40q is not a time such as 2026-12-31T18:00:00Z", s.String("event-time"))
	}
	return &at, nil
}

// confirmUnlessIgnored confirms a suspension or resumption, unless a later --event-time has overtaken it.
func confirmUnlessIgnored(confirm func(*command.Page, apiv1.Customer)) func(*command.Page, apiv1.Customer) {
	return func(p *command.Page, customer apiv1.Customer) {
		if !customer.EventIgnored || customer.EventTime == nil {
			confirm(p, customer)
			return
		}
		p.SafeLine("Customer %s stays %s, because the event of %s has overtaken this one.",
			customer.Name, customer.State, customer.EventTime.Format(time.RFC3339Nano))
		p.Line("To make the change anyway, run the command without --event-time.")
	}
}

func customerSuspend(s *command.Session) error {
	at, timeErr := eventTime(s)
	if err := cmp.Or(s.CheckNotEmpty("contact"), timeErr); err != nil {
		return err
	}
	suspension := apiv1.CustomerSuspension{Contact: s.String("contact"), EventTime: at}
	request := s.Change2((*client.Client).SuspendCustomer, s.Args[0], suspension)
	return request.Print(confirmUnlessIgnored(func(p *command.Page, customer apiv1.Customer) {
		p.Confirm("suspend", "customer %s", customer.Name)
		p.Line("%s\n%s", noun.SuspensionNote, command.Sanitise(noun.ContactNote(customer)))
		if customer.VendorContact == "" {
			p.Line("To have them contact you instead, run the command again with --contact.")
		}
	}))
}

func customerResume(s *command.Session) error {
	at, err := eventTime(s)
	if err != nil {
		return err
	}
	change := s.Change1((*client.Client).ResumeCustomer, s.Args[0])
	if at != nil {
		change = s.Change2((*client.Client).ResumeCustomerAt, s.Args[0], *at)
	}
	return change.Print(confirmUnlessIgnored(func(p *command.Page, customer apiv1.Customer) {
		p.Confirm("resume", "customer %s", customer.Name)
	}))
}

func customerExport(s *command.Session) error {
	return s.ExportPersonalData("the data of customer "+s.Args[0], (*client.Client).ExportCustomer)
}

func customerRemove(s *command.Session) error {
	request := s.Change1((*client.Client).RemoveCustomer, s.Args[0])
	return request.Print(func(p *command.Page, removal apiv1.CustomerRemoval) {
		p.Confirm("remove", "%s", noun.DescribeRemoval(removal))
		p.Line("\nWhat remains:")
		for _, r := range removal.Remains {
			p.SafeLine("- %s. %s", r.What, r.Why)
		}
	})
}

func customerAddVerb() command.Verb {
	return command.Verb{
		Name: "add", Usage: "sell a license, a trial or a renewal, and set up the customer",
		Args: []string{"CUSTOMER|FILE"}, Run: customerAdd,
		Flags: append(saleFlags(), command.WriteFlags(
			command.BoolFlag("existing",
				"add the contract as another purchase of the existing customer with this name"),
			command.StringFlag("pool",
				"put the seats into the pool `NAME` (default: the customer's pool, or else the contract's id)"),
			command.StringFlag("size", "`N` concurrent seats (default: all seats of the contract)"),
			command.StringFlag("valid-until", "`TIME` when the pool expires, "+command.ExpiryExamples),
			command.BoolFlag("fixed", "allow only operators to change the pool's size and expiry"),
			command.StringFlag("person",
				"let the administrator sign in with the company account `NAME` instead of a token"),
			command.StringFlag("connection",
				"write the connection file to `FILE` (default: the contract's id followed by .licet)"),
			oneLineFlag(),
			licenseKeyFlag(),
			command.StringFlag("out", "write the administrator's token to `FILE`, which only you can read"),
		)...),
		About: "With --product, licet writes a contract for CUSTOMER, an e-mail address or a name, signs it with\n" +
			"vendor.key or --key, and prints a license key. If the customer already has the product, even\n" +
			"from your shop, the command changes that contract, so give only the flags that change.\n" +
			"For a payment, give its id in --order, and its period in --from and --expires, or in --add-days.\n" +
			"Without --product, FILE is a contract from `licet vendor sign` (- reads standard input). A new\n" +
			"customer gets a pool, a sign-in and a connection file, and a further order adds to that pool.\n" +
			"It is safe to run the command again: it completes the setup, and returns the same secrets.",
	}
}

// readOrder builds the order from the flags, without its document.
func readOrder(s *command.Session) (order apiv1.CustomerOrder, err error) {
	order = apiv1.CustomerOrder{
		Existing: s.Bool("existing"),
		Pool:     s.String("pool"),
		Fixed:    s.Bool("fixed"),
		Person:   s.String("person"),
	}
	if err := s.CheckNotEmpty("pool", "person", "connection", "out"); err != nil {
		return order, err
	}
	if order.Person != "" && s.IsSet("out") {
		return order, s.Usagef("--person creates no secret, so it can't be combined with --out")
	}
	if order.Size, err = s.Number("size", 1, signed.MaxQuantity); err != nil {
		return order, err
	}
	order.ValidUntil, err = s.ParseIfSet("valid-until", s.Expiry)
	return order, err
}

// customerFiles are the files of `licet customer add`. Each output is nil if the file isn't wanted.
type customerFiles struct {
	connectionFile
	token *command.OutputFile
}

// prepare decides between a license key and a connection file, and opens the files, so that a bad path changes nothing.
func (f *customerFiles) prepare(s *command.Session, order *apiv1.CustomerOrder) (err error) {
	if s.IsSet("out") {
		if f.token, err = s.OpenOutput(s.String("out"), command.SecretMode); err != nil {
			return err
		}
	}
	if f.File, err = s.DesktopConnection(); err != nil {
		return err
	}
	wantsKey := s.Bool("license-key") || s.IsSet("product")
	order.LicenseKey = wantsKey && f.HasTLS()
	if wantsKey && !order.LicenseKey {
		s.Note("%s, so a new customer gets a connection file", command.KeysNeedTLS)
	}
	if order.LicenseKey && !s.IsSet("connection") && !s.Bool("one-line") {
		return nil
	}
	return f.open(s, cmp.Or(s.String("connection"), connectionPathForContract(order.Document)))
}

func (f *customerFiles) discard() {
	for _, file := range []*command.OutputFile{f.output, f.token} {
		if file != nil {
			file.Discard()
		}
	}
}

func customerAdd(s *command.Session) error {
	order, err := readOrder(s)
	if err != nil {
		return err
	}
	sender := &orderSender{Session: s}
	defer sender.files.discard()
	place := sender.addFile
	if s.IsSet("product") {
		place = sender.sell
	}
	summary, err := place(order)
	if err != nil {
		return err
	}

	answer := sender.answer
	s.PrintWarnings(answer.Value.Warnings)
	setup := answer.Value
	if s.IsSet("product") && sender.files.token == nil {
		setup.Administrator = nil // most buyers of a desktop program need no console
	}
	if answer.DryRun {
		return s.PrintAnswer(answer, func(p *command.Page, _ apiv1.CustomerSetup) { showSetup(p, summary) })
	}
	return sender.files.saveAndPrint(s, setup, summary)
}

// orderSender sends the attempts of one `licet customer add`, and keeps the last answer.
type orderSender struct {
	*command.Session
	files     customerFiles
	hasOpened bool
	answer    *client.Answer[apiv1.CustomerSetup]
	// wantsKey is the field LicenseKey of each attempt.
	wantsKey bool
}

func (s *orderSender) send(
	_ context.Context, order apiv1.CustomerOrder,
) (_ *client.Answer[apiv1.CustomerSetup], err error) {
	if !s.hasOpened {
		if err := s.files.prepare(s.Session, &order); err != nil {
			return nil, err
		}
		s.hasOpened, s.wantsKey = true, order.LicenseKey
	}
	order.LicenseKey = s.wantsKey
	s.answer, err = s.Change1((*client.Client).AddCustomer, order).Send()
	return s.answer, err
}

// addFile sends a contract file, and returns the summary.
func (s *orderSender) addFile(order apiv1.CustomerOrder) (_ []string, err error) {
	if name := s.FirstSet(saleFlags()); name != "" {
		return nil, s.Usagef("--%s needs --product", name)
	}
	if order.Document, err = contracts.ReadSigned(s.Session); err != nil {
		return nil, err
	}
	answer, err := s.send(s.Ctx(), order)
	if err != nil {
		return nil, err
	}
	return describeSetup(answer.Value, order), nil
}

func describeSetup(setup apiv1.CustomerSetup, order apiv1.CustomerOrder) []string {
	return append(noun.DescribeSetup(setup, order, time.Now()), earlyEndNotes(setup.Pools)...)
}

// earlyEndNotes names the contracts that end before their pool does, such as a trial beside a purchase.
func earlyEndNotes(pools []apiv1.Pool) (lines []string) {
	for _, p := range pools {
		if p.Supply == nil || p.Ends == nil {
			continue
		}
		for _, c := range p.Supply.Contracts {
			if c.Ends.After(time.Now()) && c.Ends.Before(*p.Ends) {
				lines = append(lines, fmt.Sprintf("Pool %s has the seats of contract %s only until %s.",
					p.Definition.Name, c.Contract, humanize.LastDay(c.Ends)))
			}
		}
	}
	return lines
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

type customerAddOutput struct {
	apiv1.CustomerSetup
	// ConnectionPath and TokenPath name the files that were written, if any.
	ConnectionPath string `json:"connection,omitempty"`
	TokenPath      string `json:"file,omitempty"`
}

// saveAndPrint writes the files, and prints the summary without the secrets that it has saved.
func (f *customerFiles) saveAndPrint(s *command.Session, setup apiv1.CustomerSetup, summary []string) error {
	const retryAdvice = "The customer was added. Run the command again to get the files."
	output := customerAddOutput{CustomerSetup: setup}
	if setup.Desktops != nil && f.output != nil {
		f.Token = setup.Desktops.Token
		f.addEndpoints(setup.ConnectionString)
		replaces := fileDiffers(f.name, f.content(s))
		if err := f.output.WriteAndCommit(f.name, f.content(s)); err != nil {
			return command.Failf(command.ExitInternal, retryAdvice, "%v", err)
		}
		if replaces {
			s.Note("replaced the existing file %s, which had different content", f.name)
		}
		output.ConnectionPath = f.name
		output.Desktops.Token = ""
		output.ConnectionString = "" // it contains the token too
	}
	if setup.Administrator != nil && f.token != nil {
		output.TokenPath = s.String("out")
		if err := f.token.WriteAndCommit(output.TokenPath, []byte(setup.Administrator.Token+"\n")); err != nil {
			return command.Failf(command.ExitInternal, retryAdvice, "%v", err)
		}
		output.Administrator.Token = ""
	}
	return s.PrintValue(output, func(p *command.Page) {
		showSetup(p, summary)
		output.showSecrets(p, f.Endpoints)
	})
}

// showSecrets says where the secrets were saved, and prints the administrator's token if it wasn't saved.
func (o customerAddOutput) showSecrets(p *command.Page, endpoints []string) {
	if o.Desktops != nil && o.Desktops.LicenseKey != "" {
		showLicenseKey(p, *o.Desktops)
	} else if o.Desktops != nil && o.ConnectionPath == "" {
		p.Line("\nThis order was first added without a license key. %s", newKeyAdvice)
	}
	if o.ConnectionPath != "" {
		p.Line("\nThe connection file is %s. It points to %s.", command.Sanitise(o.ConnectionPath),
			strings.Join(endpoints, ", "))
	}
	if o.TokenPath != "" {
		p.SafeLine("The administrator's token is in %s.", o.TokenPath)
	} else if o.Administrator != nil && o.Administrator.Token != "" {
		p.SafeLine("\nthe administrator's token\n%s", o.Administrator.Token)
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
		p.SafeLine("%s", line)
	}
}
