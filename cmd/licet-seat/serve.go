package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop/sidecar"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/input/text"
)

const (
	minSecretLength    = 16
	maxSecretFileBytes = 1 << 10
)

// serveCommand returns `licet-seat serve`, which runs the HTTP service of package sidecar.
func serveCommand() *cli.Command {
	return command.Verb{
		Name: "serve", Usage: "check the named users of a web application, as a local HTTP service", Run: runServe,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "public-key", Usage: "`FILE` with the public keys of the vendor or the cluster"},
			&cli.StringFlag{Name: "dir", Usage: "keep the offline permit in `DIR`"},
			&cli.BoolFlag{Name: "own-users", Usage: "the application keeps its own users, and reports their numbers"},
			&cli.StringFlag{Name: "socket", Usage: "listen on the Unix socket `PATH` (default DIR/licet.sock)"},
			&cli.StringFlag{Name: "group", Usage: "with --socket: let the members of `GROUP` use the socket too"},
			&cli.StringFlag{Name: "listen", Usage: "listen on a loopback `ADDRESS` such as 127.0.0.1:7010 instead"},
			&cli.StringFlag{Name: "secret-file", Usage: "with --listen: require the secret in `FILE` from callers"},
		},
		About: "Set LICET_CONNECTION to the installation's connection file, which comes from\n" +
			"`licet token create NAME --role instance --instance INSTANCE --connection FILE`.\n" +
			"--public-key and --dir are required. See docs/applications.md.",
	}.Command()
}

func runServe(s *command.Session) error {
	if s.String("public-key") == "" || s.String("dir") == "" {
		return s.Usagef("--public-key and --dir are required")
	}
	// Listening comes first, so that a second copy stops before it changes anything.
	listener, secret, err := listen(s)
	if err != nil {
		return err
	}
	defer listener.Close() //nolint:errcheck // the server may have closed it
	service, err := openService(s)
	if err != nil {
		return err
	}
	defer service.Close()
	service.Secret = secret
	fmt.Fprintf(s.Err, "The license service for instance %d is listening on %s.\n", service.Serial(), listener.Addr())
	server := &http.Server{Handler: service, ReadTimeout: time.Minute}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err := <-failed:
		return err
	case <-s.Ctx().Done():
		return server.Shutdown(context.WithoutCancel(s.Ctx()))
	}
}

func openService(s *command.Session) (*sidecar.Service, error) {
	keys, err := s.ReadPEM("--public-key", s.String("public-key"))
	if err != nil {
		return nil, err
	}
	options, err := s.ClientOptions()
	if err != nil {
		return nil, err
	}
	// The client remembers the cluster's nodes in a file. Keep it in --dir, as a service may have no home directory.
	options.MembersDir = s.String("dir")
	c, err := client.New(options)
	if err != nil {
		return nil, s.Usagef("%v", err)
	}
	open := sidecar.OpenRoster // licet keeps the list of users
	if s.Bool("own-users") {
		open = sidecar.OpenHeadcount // licet learns only how many there are
	}
	onProblem := func(problem error) {
		if problem == nil {
			s.Note("the offline permit was renewed again")
		} else if s.Ctx().Err() == nil {
			s.Note("the offline permit could not be renewed: %v", problem)
		}
	}
	service, err := open(s.Ctx(), c, client.InstallationOptions{Keys: keys, Dir: s.String("dir"), OnProblem: onProblem})
	if clientErr, ok := errors.AsType[*client.Error](err); ok {
		// Only the Detail of a wrapped client.Error is printed. Put the whole text there, because it also says why the
		// stored offline permit can't be used.
		clientErr.Detail = err.Error()
	} else if err != nil {
		err = command.Usagef("Check --public-key, --dir and --own-users. "+
			"A vendor's key works only if the contract is bound to the cluster (cluster_key).", "%v", err)
	}
	return service, err
}

// listen opens the Unix socket or the loopback port that the flags name. Only a port has a secret.
func listen(s *command.Session) (_ net.Listener, secret string, _ error) {
	switch {
	case s.IsSet("listen") != s.IsSet("secret-file"):
		return nil, "", s.Usagef("--listen and --secret-file need each other, because any local user can reach a port")
	case s.IsSet("listen") && s.IsSet("socket"):
		return nil, "", s.Usagef("--listen can't be combined with --socket")
	case s.IsSet("group") && !s.IsSet("socket"):
		return nil, "", s.Usagef("--group needs --socket, in a directory that the group can enter")
	case s.IsSet("listen"):
		return listenOnLoopback(s)
	}
	if err := command.MakePrivateDirectory(s.String("dir")); err != nil {
		return nil, "", err
	}
	path := cmp.Or(s.String("socket"), filepath.Join(s.String("dir"), "licet.sock"))
	listener, err := listenOnSocket(s.Ctx(), path, s.String("group"))
	if err != nil {
		return nil, "", s.Usagef("the socket %s can't be created: %v", path, err)
	}
	return listener, "", nil
}

func listenOnLoopback(s *command.Session) (_ net.Listener, secret string, _ error) {
	address, err := netip.ParseAddrPort(s.String("listen"))
	if err != nil || !address.Addr().IsLoopback() {
		return nil, "", s.Usagef("--listen: %q is not a loopback address such as 127.0.0.1:7010", s.String("listen"))
	}
	saved, err := s.ReadFile("--secret-file", s.String("secret-file"), maxSecretFileBytes)
	if err != nil {
		return nil, "", err
	}
	secret = text.Word(saved)
	if len(secret) < minSecretLength {
		return nil, "", s.Usagef("--secret-file: the secret has %d characters, but needs at least %d; "+
			"`openssl rand -hex 16` prints one", len(secret), minSecretLength)
	}
	listener, err := new(net.ListenConfig).Listen(s.Ctx(), "tcp", address.String())
	return listener, secret, err
}
