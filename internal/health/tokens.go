package health

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/humanize"
)

// tokenWarningPeriod is how long before a token expires the doctor starts to warn, at the earliest.
const tokenWarningPeriod = 30 * 24 * time.Hour

// checkTokens warns of API tokens that expire soon, and are past half of their lifetime.
func (r *Report) checkTokens(ctx context.Context, c *client.Client) {
	all, _ := AllTokens(ctx, c.Tokens) // without the right to read tokens, there is nothing to report
	for _, token := range all {
		if token.Expires == nil || token.State != apiv1.TokenStateActive {
			continue
		}
		lifetime := &tokens.Token{CreatedMs: token.Created.UnixMilli(), ExpiryMs: token.Expires.UnixMilli()}
		warnFromMs, warns := lifetime.ExpiryWarningsFromMs()
		if warns && time.Now().UnixMilli() >= warnFromMs && time.Until(*token.Expires) < tokenWarningPeriod {
			r.Warn("tokens", "Create a new token with `licet token create`, distribute it, and revoke this one.",
				"token %d (%s) expires at %s", token.ID, token.Name, humanize.FormatTime(*token.Expires))
		}
	}
}
