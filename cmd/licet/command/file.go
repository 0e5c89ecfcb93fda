package command

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// MaxInput bounds the files that commands read. No valid file comes near it.
const MaxInput = 1 << 20

// ReadFile reads a text file of at most limit bytes, and converts it to UTF-8. The name "-" means standard input.
// label names the flag or argument in error messages, here and in the functions below.
func (s *Session) ReadFile(what, name string, limit int64) ([]byte, error) {
	source := s.In
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, s.Usagef("%s: %v", what, PathError(err))
		}
		defer func() { _ = f.Close() }() // it was only read
		source = f
	}
	saved, err := io.ReadAll(io.LimitReader(source, limit+1))
	switch {
	case err != nil:
		return nil, s.Usagef("%s: %v", what, PathError(err))
	case int64(len(saved)) > limit:
		return nil, s.Usagef("%s: %s is larger than %d bytes", what, name, limit)
	}
	return text.Decode(saved), nil
}

// ReadPEM reads a file with keys or certificates.
func (s *Session) ReadPEM(what, name string) ([]byte, error) {
	saved, err := s.ReadFile(what, name, MaxInput)
	return text.PEM(saved), err
}

// ReadDocument reads a signed document of one of the given kinds from a file, which may be a saved e-mail.
func (s *Session) ReadDocument(what, name string, kinds ...string) (string, error) {
	saved, err := s.ReadFile(what, name, MaxInput)
	if err != nil {
		return "", err
	}
	return s.Received(what, string(saved), kinds...)
}

// Received extracts a signed document of one of the given kinds from surrounding text, such as an e-mail.
func (s *Session) Received(what, given string, kinds ...string) (string, error) {
	document, err := signed.Received(given, kinds...)
	if err != nil {
		return "", Failf(ExitRefused, "", "%s: %s: %v", s.Name(), what, err)
	}
	return document, nil
}

// ContractIn extracts a signed contract from a text, with the binding that ties the contract to one cluster.
func (s *Session) ContractIn(text string) (document, binding string, err error) {
	if document, err = s.Received("FILE", text, signed.ContractKinds()...); err != nil {
		return "", "", err
	}
	if binding, err = signed.ReceivedBeside(text, signed.BindingKind); err != nil {
		return "", "", Failf(ExitRefused, "", "%s: FILE: %v", s.Name(), err)
	}
	return document, binding, nil
}

// ReadSigned returns the signed document in an argument, which is a license key, a borrow token, or the name of a
// file.
func (s *Session) ReadSigned(what, given string, kinds ...string) (string, error) {
	text, err := s.ReadGiven(what, given)
	if err != nil {
		return "", err
	}
	return s.Received(what, text, kinds...)
}

// ReadGiven returns its argument if that is a license key or a borrow token. Otherwise it reads the file of that name.
func (s *Session) ReadGiven(what, given string) (string, error) {
	if strings.HasPrefix(given, signed.BorrowKind+".") || strings.HasPrefix(given, signed.LicenseKeyKind+".") {
		return given, nil
	}
	text, err := s.ReadFile(what, given, MaxInput)
	return string(text), err
}

// PathError removes the system call's name from a file error. It also truncates the path, because a user may have
// pasted a whole document in place of a file name.
func PathError(err error) error {
	var at *fs.PathError
	if errors.As(err, &at) {
		return fmt.Errorf("%.200s: %w", at.Path, at.Err)
	}
	return err
}
