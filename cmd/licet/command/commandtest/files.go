package commandtest

import (
	"crypto/ed25519"
	"encoding/binary"
	"io"
	"mime/quotedprintable"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
)

// ContractYAML is a valid contract file.
const ContractYAML = `id: themis
revision: 2
customer: ACME SARL
email: licenses@acme.example
start: 2026-01-01
expiry: 2026-12-31
grace_days: 14
users: {primary: 30}
products:
  editor: {model: floating, quantity: 10, overdraft: 2}
`

// WriteFile writes a file.
func WriteFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// FileMode returns a file's permission bits.
func FileMode(t *testing.T, name string) os.FileMode {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}

// FileEncodings convert a text to the encodings and line endings in which editors and shells save files.
var FileEncodings = map[string]func(clean string) string{
	"by Notepad":                 func(s string) string { return "\ufeff" + crlf(s) },
	"with CR LF":                 crlf,
	"with CR":                    func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
	"without the last line end":  func(s string) string { return strings.TrimRight(s, "\n") },
	"by PowerShell":              func(s string) string { return encodeUTF16(binary.LittleEndian, "\ufeff"+crlf(s)) },
	"in UTF-16BE":                func(s string) string { return encodeUTF16(binary.BigEndian, "\ufeff"+s) },
	"in UTF-16LE without a mark": func(s string) string { return encodeUTF16(binary.LittleEndian, s) },
}

// MailFormats alter a text as mail programs do, to test that keys and documents survive being mailed.
var MailFormats = map[string]func(clean string) string{
	"quoted": func(s string) string {
		return "Ann wrote:\n" + PrefixLines(WrapLines(s), "> ") + "-- \nAnn\n"
	},
	"indented":         func(s string) string { return PrefixLines(WrapLines(s), "\t") },
	"with hard spaces": func(s string) string { return PrefixLines(WrapLines(s), "\u00a0 ") },
	"in quoted-printable": func(s string) string {
		var b strings.Builder
		w := quotedprintable.NewWriter(&b)
		_, _ = io.WriteString(w, crlf(s)) // it goes to memory
		_ = w.Close()
		return b.String()
	},
	"quoted, by PowerShell": func(s string) string {
		quoted := PrefixLines(WrapLines(s), ">> ")
		return encodeUTF16(binary.LittleEndian, "\ufeff"+crlf(quoted))
	},
}

func crlf(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

// PrefixLines puts a prefix before each line.
func PrefixLines(text, prefix string) string {
	return prefix + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n"+prefix) + "\n"
}

// WrapLines breaks lines after 60 characters.
func WrapLines(text string) string {
	return regexp.MustCompile(`[^\n]{60}`).ReplaceAllString(text, "$0\n")
}

func encodeUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

// KeyPair generates a vendor's keys in the directory "pair". The program must have `licet vendor`.
func (run Run) KeyPair(t *testing.T) (key ed25519.PrivateKey, public string) {
	t.Helper()
	run.Want(t, command.ExitOK, "", "vendor", "keygen", "--dir", "pair")
	text, err := os.ReadFile("pair/vendor.key")
	if err != nil {
		t.Fatal(err)
	}
	private, err := signed.ParsePrivateKey(text)
	if err != nil {
		t.Fatal(err)
	}
	text, err = os.ReadFile("pair/vendor.pub")
	if err != nil {
		t.Fatal(err)
	}
	return private, string(text)
}
