package client_test

import (
	"crypto/ed25519"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// The seat hours and accounts count only if the same cluster signed them for the same page.
func TestVerifyFullUsage(t *testing.T) {
	public, key, _ := ed25519.GenerateKey(nil)
	_, stranger, _ := ed25519.GenerateKey(nil)
	sign := func(u *signed.Usage, key ed25519.PrivateKey) string {
		document, err := u.Sign(key)
		if err != nil {
			t.Fatal(err)
		}
		return document + "\n"
	}
	from := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	full := &signed.Usage{
		Cluster: "c1", Contract: "acme", From: from, Until: from.AddDate(0, 1, 0), DetailedFrom: &from,
		Products: map[string]signed.ProductUsage{"cad": {Peak: 3, SeatSeconds: 7200}},
		Areas:    map[string]signed.AreaUsage{"primary": {Peak: 5}},
	}
	other := *full
	other.Until = from.AddDate(0, 0, 1)
	plain, v := sign(full.Plain(), key), client.Verifier{Keys: []ed25519.PublicKey{public}, Mark: client.FileMark(t.TempDir() + "/mark")}
	for _, c := range []struct {
		name, text string
		want       *signed.Usage
		err        error
	}{
		{"both", plain + sign(full, key), full, nil},
		{"the plain page alone", plain, full.Plain(), nil},
		{"details of another period", plain + sign(&other, key), nil, signed.ErrMalformed},
		{"details of a stranger", plain + sign(full, stranger), nil, signed.ErrUnknownKey},
		{"details that are cut off", plain + sign(full, key)[:200], nil, signed.ErrMalformed},
	} {
		if got, err := v.VerifyUsage(c.text); !errors.Is(err, c.err) || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: VerifyUsage = %+v, %v; want %+v, %v", c.name, got, err, c.want, c.err)
		}
	}
}
