package command

import (
	"strings"

	"github.com/urfave/cli/v2"
)

// ProofFlag returns --proof. A proof is the chain of signed documents that links the cluster's signing key to the
// vendor's key, so that an application can verify a license key or a borrow token with the vendor's key alone.
func ProofFlag() cli.Flag {
	return &cli.BoolFlag{Name: "proof", Usage: "also write the proof for programs that trust only their vendor's key"}
}

// WithProof puts the proof on the lines before a license key or a borrow token, if --proof is set.
func (s *Session) WithProof(proof, document string) string {
	if !s.Bool("proof") {
		return Sanitise(document)
	}
	lines := append(strings.Fields(proof), document)
	for i, line := range lines {
		lines[i] = Sanitise(line)
	}
	return strings.Join(lines, "\n")
}

// NoProofError is the error for --proof if there is no proof.
func NoProofError(what string) error {
	return Failf(ExitRefused,
		"Ask the vendor to issue the contract for this cluster's key, which `licet cluster keys` shows.",
		"there is no proof for %s, because the vendor did not sign the contract for this cluster", what)
}
