// Command examples runs one of two small web applications with named-user licensing.
// LICET_CONNECTION names the installation's connection file. docs/applications.md explains it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/examples/dashboard"
	"github.com/licet/licet/examples/intranet"
)

var (
	app    = flag.String("app", "intranet", "intranet (licet manages its users) or dashboard (manages its own users)")
	public = flag.String("public", "cluster.pem", "`file` with the public key of the cluster or the vendor")
	listen = flag.String("listen", "127.0.0.1:8080", "`address` to listen on")
)

func main() {
	flag.Parse()
	err := run(context.Background())
	fmt.Fprintln(os.Stderr, err)
	if clientErr, ok := errors.AsType[*client.Error](err); ok {
		fmt.Fprintln(os.Stderr, clientErr.Advice())
	}
	os.Exit(1) //nolint:forbidigo // this is main
}

// run serves until something fails.
func run(ctx context.Context) error {
	handler, err := open(ctx)
	if err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", *listen)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "The %s is listening on http://%s\n", *app, listener.Addr())
	return (&http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}).Serve(listener)
}

func open(ctx context.Context) (http.Handler, error) {
	options, err := client.FromEnvironment()
	if err != nil {
		return nil, err
	}
	c, err := client.New(options)
	if err != nil {
		return nil, err
	}
	o := client.InstallationOptions{Dir: *app + "-data"}
	// A real product has this key built in, so that its customers can't change it.
	if o.Keys, err = os.ReadFile(*public); err != nil {
		return nil, fmt.Errorf("-public: %w", err)
	}
	switch *app {
	case "intranet":
		return intranet.Open(ctx, c, o)
	case "dashboard":
		return dashboard.Open(ctx, c, o)
	}
	return nil, fmt.Errorf("-app: %q is neither intranet nor dashboard", *app)
}
