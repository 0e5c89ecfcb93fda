package text_test

import (
	"bytes"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/licet/licet/internal/input/text"
)

// savings are how programs save a text: Notepad, PowerShell, Excel and editors on Windows and old Macs.
var savings = map[string]func(t *testing.T, clean string) []byte{
	"as it is":    func(_ *testing.T, clean string) []byte { return []byte(clean) },
	"with a mark": func(_ *testing.T, clean string) []byte { return []byte("\ufeff" + clean) },
	"CR LF":       func(_ *testing.T, clean string) []byte { return []byte(strings.ReplaceAll(clean, "\n", "\r\n")) },
	"CR":          func(_ *testing.T, clean string) []byte { return []byte(strings.ReplaceAll(clean, "\n", "\r")) },
	"joined, with marks": func(_ *testing.T, clean string) []byte {
		return []byte("\ufeff" + strings.ReplaceAll(clean, "\n", "\n\ufeff"))
	},
	"UTF-16LE with a mark": saved(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)),
	"UTF-16BE with a mark": saved(unicode.UTF16(unicode.BigEndian, unicode.UseBOM)),
}

func saved(e encoding.Encoding) func(t *testing.T, clean string) []byte {
	return func(t *testing.T, clean string) []byte {
		t.Helper()
		b, err := e.NewEncoder().Bytes([]byte(strings.ReplaceAll(clean, "\n", "\r\n")))
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
}

func TestTextsAreReadHoweverTheyAreSaved(t *testing.T) {
	t.Parallel()
	for _, clean := range []string{
		"", "a", "name,area\nchloé,primary\n", "id: acme\n\n# Łódź 東京 😀", strings.Repeat("a long line\n", 2000),
	} {
		for how, save := range savings {
			b := save(t, clean)
			if got := text.Decode(b); string(got) != clean || text.Check(got) != nil {
				t.Errorf("%.20q saved %s: Decode returns %.60q", clean, how, got)
			}
			got, err := io.ReadAll(text.NewReader(iotest.OneByteReader(bytes.NewReader(b))))
			if err != nil || string(got) != clean {
				t.Errorf("%.20q saved %s: a reader returns %.60q, %v", clean, how, got, err)
			}
		}
	}
}

func TestOtherEncodingsAreRejectedWithTheirCause(t *testing.T) {
	t.Parallel()
	for how, save := range map[string]func(*testing.T, string) []byte{
		"UTF-16LE": saved(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)),
		"UTF-16BE": saved(unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)),
		"UTF-32LE": saved(utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)),
		"UTF-32BE": saved(utf32.UTF32(utf32.BigEndian, utf32.UseBOM)),
		"UTF-8, to which PowerShell has appended": func(t *testing.T, clean string) []byte {
			t.Helper()
			return append([]byte(clean), saved(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM))(t, clean)...)
		},
	} {
		for _, clean := range []string{"a", "東京\n", "name,area\nchloé,primary\n"} {
			name := filepath.Join(t.TempDir(), "file")
			if err := os.WriteFile(name, save(t, clean), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, read := range []func(string) ([]byte, error){text.ReadText, text.ReadPEM} {
				if got, err := read(name); !errors.Is(err, text.ErrNUL) || !strings.Contains(err.Error(), name) {
					t.Errorf("%q in %s: %q, %v", clean, how, got, err)
				}
			}
		}
	}
}

func TestWordsAndPasswords(t *testing.T) {
	t.Parallel()
	for how, save := range savings {
		if got := text.Word(save(t, " to-ken \n\n")); got != "to-ken" {
			t.Errorf("a word saved %s: %q", how, got)
		}
		if got := text.Password(save(t, " pass word \n")); got != " pass word " {
			t.Errorf("a password saved %s: %q", how, got)
		}
	}
}

// Each block is read, whatever stands around it and between its lines.
func TestPEM(t *testing.T) {
	t.Parallel()
	var clean []byte
	for _, n := range []int{32, 44, 100, 301} {
		clean = append(clean, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: bytes.Repeat([]byte{0xfb}, n)})...)
	}
	for how, change := range map[string]func(string) string{
		"as it is":            func(s string) string { return s },
		"quoted":              func(s string) string { return "Ann wrote:\n> " + strings.ReplaceAll(s, "\n", "\n> ") },
		"indented":            func(s string) string { return "keys: |\n\t" + strings.ReplaceAll(s, "\n", "\n\t") },
		"on one line":         func(s string) string { return strings.ReplaceAll(s, "\n", " ") },
		"in a variable":       func(s string) string { return `"` + strings.ReplaceAll(s, "\n", `\n`) + `"` },
		"wrapped":             func(s string) string { return regexp.MustCompile(`(?m)^[A-Za-z0-9+/]{30}`).ReplaceAllString(s, "$0\n") },
		"in quoted-printable": func(s string) string { return strings.ReplaceAll(s, "=", "=3D") },
		"corrected": func(s string) string {
			return strings.ReplaceAll(strings.ReplaceAll(s, "-----", "—–"), "PUBLIC KEY", "PUBLIC\u00a0KEY")
		},
	} {
		for saved, save := range savings {
			rest := text.PEM(save(t, change(string(clean))))
			var got []byte
			for block, more := pem.Decode(rest); block != nil; block, more = pem.Decode(more) {
				got = append(got, pem.EncodeToMemory(block)...)
			}
			if !bytes.Equal(got, clean) {
				t.Errorf("%s, %s: with %s left over, got the blocks %q, want %q", how, saved, rest, got, clean)
			}
		}
	}
	for _, other := range []string{"", "BEGIN", "-----BEGIN PUBLIC KEY-----\nAAAA\n"} {
		if got := text.PEM([]byte(other)); string(got) != other {
			t.Errorf("%q became %q", other, got)
		}
	}
}

// What is in another encoding is the caller's to judge.
func TestOtherBytesStay(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"chlo\xe9,primary", "\x00\x00\x00", "PK\x03\x04\x14\x00\r\n"} {
		if got := text.Decode([]byte(other)); string(got) != other {
			t.Errorf("%q became %q", other, got)
		}
	}
}
