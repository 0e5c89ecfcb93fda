//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/signal"
	"os/user"
	"strconv"
	"syscall"
)

// listenOnSocket creates a socket that only this user can open, and the members of a group if one is named.
func listenOnSocket(ctx context.Context, path, group string) (net.Listener, error) {
	maxLength := len(syscall.RawSockaddrUnix{}.Path) - 1 // without the terminating zero
	if len(path) > maxLength || path[0] == '@' {
		// With @, Linux would make an abstract socket, which has no permissions.
		return nil, fmt.Errorf("its path must have at most %d bytes, and not begin with @", maxLength)
	}
	if err := removeStaleSocket(ctx, path); err != nil {
		return nil, err
	}
	// Changing the mode afterwards would leave a moment in which anybody can connect.
	oldMask := syscall.Umask(0o177)
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", path)
	syscall.Umask(oldMask)
	if err != nil || group == "" {
		return listener, err
	}
	if err := shareWith(group, path); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}

// removeStaleSocket removes the socket that a crash has left behind, and nothing else.
func removeStaleSocket(ctx context.Context, path string) error {
	if info, err := os.Lstat(path); err == nil && info.Mode().Type() != fs.ModeSocket {
		return errors.New("another kind of file has this name")
	}
	connection, err := new(net.Dialer).DialContext(ctx, "unix", path)
	switch {
	case err == nil:
		return errors.Join(errors.New("a service is already listening on it"), connection.Close())
	case errors.Is(err, syscall.ECONNREFUSED):
		return os.Remove(path)
	}
	return nil
}

// shareWith opens a socket to a group, which is given by its name or number.
func shareWith(group, path string) error {
	number := group
	if found, err := user.LookupGroup(group); err == nil {
		number = found.Gid
	}
	id, err := strconv.ParseUint(number, 10, 31) // 31 bits fit into an int on every system
	if err != nil {
		return fmt.Errorf("there is no group %q", group)
	}
	if err := os.Chown(path, -1, int(id)); err != nil {
		return fmt.Errorf("%w; this user must be a member of the group %s", err, group)
	}
	return os.Chmod(path, 0o660) //nolint:gosec // G302: the group must be able to connect.
}

// detach leaves the application's process group and terminal. A signal to the whole group then doesn't reach this
// process, which must still check the seat in.
func detach() {
	_, _ = syscall.Setsid() // it fails if the process has a group of its own already
	signal.Ignore(syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGPIPE, syscall.SIGTSTP)
}
