package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/contracts"
	"github.com/licet/licet/cmd/licet/online/history"
	"github.com/licet/licet/cmd/licet/role"
	"github.com/licet/licet/fsm/base"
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
			Flags: command.ViewFlags(&cli.BoolFlag{Name: "revoked", Usage: "list revoked tokens instead"}),
			About: "The time of a token's last use is accurate to the hour.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "show", Usage: "show a token, without its secret", Args: []string{"TOKEN"},
			Flags: command.ViewFlags(), Run: tokenShow,
		}.Command(),
		command.Verb{
			Name: "self", Usage: "show your identity and role in the cluster", Flags: command.ReadFlags(),
			Run: tokenSelf,
		}.Command(),
		tokenUpdateVerb().Command(),
		command.Verb{
			Name: "revoke", Usage: "revoke a token", Args: []string{"TOKEN"}, Flags: command.WriteFlags(),
			Run: tokenRevoke,
			About: "TOKEN is a name or a number from `licet token list`. Nodes reject the token immediately. You\n" +
				"can't revoke the last operator token that never expires.\n" +
				"Anything that was created with the token remains, and the command lists it.",
		}.Command(),
		command.Verb{
			Name:  "bootstrap",
			Usage: "create the first operator token",
			Run:   tokenBootstrap,
			Flags: command.WriteFlags(
				&cli.StringFlag{Name: "name", Usage: "`NAME` of the token (default bootstrap)"},
				tokenOutFlag(),
			),
			About: "You need the token from a node's configuration (auth.operator_token_file), or an operator\n" +
				"certificate.\n" +
				"The command works only once. After that, it exits with status 3 (already_bootstrapped).",
		}.Command(),
	)
}

func tokenOutFlag() cli.Flag {
	return &cli.StringFlag{Name: "out", Usage: "write the token to `FILE`, which only you can read"}
}

func tokenCreateVerb() command.Verb {
	return command.Verb{
		Name: "create", Usage: "create a token with a role", Args: []string{"NAME"}, Run: tokenCreate,
		Flags: command.WriteFlags(role.Flags(
			&cli.StringFlag{
				Name: "expires",
				Usage: "`TIME` when the token expires: 2026-12-31T18:00:00Z, " +
					"or 2026-12-31 for the end of that day (default: never)",
			},
			&cli.Uint64Flag{
				Name: "max-leases", DefaultText: "",
				Usage: "with the role client: at most `N` leases at a time; 0 means no limit (default 250,000)",
			},
			&cli.Uint64Flag{
				Name: "max-tickets", DefaultText: "",
				Usage: "with the role client: at most `N` tickets at a time; 0 means no limit (default 25,000)",
			},
			&cli.StringFlag{
				Name: "max-head-start",
				Usage: "with the role client: let urgent requests claim a priority of up to `DURATION`, as if " +
					"they had been queued that much earlier",
			},
			&cli.StringSliceFlag{
				Name: "group",
				Usage: "with the role client: treat the token's requests as members of `GROUP`; " +
					"you can repeat the flag",
			},
			&cli.BoolFlag{
				Name:  "read-only",
				Usage: "with the role instance: allow reading named users and checking logins, but no changes",
			},
			&cli.StringFlag{
				Name: "person", Usage: "give the role to the company account `NAME` instead of creating a secret",
			},
			&cli.StringFlag{
				Name: "connection",
				Usage: "write the addresses, CA certificate and token to the connection " +
					"`FILE`, which only you can read",
			},
			oneLineFlag(),
			tokenOutFlag())...),
		About: role.Help + "\nlicet shows the token only once. " +
			"To use it, set LICET_TOKEN, LICET_TOKEN_FILE or --token-file.\n" + connectionHelp,
	}
}

func tokenUpdateVerb() command.Verb {
	return command.Verb{
		Name: "update", BriefInPipes: true,
		Usage: "change the pools or limits of a client token, without changing its secret", Args: []string{"TOKEN"},
		Run: tokenUpdate,
		Flags: command.ReplaceFlags(
			&cli.StringFlag{
				Name: "pools",
				Usage: "comma-separated `LIST` that replaces the token's pools; " +
					"'*' means all pools, and 'VENDOR:*' all pools of a vendor",
			},
			&cli.StringFlag{Name: "max-leases", Usage: "at most `N` leases at a time; 0 means no limit"},
			&cli.StringFlag{Name: "max-tickets", Usage: "at most `N` tickets at a time; 0 means no limit"},
			&cli.StringFlag{
				Name:  "max-head-start",
				Usage: "let urgent requests claim a priority of up to `DURATION`; with 0, each pool decides",
			}),
		About: "The token keeps its current leases and tickets. Those that it got while it had no limit at all\n" +
			"don't count towards a new limit.\n" +
			"If you remove a pool from the token, programs can't renew their seats in that pool and lose them\n" +
			"within one TTL. Borrowed seats last until they expire; only an operator can end them sooner,\n" +
			"with `licet lease revoke`.",
	}
}

func tokenBootstrap(s *command.Session) error {
	if s.IsSet("name") {
		if err := signed.CheckName("--name", s.String("name")); err != nil {
			return s.Usagef("%v", err)
		}
	}
	a, err := command.SendChange(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.BootstrapTokens(ctx, s.String("name"))
	})
	if err != nil {
		return err
	}
	return printToken(s, a)
}

func tokenCreate(s *command.Session) error {
	request, err := readTokenCreation(s)
	if err != nil {
		return err
	}
	if s.Bool("one-line") && !s.IsSet("connection") {
		return s.Usagef("--one-line needs --connection FILE")
	}
	// Open the file first, so that a bad path fails before the token exists.
	var file *connectionFile
	if s.IsSet("connection") {
		if file, err = prepareConnectionFile(s, s.String("connection")); err != nil {
			return err
		}
		defer file.output.Discard()
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.CreateToken(ctx, request)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	noteEarlierExpiry(s, request.Expires, answer.Value.Expires)
	if request.Customer != "" {
		noteUnknownCustomer(s, request.Customer)
	}
	hasSecret := answer.Value.Token != "" // a dry run returns none
	if file != nil && hasSecret {
		return file.saveAndPrint(s, answer.Value)
	}
	return printToken(s, answer)
}

// readTokenCreation reads the token to create from the command line.
func readTokenCreation(s *command.Session) (request apiv1.TokenCreation, err error) {
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return request, s.Usagef("%v", err)
	}
	// --only limits the token to one task, which implies a role.
	if !s.IsSet("role") && roles.RoleOfTask(s.String("only")) == "" {
		return request, s.Usagef("--role is missing")
	}
	if err := resolveInstance(s); err != nil {
		return request, err
	}
	role, scope, err := role.FromFlags(s)
	if err != nil {
		return request, err
	}
	request = apiv1.TokenCreation{
		Name:     s.Args[0],
		Role:     apiv1.AccessRole(role),
		Site:     scope.Site,
		Instance: scope.Instance,
		Pools:    scope.Pools,
		User:     scope.User,
		ReadOnly: s.Bool("read-only"),
		Customer: scope.Customer,
		Only:     scope.Only,
		Names:    scope.Names,
		Vendor:   scope.Vendor,
		Groups:   command.SplitItems(s.StringSlice("group")),
		Person:   s.String("person"),
	}
	if err := checkPerson(s); err != nil {
		return request, err
	}
	err = readTokenLimits(s, &request)
	return request, err
}

// resolveInstance replaces a name in --instance by its serial number.
func resolveInstance(s *command.Session) error {
	name := s.String("instance")
	if !isNameRatherThanNumber(name) {
		return nil
	}
	serial, err := contracts.ResolveSerial(s, name)
	if err != nil {
		return err
	}
	return s.Set("instance", humanize.FormatUint(serial))
}

// isNameRatherThanNumber reports whether an argument is a valid name that doesn't consist only of digits.
func isNameRatherThanNumber(arg string) bool {
	return !humanize.IsDigits(arg) && signed.CheckName("", arg) == nil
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

// noteUnknownCustomer warns if a customer has no contract. That is not an error, because the contract may be
// loaded later.
func noteUnknownCustomer(s *command.Session, name string) {
	all, err := contracts.ReadAll(s)
	belongsToCustomer := func(c apiv1.Contract) bool { return c.Customer == name }
	if err != nil || slices.ContainsFunc(all.Value.Contracts, belongsToCustomer) {
		return
	}
	// Contracts keep a customer's original name, so also look for a customer that was renamed.
	renamed, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*customerAnswer, error) {
		return c.Customer(s.Ctx(), name, o...)
	})
	if err != nil || renamed.Value.Contract == "" {
		s.Note("customer %q has no contract, so its tokens can't access anything yet; "+
			"`licet contract list` shows the customers", name)
	}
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
	return command.PrintAnswer(s, answer, func(p *command.Page, token apiv1.Token) {
		showNewToken(p, token)
		if token.Token != "" {
			p.Paragraph("token (shown only once)\n%s", command.Sanitise(token.Token))
		}
	})
}

func tokenNotSavedError(token apiv1.Token, err error) error {
	next := fmt.Sprintf("The token was created, but could not be saved. "+
		"Revoke it with `licet token revoke %d`, and create another one.", token.ID)
	return command.Failf(command.ExitInternal, next, "%v", err)
}

func tokenList(s *command.Session) error {
	if s.IsSet("customer") {
		noteUnknownCustomer(s, s.String("customer"))
	}
	all, err := readAllTokens(s)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, all, func(p *command.Page, list apiv1.TokenList) {
		command.PrintList(p, noun.TokenColumns, list.Tokens)
	})
}

func readAllTokens(s *command.Session) (*client.Answer[apiv1.TokenList], error) {
	return command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.TokenList], error) {
		return command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.TokenList], error) {
			if s.Bool("revoked") {
				return c.RevokedTokens(s.Ctx(), client.NumberPage{After: after}, o...)
			}
			return c.Tokens(s.Ctx(), client.NumberPage{After: after}, o...)
		}, func(l *apiv1.TokenList) uint64 { return l.Next })
	})
}

func tokenShow(s *command.Session) error {
	id, err := readTokenID(s)
	if err != nil {
		return err
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Token], error) {
		return c.Token(s.Ctx(), id, o...)
	}
	return command.ReadAndPrint(s, read, showToken)
}

func tokenSelf(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Principal], error) {
		return c.Principal(s.Ctx(), o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, principal apiv1.Principal) {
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
		p.Fields("actor", principal.Actor, "proved by", string(principal.Kind), "role", principal.Role, "scope", scope)
		if principal.Issuer != "" {
			p.Fields("issuer", principal.Issuer, "subject", principal.Subject)
		}
		if principal.Token != nil {
			p.Line("")
			showToken(p, *principal.Token)
		}
	})
}

func tokenRevoke(s *command.Session) error {
	id, err := readTokenID(s)
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.RevokeToken(ctx, id)
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, token apiv1.Token) {
		p.Line("Token %d (%s, %s) is revoked.", token.ID, command.Sanitise(token.Name),
			command.Sanitise(string(token.Role)))
		showCreatedWithToken(s, p, token)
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
	n, err := humanize.ParseUint(s.Args[0], 1, humanize.MaxSafeInteger)
	if err != nil {
		return 0, s.Usagef("TOKEN: %v", err)
	}
	return n, nil
}

func findTokenByName(s *command.Session, name string) (uint64, error) {
	all, err := readAllTokens(s)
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

func showNewToken(p *command.Page, token apiv1.Token) {
	if p.Brief {
		access := humanize.JoinNonEmpty(", for ", string(token.Role), noun.TokenScope(token))
		p.Confirm("create", "token %s (number %d) with the role %s", token.Name, token.ID, access)
	} else {
		showToken(p, token)
	}
}

// readNewLimit reads a limit of `licet token update`. It returns nil if the flag is not set.
func readNewLimit(s *command.Session, flag string) (*uint64, error) {
	if !s.IsSet(flag) {
		return nil, nil
	}
	limit, err := humanize.ParseUint(s.String(flag), 0, tokens.MaxTokenLimit)
	if err != nil {
		return nil, s.Usagef("--%s: %v", flag, err)
	}
	return &limit, nil
}

// readTokenChanges reads the flags of `licet token update`. A field is nil if its flag is not set.
func readTokenChanges(s *command.Session) (limits apiv1.TokenLimits, err error) {
	if limits.MaxLeases, err = readNewLimit(s, "max-leases"); err != nil {
		return limits, err
	}
	if limits.MaxTickets, err = readNewLimit(s, "max-tickets"); err != nil {
		return limits, err
	}
	if limits.MaxHeadStart, err = readMaxPriority(s); err != nil {
		return limits, err
	}
	pools, err := s.ListFlag("pools")
	if err != nil {
		return limits, err
	}
	if s.IsSet("pools") {
		limits.Pools = &pools
	}
	if limits == (apiv1.TokenLimits{}) {
		return limits, s.Usagef("--pools, --max-leases, --max-tickets or --max-head-start is missing")
	}
	return limits, nil
}

func tokenUpdate(s *command.Session) error {
	id, err := readTokenID(s)
	if err != nil {
		return err
	}
	limits, err := readTokenChanges(s)
	if err != nil {
		return err
	}
	before, err := command.ReadBeforeUpdate(s, func(c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.Token(s.Ctx(), id)
	})
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Token], error) {
		return c.LimitToken(ctx, id, limits)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	limitsOf := func(token apiv1.Token) any {
		return apiv1.TokenLimits{
			Pools:        &token.Pools,
			MaxLeases:    &token.MaxLeases,
			MaxTickets:   &token.MaxTickets,
			MaxHeadStart: &token.MaxHeadStart,
		}
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(func(p *command.Page, token apiv1.Token) {
		p.ConfirmUpdate("token "+token.Name, noun.Changes(limitsOf(before), limitsOf(token)))
	}, showToken))
}

// showCreatedWithToken lists what was created with a revoked token. The cluster's response names the tokens, and
// the audit trail has everything else.
func showCreatedWithToken(s *command.Session, p *command.Page, token apiv1.Token) {
	for _, child := range token.Made {
		p.Line("It created token %d (%s, %s), which still works. To revoke that one too: `licet token revoke %[1]d`",
			child.ID, command.Sanitise(child.Name), command.Sanitise(child.Role))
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
		fetch := func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.AuditList], error) {
			return c.SearchAudit(s.Ctx(), client.AuditPage{Actor: actor, Kind: kind, Outcome: "ok"})
		}
		answer, err := command.Read(s, fetch)
		if client.CodeOf(err) == apiv1.CodeBadRequest {
			// An older node doesn't know this kind.
			continue
		}
		if err != nil {
			return entries, err
		}
		entries.Rows = append(entries.Rows, answer.Value.Rows...)
	}
	return entries, nil
}

// readMaxPriority returns --max-head-start in seconds, or nil if the flag is not set. The flag and the API call a
// priority in the queue a head start.
func readMaxPriority(s *command.Session) (*uint32, error) {
	if !s.IsSet("max-head-start") {
		return nil, nil
	}
	seconds, err := s.ScaledFlag("max-head-start", noun.InSeconds, 0, base.MaxTTL)
	return &seconds, err
}

// readTokenLimits reads the flags of `licet token create` that say how much a token may hold, and for how long.
func readTokenLimits(s *command.Session, request *apiv1.TokenCreation) error {
	if s.IsSet("max-leases") {
		request.MaxLeases = new(s.Uint64("max-leases"))
	}
	if s.IsSet("max-tickets") {
		request.MaxTickets = new(s.Uint64("max-tickets"))
	}
	headStart, err := readMaxPriority(s)
	if err != nil {
		return err
	}
	if headStart != nil {
		request.MaxHeadStart = *headStart
	}
	if s.IsSet("expires") {
		const endOfDay = true
		until, err := s.TimeFlag("expires", endOfDay)
		if err != nil {
			return err
		}
		request.Expires = &until
	}
	return nil
}

// noteEarlierExpiry tells the user if a new token expires sooner than they asked for. A nil time means never.
func noteEarlierExpiry(s *command.Session, requested, granted *time.Time) {
	if granted == nil {
		return
	}
	if requested == nil || requested.Sub(*granted) > time.Second {
		s.Note("the token expires at %s, because it can't outlive the token that created it",
			humanize.FormatTime(*granted))
	}
}
