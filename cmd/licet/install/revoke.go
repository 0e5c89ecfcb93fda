package install

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/pace"
)

// Revoking a stolen node has two phases, which the operator runs a few days apart: begin and finish.
//
// The progress is stored in the cluster as markers. A marker is an API token that exists only for its name:
//   - RevocationBegun: the first phase has started. If this is the last marker, that phase was interrupted.
//   - RevocationDoneName(node): the first phase is complete.
//   - RevocationFinished: the second phase is complete.

// stepTimeout is how long one step may take. It allows for a leader election.
const stepTimeout = 30 * time.Second

// revocation is one run of `licet cluster revoke-node`. inspectCluster fills in the fields before anything is changed.
type revocation struct {
	*command.Session
	config config.Config
	api    *client.Client
	// revokedNode is the id of the node to revoke. It is empty with --no-member and --finish.
	revokedNode string
	// isStillMember is true if that node has not been removed from the cluster yet.
	isStillMember    bool
	remainingMembers []apiv1.Member
	trustedCAsByNode map[string][]byte

	// markers are those of earlier runs, and lastMarker is the newest.
	markers    []apiv1.Token
	lastMarker apiv1.Token
	tokens     []apiv1.Token
	contracts  []apiv1.Contract
	// signingKeys are the signing keys that are not retired, the current one first.
	signingKeys               []string
	hasInstances, hasWebhooks bool
}

// oldSigningKeys returns the signing keys that were replaced, but are not retired yet.
func (r *revocation) oldSigningKeys() []string { return r.signingKeys[1:] }

func (r *revocation) replacesCA() bool {
	return r.config.TLS.CaKey != "" && !r.Bool("keep-files")
}

// connect creates a client for the local node, with the token and the CA that are in its files now.
func (r *revocation) connect() error {
	r.disconnect()
	local, err := server.LocalConnection(r.config)
	if err == nil {
		r.api, err = newLocalClient(r.Session, local, stepTimeout)
	}
	return err
}

func (r *revocation) disconnect() {
	if r.api != nil {
		r.api.Close()
	}
}

// inspectCluster reads the cluster's state, and checks that the revocation can succeed.
func (r *revocation) inspectCluster() (err error) {
	if r.config, err = server.LoadConfig(r.Session, r.String("config")); err != nil {
		return err
	}
	if r.revokedNode == r.config.Node.ID {
		return command.Failf(command.ExitRefused, "Run the command on another node.",
			"this machine is node %s itself. Nothing was changed.", r.revokedNode)
	}
	return runInOrder(r.connect, r.findMembers, r.probeMembers, r.loadAffectedObjects)
}

// findMembers lists the remaining members. It rejects an unknown node name, because after a typo the stolen node
// would get the new secrets.
func (r *revocation) findMembers() error {
	answer, err := r.api.Members(r.Ctx())
	if err != nil {
		return err
	}
	r.remainingMembers = filter(answer.Value.Members, func(m apiv1.Member) bool { return m.ID != r.revokedNode })
	r.isStillMember = len(r.remainingMembers) < len(answer.Value.Members)
	// The local data directory remembers the former members, so a node that was already removed is known too.
	identity, err := cluster.DirectoryOf(r.config.Node.DataDir)
	if err != nil {
		return err
	}
	if r.revokedNode == "" || r.isStillMember || slices.Contains(identity.FormerMembers, r.revokedNode) {
		return nil
	}
	return command.Failf(command.ExitRefused,
		"Correct the name. If the machine is not one of these members, use --no-member instead of a name.",
		"node %s knows of no current or former member %s; the members are %s. Nothing was changed.", r.config.Node.ID,
		r.revokedNode, r.formatMembers())
}

// probeMembers verifies that each member can accept new secrets. A member that is down could not get them later,
// because it would be indistinguishable from the stolen machine.
func (r *revocation) probeMembers() error {
	r.trustedCAsByNode = map[string][]byte{}
	for _, m := range r.remainingMembers {
		// An empty request changes nothing, and only asks whether the member could replace its files.
		reply, err := r.sendSecrets(m, new(clusterpb.PutSecretsRequest))
		switch {
		case err != nil:
			return command.Failf(command.ExitRefused,
				"Start that member with this version of licet. "+
					"If you can't, run `licet cluster remove "+m.ID+"`, and let it join again afterwards.",
				"%v. Nothing was changed.", strings.TrimSuffix(err.Error(), "."))
		case r.Bool("keep-files"):
			// No files will be replaced, so the member only has to respond.
		case reply.Obstacle != "":
			return command.Failf(command.ExitRefused,
				"Fix this, or replace the files yourself and add --keep-files, as described in docs/stolen-node.md.",
				"member %s can't accept new secrets: %s. Nothing was changed.", m.ID, reply.Obstacle)
		case reply.HasAuthority != r.replacesCA():
			// The member has the CA key and this node lacks it, or the other way round.
			return command.Failf(command.ExitRefused,
				"Run `licet cluster convert` on the nodes that don't have the CA key.",
				"only one of %s and %s has the CA key. Nothing was changed.", r.config.Node.ID, m.ID)
		default:
			r.trustedCAsByNode[m.ID] = reply.Authorities
		}
	}
	return nil
}

func (r *revocation) loadAffectedObjects() (err error) {
	ctx := r.Ctx()
	if r.tokens, err = health.AllTokens(ctx, r.api.Tokens); err != nil {
		return err
	}
	if r.markers, err = health.RevocationMarkers(ctx, r.api); err != nil {
		return err
	}
	r.lastMarker = health.LastMarker(r.markers)
	contracts, err := command.FetchAllPages(func(after string) (*client.Answer[apiv1.ContractList], error) {
		return r.api.Contracts(ctx, client.ContractPage{After: after})
	}, func(l *apiv1.ContractList) string { return l.Next })
	if err != nil {
		return err
	}
	keys, err := r.api.SigningKeys(ctx)
	if err != nil {
		return err
	}
	for _, key := range keys.Value.Keys {
		if key.State != apiv1.SigningKeyStateRetired {
			r.signingKeys = append(r.signingKeys, key.ID)
		}
	}
	instances, err := r.api.Instances(ctx, client.InstancePage{Limit: 1})
	if err != nil {
		return err
	}
	webhooks, err := r.api.Webhooks(ctx)
	if err != nil {
		return err
	}
	r.contracts = contracts.Value.Contracts
	r.hasInstances = len(instances.Value.Instances) > 0
	r.hasWebhooks = len(webhooks.Value.Webhooks) > 0
	return nil
}

func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keep(x) })
}

// RevokeNode is `licet cluster revoke-node`.
func RevokeNode() *cli.Command {
	return command.Verb{
		Name:  "revoke-node",
		Usage: "remove a stolen node, and replace the secrets that it knew",
		Args:  []string{"[NODE]"},
		Run:   runRevokeNode,
		Flags: []cli.Flag{
			configFlag(),
			command.BoolFlag("dry-run",
				"show what would happen and what you must do afterwards, without changing anything"),
			command.BoolFlag("no-member",
				"instead of NODE: the secrets leaked through an old disk, a recovery file or a join command"),
			command.BoolFlag("keep-files",
				"don't replace the CA and the operator token, because you have replaced their files yourself"),
			command.BoolFlag("finish", "instead of NODE, a few days later: "+
				"invalidate the old secrets that were kept so that programs could keep running"),
			command.BoolFlag("force", "with NODE: revoke a new machine that has the name of a revoked one; "+
				"with --finish: continue even if programs would stop"),
		},
		About: "Run it as root on another node, while all other members are running. No node stops, and programs\n" +
			"keep their seats.\n" +
			"The command replaces the CA, the operator token and the cluster's keys, and revokes people's\n" +
			"tokens. The programs' tokens, the old CA and everything signed with the old key keep working\n" +
			"until you have distributed replacements and run --finish.\n" +
			"If the command is interrupted, run it again. Once it has succeeded, running it again for the same\n" +
			"NODE changes nothing.\n" +
			"Exit code 3: the request was rejected, and nothing was changed.",
	}.Command()
}

func runRevokeNode(s *command.Session) error {
	r := &revocation{Session: s}
	hasNode := len(s.Args) > 0
	modes := filter([]bool{hasNode, s.Bool("no-member"), s.Bool("finish")}, func(given bool) bool { return given })
	switch {
	case len(modes) != 1:
		return s.Usagef("specify exactly one of NODE, --no-member and --finish")
	case s.Bool("force") && s.Bool("no-member"):
		return s.Usagef("--force requires NODE or --finish")
	case hasNode:
		r.revokedNode = s.Args[0]
		if !command.IsNodeID(r.revokedNode) {
			return s.Usagef("NODE: %.80q is not a valid node id: "+
				"use a-z, 0-9 and hyphens, and don't start with a hyphen", r.revokedNode)
		}
	}
	defer r.disconnect()
	if err := r.inspectCluster(); err != nil {
		return err
	}
	if s.Bool("finish") {
		return r.finish()
	}
	return r.begin()
}

// begin is the first phase of a revocation. It removes the node, and replaces every secret that can be replaced without
// stopping programs.
func (r *revocation) begin() error {
	// A node's name is normally revoked only once. But if a later run has removed the node and was then interrupted,
	// that run must be completed.
	interruptedAfterRemoval := r.lastMarker.Name == health.RevocationBegun && !r.isStillMember
	mayRevokeAgain := r.revokedNode == "" || interruptedAfterRemoval || r.Bool("force")
	for _, marker := range slices.Backward(r.markers) {
		if marker.Name == health.RevocationDoneName(r.revokedNode) && !mayRevokeAgain {
			return r.reportAlreadyRevoked(marker.Created)
		}
	}
	// The order matters. Until the CA is replaced, an attacker can pose as a member and fetch keys. Until the tokens
	// are replaced, they can export the signing key. So the signing key is rotated last.
	markBegun := func() error { return r.markAndRevokeTokens(health.RevocationBegun, isStaffToken) }
	markDone := func() error { return r.markAndRevokeTokens(health.RevocationDoneName(r.revokedNode), isStaffToken) }
	return r.runSteps(
		r.planToBegin(r.tokens, r.signingKeys),
		markBegun,
		r.removeNode,
		r.switchToNewCA,
		r.replaceTokenSecrets,
		markBegun, // again, to revoke any tokens that an attacker has created meanwhile
		r.rotateKeys,
		markDone,
	)
}

// reportAlreadyRevoked responds to a repeated command, which would otherwise remove the node's replacement, and
// invalidate the files and keys that have been distributed since.
func (r *revocation) reportAlreadyRevoked(at time.Time) error {
	const forceHint = "If a new machine with this name was stolen too, add --force."
	if r.isStillMember {
		return command.Failf(command.ExitRefused,
			"`licet cluster revoke-node --finish --dry-run` shows what is left to do. "+forceHint,
			"node %s was already revoked at %s. The current member %[1]s joined later. Nothing was changed.",
			r.revokedNode, humanize.FormatTime(at))
	}
	var p revocationPlan // what the operator still has to do
	if r.lastMarker.Name != health.RevocationFinished {
		p = r.planToBegin(filter(r.tokens, r.isCompromised), r.oldSigningKeys())
	}
	message := fmt.Sprintf("Node %s was already revoked at %s, so nothing was changed. %s",
		r.revokedNode, humanize.FormatTime(at), forceHint)
	forJSON := p
	forJSON.Changes = sentences{message}
	p.Changes = nil // the planned changes were made by the earlier run
	return r.PrintValue(forJSON, func(page *command.Page) {
		page.Line("%s", message)
		p.show(page)
	})
}

// runSteps runs the steps in order, unless this is a dry run, and then prints the plan.
func (r *revocation) runSteps(p revocationPlan, steps ...func() error) error {
	p.DryRun = r.Bool("dry-run")
	if p.DryRun {
		return r.PrintValue(p, p.show)
	}
	if err := runInOrder(steps...); err != nil {
		failure, _ := command.AsFailure(err)
		return &command.Failure{
			Exit: command.ExitInternal, Code: string(apiv1.CodeRotationIncomplete), Cause: err,
			Detail: "The command was interrupted, so some of the stolen secrets still work: " + failure.Detail,
			Next:   "Run the same command again when `licet status --all` shows that the other members are healthy.",
		}
	}
	return r.PrintValue(p, p.show)
}

// runInOrder stops at the first error.
func runInOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// retryChange retries a cluster operation for up to stepTimeout. The client doesn't retry such operations itself.
func (r *revocation) retryChange(change func() error) error {
	start := time.Now()
	for {
		err := change()
		if err == nil || time.Since(start) > stepTimeout || !pace.Sleep(r.Ctx(), time.Second) {
			return err
		}
	}
}

// removeNode removes the node from the cluster. If it is the leader, another node takes over first.
func (r *revocation) removeNode() error {
	if !r.isStillMember {
		return nil
	}
	return r.retryChange(func() error {
		status, err := r.api.Status(r.Ctx())
		if err == nil && status.Value.Leader == r.revokedNode {
			_, err = r.api.TransferLeadership(r.Ctx(), "") // to any voter
		}
		if err == nil {
			_, err = r.api.RemoveMember(r.Ctx(), r.revokedNode)
		}
		// A stolen node must go even if the remaining voters are slow.
		if client.CodeOf(err) == apiv1.CodeMemberRefused {
			_, forced := r.api.RemoveMemberByForce(r.Ctx(), r.revokedNode)
			if forced == nil {
				r.Note("the remaining quorum needs an unhealthy node, so run `licet doctor` afterwards")
				return nil
			}
		}
		if client.CodeOf(err) == apiv1.CodeMemberNotFound {
			return nil // an earlier attempt has succeeded
		}
		return err
	})
}

// isProgramToken reports whether a token is one that desktops, jobs or applications work with.
func isProgramToken(t apiv1.Token) bool {
	return roles.Role(t.Role) == roles.Client || t.Instance != 0
}

// isStaffToken reports whether a token has a secret, and is used by people rather than by programs. A token
// with a Person has no secret, because that person signs in with OpenID Connect.
func isStaffToken(t apiv1.Token) bool { return t.Person == "" && !isProgramToken(t) }

// markAndRevokeTokens creates a marker with the given name, and then revokes all other tokens that match.
func (r *revocation) markAndRevokeTokens(name string, matches func(apiv1.Token) bool) error {
	marker, err := r.api.CreateToken(r.Ctx(), apiv1.TokenCreation{Name: name, Role: apiv1.AccessRole(roles.Operator)})
	if err != nil {
		return err
	}
	return r.revokeTokens(func(t apiv1.Token) bool { return t.ID != marker.Value.ID && matches(t) })
}

// revokeTokens revokes the matching tokens. It repeats until none is left, because an attacker may create new ones
// meanwhile.
func (r *revocation) revokeTokens(matches func(apiv1.Token) bool) error {
	const rounds = 10
	for range rounds {
		tokens, err := health.AllTokens(r.Ctx(), r.api.Tokens)
		if err != nil || !slices.ContainsFunc(tokens, matches) {
			return err
		}
		for _, t := range filter(tokens, matches) {
			_, err := r.api.RevokeToken(r.Ctx(), t.ID)
			if err != nil && client.CodeOf(err) != apiv1.CodeTokenNotFound {
				return err
			}
		}
	}
	return errors.New("somebody keeps creating tokens; `licet audit list --kind create_token` shows who")
}

// isCompromised reports whether a token has a secret that is older than the last revocation. Token ids grow
// over time.
func (r *revocation) isCompromised(t apiv1.Token) bool {
	return t.ID < r.lastMarker.ID && t.Person == "" && !health.IsRevocationMarker(t)
}

// finish is the second phase of a revocation. It invalidates the old tokens, signing keys and CA that begin has kept
// for running programs.
func (r *revocation) finish() error {
	switch last := r.lastMarker; last.Name {
	case health.RevocationBegun:
		return command.Failf(command.ExitRefused, "Run it again, without --finish.",
			"an earlier `licet cluster revoke-node` was interrupted at %s. Nothing was changed.",
			humanize.FormatTime(last.Created))
	case "": // there is no marker
		return command.Failf(command.ExitRefused, "Begin with `licet cluster revoke-node NODE --dry-run`.",
			"no node was revoked, so there is nothing to finish")
	case health.RevocationFinished:
		return r.PrintValue(revocationPlan{}, func(p *command.Page) {
			p.Line("The revocation was already finished at %s. Nothing is left to do.",
				humanize.FormatTime(last.Created))
		})
	}
	p := r.planToFinish(filter(r.tokens, r.isCompromised))
	if len(p.Risks) > 0 && !r.Bool("force") && !r.Bool("dry-run") {
		return command.Failf(command.ExitRefused,
			"Distribute the new tokens, restart the programs that use old ones, and load the new contracts. "+
				"Then add --force, which ends any program that still has an old token.",
			"programs may stop, so nothing was changed. %s", strings.Join(p.Risks, " "))
	}
	revokeOldTokens := func() error { return r.revokeTokens(r.isCompromised) }
	// The earlier markers are revoked, but begin still finds them in the list of revoked tokens.
	markFinished := func() error { return r.markAndRevokeTokens(health.RevocationFinished, health.IsRevocationMarker) }
	return r.runSteps(p, revokeOldTokens, r.retireKeys, r.dropOldCAs, markFinished)
}

func (r *revocation) retireKeys() error {
	for _, key := range r.oldSigningKeys() {
		// The plan has already checked for contracts that are bound to these keys.
		if _, err := r.api.RetireSigningKeyByForce(r.Ctx(), key); err != nil {
			return err
		}
	}
	return nil
}

// dropOldCAs stops serving clients of the old CA, and replaces the key for lease handles.
//
// That key is not replaced in the first phase, because nodes drop their connections then, so clients retry their
// checkouts. A retry fails if the key has changed since the first attempt. The delay adds no risk, because the
// programs' stolen tokens have worked until now anyway.
func (r *revocation) dropOldCAs() error {
	certificates, err := server.LoadCertificates(r.config, nil)
	if err != nil {
		return err
	}
	secrets := &clusterpb.PutSecretsRequest{HandleKey: newKey()}
	if r.replacesCA() {
		// The key file also holds the former CAs. Overwrite it with only the current CA's key.
		secrets.Files = map[string][]byte{server.CAKeySetting: certificates.AuthorityKey()}
	}
	return r.broadcastSecrets(secrets)
}

// switchToNewCA switches to a new CA in three steps: trust both CAs, use the new key, and trust only the new CA.
// Each step completes on all members before the next, so they can still connect after an interruption. Another run
// starts over with another CA.
func (r *revocation) switchToNewCA() error {
	if !r.replacesCA() {
		return nil
	}
	certificates, err := server.LoadCertificates(r.config, nil)
	if err != nil {
		return err
	}
	// Clients look up a CA by its name, so the name must be unique.
	name := "licet " + humanize.FormatTime(time.Now()) + " " + rand.Text()[:6]
	newCA, err := certificates.NewSuccessorCA(name, caValidity())
	if err != nil {
		return err
	}
	for _, m := range r.remainingMembers {
		trusted := slices.Concat(r.trustedCAsByNode[m.ID], []byte("\n"), newCA.Certificate)
		if _, err := r.sendSecrets(m, fileRequest(server.CASetting, trusted)); err != nil {
			return err
		}
	}
	if err := r.broadcastSecrets(fileRequest(server.CAKeySetting, newCA.Key)); err != nil {
		return err
	}
	return r.broadcastSecrets(fileRequest(server.CASetting, newCA.Certificate))
}

func fileRequest(setting string, content []byte) *clusterpb.PutSecretsRequest {
	return &clusterpb.PutSecretsRequest{Files: map[string][]byte{setting: content}}
}

// replaceTokenSecrets replaces the operator and metrics tokens, and the key from which a node can derive every API
// token and session.
func (r *revocation) replaceTokenSecrets() error {
	secrets := &clusterpb.PutSecretsRequest{TokenKey: newKey()}
	if !r.Bool("keep-files") {
		secrets.Files = map[string][]byte{
			server.OperatorTokenSetting: newToken(), server.MetricsTokenSetting: newToken(),
		}
	}
	if err := r.broadcastSecrets(secrets); err != nil {
		return err
	}
	return r.connect() // with the new operator token
}

// rotateKeys replaces the gossip key, unless gossip is unencrypted, and then the signing key.
func (r *revocation) rotateKeys() error {
	return r.retryChange(func() error {
		_, err := r.api.RotateGossipKey(r.Ctx())
		if err != nil && client.CodeOf(err) != apiv1.CodeGossipPlain {
			return err
		}
		_, err = r.api.RotateSigningKey(r.Ctx())
		return err
	})
}

func (r *revocation) broadcastSecrets(secrets *clusterpb.PutSecretsRequest) error {
	for _, m := range r.remainingMembers {
		if _, err := r.sendSecrets(m, secrets); err != nil {
			return err
		}
	}
	return nil
}

// sendSecrets sends secrets to one member, authenticated as this machine's node. It loads the certificates each time,
// because an earlier step may have replaced them.
func (r *revocation) sendSecrets(
	m apiv1.Member, secrets *clusterpb.PutSecretsRequest,
) (*clusterpb.PutSecretsReply, error) {
	certificates, err := server.LoadCertificates(r.config, nil)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Ctx(), nodeRequestTimeout)
	defer cancel()
	reply, err := cluster.PutSecrets(ctx, certificates, m.ID, m.Address, secrets)
	if err != nil {
		return nil, fmt.Errorf("member %s at %s can't accept new secrets: %w", m.ID, m.Address, err)
	}
	return reply, nil
}
