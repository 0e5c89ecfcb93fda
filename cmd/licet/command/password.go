package command

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/term"
)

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
	var password string
	select {
	case password = <-typed:
	case <-s.Ctx().Done(): // After Ctrl-C, turn the terminal's echo back on.
		_ = term.Restore(int(terminal.Fd()), oldState) // it fails only if the terminal is gone
		return "", Failf(ExitInternal, "", "%s: interrupted", s.Name())
	}
	fmt.Fprintln(s.Err)
	return password, nil
}
