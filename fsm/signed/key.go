package signed

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
)

// Key files use the same PEM formats as openssl: PKIX for public keys (RFC 8410) and PKCS #8 for
// private keys.
const (
	publicBlock  = "PUBLIC KEY"
	privateBlock = "PRIVATE KEY"
)

// EncodePublicKey returns the key as PEM, in PKIX format.
func EncodePublicKey(key ed25519.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: publicBlock, Bytes: der}), nil
}

// EncodePrivateKey returns the key as PEM, in PKCS #8 format.
func EncodePrivateKey(key ed25519.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: privateBlock, Bytes: der}), nil
}

// ParsePublicKey parses PEM text that contains exactly one Ed25519 public key.
func ParsePublicKey(text []byte) (ed25519.PublicKey, error) {
	der, err := decodePEMBlock(text, publicBlock)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		return nil, err
	}
	if public, ok := key.(ed25519.PublicKey); ok {
		return public, nil
	}
	return nil, fmt.Errorf("the public key is %T, not Ed25519", key)
}

// ParsePrivateKey parses PEM text that contains exactly one Ed25519 private key. Its errors never
// include key material.
func ParsePrivateKey(text []byte) (ed25519.PrivateKey, error) {
	der, err := decodePEMBlock(text, privateBlock)
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, errors.New("the private key is not PKCS #8")
	}
	if private, ok := key.(ed25519.PrivateKey); ok {
		return private, nil
	}
	return nil, fmt.Errorf("the private key is %T, not Ed25519", key)
}

// decodePEMBlock returns the content of the only PEM block in text, which must have the given type.
func decodePEMBlock(text []byte, blockType string) ([]byte, error) {
	block, rest := pem.Decode(text)
	switch {
	case block == nil:
		return nil, fmt.Errorf("no PEM block %q found", blockType)
	case block.Type != blockType:
		return nil, fmt.Errorf("a PEM block %.40q found instead of %q", block.Type, blockType)
	}
	if more, _ := pem.Decode(rest); more != nil {
		return nil, errors.New("more than one PEM block found")
	}
	return block.Bytes, nil
}
