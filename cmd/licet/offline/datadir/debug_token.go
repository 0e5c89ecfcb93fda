package datadir

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// tokenSummary describes an API token in `licet cluster debug data`. It omits the token's hash.
type tokenSummary struct {
	ID      uint64     `json:"id"`
	Name    string     `json:"name"`
	Role    roles.Role `json:"role"`
	Scope   string     `json:"scope,omitempty"`
	Created time.Time  `json:"created"`
	// Expires is nil if the token never expires.
	Expires *time.Time `json:"expires,omitempty"`
}

// maxShownTokens limits the number of tokens in the output.
const maxShownTokens = 100

func summariseTokens(v *fsm.View) []tokenSummary {
	var list []tokenSummary
	for _, token := range v.Tokens(0, maxShownTokens) {
		summary := tokenSummary{
			ID:   token.ID,
			Name: token.Name,
			Role: token.Role,
			Scope: noun.TokenScope(apiv1.Token{
				Vendor:   token.Scope.Vendor,
				Site:     token.Scope.Site,
				Instance: token.Scope.Instance,
				Pools:    token.Scope.Pools,
				User:     token.Scope.User,
			}),
			Created: time.UnixMilli(token.CreatedMs).UTC(),
		}
		if token.ExpiryMs != 0 {
			at := time.UnixMilli(token.ExpiryMs).UTC()
			summary.Expires = &at
		}
		list = append(list, summary)
	}
	return list
}

func showTokens(p *command.Page, list []tokenSummary) {
	if len(list) == 0 {
		return
	}
	var rows [][]string
	for _, token := range list {
		rows = append(rows, []string{
			humanize.FormatUint(token.ID),
			token.Name,
			string(token.Role),
			token.Scope,
			humanize.FormatTime(token.Created),
			humanize.FormatTimeOr(token.Expires, "never"),
		})
	}
	p.Line("")
	p.Table([]string{"TOKEN", "NAME", "ROLE", "SCOPE", "CREATED", "EXPIRES"}, rows)
}
