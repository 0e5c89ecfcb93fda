package console_test

import (
	"bytes"
	"encoding/base64"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// B3, B6: the named users are as in the backup only on request, in both the preview and the restore.
func TestRestoreOfNamedUsersIsAChoice(t *testing.T) {
	var file bytes.Buffer
	header := signed.BackupHeader{Node: "lyon", Version: "0.10.0", Created: fsmtest.Epoch}
	if err := backup.Write(&file, fsmtest.NewReplica(t).State.View(), header, fsmtest.ClusterKey, false); err != nil {
		t.Fatal(err)
	}

	for checkbox, want := range map[string]string{"": "", "on": "true"} {
		var sent []string
		send := consoletest.SignIn(t, map[string]http.HandlerFunc{
			"/v1/status": consoletest.Respond(200, `{"role":"leader","cluster":"`+fsmtest.ClusterID+`"}`),
			"/v1/restore": func(w http.ResponseWriter, r *http.Request) {
				sent = append(sent, r.URL.Query().Get("users_as_in_backup"))
				if r.URL.Query().Has("dry_run") {
					w.Header().Set("Licet-Dry-Run", "true")
				}
				consoletest.Respond(200, `{"warnings":["Bob gets his access back."]}`)(w, r)
			},
		})
		typed := []string{
			ui.FileContentField, base64.RawURLEncoding.EncodeToString(file.Bytes()), "users_as_in_backup", checkbox,
		}
		preview := send("POST", "/cluster/restore", consoletest.FilledIn(send("GET", "/cluster/restore", ""), typed...))
		if n := strings.Count(preview.Body.String(), "Bob gets his access back."); n != 1 {
			t.Fatalf("the preview has the warning %d times:\n%s", n, preview.Body)
		}
		done := send("POST", "/cluster/restore", consoletest.FilledIn(preview, typed...))
		if done.Code != http.StatusSeeOther || !slices.Equal(slices.Compact(sent), []string{want}) {
			t.Errorf("status %d after requests with users_as_in_backup=%q, want %q", done.Code, sent, want)
		}
	}
}
