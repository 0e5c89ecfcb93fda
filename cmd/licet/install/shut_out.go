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

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/pace"
)

// stepTimeout is how long one step may take, with an election in between.
const stepTimeout = 30 * time.Second

// ShutOut is `licet cluster revoke-node`.
func ShutOut() *cli.Command {
	return command.Verb{
		Name: "revoke-node", Usage: "remove a stolen node, and replace the secrets that it knew", Args: []string{"[NODE]"}, Run: runShutOut,
		Flags: []cli.Flag{
			configFlag(),
			&cli.BoolFlag{
				Name:  "dry-run",
				Usage: "show what would happen and what you must do afterwards, without changing anything",
			},
			&cli.BoolFlag{
				Name:  "no-member",
				Usage: "instead of NODE: the secrets leaked through an old disk, a recovery file or a join command",
			},
			&cli.BoolFlag{
				Name:  "keep-files",
				Usage: "don't replace the CA and the operator token, because you have replaced their files yourself",
			},
			&cli.BoolFlag{
				Name: "finish",
				Usage: "instead of NODE, a few days later: " +
					"invalidate the old secrets that were kept so that programs could keep running",
			},
			&cli.BoolFlag{
				Name: "force",
				Usage: "with NODE: revoke a new machine that has the name of a revoked one; " +
					"with --finish: continue even if programs would stop",
			},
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

func runShutOut(s *command.Session) error {
	x := &shutOut{Session: s}
	switch named, other := len(s.Args) > 0, s.Bool("no-member") || s.Bool("finish"); {
	case named == other, s.Bool("no-member") && s.Bool("finish"):
		return s.Usagef("specify exactly one of NODE, --no-member and --finish")
	case s.Bool("force") && s.Bool("no-member"):
		return s.Usagef("--force requires NODE or --finish")
	case named:
		x.node = s.Args[0]
		if !command.IsNodeID(x.node) {
			return s.Usagef("NODE: %.80q is not a valid node id: "+
				"use a-z, 0-9 and hyphens, and don't start with a hyphen", x.node)
		}
	}
	defer x.disconnect()
	if err := x.survey(); err != nil {
		return err
	}
	if s.Bool("finish") {
		return x.finish()
	}
	return x.begin()
}

func (x *shutOut) begin() error {
	// After an interruption, the secrets have to be replaced anyway.
	resumes := x.last.Name == health.RevocationBegun && !x.isMember
	if earlier := x.revokedAt(); !earlier.IsZero() && !resumes && !x.Bool("force") {
		return x.sayAlreadyRevoked(earlier)
	}
	// Until the authority is replaced, the thief can pose as a member and fetch keys. Until the tokens are, he can
	// export the signing key. So that key comes last.
	begun := func() error { return x.mark(health.RevocationBegun, ofPeople) }
	done := func() error { return x.mark(health.RevocationDone(x.node), ofPeople) }
	return x.carryOut(x.plan(x.tokens, x.keys), begun, x.removeNode, x.replaceAuthority, x.replaceTokenFiles, begun, x.rotateKeys, done)
}

// revokedAt returns when a node of this name was last revoked, or zero.
func (x *shutOut) revokedAt() time.Time {
	for _, mark := range slices.Backward(x.marks) {
		if x.node != "" && mark.Name == health.RevocationDone(x.node) {
			return mark.Created
		}
	}
	return time.Time{}
}

// sayAlreadyRevoked responds to a repeated command, which would otherwise remove the node's replacement, and
// invalidate the files and keys that have been distributed since.
func (x *shutOut) sayAlreadyRevoked(at time.Time) error {
	const again = "If a new machine with this name was stolen too, add --force."
	if x.isMember {
		return command.Failf(command.ExitRefused,
			"`licet cluster revoke-node --finish --dry-run` shows what is left to do. "+again,
			"node %s was already revoked at %s. The current member %[1]s joined later. Nothing was changed.",
			x.node, humanize.FormatTime(at))
	}
	var p plan
	if x.last.Name != health.RevocationFinished {
		p = x.plan(only(x.tokens, x.wasKnown), x.keys[1:])
	}
	message := fmt.Sprintf("Node %s was already revoked at %s, so nothing was changed. %s",
		x.node, humanize.FormatTime(at), again)
	p.Changes = sentences{message}
	return x.PrintOwn(p, func(page *command.Page) {
		page.Line("%s", message)
		p.Changes = nil
		p.show(page)
	})
}

func (x *shutOut) carryOut(p plan, steps ...func() error) error {
	p.DryRun = x.Bool("dry-run")
	if !p.DryRun {
		for _, step := range steps {
			if err := step(); err != nil {
				f, _ := command.AsFailure(err)
				return &command.Failure{
					Exit: command.ExitInternal, Code: string(apiv1.CodeRotationIncomplete), Cause: err,
					Detail: "The command was interrupted, so some of the stolen secrets still work: " + f.Detail,
					Next: "Run the same command again when `licet status --all` shows " +
						"that the other members are healthy.",
				}
			}
		}
	}
	return x.PrintOwn(p, p.show)
}

// insist repeats a change of the cluster, which the client sends only once.
func (x *shutOut) insist(change func() error) error {
	for begun := time.Now(); ; {
		err := change()
		if err == nil || time.Since(begun) > stepTimeout || !pace.Sleep(x.Ctx(), time.Second) {
			return err
		}
	}
}

func (x *shutOut) removeNode() error {
	if !x.isMember {
		return nil
	}
	return x.insist(func() error {
		a, err := x.api.Status(x.Ctx())
		if err == nil && a.Value.Leader == x.node {
			_, err = x.api.TransferLeadership(x.Ctx(), "")
		}
		if err == nil {
			_, err = x.api.RemoveMember(x.Ctx(), x.node)
		}
		if client.CodeOf(err) == apiv1.CodeMemberNotFound {
			return nil
		}
		return err
	})
}

// replaceAuthority takes each step on all members before the next, so they understand each other wherever it is
// interrupted. Another run then begins afresh, with another authority.
func (x *shutOut) replaceAuthority() error {
	if !x.replacesAuthority() {
		return nil
	}
	certificates, err := server.LoadCertificates(x.config, nil)
	if err != nil {
		return err
	}
	// Clients find an authority by its name.
	next, err := certificates.Successor("licet "+humanize.FormatTime(time.Now())+" "+rand.Text()[:6], authorityValidity())
	if err != nil {
		return err
	}
	for _, m := range x.members {
		trusted := slices.Concat(x.authorities[m.ID], []byte("\n"), next.Certificate)
		if _, err := x.put(m, oneFile(server.AuthorityFile, trusted)); err != nil {
			return err
		}
	}
	if err := x.putAll(oneFile(server.AuthorityKeyFile, next.Key)); err != nil {
		return err
	}
	return x.putAll(oneFile(server.AuthorityFile, next.Certificate))
}

func oneFile(setting string, content []byte) *clusterpb.PutSecretsRequest {
	return &clusterpb.PutSecretsRequest{Files: map[string][]byte{setting: content}}
}

// replaceTokenFiles also replaces the key from which a node can work out every API token and session.
func (x *shutOut) replaceTokenFiles() error {
	secrets := &clusterpb.PutSecretsRequest{TokenKey: newKey()}
	if !x.Bool("keep-files") {
		secrets.Files = map[string][]byte{server.OperatorTokenFile: newToken(), server.MetricsTokenFile: newToken()}
	}
	if err := x.putAll(secrets); err != nil {
		return err
	}
	return x.connect()
}

func (x *shutOut) rotateKeys() error {
	return x.insist(func() error {
		_, err := x.api.RotateGossipKey(x.Ctx())
		if err == nil || client.CodeOf(err) == apiv1.CodeGossipPlain {
			_, err = x.api.RotateSigningKey(x.Ctx())
		}
		return err
	})
}

// ofPrograms reports whether a token is one that desktops, jobs or applications work with.
func ofPrograms(t apiv1.Token) bool {
	return roles.Role(t.Role) == roles.Client || t.Instance != 0
}

// ofPeople is for all other tokens with a secret.
func ofPeople(t apiv1.Token) bool { return t.Person == "" && !ofPrograms(t) }

// mark notes how far the command has come, and revokes the stolen tokens, also those that they make meanwhile.
func (x *shutOut) mark(name string, stolen func(apiv1.Token) bool) error {
	own, err := x.api.CreateToken(x.Ctx(), apiv1.TokenCreation{Name: name, Role: apiv1.AccessRole(roles.Operator)})
	if err != nil {
		return err
	}
	return x.revoke(func(t apiv1.Token) bool { return t.ID != own.Value.ID && stolen(t) })
}

func (x *shutOut) revoke(stolen func(apiv1.Token) bool) error {
	const rounds = 10
	for range rounds {
		all, err := health.AllTokens(x.Ctx(), x.api.Tokens)
		if err != nil || !slices.ContainsFunc(all, stolen) {
			return err
		}
		for _, t := range only(all, stolen) {
			if _, err := x.api.RevokeToken(x.Ctx(), t.ID); err != nil && client.CodeOf(err) != apiv1.CodeTokenNotFound {
				return err
			}
		}
	}
	return errors.New("somebody keeps creating tokens; `licet audit list --kind create_token` shows who")
}

func (x *shutOut) putAll(secrets *clusterpb.PutSecretsRequest) error {
	for _, m := range x.members {
		if _, err := x.put(m, secrets); err != nil {
			return err
		}
	}
	return nil
}

// put speaks as this machine's node, with the files that it has by now.
func (x *shutOut) put(m apiv1.Member, secrets *clusterpb.PutSecretsRequest) (*clusterpb.PutSecretsReply, error) {
	certificates, err := server.LoadCertificates(x.config, nil)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(x.Ctx(), askTimeout)
	defer cancel()
	reply, err := cluster.PutSecrets(ctx, certificates, m.ID, m.Address, secrets)
	if err != nil {
		return nil, fmt.Errorf("member %s at %s can't accept new secrets: %w", m.ID, m.Address, err)
	}
	return reply, nil
}

// wasKnown reports whether a token is from before the last run.
func (x *shutOut) wasKnown(t apiv1.Token) bool {
	return t.ID < x.last.ID && t.Person == "" && !health.IsRevocationMarker(t)
}

// finish ends what the first run has kept for programs.
func (x *shutOut) finish() error {
	switch last := x.last; last.Name {
	case health.RevocationBegun:
		return command.Failf(command.ExitRefused, "Run it again, without --finish.",
			"`licet cluster revoke-node` was interrupted at %s. Nothing was changed.", humanize.FormatTime(last.Created))
	case "":
		return command.Failf(command.ExitRefused, "Begin with `licet cluster revoke-node NODE --dry-run`.",
			"no node was revoked, so there is nothing to finish")
	case health.RevocationFinished:
		return x.PrintOwn(plan{}, func(p *command.Page) {
			p.Line("The revocation was already finished at %s. Nothing is left to do.", humanize.FormatTime(last.Created))
		})
	}
	p := x.planToFinish(only(x.tokens, x.wasKnown))
	if len(p.Stops) > 0 && !x.Bool("force") && !x.Bool("dry-run") {
		return command.Failf(command.ExitRefused,
			"Distribute the new tokens, restart the programs that use old ones, and load the new contracts. "+
				"Then add --force, which ends any program that still has an old token.",
			"programs may stop, so nothing was changed. %s", strings.Join(p.Stops, " "))
	}
	return x.carryOut(p, func() error {
		return x.revoke(x.wasKnown)
	}, x.retireKeys, x.dropFormerAuthorities, func() error {
		return x.mark(health.RevocationFinished, health.IsRevocationMarker)
	})
}

func (x *shutOut) retireKeys() error {
	for _, key := range x.keys[1:] {
		if _, err := x.api.RetireSigningKey(x.Ctx(), key); err != nil {
			return err
		}
	}
	return nil
}

// dropFormerAuthorities also replaces the key for handles. A checkout that is repeated across that change is refused,
// so it must not come when nodes drop their connections. Until now the thief has had the programs' tokens anyway.
func (x *shutOut) dropFormerAuthorities() error {
	certificates, err := server.LoadCertificates(x.config, nil)
	if err != nil {
		return err
	}
	secrets := &clusterpb.PutSecretsRequest{HandleKey: newKey()}
	if x.replacesAuthority() {
		secrets.Files = map[string][]byte{server.AuthorityKeyFile: certificates.AuthorityKey()}
	}
	return x.putAll(secrets)
}
