//go:build !windows

package health

import (
	"context"
	"net"
	"strings"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/transport"
)

// checkPorts checks that a running node responds at its advertised address, or that a stopped node's ports are free.
// self is the result of querying the advertised address.
func (d *doctor) checkPorts(cfg config.Config, certificates *transport.Certificates, self cluster.SurveyResult) {
	if self.Err == nil {
		d.OK("ports", "node %s is running version %s, and responds at %s", self.Node, self.Version, self.Address)
		if self.Node != cfg.Node.ID {
			d.Fail("ports", "Correct node.advertise: another node has this address.",
				"%s responds as node %s, not as %s", self.Address, self.Node, cfg.Node.ID)
		}
		return
	}
	if probePort(d.Ctx(), cfg.Node.Listen.String(), false) == nil {
		d.checkStopped(cfg)
	} else if d.respondsLocally(cfg, certificates) {
		if d.failsInDNS("ports", self.Address) {
			return
		}
		d.ownAddress, d.ownFailure = self.Address, len(d.Findings)
		d.Fail("ports",
			"Check that this address leads to this machine, and that no firewall blocks it. If you gave `licet join` "+
				"the wrong --host, run it again with the correct one. Otherwise, correct node.advertise.",
			"node %s is running, but does not respond at its advertised address %s", cfg.Node.ID, self.Address)
		return
	}
	ports := []struct {
		key     string
		address config.HostPort
		udp     bool
	}{
		{"node.listen", cfg.Node.Listen, false},
		{"http.listen", cfg.HTTP.Listen, false},
		{"gossip.listen", cfg.Gossip.Listen, true},
	}
	for _, port := range ports {
		if err := probePort(d.Ctx(), port.address.String(), port.udp); err != nil {
			d.Fail("ports",
				"`ss -ltnup` shows which process is using the port. Stop it, or choose another port. "+
					"If the process is this node, check its log, because it does not respond at "+self.Address+".",
				"%s: %v", port.key, err)
			continue
		}
		d.OK("ports", "%s %s is free; the node is not running", port.key, port.address)
	}
}

// respondsLocally reports whether the program that is using the node's port is the node itself.
func (d *doctor) respondsLocally(cfg config.Config, certificates *transport.Certificates) bool {
	ctx, cancel := context.WithTimeout(d.Ctx(), surveyTimeout(cfg))
	defer cancel()
	// A connection to 0.0.0.0 goes to this machine. The error is only about closing the connection.
	nodes, _ := cluster.Survey(ctx, certificates, []string{cfg.Node.Listen.String()})
	return nodes[0].Node == cfg.Node.ID
}

// checkStopped reports a member that is not running, with the reason if the node could record one.
func (d *doctor) checkStopped(cfg config.Config) {
	owner, err := cluster.DirectoryOf(cfg.Node.DataDir)
	if err != nil || owner.Cluster == "" {
		return
	}
	if last := server.ReadLastFailure(cfg); last != nil {
		d.Fail("process",
			"Fix that cause, and then start the node. `journalctl -u licet` shows its log, and "+
				"docs/troubleshooting.md explains the messages.",
			"node %s stopped at %s: %s", cfg.Node.ID, humanize.FormatTime(last.At),
			strings.ReplaceAll(last.Reason, "\n", "; "))
		return
	}
	d.Warn("process",
		"Start the node. If you didn't stop it, look for the reason in the last lines of its log "+
			"(`journalctl -u licet`).", "node %s is not running", cfg.Node.ID)
}

// probePort returns an error if it can't listen on an address with TCP and, if udp is set, with UDP.
func probePort(ctx context.Context, address string, udp bool) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	if err := listener.Close(); err != nil || !udp {
		return err
	}
	socket, err := new(net.ListenConfig).ListenPacket(ctx, "udp", address)
	if err != nil {
		return err
	}
	return socket.Close()
}
