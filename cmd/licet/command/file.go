package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// MaxInputSize bounds the files that commands read. No valid file comes near it.
const MaxInputSize = 4 << 20

// maxKeyFileSize bounds a file with a license key or a borrow token.
const maxKeyFileSize = 1 << 20

const allowEmptyFlag = "allow-empty"

// AllowEmptyFlag returns --allow-empty, for a command that replaces a list with its input. See GuardEmpty.
func AllowEmptyFlag() cli.Flag {
	return BoolFlag(allowEmptyFlag, "accept an empty list or section in the input, and remove its entries")
}

// DeleteHistoryFlag confirms settings that delete history at once (rule R3).
func DeleteHistoryFlag() cli.Flag {
	return BoolFlag("delete-history", "accept a retention_days or usage_hours that deletes history at once")
}

// AllowsEmpty reports whether the user has said that an empty input is meant.
func (s *Session) AllowsEmpty() bool { return s.Bool(allowEmptyFlag) }

// GuardEmpty decides about an input that lists nobody, which is more often a failed export than a wish. It returns nil
// with --allow-empty, and otherwise refusal, whose next step then names that flag if the command has it.
func (s *Session) GuardEmpty(refusal error) error {
	if s.AllowsEmpty() {
		return nil
	}
	if !slices.ContainsFunc(s.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == allowEmptyFlag }) {
		return refusal
	}

	const advice = " To empty the list on purpose, add --" + allowEmptyFlag + "."
	if e, ok := errors.AsType[*Failure](refusal); ok {
		e.Next += advice
	} else if e, ok := errors.AsType[*client.Error](refusal); ok {
		e.Next += advice
	}
	return refusal
}

// OpenInput opens a file that the user named. "-" means standard input. label names the flag or argument in error
// messages, here and in the functions below.
func (s *Session) OpenInput(label, name string) (io.ReadCloser, error) {
	if name == "-" {
		return s.interruptibleInput(), nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, s.Usagef("%s: %v", label, ShortenPathError(err))
	}
	return f, nil
}

// ReadFile reads a text file of at most limit bytes, or standard input, and converts it to UTF-8.
func (s *Session) ReadFile(label, name string, limit int64) ([]byte, error) {
	content, err := s.ReadList(label, name, limit)
	if err == nil && text.Check(content) != nil {
		return nil, s.Usagef("%s: %s: %v", label, name, text.ErrNUL)
	}
	return content, err
}

// ReadList is ReadFile for a list of users, which may be a workbook instead of text.
func (s *Session) ReadList(label, name string, limit int64) ([]byte, error) {
	source, err := s.OpenInput(label, name)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	content, err := io.ReadAll(io.LimitReader(source, limit+1))
	switch {
	case err != nil:
		return nil, s.Usagef("%s: %v", label, ShortenPathError(err))
	case int64(len(content)) > limit:
		return nil, s.Usagef("%s: %s is larger than %d bytes", label, name, limit)
	}
	return text.Decode(content), nil
}

// interruptibleInput returns standard input as a reader that Ctrl-C ends. A blocked read would ignore the signal.
func (s *Session) interruptibleInput() io.ReadCloser {
	reader, writer := io.Pipe()
	stop := context.AfterFunc(s.Ctx(), func() { writer.CloseWithError(errors.New("interrupted")) })
	go func() {
		_, err := io.Copy(writer, s.In)
		stop()
		writer.CloseWithError(err)
	}()
	return reader
}

// ReadPEM reads a file with keys or certificates.
func (s *Session) ReadPEM(label, name string) ([]byte, error) {
	content, err := s.ReadFile(label, name, MaxInputSize)
	return text.PEM(content), err
}

// ExtractDocument extracts a signed document of one of the given kinds from surrounding text, such as an e-mail.
func (s *Session) ExtractDocument(label, input string, kinds ...string) (string, error) {
	document, err := signed.Received(input, kinds...)
	if err != nil {
		return "", Failf(ExitRefused, "", "%s: %s: %v", s.Name(), label, err)
	}
	return document, nil
}

// ExtractContract extracts a signed contract from a text, with the binding that ties the contract to one cluster.
func (s *Session) ExtractContract(text string) (document, binding string, err error) {
	if document, err = s.ExtractDocument("FILE", text, signed.ContractKinds()...); err != nil {
		return "", "", err
	}
	if binding, err = signed.ReceivedBeside(text, signed.BindingKind); err != nil {
		return "", "", Failf(ExitRefused, "", "%s: FILE: %v", s.Name(), err)
	}
	return document, binding, nil
}

// ReadInlineOrFile returns its argument if that is a license key or a borrow token. Otherwise it reads the file of
// that name.
func (s *Session) ReadInlineOrFile(label, argument string) (string, error) {
	if strings.HasPrefix(argument, signed.BorrowKind+".") || strings.HasPrefix(argument, signed.LicenseKeyKind+".") {
		return argument, nil
	}
	text, err := s.ReadFile(label, argument, maxKeyFileSize)
	return string(text), err
}

// ShortenPathError removes the system call's name from a file error. It also truncates the path, because a user may
// have pasted a whole document in place of a file name.
func ShortenPathError(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%.200s: %w", pathErr.Path, pathErr.Err)
	}
	return err
}

// PasswordVariable holds the password of a protected file, for scripts.
const PasswordVariable = "LICET_KEY_PASSWORD" //nolint:gosec // G101: it is where the password is, not the password.

// AskNewPassword asks twice for the password of a new file.
func (s *Session) AskNewPassword() (string, error) {
	password, err := s.AskPassword("New password")
	if err != nil || s.Getenv(PasswordVariable) != "" {
		return password, err
	}
	repeated, err := s.AskPassword("Repeat the password")
	if err != nil || repeated != password {
		return "", errors.Join(err, s.Usagef("the passwords do not match"))
	}
	return password, nil
}

// AskPassword returns the password in the environment, or asks for it.
func (s *Session) AskPassword(prompt string) (string, error) {
	if given := s.Getenv(PasswordVariable); given != "" {
		return given, nil
	}
	password, err := s.AskSecret(prompt)
	switch {
	case errors.Is(err, ErrNoTerminal):
		return "", Usagef("Run the command in a terminal, or set "+PasswordVariable+" to the password.",
			"%s: a password is required, but there is no terminal to ask for it", s.Name())
	case err == nil && password == "":
		return "", s.Usagef("the password is empty")
	}
	return password, err
}

// ErrNoTerminal means that nobody can type an answer.
var ErrNoTerminal = errors.New("the input is not a terminal")

// AskSecret reads a line from the terminal without showing it.
func (s *Session) AskSecret(prompt string) (string, error) {
	terminal, ok := s.In.(*os.File)
	if !ok || !term.IsTerminal(int(terminal.Fd())) {
		return "", ErrNoTerminal
	}
	oldState, err := term.GetState(int(terminal.Fd()))
	if err != nil {
		return "", err
	}
	fmt.Fprintf(s.Err, "%s: ", prompt)
	typed := make(chan string, 1)
	go func() {
		text, _ := term.ReadPassword(int(terminal.Fd())) // Without an answer it is empty.
		typed <- string(text)
	}()
	select {
	case password := <-typed:
		fmt.Fprintln(s.Err)
		return password, nil
	case <-s.Ctx().Done(): // After Ctrl-C, turn the terminal's echo back on.
		_ = term.Restore(int(terminal.Fd()), oldState) // it fails only if the terminal is gone
		return "", Failf(ExitInternal, "", "%s: interrupted", s.Name())
	}
}
