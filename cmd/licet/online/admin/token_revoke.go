package admin

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/history"
	"github.com/licet/licet/internal/humanize"
)

// tokenRevoke runs `licet token revoke`.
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
