package console

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const keysPath = "/cluster/keys"

func keysPage(v *visit) (*page, error) {
	own, err := v.api.Keys(v.ctx, local)
	if err != nil {
		return nil, err
	}
	if v.query.Has("download") {
		var all []byte
		for _, x := range own.Value.SigningKeys {
			all = append(all, x.Pem...)
		}
		return v.download("cluster.pub", all)
	}
	p := &page{
		Title: "Keys",
		Lead: "Vendors sign contracts with their keys. " +
			"This cluster signs license keys and borrowed seats with its own key.",
	}
	s := p.table("Vendor keys", "There are no vendor keys.", "Key", "Name", "State", "Added")
	if a, err := v.api.VendorKeys(v.ctx, local); !s.failed(err) {
		for _, x := range a.Value.VendorKeys {
			state := humanize.CodeToWords(x.State)
			if x.State == apiv1.VendorKeyStateInForce {
				state = "active"
			}
			limits := ""
			if x.Limits != nil {
				limits = ", with limits"
			}
			origin := "with the vendor"
			if x.Vendor == "" {
				origin = "with the cluster"
			}
			s.add(x.ID, humanize.JoinNonEmpty(": ", x.Vendor, x.Name), state+limits,
				v.momentOr(x.Added, origin))
		}
	}
	s.Actions = v.offer(roles.MayChangeVendorKeys, link{Text: "Add or revoke a key", To: keysPath + "/vendor"})
	s = p.table("Signing keys of this cluster", "", "Key", "State", "")
	for i, x := range own.Value.SigningKeys {
		if i == 0 {
			s.add(x.ID, badged("Current", "ok"),
				v.offer(roles.MayAdminister, link{Text: "Replace", To: keysPath + "/rotate", Of: "the signing key"}))
		} else {
			s.add(x.ID, "replaced: its signatures are still valid", v.offer(roles.MayAdminister,
				link{Text: "Retire", To: keysPath + "/retire" + asking("key", x.ID), Of: x.ID}))
		}
	}
	s.Actions = []link{{Text: "Download the public keys", To: v.with("download", "true")}}
	return p, nil
}

func changeVendorKeys(v *visit) (*form, error) {
	f := &form{
		Title: "Add or revoke a vendor's key",
		Lead:  "You need a key rotation record that the vendor has signed.",
		Verb:  "Apply the record",
		Back:  keysPath,
	}
	document := f.document([]string{signed.StatementKind, signed.LimitedKind})
	f.try = func(ctx context.Context) ([]string, error) {
		statement, err := document()
		if err != nil {
			return nil, err
		}
		a, err := v.api.ChangeVendorKeys(ctx, statement)
		if err != nil {
			return nil, err
		}
		var words []string
		if x := a.Value.Added; x != nil {
			words = append(words, "The cluster will accept contracts signed with key "+x.ID+".")
		}
		if x := a.Value.Revoked; x != nil {
			words = append(words, "The cluster will reject new contracts signed with key "+x.ID+".")
		}
		return append(words, noun.RevokedRevisionNotes(a.Value)...), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := f.try(ctx)
		return "The key rotation record was applied.", err
	}
	return f, nil
}

func rotateKey(v *visit) (*form, error) {
	return &form{
		Title: "Replace the signing key?", Verb: "Replace the key", Back: keysPath,
		Lead: "Everything that the current key has signed stays valid. Programs that " +
			"verify signatures with this cluster's public key, rather than their vendor's, need the new public key.",
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RotateSigningKey(ctx)
			return "The cluster now signs with a new key.", err
		},
	}, nil
}

func retireKey(v *visit) (*form, error) {
	key := v.query.Get("key")
	return &form{
		Title: "Retire this key?", Verb: "Retire the key", Back: keysPath, atOnce: true,
		try: func(dry context.Context) ([]string, error) {
			_, err := v.api.RetireSigningKey(dry, key)
			return []string{
				"The cluster will reject license keys and borrowed seats signed with key " +
					key + ". This can't be undone.",
			}, err
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.RetireSigningKey(ctx, key)
			return "The key was retired.", err
		},
	}, nil
}
