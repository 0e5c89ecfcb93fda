package api_test

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/race"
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

var (
	// provingText finds what proves something when it is sent back: signed documents, API tokens and handles.
	provingText = regexp.MustCompile(`licet-[a-z]+-v\d+(\.[\w-]+){3}|licet_\d+_\w+|"handle":"([^"]+)"`)
	// provingField finds the fields of a request that take such a text.
	provingField = regexp.MustCompile(`"(document|statement|key|token|handle)":"[^"]+"`)
	grantedText  = regexp.MustCompile(`licet_\d+_|"(license_key|connection_string|handle)":"`)
)

// readEverything returns the proving texts in all that the table of rights lets a role read.
func (f *fixture) readEverything(x holder, token string, requests map[string]request) (texts []string) {
	for _, op := range operations() {
		streams := op.OperationID == "followEvents"
		if op.method != "GET" || streams || !strings.Contains(access[op.OperationID], x.letter) {
			continue
		}
		for _, customer := range []string{"Acme%20SA", "Bolt", "Core"} {
			r, isSampled := requests[op.OperationID]
			if !isSampled {
				continue // the routes of named users have a fixture of their own, and no documents
			}
			r.path = strings.Replace(r.path, "Acme%20SA", customer, 1)
			for _, found := range provingText.FindAllStringSubmatch(string(f.do(bearer(r, token)).body), -1) {
				texts = append(texts, cmp.Or(found[2], found[0]))
			}
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// M10, R1: each role sends what it can read to each route that it may write to. Unless it may create tokens anyway,
// that gets it no credential, and no new token.
func TestWhatARoleReadsOpensNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("long: tries every read with every role")
	}
	race.SkipSequential(t)
	tried := map[string]bool{}
	for _, x := range letters {
		if strings.Contains(access["createToken"], x.letter) {
			continue
		}
		f, requests := newSampleFixture(t)
		f.prepareRoles()
		caller := visitor{f, f.proved(roles.ByToken, x.role, x.own), ""}

		// Acme's contract was loaded by hand. An operator has sold to Core, and the caller, if it may, to Bolt.
		f.revokeKey(f.onboard(shopOrder{Document: purchase(t, "core", 1, "Core", 5)}).Administrator)
		if strings.Contains(access["addCustomer"], x.letter) {
			caller.order(purchase(t, "bolt", 1, "Bolt", 5))
		}
		lastToken := f.node.view().LastToken()

		for _, text := range f.readEverything(x, caller.token, requests) {
			for _, op := range operations() {
				r := requests[op.OperationID]
				if !strings.Contains(access[op.OperationID], x.letter) || !provingField.MatchString(r.body) {
					continue
				}
				r.body = provingField.ReplaceAllString(r.body, `"$1":"`+text+`"`)
				r.body = strings.Replace(r.body, `,"pool":"bolt","size":2,"fixed":true`, `,"existing":true`, 1)
				tried[x.letter+" "+op.OperationID] = true
				if got := grantedText.Find(f.do(bearer(r, caller.token).bad()).body); got != nil {
					t.Errorf("%s %s: sending %.30s to %s gets %s", x.role, x.title, text, op.OperationID, got)
				}
			}
		}
		if f.node.view().LastToken() != lastToken {
			t.Errorf("%s %s has created a token", x.role, x.title)
		}
	}
	for _, want := range []string{"p addCustomer", "v putContract", "i activate"} {
		if !tried[want] {
			t.Errorf("%q was not tried", want)
		}
	}
}
