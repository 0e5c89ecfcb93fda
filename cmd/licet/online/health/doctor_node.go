//go:build !windows

package health

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/transport"
)

// checkLocalNode checks the node that --config describes, whether or not it is running. It also completes the options
// for the checks of the cluster. Problems become findings; only the Windows version returns an error.
func (d *doctor) checkLocalNode(options *client.Options) error { //nolint:unparam // see above
	file := d.String("config")
	if c, err := server.LoadConfig(d.Session, file); err != nil {
		failure, _ := command.AsFailure(err)
		d.Fail("config", failure.Next, "%s", strings.ReplaceAll(failure.Detail, "\n", "; "))
	} else {
		d.OK("config", "%s and the files that it refers to are valid (node %s)", file, c.Node.ID)
		d.checkConfiguredNode(c, options)
	}
	return nil
}

// checkConfiguredNode checks a node's files, ports and peers. Where the user has given no endpoints, CA or token, it
// puts the node's own into options.
func (d *doctor) checkConfiguredNode(c config.Config, options *client.Options) {
	d.checkHTTPCertificate(c.HTTP)
	if err := server.CheckAPIHost(c.HTTP); err != nil {
		d.Warn("certificates", server.HostRemedy(c.Node.ID), "%v", err)
	}
	d.checkDirectory(c)
	d.checkDisk(c.Node.DataDir)
	certificates, err := transport.LoadCertificates(server.CertificateFiles(c))
	if err != nil {
		d.Fail("certificates",
			"Issue a new certificate: `licet cluster tls node "+c.Node.ID+"`, or through your own CA.", "%v", err)
		return
	}
	d.checkCertificate(c, certificates)
	endpoints := d.surveyNodes(c, certificates)
	if len(endpoints) == 0 {
		endpoints = []string{c.HTTP.Advertise}
	}
	if given, _ := d.FlagOrEnv("endpoints", "LICET_ENDPOINTS"); given == "" {
		options.Endpoints = endpoints
		options.Discover = false
	}
	if options.CA == nil && c.HTTP.Cert == c.TLS.Cert {
		options.CA, _ = os.ReadFile(c.TLS.CA) // LoadCertificates has just read this file
	}
	if options.Token == "" {
		// The check of the configuration reports an invalid token file.
		options.Token, _ = server.ReadSecret("auth.operator_token_file", c.Auth.OperatorTokenFile, server.MinTokenBytes)
	}
}

// checkHTTPCertificate checks the API's certificate, if the configuration names one.
func (d *doctor) checkHTTPCertificate(c config.HTTP) {
	if c.Cert == "" {
		return
	}
	expiry := server.APICertificateExpiry(c)
	switch left := time.Until(expiry); {
	case expiry.IsZero():
		d.Fail("certificates", "Correct http.cert and http.key.",
			"the certificate %s does not match the key %s", c.Cert, c.Key)
	case left <= 0:
		d.Fail("certificates", "Issue a new certificate for the API.",
			"%s %s", c.Cert, health.FormatExpiry(expiry))
	case left < noun.CertificateWarningPeriod:
		d.Warn("certificates", "Issue a new certificate for the API.",
			"%s %s", c.Cert, health.FormatExpiry(expiry))
	default:
		d.OK("certificates", "%s (the API certificate) %s", c.Cert, health.FormatExpiry(expiry))
	}
}

// checkCertificate checks the certificate that the node presents to other nodes.
func (d *doctor) checkCertificate(c config.Config, certificates *transport.Certificates) {
	expiry := certificates.NotAfter()
	switch name := certificates.Identity().Name; {
	case name != c.Node.ID:
		d.Fail("certificates", "Correct tls.cert or node.id.",
			"%s is the certificate of node %s, not of %s", c.TLS.Cert, name, c.Node.ID)
	case c.TLS.CaKey != "" && time.Until(expiry) < noun.CertificateWarningPeriod:
		d.Warn("certificates", "Switch to a new CA, as described in docs/tls.md.",
			"the CA certificate in %s %s", c.TLS.CA, health.FormatExpiry(expiry))
	case c.TLS.CaKey != "":
		d.OK("certificates", "the node issues its own certificate with %s, and renews it every day", c.TLS.CaKey)
	case time.Until(expiry) < noun.CertificateWarningPeriod:
		d.Warn("certificates", "Issue a new certificate and replace the file.",
			"%s, or a CA certificate in its chain, %s", c.TLS.Cert, health.FormatExpiry(expiry))
	default:
		d.OK("certificates", "%s matches its key and chains to %s; it %s",
			c.TLS.Cert, c.TLS.CA, health.FormatExpiry(expiry))
	}
}

// checkDirectory checks that the data directory belongs to this node, and that the node can start from it.
func (d *doctor) checkDirectory(c config.Config) {
	owner, err := cluster.DirectoryOf(c.Node.DataDir)
	needsRejoin := owner.Left || owner.Copy
	switch {
	case err != nil:
		d.Fail("data", "Check the owner and mode of the directory. If the file is damaged, "+rejoinAdvice(c),
			"%s: %v", c.Node.DataDir, err)
	case owner.Node == "":
		d.OK("data", "%s contains no node data yet", c.Node.DataDir)
	case owner.Node != c.Node.ID:
		d.Fail("data", "Correct node.id or node.data_dir.",
			"%s has the data of node %s, not of %s", c.Node.DataDir, owner.Node, c.Node.ID)
	case c.Cluster.Rejoin && needsRejoin:
		d.Warn("data", "Start the node while the other nodes are running.",
			"%s is a copy, or belongs to a former member: the node will rejoin", c.Node.DataDir)
	case owner.Copy && !owner.Left:
		next := "If the original is gone, set cluster.rejoin to true, " +
			"start the node and run `licet cluster replace " + owner.Node + "`."
		d.Fail("data", next, "%s is a copy of another directory", c.Node.DataDir)
	case owner.Left:
		d.Fail("data", "To rejoin the cluster, "+rejoinAdvice(c),
			"node %s left its cluster, or was removed, replaced or left behind", owner.Node)
	case owner.Cluster == "":
		d.OK("data", "%s belongs to node %s, and contains no cluster data yet", c.Node.DataDir, owner.Node)
	default:
		d.OK("data", "%s has the data of node %s, cluster %s", c.Node.DataDir, owner.Node, owner.Cluster)
	}
}

// rejoinAdvice says how to bring back a node whose data directory is unusable.
func rejoinAdvice(c config.Config) string {
	return fmt.Sprintf("wipe the directory, start the node and run `licet cluster replace %s`.", c.Node.ID)
}
