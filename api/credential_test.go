package api_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
)

// R1: a read-only role finds no credential in any response, including raw audit rows.
func TestReadersGetNoCredentials(t *testing.T) {
	f, requests := newSampleFixture(t)
	f.send("PUT", "/v1/webhooks/chat", apiv1.WebhookDefinition{URL: "https://chat.example/hush"}).want(200)
	f.do(requests["activate"]).want(200)
	f.do(requests["returnBorrow"]).want(200)
	credential := regexp.MustCompile(signed.LicenseKeyKind + `\.|` + signed.BorrowKind + `\.|licet_\d+_|"handle":|/hush`)
	if !credential.Match(f.do(requests["getInstanceKey"]).want(200).body) {
		t.Fatal("the pattern does not find a license key")
	}
	// The event stream never ends, and it shows the same rows as the audit trail.
	delete(requests, "followEvents")
	delete(requests, "getDocument") // it contains example keys
	requests["whole rows"] = request{method: "GET", path: "/v1/audit?after=0&limit=1000&row=true"}
	row := regexp.MustCompile(`"row":"([^"]+)"`)
	for _, reader := range []string{
		`"role":"auditor"`, `"role":"auditor","only":"reports"`, `"role":"instance","instance":1,"read_only":true`,
	} {
		token := f.token(`"name":"reader",` + reader).Token
		for id, r := range requests {
			text := f.do(bearer(r, token)).body
			for _, found := range row.FindAllSubmatch(text, -1) {
				decoded, err := base64.StdEncoding.DecodeString(string(found[1]))
				if err != nil {
					t.Fatal(err)
				}
				text = slices.Concat(text, decoded)
			}
			if found := credential.Find(text); found != nil {
				t.Errorf("%s gets %q from %s", reader, found, id)
			}
		}
	}
}

func TestAuditorsBackupLacksWebhookAddresses(t *testing.T) {
	f := newFixture(t)
	f.send("PUT", "/v1/webhooks/chat", apiv1.WebhookDefinition{URL: "https://chat.example/hush"}).want(200)
	for role, whole := range map[string]bool{"auditor": false, "operator": true} {
		made := f.token(fmt.Sprintf(`"name":"n","role":%q`, role))
		token := made.Token
		// A token's first use changes the state.
		f.getAs(token, "/v1/contracts").want(200)
		f.awaitUse(made.ID, epoch.UnixMilli())
		v := f.node.View()
		if !whole {
			v = v.WithoutCredentials()
		}
		if got := string(f.getAs(token, "/v1/backup").want(200).body); got != "backup of "+v.Digest().String() {
			t.Errorf("%s gets the %s", role, got)
		}
		var saved bytes.Buffer
		if err := v.Snapshot(&saved); err != nil {
			t.Fatal(err)
		}
		restored, err := fsm.Restore(&saved)
		if err != nil {
			t.Fatal(err)
		}
		w := restored.View().Webhooks()[0]
		if (w.URL == "https://chat.example/hush") != whole || w.HasWithheldURL() == whole ||
			(w.DisabledMs == 0) != whole {
			t.Errorf("%s restores %+v", role, w)
		}
	}
}
