package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

const rolesHelp = `The roles are:
  operator       does everything except change vendor keys
  site-operator  changes the instances and pools of --site or --customer; --only help-desk: finds and ends seats
  auditor        reads everything, changes nothing; --only reports: reads reports, without names
  instance       manages the accounts of --instance and activates it
  client         uses seats of --pools, for --user or for any user
  vendor         loads contracts and answers license requests
docs/roles.md explains them.`

func tokenCommand(streams Streams) *cli.Command {
	out := func() cli.Flag {
		return &cli.StringFlag{Name: "out", Usage: "write the token to `FILE`, which only you can read"}
	}
	return group("token", "API tokens and their roles",
		verb{
			name: "bootstrap", usage: "create the first operator's token", run: tokenBootstrap,
			flags: writeFlags(&cli.StringFlag{Name: "name", Usage: "`NAME` of the token (default bootstrap)"}, out()),
			about: "You need the token in a node's configuration (auth.operator_token_file), or an operator's certificate.\n" +
				"This works only once. Afterwards it ends with exit code 3 (already_bootstrapped).",
		}.command(streams),
		verb{
			name: "create", usage: "create a token with a role", args: []string{"NAME"}, run: tokenCreate,
			flags: writeFlags(accessFlags(
				&cli.StringFlag{Name: "expires", Usage: "`TIME` when the token expires: 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day (default: never)"},
				&cli.Uint64Flag{Name: "max-leases", Usage: "with the role client: at most `N` leases at a time; 0 is no limit (default 250,000)", DefaultText: ""},
				&cli.Uint64Flag{Name: "max-tickets", Usage: "with the role client: at most `N` tickets at a time; 0 is no limit (default 25,000)", DefaultText: ""},
				&cli.BoolFlag{Name: "read-only", Usage: "with the role instance: read accounts and ask about logins, but change nothing"},
				out())...),
			about: rolesHelp + "\nlicet shows the token only once. To use it, set LICET_TOKEN, LICET_TOKEN_FILE or --token-file.",
		}.command(streams),
		verb{
			name: "list", usage: "list the tokens, without their secrets", run: tokenList,
			flags: viewFlags(&cli.BoolFlag{Name: "revoked", Usage: "list revoked tokens instead"}),
			about: "The last use of a token is exact to the hour.",
		}.command(streams),
		verb{
			name: "show", usage: "show a token, without its secret", args: []string{"TOKEN"}, flags: viewFlags(), run: tokenShow,
		}.command(streams),
		verb{name: "self", usage: "show who you are for the cluster, and your role", flags: readFlags(), run: tokenSelf}.command(streams),
		verb{
			name: "limit", usage: "change the limits of a client's token", args: []string{"TOKEN"}, run: tokenLimit,
			flags: writeFlags(
				&cli.StringFlag{Name: "max-leases", Usage: "at most `N` leases at a time; 0 is no limit"},
				&cli.StringFlag{Name: "max-tickets", Usage: "at most `N` tickets at a time; 0 is no limit"}),
			about: "What the token holds stays. What it took while it had no limit at all does not count.",
		}.command(streams),
		verb{
			name: "revoke", usage: "revoke a token", args: []string{"TOKEN"}, flags: writeFlags(), run: tokenRevoke,
			about: "TOKEN is the number in `licet token list`. Nodes refuse the token at once. You can't revoke the last operator's token\n" +
				"that never expires. The command lists what the token made, which stays.",
		}.command(streams),
	)
}

func tokenBootstrap(s *session) error {
	if s.IsSet("name") {
		if err := signed.CheckName("--name", s.String("name")); err != nil {
			return s.usagef("%v", err)
		}
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.BootstrapTokens(ctx, s.String("name"))
	})
	return s.printToken(a, err)
}

func tokenCreate(s *session) error {
	if err := signed.CheckName("NAME", s.args[0]); err != nil {
		return s.usagef("%v", err)
	}
	if !s.IsSet("role") {
		return s.usagef("--role is missing")
	}
	role, scope, err := s.access()
	if err != nil {
		return err
	}
	wanted := apiv1.TokenCreation{
		Name: s.args[0], Role: apiv1.AccessRole(role), Site: scope.Site, Instance: scope.Instance, Pools: scope.Pools, User: scope.User, ReadOnly: s.Bool("read-only"),
		Customer: scope.Customer, Only: scope.Only, Names: scope.Names,
	}
	for flag, limit := range map[string]**uint64{"max-leases": &wanted.MaxLeases, "max-tickets": &wanted.MaxTickets} {
		if s.IsSet(flag) {
			n := s.Uint64(flag)
			*limit = &n
		}
	}
	if s.IsSet("expires") {
		until, err := s.timeOf("expires", true)
		if err != nil {
			return err
		}
		wanted.Expires = &until
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.CreateToken(ctx, wanted)
	})
	if err == nil && a.Value.Expires != nil && (wanted.Expires == nil || wanted.Expires.Sub(*a.Value.Expires) > time.Second) {
		s.note("the token expires at %s, together with the one that made it", noun.When(*a.Value.Expires))
	}
	if err == nil && scope.Customer != "" {
		s.noteUnknownCustomer(scope.Customer)
	}
	return s.printToken(a, err)
}

// noteUnknownCustomer refuses nothing: the contract may be loaded later.
func (s *session) noteUnknownCustomer(name string) {
	all, err := s.allContracts()
	if err == nil && !slices.ContainsFunc(all.Value.Contracts, func(c apiv1.Contract) bool { return c.Customer == name }) {
		s.note("no contract is for %q, so the token reaches nothing yet; `licet contract list` shows the customers", name)
	}
}

// printToken shows a token that was made: its secret once, in a file if --out is set.
func (s *session) printToken(a *client.Answer[apiv1.Token], err error) error {
	if err != nil {
		return err
	}
	file := s.String("out")
	if file != "" && a.Value.Token != "" {
		if err := s.save(file, []byte(a.Value.Token+"\n"), secretMode); err != nil {
			return failf(exitInternal, fmt.Sprintf("The token exists, but was not stored. Revoke it with `licet token revoke %d`, and create another one.", a.Value.ID), "%v", err)
		}
		shown := a.Value
		shown.Token = ""
		return s.printOwn(map[string]any{"token": shown, "file": file}, func(p *page) {
			showToken(p, shown)
			p.line("\nThe token is in %s.", clean(file))
		})
	}
	return printAnswer(s, a, func(p *page, x apiv1.Token) {
		showToken(p, x)
		if x.Token != "" {
			p.line("\ntoken (shown this once)\n%s", clean(x.Token))
		}
	})
}

func tokenList(s *session) error {
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.TokenList], error) {
		return pages(func(after uint64) (*client.Answer[apiv1.TokenList], error) {
			if s.Bool("revoked") {
				return c.RevokedTokens(s.context(), client.NumberPage{After: after}, o...)
			}
			return c.Tokens(s.context(), client.NumberPage{After: after}, o...)
		}, func(l *apiv1.TokenList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.TokenList) {
		p.table(noun.Tokens.List(list.Tokens))
	})
}

func tokenShow(s *session) error {
	id, err := s.tokenNumber()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Token], error) {
		return c.Token(s.context(), id, o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showToken)
}

func tokenSelf(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Principal], error) {
		return c.Principal(s.context(), o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Principal) {
		p.fields("actor", x.Actor, "proved by", string(x.Kind), "role", x.Role, "scope",
			noun.Scope(apiv1.Token{Site: x.Site, Instance: x.Instance, Pools: x.Pools, User: x.User, Customer: x.Customer, Only: x.Only, Names: x.Names}))
		if x.Issuer != "" {
			p.fields("issuer", x.Issuer, "subject", x.Subject)
		}
		if x.Token != nil {
			p.line("")
			showToken(p, *x.Token)
		}
	})
}

func tokenRevoke(s *session) error {
	id, err := s.tokenNumber()
	if err != nil {
		return err
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.RevokeToken(ctx, id)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Token) {
		p.line("Token %d (%s, %s) is revoked.", x.ID, clean(x.Name), clean(string(x.Role)))
		s.showMade(p, x)
	})
}

// tokenNumber reads the number of a token. The token itself does not belong there, and is not repeated.
func (s *session) tokenNumber() (uint64, error) {
	if strings.HasPrefix(s.args[0], "licet_") {
		return 0, s.usagef("TOKEN must be the number of a token, not the token itself. Other users of this machine can see it now: revoke it")
	}
	n, err := noun.Whole(s.args[0], 1, noun.MaxExact)
	if err != nil {
		return 0, s.usagef("TOKEN: %v", err)
	}
	return n, nil
}

func showToken(p *page, x apiv1.Token) { p.fields(noun.Tokens.Details(x)...) }

func tokenLimit(s *session) error {
	id, err := s.tokenNumber()
	if err != nil {
		return err
	}
	var limits apiv1.TokenLimits
	for flag, limit := range map[string]**uint64{"max-leases": &limits.MaxLeases, "max-tickets": &limits.MaxTickets} {
		if s.IsSet(flag) {
			n, err := noun.Whole(s.String(flag), 0, fsm.MaxTokenLimit)
			if err != nil {
				return s.usagef("--%s: %v", flag, err)
			}
			*limit = &n
		}
	}
	if limits == (apiv1.TokenLimits{}) {
		return s.usagef("--max-leases or --max-tickets is missing")
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.LimitToken(ctx, id, limits)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showToken)
}

// showMade lists what stays of a revoked token: the state knows its tokens, and the audit trail the rest.
func (s *session) showMade(p *page, x apiv1.Token) {
	for _, made := range x.Made {
		p.line("It made token %d (%s, %s), which still works: `licet token revoke %[1]d`", made.ID, clean(made.Name), clean(made.Role))
	}
	var all apiv1.AuditList
	actor := "token-" + noun.Number(x.ID)
	for _, kind := range []string{"create_token", "put_webhook", "create_instance", "put_pool", "put_share", "note_access"} {
		a, err := read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.AuditList], error) {
			return c.SearchAudit(s.context(), client.AuditPage{Actor: actor, Kind: kind, Outcome: "ok"})
		})
		if err != nil {
			s.note("`licet audit list --actor %s` shows what it made", actor)
			return
		}
		all.Rows = append(all.Rows, a.Value.Rows...)
	}
	if len(all.Rows) > 0 {
		p.line("\nWhat it made or took, up to 100 of each kind (`licet audit list --actor %s` shows all that it did):", actor)
		showAuditList(p, all)
	}
}
