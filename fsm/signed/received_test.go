package signed

import (
	"errors"
	"fmt"
	"mime/quotedprintable"
	"strings"
	"testing"
	"time"
)

func wrap(text string, width int) string {
	var b strings.Builder
	for len(text) > width {
		b.WriteString(text[:width] + "\n")
		text = text[width:]
	}
	return b.String() + text + "\n"
}

func eachLine(text, before string) string {
	return before + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n"+before) + "\n"
}

// sendings returns the ways in which mail and other programs can mangle a document.
func sendings() map[string]func(document string) string {
	all := map[string]func(string) string{
		"as it is":           func(d string) string { return d },
		"with a line end":    func(d string) string { return d + "\r\n" },
		"with a mark":        func(d string) string { return "\ufeff" + d },
		"quoted":             func(d string) string { return "Ann wrote:\n" + eachLine(wrap(d, 72), "> ") },
		"quoted twice":       func(d string) string { return eachLine(eachLine(wrap(d, 70), "> "), ">") },
		"quoted with bars":   func(d string) string { return eachLine(wrap(d, 70), "| ") },
		"indented":           func(d string) string { return eachLine(wrap(d, 60), "\t  ") },
		"with hard spaces":   func(d string) string { return eachLine(wrap(d, 60), "\u00a0\u00a0") },
		"joined with spaces": func(d string) string { return strings.ReplaceAll(wrap(d, 76), "\n", " ") },
		"in curly quotes":    func(d string) string { return "“" + wrap(d, 76) + "”" },
		"in angle brackets":  func(d string) string { return "<" + wrap(d, 76) + ">" },
		"in a sentence":      func(d string) string { return "The key is " + d + ". Best regards, Ann" },
		"in JSON":            func(d string) string { return fmt.Sprintf(`{"document": %q}`, wrap(d, 76)) },
		"in HTML": func(d string) string {
			return "<p>" + strings.ReplaceAll(wrap(d, 76), "\n", "<br />&nbsp;\n") + "</p>"
		},
		"with dots doubled":         func(d string) string { return strings.ReplaceAll(strings.ReplaceAll(d, ".", "\n."), "\n.", "\n..") },
		"hyphens made dashes":       func(d string) string { return strings.ReplaceAll(d, "-", "–") + "\nAnn" },
		"pairs of them made dashes": func(d string) string { return strings.ReplaceAll(d, "--", "—") + "\nAnn" },
		"twice":                     func(d string) string { return d + "\n\n" + eachLine(wrap(d, 72), "> ") },
		"in a letter": func(d string) string {
			return "Dear Ms Example,\n\nhere is your licet-contract-v1.\n" + wrap(d, 76) +
				"Best regards\nAnn\n-- \nAnn Example\n-----Original Message-----\n> Where is it?\n"
		},
		"in quoted-printable": func(d string) string {
			var b strings.Builder
			w := quotedprintable.NewWriter(&b)
			fmt.Fprintf(w, "Salary = 5 € – “%s”\r\nBest regards", d)
			w.Close()
			return b.String()
		},
	}
	for width := 1; width < 100; width++ {
		all[fmt.Sprintf("wrapped after %d", width)] = func(d string) string { return wrap(d, width) + "Yours sincerely" }
	}
	return all
}

func TestReceived(t *testing.T) {
	t.Parallel()
	documents := map[string]string{
		ContractKind: mustSign(t, testContract(), vendor), LicenseKeyKind: mustSign(t, testLicenseKey(), cluster),
		StatementKind: mustSign(t, testStatement(), vendor), JoinTokenKind: mustSign(t, testJoinToken(), cluster),
		BorrowKind: mustSign(t, &Borrow{
			Cluster: "c1", Lease: 12, Pool: "desk", Product: "cad", User: "ann", Client: "laptop", Count: 1,
			Issued: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC),
		}, cluster),
	}
	for how, send := range sendings() {
		for kind, document := range documents {
			if got, err := Received(send(document), kind); err != nil || got != document {
				t.Errorf("%s %s: %.80q, %v\nsent: %s", kind, how, got, err, send(document))
			}
		}
		// Received ignores documents of other kinds.
		mail := send(documents[ContractKind]) + "\n\n" + send(documents[LicenseKeyKind])
		if got, err := Received(mail, LicenseKeyKind); err != nil || got != documents[LicenseKeyKind] {
			t.Errorf("both %s: %.80q, %v", how, got, err)
		}
	}
}

func TestReceivedIsRefused(t *testing.T) {
	t.Parallel()
	one := testContract()
	document := mustSign(t, one, vendor)
	one.Revision++
	newer := mustSign(t, one, vendor)
	for text, says := range map[string]string{
		wrap(document, 76) + "\n" + wrap(newer, 76):          "revision 3 of contract themis and revision 4 of contract themis",
		wrap(document[:len(document)-20], 76):                "its end is missing",
		wrap(document[:100]+document[101:], 76):              "characters are missing",
		wrap(document[:100]+"…"+document[200:], 76):          "characters",
		strings.Replace(wrap(document, 76), ".", ".0", 1):    "not a key id",
		wrap(document[:len(document)-1]+"_", 76) + "Regards": "its signature was altered",
	} {
		if got, err := Received(text, ContractKind); !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), says) {
			t.Errorf("Received = %.80q, %v, want ErrMalformed with %q", got, err, says)
		}
	}
	for _, text := range []string{"", "id: themis\nrevision: 3\n", "a.b.c.d"} {
		if got, err := Received(text, ContractKind); err != nil || got != strings.TrimSpace(text) {
			t.Errorf("Received(%q) = %q, %v, want the trimmed text", text, got, err)
		}
	}
}

// FuzzReceived searches arbitrary text. Any document that it finds must be fit for a Verify
// function, and must come back unchanged from a second search.
func FuzzReceived(f *testing.F) {
	document := mustSign(f, testContract(), vendor)
	for _, send := range sendings() {
		f.Add(send(document))
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Received(text, ContractKind, LicenseKeyKind)
		if err != nil {
			return
		}
		if again, err := Received(got, ContractKind, LicenseKeyKind); err != nil || again != got {
			t.Errorf("%q became %q, %v", got, again, err)
		}
	})
}

// Explain reports a truncated document as incomplete, wherever it was cut.
func TestExplainCutDocument(t *testing.T) {
	whole := mustSign(t, testContract(), vendor)
	for _, cut := range []int{10, 200} {
		_, _, err := VerifyContract(whole[:len(whole)-cut], publicKeys(vendor))
		if err == nil || !strings.HasPrefix(Explain(err.Error()), "its end is missing") {
			t.Errorf("%d characters less: %v", cut, err)
		}
	}
}
