package console_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func respondWithReport(answer string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		fmt.Fprintf(w, `{"percent":100,"answer":{%s}}`+"\n", answer)
	}
}

func TestRenewalOfNamedUsers(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/reports/verdict": respondWithReport(""),
		"/v1/contracts":       consoletest.Respond(200, `{"contracts":[]}`),
		"/v1/reports/named-users": respondWithReport(`"named_users":[{"contract":"base","area":"staff",` +
			`"renewal_due":"2030-01-01T00:00:00Z","owned":30,"peak":29,"active":28,"waiting":7,"needed":35}]`),
	})
	for _, path := range []string{"/reports/renewal", "/reports/named-users"} {
		text := regexp.MustCompile(`(<[^>]*>|\s)+`).ReplaceAllString(send("GET", path, "").Body.String(), " ")
		if want := "base staff 31 Dec 2029 30 29 28 7 35"; !strings.Contains(text, want) {
			t.Errorf("%s: want the row %q: %s", path, want, text)
		}
	}
}
