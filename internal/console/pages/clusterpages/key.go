package clusterpages

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const keysPath = "/cluster/keys"

// KeysPage lists the vendors' keys and the cluster's signing keys.
func KeysPage(req *web.Request) (*ui.Page, error) {
	clusterKeys, err := req.Client.Keys(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	if req.Query.Has("download") {
		var pemFile []byte
		for _, key := range clusterKeys.Value.SigningKeys {
			pemFile = append(pemFile, key.Pem...)
		}
		return req.SendFile("cluster.pub", pemFile)
	}
	page := &ui.Page{
		Title: "Keys",
		Lead: "Vendors sign contracts with their keys. " +
			"This cluster signs license keys and borrowed seats with its own key.",
	}

	addVendorKeyTable(req, page)
	table := page.AddTable("Signing keys of this cluster", "", "Key", "State", "")
	for i, key := range clusterKeys.Value.SigningKeys {
		if i == 0 { // the current key comes first
			replaceLink := ui.Link{Text: "Replace", URL: keysPath + "/rotate", Subject: "the signing key"}
			table.AddRow(key.ID, ui.BadgeCell("Current", "ok"), req.LinksIf(roles.MayAdminister, replaceLink))
		} else {
			table.AddRow(key.ID, "replaced: its signatures are still valid", req.LinksIf(roles.MayAdminister,
				ui.Link{Text: "Retire", URL: keysPath + "/retire" + ui.QueryString("key", key.ID), Subject: key.ID}))
		}
	}
	table.Actions = []ui.Link{{Text: "Download the public keys", URL: req.URLWith("download", "true")}}
	return page, nil
}

func addVendorKeyTable(req *web.Request, page *ui.Page) {
	table := page.AddTable("Vendor keys", "There are no vendor keys.", "Key", "Name", "State", "Added")
	if resp, err := req.Client.VendorKeys(req.Ctx, web.LocalRead); !table.ShowError(err) {
		for _, key := range resp.Value.VendorKeys {
			state := humanize.CodeToWords(key.State)
			if key.State == apiv1.VendorKeyStateInForce {
				state = "active"
			}
			limits := ""
			if key.Limits != nil {
				limits = ", with limits"
			}
			// A key without a date came when its vendor was added, or when the cluster was created.
			origin := "with the vendor"
			if key.Vendor == "" {
				origin = "with the cluster"
			}
			table.AddRow(key.ID, humanize.JoinNonEmpty(": ", key.Vendor, key.Name), state+limits,
				req.FormatTimeOr(key.Added, origin))
		}
	}
	addLink := ui.Link{Text: "Add or revoke a key", URL: keysPath + "/vendor"}
	table.Actions = req.LinksIf(roles.MayChangeVendorKeys, addLink)
}

// VendorKeysForm applies a vendor's key rotation record.
func VendorKeysForm(req *web.Request) (*ui.Form, error) {
	form := &ui.Form{
		Title:  "Add or revoke a vendor's key",
		Lead:   "You need a key rotation record that the vendor has signed.",
		Button: "Apply the record",
		Back:   keysPath,
	}
	readDocument := form.AddDocument([]string{signed.StatementKind, signed.LimitedKind})
	applyRecord := func(ctx context.Context) ([]string, error) {
		record, err := readDocument()
		if err != nil {
			return nil, err
		}
		resp, err := req.Client.ChangeVendorKeys(ctx, record)
		if err != nil {
			return nil, err
		}
		var lines []string
		if key := resp.Value.Added; key != nil {
			lines = append(lines, "The cluster will accept contracts signed with key "+key.ID+".")
		}
		if key := resp.Value.Revoked; key != nil {
			lines = append(lines, "The cluster will reject new contracts signed with key "+key.ID+".")
		}
		return append(lines, noun.RevokedRevisionNotes(resp.Value)...), nil
	}
	form.DryRun = applyRecord
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := applyRecord(ctx)
		return "The key rotation record was applied.", err
	}
	return form, nil
}

// RotateKeyForm replaces the cluster's signing key.
func RotateKeyForm(req *web.Request) (*ui.Form, error) {
	return &ui.Form{
		Title: "Replace the signing key?", Button: "Replace the key", Back: keysPath,
		Lead: "Everything that the current key has signed stays valid. Programs that " +
			"verify signatures with this cluster's public key, rather than their vendor's, need the new public key.",
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.RotateSigningKey(ctx)
			return "The cluster now signs with a new key.", err
		},
	}, nil
}

// RetireKeyForm invalidates the signatures of a replaced key.
func RetireKeyForm(req *web.Request) (*ui.Form, error) {
	key := req.Query.Get("key")
	return &ui.Form{
		Title: "Retire this key?", Button: "Retire the key", Back: keysPath, DryRunOnOpen: true,
		DryRun: func(ctx context.Context) ([]string, error) {
			_, err := req.Client.RetireSigningKey(ctx, key)
			return []string{
				"The cluster will reject license keys and borrowed seats signed with key " +
					key + ". This can't be undone.",
			}, err
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.RetireSigningKey(ctx, key)
			return "The key was retired.", err
		},
	}, nil
}
