package transport

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/licet/licet/internal/atomicfile"
)

// Pair is a certificate and its private key, each in PEM.
type Pair struct {
	Certificate []byte
	Key         []byte
}

// Write writes both files, or neither: each appears complete or not at all, a
// file that exists is never overwritten (the error wraps fs.ErrExist), and only
// the owner may read the key. The directory must exist, on a file system that
// has hard links. Errors name the file.
func (p Pair) Write(certificateFile, keyFile string) error {
	if err := writeNew(keyFile, p.Key, 0o600); err != nil {
		return err
	}
	if err := writeNew(certificateFile, p.Certificate, 0o644); err != nil {
		return errors.Join(err, os.Remove(keyFile))
	}
	return nil
}

// WriteNew creates a file that anybody may read. Like Pair.Write, it is atomic and never overwrites a file.
func WriteNew(file string, content []byte) error { return writeNew(file, content, 0o644) }

// WriteSecret is like WriteNew, but only the owner may read the file.
func WriteSecret(file string, content []byte) error { return writeNew(file, content, 0o600) }

// String keeps the key out of logs.
func (p Pair) String() string { return "certificate and key" }

// GoString keeps the key out of %#v output.
func (p Pair) GoString() string { return p.String() }

// toAuthority returns the certificate authority for a pair whose certificate is valid PEM. key is the parsed p.Key.
func (p Pair) toAuthority(key crypto.Signer) (*Authority, error) {
	block, _ := pem.Decode(p.Certificate)
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil, err
	}
	return &Authority{pair: p, certificate: certificate, key: key}, nil
}

// writeNew links a finished temporary file into place: unlike a rename, a link
// does not replace what is there.
func writeNew(file string, content []byte, mode fs.FileMode) (err error) {
	directory := filepath.Dir(file)
	temporary, err := os.CreateTemp(directory, "."+filepath.Base(file)+"-*")
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	defer func() { err = errors.Join(err, os.Remove(temporary.Name())) }()
	if err := writeAndClose(temporary, content, mode); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	if err := os.Link(temporary.Name(), file); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return atomicfile.SyncDir(directory)
}

func writeAndClose(file *os.File, content []byte, mode fs.FileMode) error {
	_, err := file.Write(content)
	return errors.Join(err, file.Chmod(mode), file.Sync(), file.Close())
}
