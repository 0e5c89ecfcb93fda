package main

import (
	"context"
	"errors"
	"net"
)

// listenOnSocket fails, because a file mode wouldn't keep other users out.
func listenOnSocket(context.Context, string, string) (net.Listener, error) {
	return nil, errors.New("on Windows, use --listen and --secret-file")
}

// detach has nothing to do: applications start this program with a console of its own.
func detach() {}
