package health

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// `licet cluster revoke-node` revokes all operators' tokens, but a cluster must keep one, or a backup would bring the others
// back. So it makes one whose secret nobody gets. That token's name says how far the command has come, and its
// number tells the stolen tokens from the later ones.
const (
	ShutOutBegun    = "shut-out-begun"
	ShutOutFinished = "shut-out-finished"
)

// ShutOutDone is the name between those two. node may be empty.
func ShutOutDone(node string) string {
	return strings.TrimSuffix(fmt.Sprintf("shut-out-done-%.48s", node), "-")
}

// AllTokens reads all pages of a list of tokens.
func AllTokens(
	ctx context.Context,
	page func(context.Context, client.NumberPage, ...client.ReadOption) (*client.Answer[apiv1.TokenList], error),
) ([]apiv1.Token, error) {
	all, err := command.Pages(func(after uint64) (*client.Answer[apiv1.TokenList], error) {
		return page(ctx, client.NumberPage{After: after})
	}, func(l *apiv1.TokenList) uint64 { return l.Next })
	if err != nil {
		return nil, err
	}
	return all.Value.Tokens, nil
}

// MarksShutOut reports whether `licet cluster revoke-node` has made a token.
func MarksShutOut(x apiv1.Token) bool {
	hasMarkerName := x.Name == ShutOutBegun || x.Name == ShutOutFinished || strings.HasPrefix(x.Name, ShutOutDone(""))
	return string(x.Role) == string(roles.Operator) && hasMarkerName
}

// ShutOutMarks returns the tokens that `licet cluster revoke-node` has made, oldest first.
func ShutOutMarks(ctx context.Context, c *client.Client) ([]apiv1.Token, error) {
	active, err := AllTokens(ctx, c.Tokens)
	revoked, more := AllTokens(ctx, c.RevokedTokens)
	marks := slices.DeleteFunc(slices.Concat(active, revoked), func(x apiv1.Token) bool { return !MarksShutOut(x) })
	slices.SortFunc(marks, func(a, b apiv1.Token) int { return cmp.Compare(a.ID, b.ID) })
	return marks, cmp.Or(err, more)
}

// LastMark returns the newest of the marks. Its name is empty if there is none.
func LastMark(marks []apiv1.Token) apiv1.Token {
	if len(marks) == 0 {
		return apiv1.Token{}
	}
	return marks[len(marks)-1]
}

func (d *doctor) examineShutOut(c *client.Client) {
	marks, err := ShutOutMarks(d.Ctx(), c)
	switch last := LastMark(marks); {
	case err != nil, last.Name == "", last.Name == ShutOutFinished:
	case last.Name == ShutOutBegun:
		d.warn("keys", "Run the same command again, as root on a node.",
			"`licet cluster revoke-node` was interrupted at %s, so the lost machine's secrets may still work",
			noun.When(last.Created))
	default:
		d.warn("keys",
			"Run `licet cluster revoke-node --finish --dry-run` as root on a node to see what is left to do.",
			"a node was revoked at %s, but the programs' tokens and the signing key that it knew are still valid",
			noun.When(last.Created))
	}
}
