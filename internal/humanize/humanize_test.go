package humanize

import (
	"os/exec"
	"strings"
	"testing"
)

func TestShellReadsWhatWasQuoted(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("there is no bash")
	}
	for _, text := range []string{
		"ann@example.com", "O'Neil & Sons", "a`echo b`", "$(echo a)", "a\tb", "a\necho b", `a\b"`, "{a,b}", "~",
		"Müller",
	} {
		quoted := ShellQuote(text)
		out, err := exec.Command(bash, "-c", "printf '<%s>' "+quoted).Output()
		if string(out) != "<"+text+">" || strings.Contains(quoted, "`") {
			t.Errorf("%q is quoted as %s, which bash reads as %s (%v)", text, quoted, out, err)
		}
	}
}
