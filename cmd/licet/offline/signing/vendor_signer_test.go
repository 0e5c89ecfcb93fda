package signing

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/pem"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/signed"
)

// A key file can have a password, which signs nothing by itself and is asked for where somebody can type it.
func TestKeyWithPassword(t *testing.T) {
	t.Chdir(t.TempDir())
	commandtest.WriteFile(t, "contract.yaml", commandtest.ContractYAML)
	secret := []string{command.PasswordVariable + "=correct horse"}
	if got := run(t, secret, "vendor", "keygen", "--password"); got.Code != command.ExitOK {
		t.Fatalf("keygen with a password: got %+v, want success", got)
	}
	saved, err := os.ReadFile("vendor.key")
	if err != nil || !strings.Contains(string(saved), encryptedBlock) {
		t.Fatalf("vendor.key has %s, %v; want an encrypted key", saved, err)
	}
	signing := []string{"vendor", "sign", "contract.yaml", "--key", "vendor.key", "--out", "signed"}
	for _, c := range []struct {
		environ []string
		code    int
		says    string
	}{
		{nil, command.ExitUsage, "there is no terminal to ask for it"},
		{[]string{command.PasswordVariable + "=correct house"}, command.ExitUsage, "the password is wrong"},
		{secret, command.ExitOK, ""},
	} {
		if got := run(t, c.environ, signing...); got.Code != c.code || !strings.Contains(got.Err, c.says) {
			t.Errorf("signing with %q: got %+v, want status %d and %q", c.environ, got, c.code, c.says)
		}
	}
	run.Want(t, command.ExitOK, "genuine", "vendor", "verify", "signed", "--public-key", "vendor.pub")

	block, _ := pem.Decode(saved)
	for n := range block.Bytes {
		if _, err := decryptKey(&pem.Block{Type: encryptedBlock, Bytes: block.Bytes[:n]}, "correct horse"); err == nil {
			t.Errorf("the first %d bytes are a key", n)
		}
	}
}

// A command signs with a key that licet does not see, and is not believed: the signature must fit.
func TestSignWithACommand(t *testing.T) {
	t.Chdir(t.TempDir())
	_, public := run.KeyPair(t)
	commandtest.WriteFile(t, "vendor.pub", public)
	commandtest.WriteFile(t, "contract.yaml", commandtest.ContractYAML)
	document := run.Want(t, command.ExitOK, "", "vendor", "sign", "contract.yaml", "--key", "pair/vendor.key").Out
	_, encoded, _ := strings.CutLast(strings.TrimSpace(document), ".")
	signature, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		t.Fatal(err)
	}
	commandtest.WriteFile(t, "plain", string(signature))
	commandtest.WriteFile(t, "base64", base64.StdEncoding.EncodeToString(signature)+"\n")
	commandtest.WriteFile(t, "foreign", strings.Repeat("x", ed25519.SignatureSize))
	with := func(line string) []string {
		return []string{"vendor", "sign", "contract.yaml", "--key", "vendor.pub", "--sign-with", line}
	}
	for _, line := range []string{"cat plain", "cat base64", `grep -q ^` + signed.TermsContractKind + ` && cat plain`} {
		if got := run.Want(t, command.ExitOK, "", with(line)...); got.Out != document {
			t.Errorf("%s: %s instead of %s", line, got.Out, document)
		}
	}
	run.Want(t, command.ExitUsage, "the signature doesn't match the key", with("cat foreign")...)
	run.Want(t, command.ExitUsage, "printed 3 bytes", with("echo no")...)
	run.Want(t, command.ExitUsage, "the command failed: exit status 9", with("exit 9")...)
	run.Want(t, command.ExitUsage, "--key must be the public key", "vendor", "sign", "contract.yaml", "--key",
		"pair/vendor.key", "--sign-with", "cat plain")
}
