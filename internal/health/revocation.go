package health

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

// `licet cluster revoke-node` revokes all operators' tokens. But a cluster must keep one such token, or restoring a
// backup would bring the revoked ones back. So the command creates a marker: an operator token whose secret nobody
// gets. The marker's name records the command's progress, and tokens with a lower id may have been stolen.
const (
	// RevocationBegun names the marker while the command is running, or after it was interrupted.
	RevocationBegun = "shut-out-begun"
	// RevocationFinished names the marker after `licet cluster revoke-node --finish`.
	RevocationFinished = "shut-out-finished"
)

// RevocationDoneName returns the name that the marker has after a node was revoked, until the operator runs the command
// with --finish. For an empty node, it returns the prefix of all such names.
func RevocationDoneName(node string) string {
	return strings.TrimSuffix(fmt.Sprintf("shut-out-done-%.48s", node), "-")
}

// IsRevocationMarker reports whether a token is a marker of `licet cluster revoke-node`.
func IsRevocationMarker(token apiv1.Token) bool {
	hasMarkerName := token.Name == RevocationBegun || token.Name == RevocationFinished ||
		strings.HasPrefix(token.Name, RevocationDoneName(""))
	return string(token.Role) == string(roles.Operator) && hasMarkerName
}

// RevocationMarkers returns all markers, oldest first.
func RevocationMarkers(ctx context.Context, c *client.Client) ([]apiv1.Token, error) {
	active, activeErr := AllTokens(ctx, c.Tokens)
	revoked, revokedErr := AllTokens(ctx, c.RevokedTokens)
	all := slices.Concat(active, revoked)
	markers := slices.DeleteFunc(all, func(token apiv1.Token) bool { return !IsRevocationMarker(token) })
	slices.SortFunc(markers, func(a, b apiv1.Token) int { return cmp.Compare(a.ID, b.ID) })
	return markers, cmp.Or(activeErr, revokedErr)
}

// LastMarker returns the newest of the markers. Its name is empty if there is none.
func LastMarker(markers []apiv1.Token) apiv1.Token {
	if len(markers) == 0 {
		return apiv1.Token{}
	}
	return markers[len(markers)-1]
}

// checkRevocation warns if the revocation of a node is incomplete.
func (r *Report) checkRevocation(ctx context.Context, c *client.Client) {
	markers, err := RevocationMarkers(ctx, c)
	last := LastMarker(markers)
	switch {
	case err != nil, last.Name == "", last.Name == RevocationFinished: // nothing to report
	case last.Name == RevocationBegun:
		r.Warn("keys", "Run the same command again, as root on a node.",
			"`licet cluster revoke-node` was interrupted at %s, so the lost machine's secrets may still work",
			humanize.FormatTime(last.Created))
	default:
		r.Warn("keys",
			"Run `licet cluster revoke-node --finish --dry-run` as root on a node to see what is left to do.",
			"a node was revoked at %s, but the programs' tokens and the signing key that it knew are still valid",
			humanize.FormatTime(last.Created))
	}
}
