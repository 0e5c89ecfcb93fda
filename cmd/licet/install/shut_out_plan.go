package install

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/humanize"
)

// lately is for how long a token must have been unused to count as replaced. Desktops are off at night and over a
// long weekend.
const lately = 7 * 24 * time.Hour

// plan is what `licet cluster revoke-node` tells the operator.
type plan struct {
	DryRun  bool      `json:"dry_run"`
	Changes sentences `json:"changes,omitempty"`
	GoesOn  sentences `json:"goes_on,omitempty"`
	Stops   sentences `json:"stops,omitempty"`
	ToDo    sentences `json:"to_do,omitempty"`
}

type sentences []string

func (list *sentences) add(applies bool, format string, args ...any) {
	if applies {
		*list = append(*list, fmt.Sprintf(format, args...))
	}
}

func (x plan) show(p *command.Page) {
	first := "These changes were made:"
	if x.DryRun {
		first = "This is a dry run, and nothing was changed. Without --dry-run:"
	}
	for _, part := range []struct {
		title string
		lines sentences
	}{
		{first, x.Changes},
		{"\nThese keep working until you run --finish, both for your programs and for an attacker:", x.GoesOn},
		{"\nPrograms may stop for these reasons:", x.Stops},
		{"\nWhat you must do afterwards:", x.ToDo},
	} {
		if len(part.lines) > 0 {
			p.Line("%s", part.title)
		}
		for _, line := range part.lines {
			p.Line("- %s", command.Clean(line))
		}
	}
}

// plan is for a machine that knew some tokens and signing keys.
func (x *shutOut) plan(tokens []apiv1.Token, keys []string) (p plan) {
	c := x.config
	files := !x.Bool("keep-files")
	people := tokenList(only(tokens, func(t apiv1.Token) bool { return ofPeople(t) && !health.IsRevocationMarker(t) }))
	programs := tokenList(only(tokens, func(t apiv1.Token) bool { return t.Person == "" && ofPrograms(t) }))
	contracts := x.boundTo(keys)
	clientsTrustIt := x.replacesAuthority() && c.APIUsesOwnCertificate()

	p.Changes.add(x.isMember, "Member %s is removed.", x.node)
	p.Changes.add(true, "These members have new signing, gossip and token keys: %s.", x.memberList())
	p.Changes.add(x.replacesAuthority(),
		"The members have a new CA, in %s. They reject certificates and join commands from the old CA.", c.TLS.CA)
	p.Changes.add(files, "The members have a new operator token, in %s.", c.Auth.OperatorTokenFile)
	p.Changes.add(people != "",
		"These tokens are revoked, because their secrets can be derived from a node's data: %s.", people)
	p.Changes.add(true, "Everybody is signed out of the console.")

	p.GoesOn.add(programs != "", "These tokens of desktops, jobs and applications: %s.", programs)
	p.GoesOn.add(clientsTrustIt,
		"The old CA, for clients that still trust it. An attacker can impersonate a server to those clients.")
	p.GoesOn.add(true,
		"Everything signed with the old signing key: proofs of seats, license keys, borrow tokens and backups.")

	p.ToDo.add(true, "Check `licet audit list` for unauthorised changes since the loss.")
	p.ToDo.add(true, "Write a new recovery file with `licet cluster recovery-file FILE`, and destroy the old one.")
	p.ToDo.add(x.node != "" && len(x.members)%2 == 0,
		"Install another node, because the cluster now has only %d. "+
			"Do this first, so that new connection files include it.", len(x.members))
	p.ToDo.add(people != "", "Give the owners of the revoked tokens new ones: `licet token create`.")
	p.ToDo.add(programs != "", "Give the programs new tokens, and desktops a new connection file: "+
		"`licet token create NAME --role client --pools LIST --connection FILE`, on a node.")
	p.ToDo.add(clientsTrustIt,
		"Replace every other copy of %s. Remove the old CA from any browser or operating system that trusts it.",
		c.TLS.CA)
	p.ToDo.add(contracts != "",
		"Send the vendors the new cluster_key line from `licet cluster keys`, and ask "+
			"them to sign these contracts with it: %s.", contracts)
	p.ToDo.add(x.hasInstances, "Give each instance a new license key: `licet instance key`.")
	p.ToDo.add(true, "If anybody verifies offline with the cluster's public key, give them the new one now: "+
		"`licet cluster keys --out FILE`.")
	p.ToDo.add(files && c.Auth.MetricsTokenFile != "", "Give Prometheus the new token in %s.", c.Auth.MetricsTokenFile)
	p.ToDo.add(x.hasWebhooks, "Give the webhooks new URLs, if their URLs are secret: `licet settings webhook list`.")
	foreign := x.foreignSecrets()
	p.ToDo.add(foreign != "", "Revoke and replace these secrets in the systems that issued them: %s.", foreign)
	p.ToDo.add(c.TLS.CaKey == "",
		"The machine's own certificate is blocked only by its node name. "+
			"Don't reuse that name until you have switched to a new CA.")
	p.ToDo.add(x.node != "",
		"If `licet status` shows seats that are kept for the node, and no program is running at its site, free them: "+
			"`licet cluster mark-down %s`.", x.node)
	p.ToDo.add(true, "Then run `licet cluster revoke-node --finish`.")
	return p
}

func (x *shutOut) planToFinish(stolen []apiv1.Token) (p plan) {
	used := listOf(x.stillInUse(stolen), func(t apiv1.Token) string {
		return fmt.Sprintf("%s (id %d, last used at about %s)", t.Name, t.ID, humanize.FormatTime(*t.Used))
	})
	contracts := x.boundTo(x.keys[1:])
	p.Changes.add(len(stolen) > 0, "These tokens are revoked: %s.", tokenList(stolen))
	p.Changes.add(len(x.keys) > 1,
		"The previous signing keys are retired: %s. "+
			"The cluster rejects license keys and backups signed with them, and seats "+
			"borrowed under them can't be returned early.",
		strings.Join(x.keys[1:], ", "))
	p.Changes.add(x.replacesAuthority() && x.config.APIUsesOwnCertificate(),
		"Clients that trust only the old CA can no longer connect.")
	p.Stops.add(used != "", "These old tokens may still be in use: %s.", used)
	p.Stops.add(contracts != "",
		"These contracts are still signed for an old key, so the vendors' programs will reject their seats: %s.",
		contracts)
	p.ToDo.add(true, "Write a new recovery file with `licet cluster recovery-file FILE`, and destroy the old one.")
	p.ToDo.add(true, "If anybody verifies offline with the cluster's public keys, "+
		"give them a file without the old ones: `licet cluster keys --out FILE`.")
	return p
}

// stillInUse returns the old tokens that programs may depend on. As long as no program has used a new token, an old
// one counts however long ago it was used, because the company may be closed for the holidays.
func (x *shutOut) stillInUse(stolen []apiv1.Token) []apiv1.Token {
	replaced := slices.ContainsFunc(x.tokens, func(t apiv1.Token) bool {
		return t.ID > x.last.ID && ofPrograms(t) && t.Used != nil
	})
	return only(stolen, func(t apiv1.Token) bool {
		if t.Used == nil || t.State != apiv1.TokenStateActive {
			return false
		}
		return !replaced || t.Leases > 0 || time.Since(*t.Used) < lately
	})
}

// boundTo lists the contracts whose seats are proven through one of some keys.
func (x *shutOut) boundTo(keys []string) string {
	bound := only(x.contracts, func(c apiv1.Contract) bool { return !c.Ended && slices.Contains(keys, c.ClusterKey) })
	return listOf(bound, func(c apiv1.Contract) string { return c.ID })
}

// foreignSecrets lists the settings with secrets that licet has not made.
func (x *shutOut) foreignSecrets() string {
	c := x.config
	var list sentences
	list.add(c.HTTP.Key != "" && c.HTTP.Key != c.TLS.Key, "http.key")
	list.add(c.HTTP.ConsoleKey != "", "http.console_key")
	list.add(c.OIDC.ClientSecretFile != "", "oidc.client_secret_file")
	list.add(c.Mail.PasswordFile != "", "mail.password_file")
	list.add(c.Mail.OAuthSecretFile != "", "mail.oauth_secret_file")
	list.add(c.Backup.CopyDir+c.Backup.CopyCommand != "", "the credentials for copying backups")
	return strings.Join(list, ", ")
}

func (x *shutOut) memberList() string {
	return listOf(x.members, func(m apiv1.Member) string { return m.ID + " at " + m.Address })
}

func tokenList(tokens []apiv1.Token) string {
	return listOf(tokens, func(t apiv1.Token) string { return t.Name + " (id " + humanize.FormatUint(t.ID) + ")" })
}

func listOf[T any](list []T, name func(T) string) string {
	names := make([]string, len(list))
	for i, x := range list {
		names[i] = name(x)
	}
	return strings.Join(names, ", ")
}
