//go:build !windows

package health

import (
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/threshold"
	"github.com/licet/licet/transport"
)

// checkLocalNode checks the node that --config describes, whether or not it is running. It also completes the options
// for the checks of the cluster. Problems become findings; only the Windows version returns an error.
func (d *doctor) checkLocalNode(options *client.Options) error {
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
func (d *doctor) checkConfiguredNode(cfg config.Config, options *client.Options) {
	d.checkHTTPCertificate(cfg.HTTP)
	if err := server.CheckAPIHost(cfg); err != nil {
		d.Warn("certificates", server.HostRemedy(cfg.Node.ID), "%v", err)
	}
	for _, clients := range server.StrandedClients(cfg) {
		d.Warn("address", clients.Next, "%s", clients.Detail)
	}
	d.checkDirectory(cfg)
	d.checkDisk(cfg.Node.DataDir)
	certificates, err := transport.LoadCertificates(server.CertificateFiles(cfg))
	if err != nil {
		d.Fail("certificates",
			"Issue a new certificate: `licet cluster tls node "+cfg.Node.ID+"`, or through your own CA.", "%v", err)
		return
	}
	d.checkCertificate(cfg, certificates)
	endpoints := d.surveyNodes(cfg, certificates)
	if len(endpoints) == 0 {
		endpoints = []string{cfg.HTTP.Advertise}
	}
	if given, _ := d.FlagOrEnv("endpoints", "LICET_ENDPOINTS"); given == "" {
		options.Endpoints = endpoints
		options.Discover = false
	}
	if options.CA == nil {
		options.CA = server.ClientCA(cfg, cfg.HTTP.Advertise)
	}
	if options.Token == "" {
		// The check of the configuration reports an invalid token file.
		tokenFile := cfg.Auth.OperatorTokenFile
		options.Token, _ = server.ReadSecret("auth.operator_token_file", tokenFile, server.MinTokenBytes)
	}
}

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
		d.Fail("certificates", "Issue a new certificate for the API.", "%s %s", c.Cert, health.FormatExpiry(expiry))
	case left < threshold.CertificateWarning:
		d.Warn("certificates", "Issue a new certificate for the API.", "%s %s", c.Cert, health.FormatExpiry(expiry))
	default:
		d.OK("certificates", "%s (the API certificate) %s", c.Cert, health.FormatExpiry(expiry))
	}
}

// checkCertificate checks the certificate that the node presents to other nodes.
func (d *doctor) checkCertificate(cfg config.Config, certificates *transport.Certificates) {
	expiry := certificates.NotAfter()
	switch name := certificates.Identity().Name; {
	case name != cfg.Node.ID:
		d.Fail("certificates", "Correct tls.cert or node.id.",
			"%s is the certificate of node %s, not of %s", cfg.TLS.Cert, name, cfg.Node.ID)
	case cfg.TLS.CaKey != "" && time.Until(expiry) < threshold.CertificateWarning:
		d.Warn("certificates", "Switch to a new CA, as described in docs/tls.md.",
			"the CA certificate in %s %s", cfg.TLS.CA, health.FormatExpiry(expiry))
	case cfg.TLS.CaKey != "":
		d.OK("certificates", "the node issues its own certificate with %s, and renews it every day", cfg.TLS.CaKey)
	case time.Until(expiry) < threshold.CertificateWarning:
		d.Warn("certificates", "Issue a new certificate and replace the file.",
			"%s, or a CA certificate in its chain, %s", cfg.TLS.Cert, health.FormatExpiry(expiry))
	default:
		d.OK("certificates", "%s matches its key and chains to %s; it %s",
			cfg.TLS.Cert, cfg.TLS.CA, health.FormatExpiry(expiry))
	}
}

// checkDirectory checks that the data directory belongs to this node, and that the node can start from it.
func (d *doctor) checkDirectory(cfg config.Config) {
	owner, err := cluster.DirectoryOf(cfg.Node.DataDir)
	switch {
	case err != nil:
		d.Fail("data", "Check the owner and mode of the directory. If the file is damaged, "+rejoinAdvice(cfg),
			"%s: %v", cfg.Node.DataDir, err)
	case owner.Node == "":
		d.OK("data", "%s contains no node data yet", cfg.Node.DataDir)
	case owner.Node != cfg.Node.ID:
		d.Fail("data", "Correct node.id or node.data_dir.",
			"%s has the data of node %s, not of %s", cfg.Node.DataDir, owner.Node, cfg.Node.ID)
	case cfg.Cluster.Rejoin && (owner.Left || owner.IsCopy):
		d.Warn("data", "Start the node while the other nodes are running.",
			"%s is a copy, or belongs to a former member: the node will rejoin", cfg.Node.DataDir)
	case owner.IsCopy && !owner.Left:
		next := "If the original is gone, set cluster.rejoin to true, " +
			"start the node and run `licet cluster replace " + owner.Node + "`."
		d.Fail("data", next, "%s is a copy of another directory", cfg.Node.DataDir)
	case owner.Left:
		d.Fail("data", "To rejoin the cluster, "+rejoinAdvice(cfg),
			"node %s left its cluster, or was removed, replaced or left behind", owner.Node)
	case owner.Cluster == "":
		d.OK("data", "%s belongs to node %s, and contains no cluster data yet", cfg.Node.DataDir, owner.Node)
	default:
		d.OK("data", "%s has the data of node %s, cluster %s", cfg.Node.DataDir, owner.Node, owner.Cluster)
	}
}

// rejoinAdvice says how to bring back a node whose data directory is unusable.
func rejoinAdvice(cfg config.Config) string {
	return fmt.Sprintf("wipe the directory, start the node and run `licet cluster replace %s`.", cfg.Node.ID)
}
