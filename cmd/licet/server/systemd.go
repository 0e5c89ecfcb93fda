package server

import (
	"fmt"
	"net"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

// confirmStart checks what `licet cluster config check` does, and then lets `systemctl start` succeed, as in
// sd_notify(3). The unit can't leave the check to ExecStartPre, whose failures systemd retries whatever their status.
//
// The start doesn't wait until the node is ready, because that needs the other nodes.
func confirmStart(s *command.Session, c config.Config) error {
	if err := checkStartFiles(c); err != nil && asNotYetValid(err) == nil {
		return err
	}
	noteWarnings(s, c)

	socket := s.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(s.Ctx(), "unixgram", socket)
	if err == nil {
		_, err = conn.Write([]byte("READY=1"))
		_ = conn.Close() // the datagram has been sent
	}
	if err != nil {
		return fmt.Errorf("report the start to systemd: %w", err)
	}
	return nil
}
