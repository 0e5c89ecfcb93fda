package install

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/connection"
)

const (
	startTimeout      = 2 * time.Minute
	startPollInterval = 250 * time.Millisecond
	// slowStartAfter is when the user is told that the start takes longer than usual.
	slowStartAfter = 15 * time.Second
)

// systemctl runs a command on the package's service.
func (inst *installer) systemctl(verb string) error {
	//nolint:gosec // G204: the verb is one of ours
	out, err := exec.CommandContext(inst.Ctx(), "systemctl", verb, "licet.service").CombinedOutput()
	if err != nil {
		return command.Failf(command.ExitInternal, "`journalctl -u licet` shows the cause.",
			"systemctl %s licet: %v: %s", verb, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// hasService reports whether systemd runs this node, as it does with the Linux package.
func (inst *installer) hasService() bool {
	_, err := os.Stat("/run/systemd/system") // it exists while systemd is running
	// `systemctl cat` succeeds only if the service is installed.
	return err == nil && inst.configDir == systemConfigDir && inst.systemctl("cat") == nil
}

// stopService stops a previously configured node that is waiting without data, to free its data directory.
func (inst *installer) stopService() error {
	if !inst.hasConfig || !inst.hasService() {
		return nil
	}
	return inst.systemctl("stop")
}

// startService writes the connection file, starts the service, and waits until the node is a full member. It returns
// the cluster's members, or nil if there is no service and the operator has to start the node.
func (inst *installer) startService(c config.Config) ([]apiv1.Member, error) {
	local, err := server.LocalConnection(c)
	if err != nil {
		return nil, err
	}
	// With this file, commands on this machine need no flags. It has the operator token, and is protected like it.
	path := filepath.Join(inst.configDir, connection.DefaultName)
	if err := inst.Save(path, local.Text(), command.SecretMode); err != nil {
		return nil, err
	}
	if err := chownLike(inst.configDir, path); err != nil || !inst.hasService() {
		return nil, err
	}
	if err := inst.systemctl("restart"); err != nil {
		return nil, err
	}
	node, err := newLocalClient(inst.Session, local, 3*time.Second)
	if err != nil {
		return nil, err
	}
	defer node.Close()
	return inst.awaitFullMember(node, c)
}

// result is the JSON output of an installation. members comes from startService.
func (inst *installer) result(c config.Config, cluster string, members []apiv1.Member) map[string]any {
	return map[string]any{"cluster": cluster, "node": c.Node.ID, "config": inst.configPath(), "started": members != nil}
}

// awaitFullMember polls the node until membersIfReady succeeds, for up to startTimeout.
func (inst *installer) awaitFullMember(node *client.Client, c config.Config) ([]apiv1.Member, error) {
	ctx, cancel := context.WithTimeout(inst.Ctx(), startTimeout)
	defer cancel()
	slowWarning := time.After(slowStartAfter)
	reason := errors.New("it is not responding")
	for {
		members, err := membersIfReady(ctx, node)
		if err == nil {
			return members, nil
		}
		if ctx.Err() == nil { // the timeout's own error would hide the real reason
			reason = err
		}
		select {
		case <-time.After(startPollInterval):
		case <-slowWarning:
			inst.Note("node %s is not a full member yet; waiting for up to two minutes. "+
				"The other nodes must reach it at %s", c.Node.ID, c.Node.Advertise)
		case <-ctx.Done():
			return nil, command.Failf(command.ExitUnreachable,
				"The node keeps trying. Check that the other nodes can reach "+c.Node.Advertise.String()+"; "+
					"`licet doctor --config "+inst.configPath()+"` and `journalctl -u licet` show more details. "+
					"If you ran `licet join` with the wrong --host, run it again with the correct one.",
				"node %s is installed and running, but is not a full member yet: %v", c.Node.ID, reason)
		}
	}
}

// newLocalClient returns an operator's client for this machine's node. Flags and environment variables supply only a
// client certificate, and the CA if the connection file has none.
func newLocalClient(s *command.Session, local connection.File, timeout time.Duration) (*client.Client, error) {
	s.IgnoreLogin()
	fromFlags, _ := s.ClientOptions() // this may fail for lack of a connection file, which local replaces
	options := client.Options{
		Endpoints:   local.Endpoints,
		CA:          local.CACertificates(),
		Token:       local.Token,
		Certificate: fromFlags.Certificate,
		Key:         fromFlags.Key,
		Timeout:     timeout,
	}
	if options.CA == nil {
		options.CA = fromFlags.CA
	}
	return client.New(options)
}

// membersIfReady returns the members if the node is ready, which it is only as a voter or a replica.
func membersIfReady(ctx context.Context, node *client.Client) ([]apiv1.Member, error) {
	if _, err := node.Ready(ctx); err != nil {
		return nil, err
	}
	answer, err := node.Members(ctx)
	if err != nil {
		return nil, err
	}
	return answer.Value.Members, nil
}

// printStartHint explains how to start the node on a machine without the systemd service.
func (inst *installer) printStartHint(p *command.Page) {
	p.Line("Start it with:\n\n  licet server --config %s", inst.configPath())
	if inst.configDir != systemConfigDir {
		p.Line("\nTo point licet commands at this node, run:\n\n  export %s=%s", connection.Variable, inst.configDir)
	}
}
