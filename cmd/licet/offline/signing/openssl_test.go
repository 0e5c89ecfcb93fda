//go:build openssl

package signing

import (
	"os/exec"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// TestOpenSSLKeys: openssl opens keys that licet protects, licet those of openssl, and openssl signs for licet.
func TestOpenSSLKeys(t *testing.T) {
	t.Chdir(t.TempDir())
	openssl := func(args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "openssl", args...).CombinedOutput(); err != nil {
			t.Fatalf("openssl %q: %v, %s", args, err, out)
		}
	}
	secret := []string{command.PasswordVariable + "=correct horse"}
	commandtest.WriteFile(t, "contract.yaml", commandtest.ContractYAML)
	if got := run(t, secret, "vendor", "keygen", "--password", "--dir", "ours"); got.Code != command.ExitOK {
		t.Fatalf("keygen with a password: got %+v, want success", got)
	}
	openssl("pkey", "-in", "ours/vendor.key", "-passin", "pass:correct horse", "-pubout", "-out", "ours.pub")
	openssl("genpkey", "-algorithm", "ed25519", "-aes-256-cbc", "-pass", "pass:correct horse", "-out", "theirs.key")
	openssl("pkey", "-in", "theirs.key", "-passin", "pass:correct horse", "-pubout", "-out", "theirs.pub")
	for public, args := range map[string][]string{
		"ours.pub": {
			"--key", "ours.pub", "--sign-with",
			"openssl pkeyutl -sign -rawin -in /dev/stdin -inkey ours/vendor.key -passin env:" + command.PasswordVariable,
		},
		"theirs.pub": {"--key", "theirs.key"},
	} {
		got := run(t, secret, append([]string{"vendor", "sign", "contract.yaml", "--out", "signed"}, args...)...)
		if got.Code != command.ExitOK {
			t.Errorf("signing for %s: got %+v, want success", public, got)
		}
		run.Want(t, command.ExitOK, "genuine", "vendor", "verify", "signed", "--public-key", public)
	}
}
