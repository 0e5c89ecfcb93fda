package api_test

import (
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/licet/licet/internal/testsupport/race"
)

// documents matches the signed documents in a body.
var documents = regexp.MustCompile(`licet-[a-z]+-v1\.[^"]+`)

// A body is accepted in any encoding that an editor may save. A signed document in it may have been
// reformatted by e-mail.
func TestBodiesAreReadHoweverTheyAreSaved(t *testing.T) {
	if testing.Short() {
		t.Skip("long: tries every route in every encoding")
	}
	race.SkipSequential(t)
	savings := map[string]func(body string) string{
		"with a mark": func(body string) string { return "\ufeff" + body },
		"in UTF-16": func(body string) string {
			text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(body)
			if err != nil {
				t.Fatal(err)
			}
			return text
		},
		"with a line end": func(body string) string { return strings.ReplaceAll(body, "\n", "\r\n") + "\r\n" },
		"mailed": func(body string) string {
			return documents.ReplaceAllStringFunc(body, func(document string) string {
				return `Here it is:\n> ` + regexp.MustCompile(`.{70}`).ReplaceAllString(document, `$0\n> `) + `\n-- \nAnn`
			})
		},
	}
	mailed := 0
	eachSample(t, func(t *testing.T, _ *fixture, op operation, sample request) {
		if sample.body == "" || op.OperationID == "restoreBackup" {
			return
		}
		for how, save := range savings {
			f, all := op.fixture(t) // a new one, because the request changes it
			r := all[op.OperationID]
			r.body = save(r.body)
			if how == "mailed" && r.body != all[op.OperationID].body {
				mailed++
			}
			if a := f.do(r.bad()); a.status >= 300 {
				t.Errorf("%s: status %d: %s\nbody: %q", how, a.status, a.body, r.body)
			}
		}
	})
	if mailed < 4 {
		t.Errorf("only %d bodies had a document", mailed)
	}
}
