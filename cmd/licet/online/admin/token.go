package admin

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/history"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Token is `licet token`.
func Token() *cli.Command {
	return command.Group("token", "manage API tokens and their roles",
		tokenCreateVerb().Command(),
		command.Verb{
			Name: "list", Usage: "list the tokens, without their secrets", Run: tokenList,
			Empty: command.Empty{Items: "tokens", Next: "Create one with `licet token create NAME --role ROLE`."},
			Flags: command.ViewFlags(command.BoolFlag("revoked", "list revoked tokens instead")),
			About: "The time of a token's last use is accurate to the hour.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "show", Usage: "show a token, without its secret", Args: []string{"TOKEN"},
			Flags: command.ViewFlags(), Run: command.WithArg(readTokenID, tokenShow),
		}.Command(),
		command.Verb{
			Name: "self", Usage: "show your identity and role in the cluster", Flags: command.ReadFlags(),
			Run: tokenSelf,
		}.Command(),
		tokenUpdateVerb().Command(),
		command.Verb{
			Name: "lift-expiry", Usage: "make all the keys that you have sold work without an expiry",
			Flags: []cli.Flag{command.DryRunFlag()}, Run: tokenLiftExpiry,
			About: "Up to licet 0.7.0, a buyer's key expired with the seller's token. This command lifts that expiry,\n" +
				"even if it has passed. Each license still ends with its contract, and a revoked key stays revoked.",
		}.Command(),
		command.Verb{
			Name: "revoke", Usage: "revoke a token", Args: []string{"TOKEN"}, Flags: command.WriteFlags(),
			Run: command.WithArg(readTokenID, tokenRevoke),
			About: "TOKEN is a name or a number from `licet token list`. It can change nothing from now on,\n" +
				"and every connected node rejects it within a second.\n" +
				"You can't revoke the last operator token that never expires.\n" +
				"Anything that was created with the token remains, and the command lists it.",
		}.Command(),
		command.Verb{
			Name:  "bootstrap",
			Usage: "create the first operator token",
			Run:   tokenBootstrap,
			Flags: command.WriteFlags(
				command.StringFlag("name", "`NAME` of the token (default bootstrap)"),
				tokenOutFlag(),
			),
			About: "You need the token from a node's configuration (auth.operator_token_file), or an operator\n" +
				"certificate.\n" +
				"The command works only once. After that, it exits with status 3 (already_bootstrapped).",
		}.Command(),
	)
}

func isNameRatherThanNumber(arg string) bool {
	return !humanize.IsDigits(arg) && signed.CheckName("", arg) == nil
}

func tokenList(s *command.Session) error {
	return queryTokens(s).Print(func(p *command.Page, list apiv1.TokenList) {
		if s.IsSet("customer") && len(list.Tokens) == 0 {
			s.Note("no token belongs to a customer %q; `licet contract list` shows the customers", s.String("customer"))
		}
		p.PrintList(noun.TokenColumns, list.Tokens)
	})
}

func queryTokens(s *command.Session) command.Request[apiv1.TokenList] {
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.TokenList], error) {
		if s.Bool("revoked") {
			return c.RevokedTokens(s.Ctx(), client.NumberPage{After: after}, o...)
		}
		return c.Tokens(s.Ctx(), client.NumberPage{After: after}, o...)
	}
	return s.QueryPages(read)
}

func tokenShow(s *command.Session, id uint64) error {
	return s.Query1((*client.Client).Token, id).Print(showToken)
}

func tokenSelf(s *command.Session) error {
	return s.Query((*client.Client).Principal).Print(func(p *command.Page, principal apiv1.Principal) {
		scope := noun.TokenScope(apiv1.Token{
			Site:     principal.Site,
			Instance: principal.Instance,
			Pools:    principal.Pools,
			User:     principal.User,
			Customer: principal.Customer,
			Only:     principal.Only,
			Vendor:   principal.Vendor,
			Names:    principal.Names,
		})
		p.Fields("actor", principal.Actor, "proved by", principal.Kind, "role", principal.Role, "scope", scope)
		if principal.Issuer != "" {
			p.Fields("issuer", principal.Issuer, "subject", principal.Subject)
		}
		if principal.Token != nil {
			p.Line("")
			showToken(p, *principal.Token)
		}
	})
}

// readTokenID resolves the argument TOKEN, which is a number or a name. It rejects a secret without printing it.
func readTokenID(s *command.Session) (uint64, error) {
	if strings.HasPrefix(s.Args[0], "licet_") {
		return 0, s.Usagef("TOKEN must be the name or number of a token, not the token itself. " +
			"Other users of this machine may have seen the token now, so revoke it")
	}
	if isNameRatherThanNumber(s.Args[0]) {
		return findTokenByName(s, s.Args[0])
	}
	return s.ParseID("TOKEN", s.Args[0])
}

func findTokenByName(s *command.Session, name string) (uint64, error) {
	all, err := queryTokens(s).Send()
	if err != nil {
		return 0, err
	}
	var id uint64
	var numbers []string
	for _, token := range all.Value.Tokens {
		if token.Name == name {
			id = token.ID
			numbers = append(numbers, humanize.FormatUint(token.ID))
		}
	}
	const next = "`licet token list` shows the tokens with their names and numbers."
	switch len(numbers) {
	case 0:
		// The argument may be a secret, so it is not repeated.
		return 0, command.Usagef(next, "%s: no token has this name", s.Name())
	case 1:
		return id, nil
	}
	return 0, command.Usagef(next,
		"%s: the tokens %s are all named %s; use one of these numbers instead", s.Name(),
		humanize.AbbreviateList(numbers), name)
}

func showToken(p *command.Page, x apiv1.Token) { p.Fields(noun.TokenColumns.Details(x)...) }

func tokenRevoke(s *command.Session, id uint64) error {
	return s.Change1((*client.Client).RevokeToken, id).Print(func(p *command.Page, token apiv1.Token) {
		p.SafeLine("Token %d (%s, %s) %s revoked.", token.ID, token.Name, string(token.Role), p.OrWouldBe("is"))
		showCreatedWithToken(s, p, token)
		s.PrintWarnings(token.Warnings)
	})
}

// showCreatedWithToken lists what was created with a revoked token. The cluster's response names the tokens, and
// the audit trail has everything else.
func showCreatedWithToken(s *command.Session, p *command.Page, token apiv1.Token) {
	// A seller may have created thousands of keys. They are the buyers', so don't suggest revoking them.
	isKey := func(x apiv1.MadeToken) bool { return x.Name == tokens.KeyName && roles.Role(x.Role) == roles.Client }
	others := slices.DeleteFunc(slices.Clone(token.Made), isKey)
	if keys := len(token.Made) - len(others); keys > 0 {
		p.Line("It created %s for buyers or desktops. Such keys keep working.", humanize.Plural(keys, "key"))
		token.Made = others
	}
	for _, child := range token.Made {
		p.SafeLine("It created token %d (%s, %s), which still works. To revoke that one too: `licet token revoke %[1]d`",
			child.ID, child.Name, child.Role)
	}
	actor := "token-" + humanize.FormatUint(token.ID)
	entries, err := searchCreationsAndAccesses(s, actor)
	if err != nil {
		// The token is revoked all the same, so only give a hint. A hosted customer's token gets none.
		if token.Customer == "" {
			s.Note("`licet audit list --actor %s` shows what was created with the token", actor)
		}
		return
	}
	if len(entries.Rows) > 0 {
		p.Line("\nCreated or accessed with this token, up to 100 of each kind "+
			"(`licet audit list --actor %s` shows everything):", actor)
		history.ShowAuditList(p, entries)
	}
}

// searchCreationsAndAccesses returns the audit entries in which an actor has created something or accessed data.
func searchCreationsAndAccesses(s *command.Session, actor string) (entries apiv1.AuditList, err error) {
	for _, kind := range []string{
		"create_token", "put_webhook", "create_instance", "put_pool", "put_pools", "put_share", "note_access",
	} {
		page := client.AuditPage{Actor: actor, Kind: kind, Outcome: "ok"}
		answer, err := s.Query1((*client.Client).SearchAudit, page).Send()
		if err != nil {
			return entries, err
		}
		entries.Rows = append(entries.Rows, answer.Value.Rows...)
	}
	return entries, nil
}

func tokenUpdateVerb() command.Verb {
	return command.Verb{
		Name:  "update",
		Usage: "change the pools, limits or expiry of a client token, but not its secret", Args: []string{"TOKEN"},
		Run: command.WithArg(readTokenID, tokenUpdate),
		Flags: command.ReplaceFlags(
			command.StringFlag("pools", "comma-separated `LIST` that replaces the token's pools; "+
				"'*' means all pools, and 'VENDOR:*' all pools of a vendor"),
			command.StringFlag("expires", "`TIME` when the token expires, or never, even if it has expired"),
			command.StringFlag("max-leases", "at most `N` leases at a time; 0 means no limit"),
			command.StringFlag("max-tickets", "at most `N` tickets at a time; 0 means no limit"),
			command.StringFlag("max-head-start",
				"let urgent requests claim a priority of up to `DURATION`; with 0, each pool decides")),
		About: "The token keeps its current leases and tickets. Those that it got while it had no limit at all\n" +
			"don't count towards a new limit.\n" +
			"If you remove a pool from the token, programs can't renew their seats in that pool and lose them\n" +
			"within one TTL. Borrowed seats last until they expire; only an operator can end them sooner,\n" +
			"with `licet lease revoke`.",
	}
}

func tokenUpdate(s *command.Session, id uint64) error {
	readLimit := func(flag string) (uint64, error) { return s.Number(flag, 0, tokens.MaxTokenLimit) }
	readPriority := func(string) (uint32, error) { return readMaxHeadStart(s) }
	maxLeases, leasesErr := s.ParseIfSet("max-leases", readLimit)
	maxTickets, ticketsErr := s.ParseIfSet("max-tickets", readLimit)
	priority, priorityErr := s.ParseIfSet("max-head-start", readPriority)
	pools, poolsErr := s.ParseIfSet("pools", s.ListFlag)
	if err := cmp.Or(leasesErr, ticketsErr, priorityErr, poolsErr); err != nil {
		return err
	}
	limits := apiv1.TokenLimits{Pools: pools, MaxLeases: maxLeases, MaxTickets: maxTickets, MaxHeadStart: priority}
	limits.NeverExpires = s.String("expires") == humanize.Never
	if !limits.NeverExpires {
		var err error
		if limits.Expires, err = s.ParseIfSet("expires", s.Expiry); err != nil {
			return err
		}
	}
	if limits == (apiv1.TokenLimits{}) {
		return s.Usagef("--pools, --expires, --max-leases, --max-tickets or --max-head-start is missing")
	}
	before, err := s.Query1((*client.Client).Token, id).BeforeUpdate()
	if err != nil {
		return err
	}
	limitsOf := func(token apiv1.Token) any {
		return apiv1.TokenLimits{
			Pools:        &token.Pools,
			MaxLeases:    &token.MaxLeases,
			MaxTickets:   &token.MaxTickets,
			MaxHeadStart: &token.MaxHeadStart,
			Expires:      token.Expires,
		}
	}
	change := s.Change2((*client.Client).LimitToken, id, limits)
	return change.Print(command.BriefOrDetailed(func(p *command.Page, token apiv1.Token) {
		p.ConfirmUpdate("token "+token.Name, noun.Changes(limitsOf(before), limitsOf(token)))
	}, showToken))
}

// tokenLiftExpiry changes one key at a time. If it is interrupted, another run finds the keys that are left.
func tokenLiftExpiry(s *command.Session) error {
	all, err := queryTokens(s).Send()
	if err != nil {
		return err
	}

	lifted := apiv1.TokenList{Tokens: []apiv1.Token{}}
	change := apiv1.TokenLimits{NeverExpires: true}
	isCustomers := map[string]bool{} // by actor; a customer's administrator chooses an expiry on purpose
	for _, x := range all.Value.Tokens {
		isCustomers[roles.TokenActorPrefix+humanize.FormatUint(x.ID)] = x.Customer != ""
		if x.Expires == nil || !tokens.IsKey(x.Name, roles.Role(x.Role), x.Customer) || isCustomers[x.Maker] {
			continue
		}
		answer, err := s.Change2((*client.Client).LimitToken, x.ID, change).Send()
		if err != nil {
			return err
		}
		lifted.Tokens = append(lifted.Tokens, answer.Value)
	}
	return s.PrintValue(lifted, func(p *command.Page) {
		p.DryRun = s.Bool("dry-run")
		p.Confirm("lift", "the expiry of %s", humanize.Plural(len(lifted.Tokens), "key"))
	})
}
