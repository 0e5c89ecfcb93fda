package signing

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
)

// signerFlags returns the flags that select the vendor's signing key, followed by more.
func signerFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "key", Usage: "`FILE` with the vendor's private key; with --sign-with, the public key"},
		&cli.StringFlag{
			Name:  "sign-with",
			Usage: "run `COMMAND` to sign, for a key in a hardware token or a key management service",
		},
	}, more...)
}

// signerHelp explains signerFlags.
const signerHelp = "If the key has a password, licet prompts for it or reads it from " +
	command.PasswordVariable + ".\n" +
	"With --sign-with, COMMAND must read the text to sign from standard input, and print the\n" +
	"64-byte Ed25519 signature, either raw or in base64."

// loadSigner returns the vendor's private key from --key, or a signer that runs the command of --sign-with.
func loadSigner(s *command.Session) (crypto.Signer, error) {
	name := s.String("key")
	if name == "" {
		return nil, s.Usagef("--key is missing")
	}
	text, err := s.ReadPEM("--key", name)
	if err != nil {
		return nil, err
	}
	if command := s.String("sign-with"); s.IsSet("sign-with") {
		public, err := signed.ParsePublicKey(text)
		if err != nil {
			return nil, s.Usagef("--key: %s: %v; with --sign-with, --key must be the public key", name, err)
		}
		return commandSigner{s, command, public}, nil
	}
	if _, err := signed.ParsePublicKey(text); err == nil {
		return nil, s.Usagef("--key: %s is the public key; pass the private key (vendor.key), or add --sign-with", name)
	}
	if text, err = decryptKeyFile(s, name, text); err != nil {
		return nil, err
	}
	key, err := signed.ParsePrivateKey(text)
	if err != nil {
		return nil, s.Usagef("--key: %s: %v", name, err)
	}
	return key, nil
}

// commandSigner signs by running an external command, so that licet never sees the private key.
type commandSigner struct {
	session *command.Session
	command string
	public  ed25519.PublicKey
}

// Public returns the public key.
func (k commandSigner) Public() crypto.PublicKey { return k.public }

// Sign passes the message to the command, and verifies the signature that it prints.
func (k commandSigner) Sign(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	// The input is a file rather than a pipe, because openssl needs to know its length.
	input, err := os.CreateTemp("", "licet-to-sign-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = errors.Join(input.Close(), os.Remove(input.Name())) }()
	if _, err := input.Write(message); err != nil {
		return nil, err
	}
	if _, err := input.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	c := k.session.Shell(k.session.Ctx(), k.command, "")
	c.Stdin = input
	c.Stdout = &out
	c.Stderr = k.session.Err
	if err := c.Run(); err != nil {
		return nil, fmt.Errorf("--sign-with: the command failed: %w", err)
	}
	signature := out.Bytes()
	if len(signature) != ed25519.SignatureSize {
		signature, err = base64.StdEncoding.DecodeString(string(bytes.TrimSpace(signature)))
		if err != nil || len(signature) != ed25519.SignatureSize {
			return nil, fmt.Errorf("--sign-with: the command printed %d bytes, which are not an Ed25519 signature",
				out.Len())
		}
	}
	if !ed25519.Verify(k.public, message, signature) {
		return nil, fmt.Errorf("--sign-with: the signature doesn't match the key %s", signed.KeyID(k.public))
	}
	return signature, nil
}
