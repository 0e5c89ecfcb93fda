package login

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/connection"
)

// fileName differs from the names of connection files, so that applications don't pick up an administrator's token.
const fileName = "login.json"

// savedLogin is the content of login.json, which `licet login` writes to the user's configuration directory.
type savedLogin struct {
	command.Login
	// Provider is set if the token came from an OpenID Connect provider.
	Provider *provider `json:"oidc,omitempty"`
}

func loginPath(s *command.Session) (string, error) {
	dir := connection.UserDirectory(s.Getenv)
	if dir == "" {
		return "", s.Usagef("there is no directory to save the login in; " +
			"set HOME or XDG_CONFIG_HOME, or APPDATA on Windows")
	}
	return filepath.Join(dir, fileName), nil
}

// loadLogin reads the saved login. It returns nil if the user has not logged in.
func loadLogin(s *command.Session) (*savedLogin, error) {
	path, err := loginPath(s)
	if err != nil {
		return nil, nil //nolint:nilnil,nilerr // Without a configuration directory, there is no login.
	}
	text, err := os.ReadFile(path)
	// sudo can leave HOME at a directory that this user can't enter.
	inaccessible := errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR)
	if errors.Is(err, fs.ErrNotExist) || inaccessible {
		return nil, nil //nolint:nilnil // There is no login.
	}
	login := new(savedLogin)
	if err != nil || json.Unmarshal(text, login) != nil || len(login.Endpoints) == 0 {
		return nil, command.Usagef(
			"Run `licet login URL` again, or `licet logout`.",
			"the saved login in %s is damaged",
			path,
		)
	}
	login.Path = path
	return login, nil
}

func (login *savedLogin) save(ctx context.Context, path string) error {
	text, _ := json.MarshalIndent(login, "", "  ") // it has only texts and a time
	return command.Save(ctx, path, append(text, '\n'), command.SecretMode)
}

// lockLogin takes a file lock, so that two commands don't use the same refresh token. Many providers treat a reused
// token as stolen.
func lockLogin(ctx context.Context, path string) (*flock.Flock, error) {
	const retry = 20 * time.Millisecond
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, command.ShortenPathError(err)
	}
	l := flock.New(path + ".lock")
	_, err := l.TryLockContext(ctx, retry)
	return l, err
}

func (login *savedLogin) lockAndSave(s *command.Session, path string) error {
	l, err := lockLogin(s.Ctx(), path)
	if err != nil {
		return err
	}
	return errors.Join(login.save(s.Ctx(), path), l.Close())
}

// removeLogin deletes the saved login, and returns it unless it was damaged.
func removeLogin(s *command.Session, path string) (*savedLogin, error) {
	if _, err := os.Lstat(path); err != nil {
		return nil, err
	}
	// Wait for a refresh in progress, which would otherwise save the login again after its removal.
	if l, err := lockLogin(s.Ctx(), path); err == nil {
		defer func() { _ = l.Close() }() // the lock ends with the process anyway
	}
	login, _ := loadLogin(s)
	return login, atomicfile.Remove(path)
}

// LoadSaved returns the saved login, or nil if there is none. A token from an identity provider is refreshed while the
// command runs. The function implements [command.Program.Login].
func LoadSaved(s *command.Session) (*command.Login, error) {
	login, err := loadLogin(s)
	if login == nil {
		return nil, err
	}
	if login.Provider != nil {
		r := &refresher{session: s, login: login}
		login.Attach = r.attach
	}
	return &login.Login, nil
}
