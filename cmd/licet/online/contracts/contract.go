// Package contracts has the commands for vendors and their contracts, and for the instances, named users, quotas
// and license requests that belong to a contract.
package contracts

import (
	"context"
	"errors"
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
	return command.Group(
		"contract",
		"load the contracts that vendors have signed, and see what they grant",
		command.Verb{
			Name: "apply", Usage: "load a signed contract, or a new revision of one", Args: []string{"FILE"},
			Flags: command.WriteFlags(), Run: contractApply,
			About: "FILE is the output of `licet vendor sign` (- reads standard input).\n" +
				"Use --dry-run to see which pools would stop or shrink.",
		}.Command(),
		command.Verb{
			Name:  "list",
			Usage: "list the contracts",
			Flags: command.ViewFlags(),
			Run:   contractList,
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show what a contract grants, and what is in use",
			Args:  []string{"CONTRACT"},
			Flags: command.ViewFlags(),
			Run:   contractShow,
		}.Command(),
		command.Verb{
			Name: "totals", Usage: "count the named users of a contract across all instances",
			Args: []string{"CONTRACT"}, Flags: command.ViewFlags(), Run: contractTotals,
		}.Command(),
		command.Verb{
			Name: "usage", Usage: "show a month's usage of a contract, for billing", Args: []string{"CONTRACT"},
			Run: contractUsage,
			Flags: command.ViewFlags(&cli.StringFlag{
				Name:  "month",
				Usage: "`MONTH`, such as 2026-12 (default: last month)",
			},
				&cli.StringFlag{Name: "out", Usage: "also write a signed usage report to `FILE`"}),
			About: "PEAK is the highest number of seats in use at the same time, across all pools. OVERDRAFT is how\n" +
				"far the usage exceeded the contract. The report contains no user names. The vendor verifies the\n" +
				"signed report with `licet verify`.",
		}.Command(),
		contactVerb().Command(),
		requestGroup(),
		quotaGroup(),
	)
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
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Contract], error) {
		return c.PutContract(ctx, document)
	}
	confirm := func(p *command.Page, c apiv1.Contract) {
		confirmContract(p, c)
		if !p.DryRun {
			showShortfalls(s, p, c.ID)
		}
	}
	return command.ChangeAndPrint(s, send, command.BriefOrDetailed(confirm, showContract))
}

// showShortfalls warns about shortfalls: seats of a contract that people can't use because of a pool's settings.
func showShortfalls(s *command.Session, p *command.Page, id string) {
	all, err := ReadAll(s)
	if err != nil {
		return // the contract is loaded, and `licet doctor` has the same warnings
	}
	for _, contract := range all.Value.Contracts {
		if contract.ID != id {
			continue
		}
		for _, shortfall := range contract.Shortfalls {
			if shortfall.Pool != "" && !noun.IsDeliberateShortfall(shortfall) {
				warning := noun.ShortfallWarning(contract, shortfall)
				p.Line("Warning: %s. %s", warning.What, warning.Next)
			}
		}
	}
}

// confirmContract says that a contract was loaded, or would be in a dry run, and what it grants.
func confirmContract(p *command.Page, c apiv1.Contract) {
	grants := humanize.AbbreviateList(noun.DescribeGrants(c))
	p.Confirm("load", "contract %s. Revision %d grants %s until %s", c.ID, c.Revision, grants,
		humanize.LastDay(c.Expiry))
	for _, line := range contractNotes(c) {
		p.Line("%s", line)
	}
	showSharedUsers(p, c)
}

func contractNotes(c apiv1.Contract) []string {
	return slices.Concat(noun.ContractTerms(c), noun.ReplacedRevisionNotes(c), noun.DescribeLosses(c.Losses),
		noun.UsersToRemove(c))
}

// showSharedUsers says which other contracts' named users add up with this one's. It prints only in the brief form of
// output, which is meant for people, because scripts parse the detailed form.
func showSharedUsers(p *command.Page, c apiv1.Contract) {
	if !p.Brief {
		return
	}
	for _, line := range noun.SharedUserNotes(c) {
		p.Line("%s", line)
	}
}

func contractShow(s *command.Session) error {
	if err := signed.CheckContractName("CONTRACT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Contract], error) {
		return c.Contract(s.Ctx(), s.Args[0], o...)
	}
	return command.ReadAndPrint(s, read, showContract)
}

// ReadAll reads all pages of the list of contracts.
func ReadAll(s *command.Session) (*client.Answer[apiv1.ContractList], error) {
	return command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ContractList], error) {
		return command.FetchAllPages(func(after string) (*client.Answer[apiv1.ContractList], error) {
			return c.Contracts(s.Ctx(), client.ContractPage{After: after}, o...)
		}, func(l *apiv1.ContractList) string { return l.Next })
	})
}

func contractList(s *command.Session) error {
	all, err := ReadAll(s)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, all, func(p *command.Page, list apiv1.ContractList) {
		command.PrintList(p, noun.ContractColumns, list.Contracts)
	})
}

func showContract(p *command.Page, c apiv1.Contract) {
	p.Fields(noun.ContractColumns.Details(c)...)
	if len(c.Areas) > 0 {
		p.Line("")
		command.PrintList(p, noun.ContractAreaColumns, noun.ContractAreasOf(c, nil))
	}
	products := noun.ContractProductsOf(c)
	if len(products) > 0 {
		p.Line("")
		command.PrintList(p, noun.ContractProductColumns, products)
	}
	for _, line := range contractNotes(c) {
		p.Line("%s", line)
	}
	showSharedUsers(p, c)
}

// contractUsage shows how many seats were in use in a month, and writes a signed usage report for the vendor.
func contractUsage(s *command.Session) error {
	var month time.Time
	if s.IsSet("month") {
		var err error
		if month, err = time.Parse("2006-01", s.String("month")); err != nil {
			return s.Usagef("--month: %.40q is not a month such as 2026-12", s.String("month"))
		}
	}
	if err := signed.CheckContractName("CONTRACT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	fetch := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ContractUsage], error) {
		return c.ContractUsage(s.Ctx(), s.Args[0], month, o...)
	}
	answer, err := command.Read(s, fetch)
	var e *client.Error
	if errors.As(err, &e) && e.Code == apiv1.CodeBadRequest {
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
	return command.PrintAnswer(s, answer, func(p *command.Page, u apiv1.ContractUsage) { signing.ShowUsage(p, u) })
}
