package health

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/transport"
)

const (
	// surveyTimeout bounds the wait for other nodes.
	surveyTimeout = 3 * time.Second
	// spaceLeast is the space in bytes below which a node should not be started.
	spaceLeast = 100 << 20
)

// examineNode examines the node of a configuration on this machine, whether it runs or not. It has the cluster
// asked where that node and those that it knows serve, unless the command line says where.
func (d *doctor) examineNode(o *client.Options) {
	c, ok := d.loadForDoctor(d.String("config"))
	if !ok {
		return
	}
	d.examineHTTPCertificate(c.HTTP)
	if err := server.CheckAPIHost(c.HTTP); err != nil {
		d.warn("certificates", server.HostRemedy(c.Node.ID), "%v", err)
	}
	d.examineDirectory(c)
	d.examineDisk(c.Node.DataDir)
	certificates, err := transport.LoadCertificates(server.CertificateFiles(c))
	if err != nil {
		d.fail("certificates",
			"Issue a new certificate: `licet cluster tls node "+c.Node.ID+"`, or through your own CA.", "%v", err)
		return
	}
	d.examineCertificate(c, certificates)
	known := d.examineNodes(c, certificates)
	if len(known) == 0 {
		known = []string{c.HTTP.Advertise}
	}
	if given, _ := d.Setting("endpoints", "LICET_ENDPOINTS"); given == "" {
		o.Endpoints = known
		o.Discover = false
	}
	if o.CA == nil && c.HTTP.Cert == c.TLS.Cert {
		o.CA, _ = os.ReadFile(c.TLS.CA) // it was read with the certificates
	}
	if o.Token == "" {
		// A file that is no token was reported with the configuration.
		o.Token, _ = server.ReadSecret("auth.operator_token_file", c.Auth.OperatorTokenFile, server.MinToken)
	}
}

func (d *doctor) examineHTTPCertificate(c config.HTTP) {
	if c.Cert == "" {
		return
	}
	ends := server.APICertificateEnd(c)
	switch left := time.Until(ends); {
	case ends.IsZero():
		d.fail("certificates", "Correct http.cert and http.key.",
			"the certificate %s does not match the key %s", c.Cert, c.Key)
	case left <= 0:
		d.fail("certificates", "Issue a new certificate for the API.", "%s %s", c.Cert, ending(ends, time.Now()))
	case left < noun.CertificateSoon:
		d.warn("certificates", "Issue a new certificate for the API.", "%s %s", c.Cert, ending(ends, time.Now()))
	default:
		d.ok("certificates", "%s (the API certificate) %s", c.Cert, ending(ends, time.Now()))
	}
}

func (d *doctor) examineCertificate(c config.Config, certificates *transport.Certificates) {
	ends := certificates.NotAfter()
	switch name := certificates.Identity().Name; {
	case name != c.Node.ID:
		d.fail("certificates", "Correct tls.cert or node.id.", "%s is the certificate of node %s, not of %s", c.TLS.Cert, name, c.Node.ID)
	case c.TLS.CaKey != "" && time.Until(ends) < noun.CertificateSoon:
		d.warn("certificates", "Switch to a new CA, as described in docs/tls.md.",
			"the CA certificate in %s %s", c.TLS.CA, ending(ends, time.Now()))
	case c.TLS.CaKey != "":
		d.ok("certificates", "the node issues its own certificate with %s, and renews it every day", c.TLS.CaKey)
	case time.Until(ends) < noun.CertificateSoon:
		d.warn("certificates", "Issue a new certificate and replace the file.",
			"%s, or a CA certificate in its chain, %s", c.TLS.Cert, ending(ends, time.Now()))
	default:
		d.ok("certificates", "%s matches its key and chains to %s; it %s", c.TLS.Cert, c.TLS.CA, ending(ends, time.Now()))
	}
}

func (d *doctor) examineDirectory(c config.Config) {
	is, err := cluster.DirectoryOf(c.Node.DataDir)
	switch {
	case err != nil:
		d.fail("data", "Check the owner and mode of the directory. If the file is damaged, "+comeBack(c), "%s: %v", c.Node.DataDir, err)
	case is.Node == "":
		d.ok("data", "%s contains no node data yet", c.Node.DataDir)
	case is.Node != c.Node.ID:
		d.fail("data", "Correct node.id or node.data_dir.", "%s has the data of node %s, not of %s", c.Node.DataDir, is.Node, c.Node.ID)
	case c.Cluster.Rejoin && (is.Left || is.Copy):
		d.warn("data", "Start the node while the other nodes are running.",
			"%s is a copy, or belongs to a former member: the node will rejoin", c.Node.DataDir)
	case is.Copy && !is.Left:
		next := "If the original is gone, set cluster.rejoin to true, " +
			"start the node and run `licet cluster replace " + is.Node + "`."
		d.fail("data", next, "%s is a copy of another directory", c.Node.DataDir)
	case is.Left:
		d.fail("data", "To rejoin the cluster, "+comeBack(c),
			"node %s left its cluster, or was removed, replaced or left behind", is.Node)
	case is.Cluster == "":
		d.ok("data", "%s belongs to node %s, and contains no cluster data yet", c.Node.DataDir, is.Node)
	default:
		d.ok("data", "%s has the data of node %s, cluster %s", c.Node.DataDir, is.Node, is.Cluster)
	}
}

// comeBack says how a node comes back whose data are of no use.
func comeBack(c config.Config) string {
	return fmt.Sprintf("wipe the directory, start the node and run `licet cluster replace %s`.", c.Node.ID)
}

// examineNodes asks this node and those that it names, and returns where those that answer serve clients.
func (d *doctor) examineNodes(c config.Config, certificates *transport.Certificates) (serving []string) {
	ctx, cancel := d.within(surveyTimeout)
	defer cancel()
	own := c.Node.Advertise.String()
	list, err := cluster.Survey(ctx, certificates, append([]string{own}, without(server.Addresses(c.Cluster.Peers), own)...))
	if err != nil {
		d.warn("peers", "", "closing connections: %v", err)
	}
	d.unborn = belongsNowhere(c.Node.DataDir, list)
	for i, s := range list {
		if s.Err == nil && s.HTTP != "" {
			serving = append(serving, apiOf(s, c.HTTP.Listen))
		}
		if i == 0 {
			d.examinePorts(c, certificates, s)
			continue
		}
		d.examinePeer(c, s)
	}
	d.examineIdentities(c, list)
	return serving
}

// apiOf is where this machine reaches a node's API. A container may advertise the port that its host publishes on the loopback address; the
// other containers reach it under its name, at the port that they listen on themselves.
func apiOf(s cluster.Surveyed, listen config.HostPort) string {
	at, err := url.Parse(s.HTTP)
	host := config.HostPort(s.Address).Host()
	if err != nil || !isLocal(at.Hostname()) || isLocal(host) || isLocal(listen.Host()) {
		return s.HTTP
	}
	return at.Scheme + "://" + net.JoinHostPort(host, fmt.Sprint(listen.Port()))
}

// belongsNowhere reports that neither the owner of a directory nor any of the nodes belongs to a cluster.
func belongsNowhere(dir string, list []cluster.Surveyed) bool {
	own, err := cluster.DirectoryOf(dir)
	return err == nil && own.Cluster == "" && !slices.ContainsFunc(list, func(s cluster.Surveyed) bool { return s.Formed })
}

func (d *doctor) examinePeer(c config.Config, s cluster.Surveyed) {
	limit := c.Limits.MaxClockSkew
	switch apart := s.ClockDifference.Abs(); {
	case s.Err != nil && d.unborn:
		d.warn("peers", "Start that node, too.",
			"%s is not responding yet: %s", s.Address, status.Convert(s.Err).Message())
	case s.Err != nil:
		d.silentPeers[s.Address] = len(d.Checks)
		d.fail("peers",
			"Start the node. If it is running, open its node port in the firewall, and check that both nodes have "+
				"certificates from the same CA. If it was removed, delete it from cluster.peers.",
			"%s: %s", s.Address, status.Convert(s.Err).Message())
	case apart > limit:
		d.fail("clocks", "Correct the wrong clock, and check its time service (`chronyc tracking`).",
			"%s's clock differs by %s from this machine's; the limit is %s", s.Node,
			noun.Offset(s.ClockDifference.Milliseconds()), limit)
	case apart > limit/clockShare:
		d.warn("clocks", "Check the time service on both machines (`chronyc tracking`).",
			"%s's clock differs by %s from this machine's; the limit is %s", s.Node,
			noun.Offset(s.ClockDifference.Milliseconds()), limit)
	default:
		d.ok("peers", "%s responds at %s (version %s, clock offset %s)", s.Node, s.Address, s.Version,
			noun.Offset(s.ClockDifference.Milliseconds()))
	}
}

// excuseFormerPeers corrects the checks of peers that are silent because they are no longer members.
func (d *doctor) excuseFormerPeers(members []apiv1.Member) {
	for address, i := range d.silentPeers {
		isAt := func(m apiv1.Member) bool { return m.Address == address }
		if len(members) > 0 && !slices.ContainsFunc(members, isAt) {
			d.Checks[i] = checked{
				warned, "peers", address + " doesn't respond, and is not the address of any member",
				"Replace it in cluster.peers with a current address, which `licet cluster members` shows.",
			}
		}
	}
}

// examineIdentities compares who belongs to which cluster.
func (d *doctor) examineIdentities(c config.Config, list []cluster.Surveyed) {
	own, err := cluster.DirectoryOf(c.Node.DataDir)
	if err != nil {
		return
	}
	named := map[string]string{}
	if own.Cluster != "" {
		named[own.Cluster] = c.Node.ID
	}
	lost := own.Cluster == "" && slices.ContainsFunc(list, func(s cluster.Surveyed) bool { return s.Formed && s.Member })
	if lost {
		d.fail("data", replaceOrRecover(c.Node.ID, list),
			"node %s is a member of the cluster, but has lost its data: %s contains none", c.Node.ID, c.Node.DataDir)
	}
	for _, s := range list {
		if s.Err != nil {
			continue
		}
		if s.Formed {
			named[s.Cluster] = s.Node
		} else if s.Expect != c.Cluster.Expect && s.Expect != 0 && c.Cluster.Expect != 0 {
			d.fail("peers", "Set the same cluster.expect on all nodes.",
				"%s expects %d nodes, but this node expects %d", s.Node, s.Expect, c.Cluster.Expect)
		}
	}
	if len(named) > 1 {
		d.fail("peers", "Check cluster.peers: these are nodes of different clusters.",
			"the nodes belong to %d different clusters, including those of %s", len(named),
			strings.Join(sortedValues(named), ", "))
	}
}

// replaceOrRecover says how to bring back a member that has lost its data.
func replaceOrRecover(id string, list []cluster.Surveyed) string {
	if slices.ContainsFunc(list, func(s cluster.Surveyed) bool { return s.QuorumLost }) {
		return cluster.RecoverAdvice
	}
	return "Make sure that the node is running. Then run `licet cluster replace " + id + "`."
}

func sortedValues(m map[string]string) (list []string) {
	for _, v := range m {
		list = append(list, v)
	}
	slices.Sort(list)
	return list
}

func without(list []string, one string) []string {
	return slices.DeleteFunc(list, func(x string) bool { return x == one })
}

// examinePorts sees that a node that runs has its ports, and that one that does not will get them.
func (d *doctor) examinePorts(c config.Config, certificates *transport.Certificates, self cluster.Surveyed) {
	if self.Err == nil {
		d.ok("ports", "node %s is running version %s, and responds at %s", self.Node, self.Version, self.Address)
		if self.Node != c.Node.ID {
			d.fail("ports", "Correct node.advertise: another node has this address.",
				"%s responds as node %s, not as %s", self.Address, self.Node, c.Node.ID)
		}
		return
	}
	if free(d.Ctx(), c.Node.Listen.String(), false) == nil {
		d.examineStopped(c)
	} else if d.respondsLocally(c, certificates) {
		d.fail("ports",
			"Check that this address leads to this machine, and that no firewall blocks it. If you gave `licet join` "+
				"the wrong --host, run it again with the correct one. Otherwise, correct node.advertise.",
			"node %s is running, but does not respond at its advertised address %s", c.Node.ID, self.Address)
		return
	}
	for _, p := range []struct {
		key     string
		address config.HostPort
		packets bool
	}{{"node.listen", c.Node.Listen, false}, {"http.listen", c.HTTP.Listen, false}, {"gossip.listen", c.Gossip.Listen, true}} {
		if err := free(d.Ctx(), p.address.String(), p.packets); err != nil {
			d.fail("ports",
				"`ss -ltnup` shows which process is using the port. Stop it, or choose another port. "+
					"If the process is this node, check its log, because it does not respond at "+self.Address+".",
				"%s: %v", p.key, err)
			continue
		}
		d.ok("ports", "%s %s is free; the node is not running", p.key, p.address)
	}
}

// respondsLocally reports whether the program that is using the node's port is the node itself.
func (d *doctor) respondsLocally(c config.Config, certificates *transport.Certificates) bool {
	ctx, cancel := d.within(surveyTimeout)
	defer cancel()
	// A connection to 0.0.0.0 goes to this machine. The error is only about closing the connection.
	list, _ := cluster.Survey(ctx, certificates, []string{c.Node.Listen.String()})
	return list[0].Node == c.Node.ID
}

// examineStopped says why a member is not running, as far as it could record that.
func (d *doctor) examineStopped(c config.Config) {
	is, err := cluster.DirectoryOf(c.Node.DataDir)
	if err != nil || is.Cluster == "" {
		return
	}
	if last := server.ReadLastFailure(c); last != nil {
		d.fail("process",
			"Fix that cause, and then start the node. `journalctl -u licet` shows its log, and "+
				"docs/troubleshooting.md explains the messages.",
			"node %s stopped at %s: %s", c.Node.ID, noun.When(last.At), strings.ReplaceAll(last.Reason, "\n", "; "))
		return
	}
	d.warn("process",
		"Start the node. If you didn't stop it, look for the reason in the last lines of its log "+
			"(`journalctl -u licet`).", "node %s is not running", c.Node.ID)
}

// free reports why a port can't be listened on; packets asks for UDP, too.
func free(ctx context.Context, address string, packets bool) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	if err := l.Close(); err != nil || !packets {
		return err
	}
	p, err := new(net.ListenConfig).ListenPacket(ctx, "udp", address)
	if err != nil {
		return err
	}
	return p.Close()
}
