package main

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func contractCommand(streams Streams) *cli.Command {
	return group("contract", "contracts of a vendor with a customer",
		verb{
			name: "apply", usage: "import a signed contract, or a new revision of it", args: []string{"FILE"}, flags: writeFlags(), run: contractApply,
			about: "FILE is the output of `licet vendor sign`; - reads standard input.",
		}.command(streams),
		verb{name: "list", usage: "list the contracts", flags: viewFlags(), run: contractList}.command(streams),
		verb{name: "show", usage: "show what a contract grants, and what is in use", args: []string{"CONTRACT"}, flags: viewFlags(), run: contractShow}.command(streams),
		verb{name: "totals", usage: "count the accounts of a contract over all instances", args: []string{"CONTRACT"}, flags: viewFlags(), run: contractTotals}.command(streams),
		verb{
			name: "usage", usage: "show the seats used in a month, for a bill", args: []string{"CONTRACT"}, run: contractUsage,
			flags: viewFlags(&cli.StringFlag{Name: "month", Usage: "`MONTH`, such as 2026-12 (default: the last one)"}, &cli.StringFlag{Name: "out", Usage: "also write it to `FILE`, signed by the cluster"}),
			about: "PEAK is the highest number of seats in use at the same time, in all pools. OVERDRAFT says by how many it exceeded the\n" +
				"contract. The page names no people. The vendor checks FILE with `licet verify`.",
		}.command(streams),
		responsibleVerb().command(streams),
	)
}

func contractApply(s *session) error {
	saved, err := s.readFile("FILE", s.args[0], maxInput)
	if err != nil {
		return err
	}
	document, binding, err := s.contractIn(string(saved))
	if err != nil {
		return err
	}
	if !signed.IsContract(document) {
		return usagef("Sign the contract first: `licet vendor sign CONTRACT.yaml --key vendor.key --out contract.signed`.",
			"%s: %s holds no signed contract; one starts with %q", s.name(), s.args[0], "licet-contract-")
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Contract], error) {
		return c.PutContract(ctx, strings.TrimSpace(document+"\n"+binding))
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showContract)
}

func contractShow(s *session) error {
	if err := signed.CheckName("CONTRACT", s.args[0]); err != nil {
		return s.usagef("%v", err)
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Contract], error) {
		return c.Contract(s.context(), s.args[0], o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showContract)
}

func (s *session) allContracts() (*client.Answer[apiv1.ContractList], error) {
	return read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ContractList], error) {
		return pages(func(after string) (*client.Answer[apiv1.ContractList], error) {
			return c.Contracts(s.context(), client.ContractPage{After: after}, o...)
		}, func(l *apiv1.ContractList) string { return l.Next })
	})
}

func contractList(s *session) error {
	all, err := s.allContracts()
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.ContractList) {
		p.table(noun.Contracts.List(list.Contracts))
	})
}

// pages joins all pages of a list into the answer that one long page would be.
func pages[T any, K comparable](fetch func(after K) (*client.Answer[T], error), next func(*T) K) (*client.Answer[T], error) {
	var end, after K
	var first *client.Answer[T]
	var parts []json.RawMessage
	for {
		a, err := fetch(after)
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = a
		}
		parts = append(parts, a.Raw)
		seen := after
		if after = next(&a.Value); after == end {
			return joinPages(first, parts)
		}
		if after == seen {
			return nil, failf(exitInternal, "Check that the endpoint is a licet node.", "%s: the list leads back to where it was", a.Endpoint)
		}
	}
}

// joinPages joins objects that have one list each.
func joinPages[T any](first *client.Answer[T], parts []json.RawMessage) (*client.Answer[T], error) {
	if len(parts) == 1 {
		return first, nil
	}
	joined := map[string][]json.RawMessage{}
	for _, part := range parts {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(part, &fields); err != nil {
			return nil, err
		}
		for name, field := range fields {
			var list []json.RawMessage
			if json.Unmarshal(field, &list) == nil {
				joined[name] = append(joined[name], list...)
			}
		}
	}
	text, err := json.Marshal(joined)
	if err != nil {
		return nil, err
	}
	all := &client.Answer[T]{Meta: first.Meta, Raw: text}
	return all, json.Unmarshal(text, &all.Value)
}

func showContract(p *page, c apiv1.Contract) {
	p.fields(noun.Contracts.Details(c)...)
	if len(c.Areas) > 0 {
		p.line("")
		p.table(noun.ContractAreas.List(noun.ContractAreasOf(c, nil)))
	}
	products := noun.ContractProductsOf(c)
	if len(products) > 0 {
		p.line("")
		p.table(noun.ContractProducts.List(products))
	}
	for _, x := range products {
		if x.Extra != nil {
			for _, more := range *x.Extra {
				p.line("%s", noun.Extra(x.Name, more.Quantity, more.Start, more.Expiry))
			}
		}
		if x.UpdatesUntil != nil {
			p.line("%s", noun.Updates(x.Name, *x.UpdatesUntil))
		}
	}
}

// contractUsage shows how many seats were in use in a month, and writes it as a signed page for the vendor.
func contractUsage(s *session) error {
	var month time.Time
	if s.IsSet("month") {
		var err error
		if month, err = time.Parse("2006-01", s.String("month")); err != nil {
			return s.usagef("--month: %.40q is not a month such as 2026-12", s.String("month"))
		}
	}
	if err := signed.CheckName("CONTRACT", s.args[0]); err != nil {
		return s.usagef("%v", err)
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ContractUsage], error) {
		return c.ContractUsage(s.context(), s.args[0], month, o...)
	})
	var e *client.Error
	if errors.As(err, &e) && e.Code == apiv1.CodeBadRequest {
		e.Next = "Name a month with --month, such as " + time.Now().UTC().Format("2006-01") + "."
	}
	if err != nil {
		return err
	}
	if s.IsSet("out") {
		page := strings.TrimSpace(a.Value.Document+"\n"+strings.Join(strings.Fields(a.Value.Proof), "\n")) + "\n"
		if err := s.save(s.String("out"), []byte(page), publicMode); err != nil {
			return err
		}
	}
	return printAnswer(s, a, func(p *page, u apiv1.ContractUsage) { showUsage(p, u) })
}

func showUsage(p *page, u apiv1.ContractUsage, more ...string) {
	p.fields(append([]string{"contract", u.Contract, "from", noun.When(u.From), "until", noun.When(u.Until)}, more...)...)
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(u.Products)) {
		rows = append(rows, []string{name, noun.Number(u.Products[name].Peak), noun.Number(u.Products[name].Overdraft)})
	}
	p.line("")
	p.table([]string{"PRODUCT", "PEAK", "OVERDRAFT"}, rows)
	if u.SetBack != nil {
		p.line("On %s, a program noticed that the cluster had gone on from an older copy of its data. More seats may have been in use.", noun.When(*u.SetBack))
	}
}
