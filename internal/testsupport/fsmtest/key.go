package fsmtest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// These keys have fixed seeds, so that documents and golden files are the same in every run.
var (
	VendorKey   = NewKey(1)
	ClusterKey  = NewKey(2)
	StrangerKey = NewKey(3)
)

// NorthKey and NorthDeskKey belong to a second vendor.
var NorthKey, NorthDeskKey = NewKey(41), NewKey(42)

// NewKey returns a private key that depends only on n.
func NewKey(n byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, ed25519.SeedSize))
}

// PublicKey returns the public half of a key.
func PublicKey(key ed25519.PrivateKey) ed25519.PublicKey { return key.Public().(ed25519.PublicKey) }

// PublicKeys returns the public halves of keys.
func PublicKeys(keys ...ed25519.PrivateKey) []ed25519.PublicKey {
	list := make([]ed25519.PublicKey, len(keys))
	for i, key := range keys {
		list[i] = PublicKey(key)
	}
	return list
}

// KeyRotation returns a statement that is valid for a month from now. adds or revokes may be nil.
func KeyRotation(now time.Time, adds, revokes ed25519.PrivateKey) signed.Statement {
	s := signed.Statement{Issued: now, Expiry: now.AddDate(0, 1, 0)}
	if adds != nil {
		s.Adds = hex.EncodeToString(PublicKey(adds))
		s.Name = "added"
	}
	if revokes != nil {
		s.Revokes = signed.KeyID(PublicKey(revokes))
	}
	return s
}

// RotationBody signs a key rotation record with key, and loads it.
func RotationBody(t TB, s signed.Statement, key ed25519.PrivateKey) *fsmpb.Body {
	t.Helper()
	document, err := s.Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_ChangeVendorKeys{ChangeVendorKeys: &fsmpb.ChangeVendorKeys{
		Statement: document,
	}}}
}

// AddSigningKeyBody adds a signing key to the cluster.
func AddSigningKeyBody(key ed25519.PrivateKey) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_AddSigningKey{AddSigningKey: &fsmpb.AddSigningKey{Key: PublicKey(key)}}}
}

// RotateKeyBody returns a command that rotates the signing key from former to next.
func RotateKeyBody(t TB, former, next ed25519.PrivateKey) *fsmpb.Body {
	t.Helper()
	document, err := (&signed.Successor{Key: hex.EncodeToString(PublicKey(next))}).Sign(former)
	if err != nil {
		t.Fatal(err)
	}
	body := AddSigningKeyBody(next)
	body.GetAddSigningKey().Successor = document
	return body
}

// RetireKeyBody retires a signing key of the cluster.
func RetireKeyBody(id string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RetireSigningKey{RetireSigningKey: &fsmpb.RetireSigningKey{Key: id}}}
}

// AddVendorBody adds a vendor with the given keys.
func AddVendorBody(name string, keys ...ed25519.PrivateKey) *fsmpb.Body {
	cmd := &fsmpb.AdmitVendor{Name: name}
	for _, key := range keys {
		cmd.Keys = append(cmd.Keys, PublicKey(key))
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_AdmitVendor{AdmitVendor: cmd}}
}

// RemoveVendorBody removes a vendor.
func RemoveVendorBody(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RemoveVendor{RemoveVendor: &fsmpb.RemoveVendor{Name: name}}}
}
