package transport

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// tuneForTransfers makes the kernel close a connection whose other end has acknowledged nothing for a time. If that
// can't be set, the connection's deadlines still end it.
//
// It also asks for BBR, if the kernel has it. The default congestion control would fill the router's queue on a slow
// link, where heartbeats and renewals then wait, and would crawl on a long link that loses packets.
func tuneForTransfers(conn *net.TCPConn, timeout time.Duration) {
	// Keep-alives cover the wait for an answer, when all data has been acknowledged.
	_ = conn.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: timeout / 2, Interval: time.Second})
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
			_ = unix.SetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION, "bbr")
		})
	}
}
