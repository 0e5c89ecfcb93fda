package install

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/internal/humanize"
)

// recentUsePeriod is for how long a token must have been unused to count as replaced. Desktops are off at night and
// over a long weekend.
const recentUsePeriod = 7 * 24 * time.Hour

// revocationPlan is the output of `licet cluster revoke-node`: its changes, their consequences, and the operator's next
// steps.
type revocationPlan struct {
	DryRun     bool      `json:"dry_run"`
	Changes    sentences `json:"changes,omitempty"`
	StillValid sentences `json:"goes_on,omitempty"`
	Risks      sentences `json:"stops,omitempty"`
	ToDo       sentences `json:"to_do,omitempty"`
}

type sentences []string

func (list *sentences) addf(format string, args ...any) {
	*list = append(*list, fmt.Sprintf(format, args...))
}

func (list *sentences) addIf(applies bool, format string, args ...any) {
	if applies {
		list.addf(format, args...)
	}
}

func (list *sentences) show(page *command.Page, title string) {
	if len(*list) > 0 {
		page.Line("%s", title)
	}
	for _, line := range *list {
		page.Line("- %s", command.Sanitise(line))
	}
}

func (p revocationPlan) show(page *command.Page) {
	changesTitle := "These changes were made:"
	if p.DryRun {
		changesTitle = "This is a dry run, and nothing was changed. Without --dry-run:"
	}
	p.Changes.show(page, changesTitle)
	p.StillValid.show(page, "\nThese keep working until you run --finish, both for your programs and for an attacker:")
	p.Risks.show(page, "\nPrograms may stop for these reasons:")
	p.ToDo.show(page, "\nWhat you must do afterwards:")
}

// planToBegin describes the first phase of a revocation, given the tokens and signing keys that the stolen machine
// knew.
func (r *revocation) planToBegin(tokens []apiv1.Token, keys []string) (p revocationPlan) {
	c := r.config
	replacesFiles := !r.Bool("keep-files")
	isStaffSecret := func(t apiv1.Token) bool { return isStaffToken(t) && !health.IsRevocationMarker(t) }
	isProgramSecret := func(t apiv1.Token) bool { return t.Person == "" && isProgramToken(t) }
	staffTokens := formatTokens(filter(tokens, isStaffSecret))
	programTokens := formatTokens(filter(tokens, isProgramSecret))
	contracts := r.contractsBoundTo(keys)
	clientsTrustCA := r.clientsTrustCA()

	p.Changes.addIf(r.isStillMember, "Member %s is removed.", r.revokedNode)
	p.Changes.addf("These members have new signing, gossip and token keys: %s.", r.formatMembers())
	p.Changes.addIf(r.replacesCA(),
		"The members have a new CA, in %s. They reject certificates and join commands from the old CA.", c.TLS.CA)
	p.Changes.addIf(replacesFiles, "The members have a new operator token, in %s.", c.Auth.OperatorTokenFile)
	p.Changes.addIf(staffTokens != "",
		"These tokens are revoked, because their secrets can be derived from a node's data: %s.", staffTokens)
	p.Changes.addf("Everybody is signed out of the console.")

	p.StillValid.addIf(programTokens != "", "These tokens of desktops, jobs and applications: %s.", programTokens)
	p.StillValid.addIf(clientsTrustCA,
		"The old CA, for clients that still trust it. An attacker can impersonate a server to those clients.")
	p.StillValid.addf(
		"Everything signed with the old signing key: proofs of seats, license keys, borrow tokens and backups.")

	p.ToDo.addf("Check `licet audit list` for unauthorised changes since the loss.")
	p.ToDo.addf("Write a new recovery file with `licet cluster recovery-file FILE`, and destroy the old one.")
	leavesEvenNodeCount := r.revokedNode != "" && len(r.remainingMembers)%2 == 0 // a cluster should have an odd number
	p.ToDo.addIf(leavesEvenNodeCount,
		"Install another node, because the cluster now has only %d. "+
			"Do this first, so that new connection files include it.", len(r.remainingMembers))
	p.ToDo.addIf(staffTokens != "", "Give the owners of the revoked tokens new ones: `licet token create`.")
	p.ToDo.addIf(programTokens != "", "Give the programs new tokens, and desktops a new connection file: "+
		"`licet token create NAME --role client --pools LIST --connection FILE`, on a node.")
	p.ToDo.addIf(clientsTrustCA,
		"Replace every other copy of %s. Remove the old CA from any browser or operating system that trusts it.",
		c.TLS.CA)
	p.ToDo.addIf(r.revokedNode != "" && hasBuyers(tokens),
		"If a shipped program has the address of %s built in, point that name to a remaining node, "+
			"and add it to tls.hosts there.", r.revokedNode)
	p.ToDo.addIf(clientsTrustCA && hasBuyers(tokens),
		"If a shipped program has the old CA built in, ship an update with a new connection string before you "+
			"finish, as described in docs/stolen-node.md.")
	p.ToDo.addIf(contracts != "",
		"Send the vendors the new cluster_key line from `licet cluster keys`, and ask "+
			"them to sign these contracts with it: %s.", contracts)
	p.ToDo.addIf(r.hasInstances, "Give each instance a new license key: `licet instance key`.")
	p.ToDo.addf("If anybody verifies offline with the cluster's public key, give them the new one now: " +
		"`licet cluster keys --out FILE`.")
	p.ToDo.addIf(replacesFiles && c.Auth.MetricsTokenFile != "", "Give Prometheus the new token in %s.",
		c.Auth.MetricsTokenFile)
	p.ToDo.addIf(r.hasWebhooks, "Give the webhooks new URLs, if their URLs are secret: `licet settings webhook list`.")
	external := r.externalSecrets()
	p.ToDo.addIf(external != "", "Revoke and replace these secrets in the systems that issued them: %s.", external)
	p.ToDo.addIf(c.TLS.CaKey == "",
		"The machine's own certificate is blocked only by its node name. "+
			"Don't reuse that name until you have switched to a new CA.")
	p.ToDo.addIf(r.revokedNode != "",
		"If `licet status` shows seats that are kept for the node, and no program is running at its site, free them: "+
			"`licet cluster mark-down %s`.", r.revokedNode)
	p.ToDo.addf("Then run `licet cluster revoke-node --finish`.")
	return p
}

func (r *revocation) planToFinish(stolen []apiv1.Token) (p revocationPlan) {
	used := joinNames(r.tokensStillInUse(stolen), func(t apiv1.Token) string {
		return fmt.Sprintf("%s (id %d, last used at about %s)", t.Name, t.ID, humanize.FormatTime(*t.Used))
	})
	contracts := r.contractsBoundTo(r.oldSigningKeys())
	p.Changes.addIf(len(stolen) > 0, "These tokens are revoked: %s.", formatTokens(stolen))
	p.Changes.addIf(len(r.signingKeys) > 1,
		"The previous signing keys are retired: %s. "+
			"The cluster rejects license keys and backups signed with them, and seats "+
			"borrowed under them can't be returned early.",
		strings.Join(r.oldSigningKeys(), ", "))
	p.Changes.addIf(r.clientsTrustCA(), "Clients that trust only the old CA can no longer connect.")
	p.Risks.addIf(r.clientsTrustCA() && hasBuyers(r.tokens),
		"Shipped programs and customers' connection files that have the old CA built in can no longer connect, "+
			"even with a new license key. Activated computers stop when their offline period ends.")
	p.Risks.addIf(used != "", "These old tokens may still be in use: %s.", used)
	p.Risks.addIf(contracts != "",
		"These contracts are still signed for an old key, so the vendors' programs will reject their seats: %s.",
		contracts)
	p.ToDo.addf("Write a new recovery file with `licet cluster recovery-file FILE`, and destroy the old one.")
	p.ToDo.addf("If anybody verifies offline with the cluster's public keys, " +
		"give them a file without the old ones: `licet cluster keys --out FILE`.")
	return p
}

// clientsTrustCA reports whether clients may trust the CA that the command replaces.
func (r *revocation) clientsTrustCA() bool { return r.replacesCA() && server.ServesClusterCA(r.config) }

// hasBuyers reports whether hosted customers have tokens for their programs, such as license keys.
func hasBuyers(tokens []apiv1.Token) bool {
	return slices.ContainsFunc(tokens, func(t apiv1.Token) bool { return t.Customer != "" && isProgramToken(t) })
}

// tokensStillInUse returns the old tokens that programs may depend on. As long as no program has used a new token, an
// old one counts however long ago it was used, because the company may be closed for the holidays.
func (r *revocation) tokensStillInUse(stolen []apiv1.Token) []apiv1.Token {
	// Token ids ascend, so the tokens after the revocation's last marker are the new ones.
	newTokenWasUsed := slices.ContainsFunc(r.tokens, func(t apiv1.Token) bool {
		return t.ID > r.lastMarker.ID && isProgramToken(t) && t.Used != nil
	})
	return filter(stolen, func(t apiv1.Token) bool {
		return t.Used != nil && t.State == apiv1.TokenStateActive &&
			(!newTokenWasUsed || t.Leases > 0 || time.Since(*t.Used) < recentUsePeriod)
	})
}

// contractsBoundTo lists the contracts that have not ended, and are bound to one of the given signing keys.
func (r *revocation) contractsBoundTo(keys []string) string {
	bound := filter(r.contracts, func(c apiv1.Contract) bool { return !c.Ended && slices.Contains(keys, c.ClusterKey) })
	return joinNames(bound, func(c apiv1.Contract) string { return c.ID })
}

// externalSecrets lists the configured secrets that other systems have issued, so that licet can't replace them.
func (r *revocation) externalSecrets() string {
	c := r.config
	var list sentences
	list.addIf(c.HTTP.Key != "" && c.HTTP.Key != c.TLS.Key, "http.key")
	list.addIf(c.HTTP.ConsoleKey != "", "http.console_key")
	list.addIf(c.OIDC.ClientSecretFile != "", "oidc.client_secret_file")
	list.addIf(c.Mail.PasswordFile != "", "mail.password_file")
	list.addIf(c.Mail.OAuthSecretFile != "", "mail.oauth_secret_file")
	list.addIf(c.Backup.IsCopied(), "the credentials for copying backups")
	return strings.Join(list, ", ")
}

func (r *revocation) formatMembers() string {
	return joinNames(r.remainingMembers, func(m apiv1.Member) string { return m.ID + " at " + m.Address })
}

func formatTokens(tokens []apiv1.Token) string {
	return joinNames(tokens, func(t apiv1.Token) string { return t.Name + " (id " + humanize.FormatUint(t.ID) + ")" })
}

func joinNames[T any](list []T, name func(T) string) string {
	names := make([]string, len(list))
	for i, x := range list {
		names[i] = name(x)
	}
	return strings.Join(names, ", ")
}
