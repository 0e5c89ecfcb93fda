package server

import (
	"context"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/console"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/transport"
)

// withConsole wraps the API's handler with the web console, unless http.console is off. Pages that are waiting for a
// change return when ctx ends.
func withConsole(
	ctx context.Context, c config.Config, handler http.Handler, node *cluster.Node,
	certificates *transport.Certificates, issuer *oidc.Issuer, log hclog.Logger,
) http.Handler {
	if !c.HTTP.Console {
		return handler
	}
	return console.New(console.Options{
		InputsVersion: func(customer string) uint64 {
			return node.View().ForCustomer(customer).RecommendationInputsHash()
		},
		API:                  handler,
		CookieKey:            node.SessionKey,
		Issuer:               issuer,
		Stopping:             ctx.Done(),
		Log:                  log,
		IsGroupInAccessRules: func(group string) bool { return node.View().GroupIsNamed(group) },
		CAPEM:                func() []byte { return apiCAPEM(c) },
		// Desktops don't trust the console's certificate, so a host name that uses it is only for browsers.
		IsBrowserOnlyHost: func(host string) bool {
			consoleCert, _ := readConsoleCertificate(c.HTTP) // reloading the certificate logs any error
			return usesConsoleCertificate(host, consoleCert, certificates.APICertificate())
		},
	})
}
