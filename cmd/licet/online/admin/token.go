package admin

import (
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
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

// isNameRatherThanNumber reports whether an argument is a valid name that doesn't consist only of digits.
func isNameRatherThanNumber(arg string) bool {
	return !humanize.IsDigits(arg) && signed.CheckName("", arg) == nil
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
