//go:build !linux

package transport

import (
	"net"
	"time"
)

// tuneForTransfers needs Linux. Elsewhere, the connection's deadlines end it.
func tuneForTransfers(*net.TCPConn, time.Duration) {}
