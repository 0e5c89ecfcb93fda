// Package contracts has the commands for vendors and their contracts, and for the instances, named users, quotas
// and license requests that belong to a contract. It is not a stable API.
package contracts

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Contract is `licet contract`.
func Contract() *cli.Command {
	return command.Group("contract",
		"add the vendors that you buy from, load their contracts, and see what those grant",
		command.Verb{
			Name: "apply", Usage: "load a signed contract, or a new revision of one", Args: []string{"FILE"},
			Flags: command.WriteFlags(), Run: contractApply,
			About: "FILE comes from the vendor (- reads standard input). Add a new vendor first, with\n" +
				"`licet contract vendor add`.\n" +
				"Use --dry-run to see which pools would stop or shrink.",
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the contracts, and what ends soon", Run: contractList,
			Empty: command.Empty{
				Items: "contracts",
				Next:  "Load the file from your vendor with `licet contract apply FILE`.",
			},
			Flags: command.ViewFlags(
				command.StringFlag("ending", "list only what ends in the next `DAYS`, such as 90")),
			About: "In a terminal, a second table shows what ends in the next 90 days: contracts, extra seats, updates,\n" +
				"pools, the licenses of monitored servers, and API tokens. It names the pools and instances that\n" +
				"this affects, and the users who have such seats now. --ending DAYS -o json has all their names.",
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show what a contract grants, and what is in use", Args: []string{"CONTRACT"},
			Flags: command.ViewFlags(), Run: command.WithArg(contractName, contractShow),
		}.Command(),
		command.Verb{
			Name: "contact", Usage: "show or change the contact address that receives a contract's notifications",
			Args: []string{"CONTRACT"}, Run: command.WithArg(contractName, contractContact),
			Flags: command.ReplaceFlags(command.StringFlag("set", "send notifications to `ADDRESS`"),
				command.BoolFlag("own", "go back to the address in the signed contract")),
			About: "Without --set or --own, the command shows the address.",
		}.Command(),
		requestGroup(),
		quotaGroup(),
		vendorGroup(),
	)
}

// Billing is `licet report billing`.
func Billing() *cli.Command {
	return command.Verb{
		Name: "billing", Usage: "show a contract's peaks and overdraft in one month, signed for the vendor",
		Args: []string{"CONTRACT"}, Run: contractUsage,
		Flags: command.ViewFlags(
			command.StringFlag("month", "`MONTH`, such as 2026-12 or this-month (default: the last whole one in UTC)"),
			command.StringFlag("out", "also write a signed usage report to `FILE`")),
		About: "PEAK is the highest number of seats in use at the same time, across all pools. OVERDRAFT is how\n" +
			"much of the contract's overdraft was used. The report contains no user names. The vendor verifies\n" +
			"the signed report with `licet verify`.\n" +
			"A counted product has its uses, its overage and what was left.\n" +
			"For the peaks of many months in one table, use `licet report usage --by month`.",
	}.Command()
}

// ReadSigned returns the signed contract in the file of the first argument. If the file also has a binding, the
// document that ties the contract to one cluster, the binding follows on a second line.
func ReadSigned(s *command.Session) (string, error) {
	content, err := s.ReadFile("FILE", s.Args[0], command.MaxInputSize)
	if err != nil {
		return "", err
	}
	document, binding, err := s.ExtractContract(string(content))
	if err != nil {
		return "", err
	}
	if !signed.IsContract(document) {
		return "", command.Usagef("Ask your vendor for the signed file. If you are the vendor, sign the contract "+
			"first: `licet vendor sign CONTRACT.yaml --key vendor.key --out contract.signed`.",
			"%s: %s contains no signed contract; a signed contract starts with %q", s.Name(), s.Args[0],
			"licet-contract-")
	}
	return strings.TrimSpace(document + "\n" + binding), nil
}

func contractApply(s *command.Session) error {
	document, err := ReadSigned(s)
	if err != nil {
		return err
	}
	answer, err := s.Change1((*client.Client).PutContract, document).Send()
	if err != nil {
		return err
	}
	defer s.PrintWarnings(answer.Value.Warnings)
	return s.PrintAnswer(answer, command.BriefOrDetailed(confirmContract, showContract))
}

func confirmContract(p *command.Page, c apiv1.Contract) {
	grants := humanize.AbbreviateList(noun.DescribeGrants(c))
	period := "until " + humanize.LastDay(c.Expiry)
	if c.Waits {
		period = "from " + humanize.FirstDay(c.Start) + " " + period
	}
	p.Confirm("load", "contract %s. Revision %d grants %s %s", c.ID, c.Revision, grants, period)
	showContractNotes(p, c)
}

func showContractNotes(p *command.Page, c apiv1.Contract) {
	notes := slices.Concat(noun.ContractTerms(c), noun.ReplacedRevisionNotes(c), noun.DescribeLosses(c.Losses),
		noun.UsersToRemove(c), noun.SharedUserNotes(c))
	for _, line := range notes {
		p.Line("%s", line)
	}
}

func contractName(s *command.Session) (string, error) {
	return s.Args[0], s.CheckArgs(signed.CheckContractName("CONTRACT", s.Args[0]))
}

func contractShow(s *command.Session, name string) error {
	return s.Query1((*client.Client).Contract, name).Print(showContract)
}

func contractList(s *command.Session) error {
	if s.IsSet("ending") {
		days, err := s.ScaledFlag("ending", noun.InDays, 1, 3650)
		if err != nil {
			return err
		}
		return s.Query1((*client.Client).Endings, int(days)).Print(showEndings)
	}

	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.ContractList], error) {
		return c.Contracts(s.Ctx(), client.ContractPage{After: after}, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.ContractList) {
		p.PrintList(noun.ContractColumns, list.Contracts)
		if p.Spreadsheet || !p.Short && !p.Wide {
			return // scripts expect one table
		}

		switch answer, err := s.Query1((*client.Client).Endings, 0).Send(); {
		case err != nil:
			s.Note("can't list what ends soon: %v", err)
		case len(answer.Value.Endings) > 0:
			p.Line("\n%s:", noun.EndingsTitle)
			showEndings(p, answer.Value)
		}
	})
}

func showEndings(p *command.Page, list apiv1.EndingList) {
	p.PrintList(noun.EndingColumns, list.Endings)
}

func showContract(p *command.Page, c apiv1.Contract) {
	p.Fields(noun.ContractColumns.Details(c)...)
	if len(c.Areas) > 0 {
		p.Line("")
		p.PrintList(noun.ContractAreaColumns, noun.ContractAreasOf(c, nil))
	}
	if products := noun.ContractProductsOf(c); len(products) > 0 {
		p.Line("")
		p.PrintList(noun.ContractProductColumns, products)
	}
	if balances := noun.BalancesOf(c); len(balances) > 0 {
		p.Line("")
		p.PrintList(noun.BalanceColumns(), balances)
		for _, note := range noun.BalanceNotes(balances) {
			p.Paragraph("%s", note)
		}
	}
	showContractNotes(p, c)
}

// contractUsage shows how many seats were in use in a month, and writes a signed usage report for the vendor.
func contractUsage(s *command.Session) error {
	month, err := s.Month("month")
	if err != nil {
		return err
	}
	if err := signed.CheckContractName("CONTRACT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	answer, err := s.Query2((*client.Client).ContractUsage, s.Args[0], month).Send()
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeBadRequest {
		e.Next = "Choose a month with --month, such as " + time.Now().UTC().Format("2006-01") + "."
	}
	if err != nil {
		return err
	}
	if s.IsSet("out") {
		if err := s.Save(s.String("out"), noun.SignedUsageFile(answer.Value), command.PublicMode); err != nil {
			return err
		}
	}
	return s.PrintAnswer(answer, func(p *command.Page, u apiv1.ContractUsage) { signing.ShowUsage(s, p, u) })
}

// contractContact shows, sets or resets a contract's contact address, which the API calls Responsible.
func contractContact(s *command.Session, name string) error {
	if err := s.CheckFlag("set", signed.CheckEmail); err != nil {
		return err
	}
	if s.IsSet("set") && s.Bool("own") {
		return s.Usagef("--set and --own can't be used together")
	}
	before, err := s.Query1((*client.Client).Responsible, name).BeforeUpdate()
	if err != nil {
		return err
	}
	address := s.String("set")
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Responsible], error) {
		switch {
		case address != "":
			return c.SetResponsible(ctx, name, address)
		case s.Bool("own"):
			return c.ResetResponsible(ctx, name)
		}
		return c.Responsible(ctx, name)
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, r apiv1.Responsible) {
		if p.Brief && (address != "" || s.Bool("own")) {
			oldFields := map[string]string{"contact": before.Address}
			newFields := map[string]string{"contact": r.Address}
			p.ConfirmUpdate("contract "+r.Contract, noun.Changes(oldFields, newFields))
			return
		}
		source := "comes from the signed contract"
		if r.Overridden {
			source = "was set by an operator"
		}
		p.Fields("contract", r.Contract, "address", r.Address)
		p.Line("This address %s.", source)
	})
}

// quotaGroup is `licet contract quota`. The API calls a quota a share.
func quotaGroup() *cli.Command {
	args := []string{"CONTRACT", "SITE"}
	return command.Group("quota", "limit how much of a contract each site can use",
		command.Verb{
			Name: "list", Usage: "list the quotas of a contract, and how much of each is used", Args: args[:1],
			Empty: command.Empty{
				Items: "quotas",
				Next:  "`licet help contract quota set` shows how to give a site one.",
			},
			Flags: command.ViewFlags(), Run: quotaList,
		}.Command(),
		command.Verb{
			Name: "set", Usage: "create or update the quota of a site", Args: args, Run: quotaSet,
			Flags: command.ReplaceFlags(
				command.RepeatedFlag("area",
					"`AREA=NUMBER` of named users for all of the site's instances; you can repeat the flag"),
				command.RepeatedFlag("product",
					"`PRODUCT=NUMBER` of seats for all of the site's pools; you can repeat the flag"),
				command.BoolFlag("replace", "remove the areas and products that you don't name")),
			About: "A site with a quota can use only the areas and products that the quota lists. If the site\n" +
				"already has more than its quota, it keeps what it has.",
		}.Command(),
		command.Verb{
			Name: "delete", Usage: "remove the quota of a site, so that it can use any part of the contract",
			Args: args, Flags: command.ReplaceFlags(), Run: quotaDelete,
		}.Command(),
	)
}

func quotaList(s *command.Session) error {
	query := s.Query1((*client.Client).Shares, s.Args[0])
	return query.Print(func(p *command.Page, x apiv1.ShareList) { showQuotas(p, x.Shares...) })
}

// quotaSet merges the flags into the site's current quota, or replaces the quota with --replace.
func quotaSet(s *command.Session) error {
	areas, areasErr := readQuantities(s, "area")
	products, productsErr := readQuantities(s, "product")
	if err := cmp.Or(areasErr, productsErr); err != nil {
		return err
	}
	if len(areas)+len(products) == 0 {
		return s.Usagef("--area or --product is missing")
	}
	before := apiv1.Share{Revision: client.AbsentRevision}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		all, err := c.Shares(s.Ctx(), s.Args[0])
		if err != nil {
			return nil, err
		}
		isForSite := func(quota apiv1.Share) bool { return quota.Site == s.Args[1] }
		if i := slices.IndexFunc(all.Value.Shares, isForSite); i >= 0 {
			before = all.Value.Shares[i]
		}
		if s.Bool("replace") {
			return c.PutShare(ctx, s.Args[0], s.Args[1], apiv1.ShareChange{Areas: areas, Products: products})
		}
		change := quotaLimits(before)
		maps.Copy(change.Areas, areas)
		maps.Copy(change.Products, products)
		put := func(ctx context.Context) (*client.Answer[apiv1.Share], error) {
			return c.PutShare(ctx, s.Args[0], s.Args[1], change)
		}
		return command.SendIfUnchanged(ctx, s, before.Revision, put)
	}
	answer, err := s.ChangeFunc(send).Send()
	if err != nil {
		return err
	}
	changes := noun.Changes(quotaLimits(before), quotaLimits(answer.Value))
	if len(before.Lines) > 0 {
		s.NoteChanges(changes)
	}
	defer s.PrintWarnings(answer.Value.Warnings)
	return s.PrintAnswer(answer, command.BriefOrDetailed(
		func(p *command.Page, quota apiv1.Share) { p.ConfirmUpdate("the quota of site "+quota.Site, changes) },
		func(p *command.Page, quota apiv1.Share) { showQuotas(p, quota) }))
}

func quotaLimits(quota apiv1.Share) apiv1.ShareChange {
	limits := apiv1.ShareChange{Areas: apiv1.Quantities{}, Products: apiv1.Quantities{}}
	for _, line := range quota.Lines {
		if line.Of == "area" {
			limits.Areas[line.Name] = line.Share
		} else {
			limits.Products[line.Name] = line.Share
		}
	}
	return limits
}

func quotaDelete(s *command.Session) error {
	request := s.Change2((*client.Client).RemoveShare, s.Args[0], s.Args[1])
	return request.Print(func(p *command.Page, quota apiv1.Share) {
		p.SafeLine("Site %s has no quota in contract %s.", quota.Site, quota.Contract)
	})
}

func showQuotas(p *command.Page, list ...apiv1.Share) {
	var rows [][]any
	for _, quota := range list {
		for _, line := range quota.Lines {
			rows = append(rows, []any{quota.Site, line.Of, line.Name, line.Share, line.Taken})
		}
	}
	p.Table([]string{"SITE", "OF", "NAME", "SHARE|QUOTA", "TAKEN"}, rows)
}
