package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/transport"
)

// MaxInvitationTTL is the maximum lifetime of an invitation.
const MaxInvitationTTL = 24 * time.Hour

// InvitationDir is the directory in which a node tracks its invitations, which are the tokens of join commands. Each
// invitation is a file named after its id. The first line has the number of machines that may join, and each further
// line has the name of a machine that did.
type InvitationDir string

// InvitationDirOf returns the directory of a node's invitations.
func InvitationDirOf(c config.Config) InvitationDir {
	return InvitationDir(filepath.Join(c.Node.DataDir, "invitations"))
}

// Add records a new invitation, and deletes the ones that are too old to be valid.
func (dir InvitationDir) Add(id string, machines uint64) error {
	if err := os.MkdirAll(string(dir), 0o700); err != nil {
		return err
	}
	if _, err := dir.WithdrawOlderThan(MaxInvitationTTL); err != nil {
		return err
	}
	return transport.WriteSecret(filepath.Join(string(dir), id), fmt.Appendln(nil, machines))
}

// WithdrawOlderThan deletes the invitations whose files have not changed for minAge, and returns their number.
func (dir InvitationDir) WithdrawOlderThan(minAge time.Duration) (n int, _ error) {
	entries, err := os.ReadDir(string(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	for _, e := range entries {
		if info, statErr := e.Info(); statErr == nil && time.Since(info.ModTime()).Abs() >= minAge {
			n++
			err = errors.Join(err, os.Remove(filepath.Join(string(dir), e.Name())))
		}
	}
	return n, errors.Join(err, atomicfile.SyncDir(string(dir)))
}

// redeem calls welcome unless the invitation is used up, and then records the machine's name. A machine that retries
// under the same name counts once. Calls must not overlap.
func (dir InvitationDir) redeem(id, name string, welcome func() error) error {
	if id == "" {
		// An invitation from an older release has no id and no file. Package transport has verified its MAC instead.
		return welcome()
	}
	path := filepath.Join(string(dir), id)
	text, _ := os.ReadFile(path) // without its file, there is no such invitation
	lines := strings.Fields(string(text))
	if len(lines) == 0 {
		return transport.ErrInvitationForged
	}
	limit, _ := strconv.Atoi(lines[0]) // a damaged file lets no new machine join
	machines := lines[1:]
	isRetry := slices.Contains(machines, name)
	if !isRetry && len(machines) >= limit {
		return fmt.Errorf("the token was already used by the maximum number of machines: %s",
			strings.Join(machines, ", "))
	}
	if err := welcome(); err != nil {
		return err
	}
	if isRetry {
		return nil
	}
	// Without O_CREATE, an invitation that was withdrawn meanwhile stays withdrawn.
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return transport.ErrInvitationForged
	}
	_, err = fmt.Fprintln(file, name)
	return errors.Join(err, file.Sync(), file.Close())
}
