package install

import (
	"strings"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/humanize"
)

// This file is `licet cluster revoke-node --finish`, which the operator runs a few days after revoking a stolen node. A
// revocation stores its progress in markers, which are API tokens that exist only for their names (see revoke.go).

// finish is the second phase of a revocation. It invalidates the old tokens, signing keys and CA that begin has kept
// for running programs.
func (r *revocation) finish() error {
	switch last := r.lastMarker; last.Name {
	case health.RevocationBegun:
		return command.Failf(command.ExitRefused, "Run it again, without --finish.",
			"`licet cluster revoke-node` was interrupted at %s. Nothing was changed.",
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
	// The last marker replaces all earlier ones.
	markFinished := func() error { return r.markAndRevokeTokens(health.RevocationFinished, health.IsRevocationMarker) }
	return r.runSteps(p, revokeOldTokens, r.retireKeys, r.dropOldCAs, markFinished)
}

func (r *revocation) retireKeys() error {
	for _, key := range r.oldSigningKeys() {
		if _, err := r.api.RetireSigningKey(r.Ctx(), key); err != nil {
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
