package client

import (
	"net/http"
	"time"

	"github.com/licet/licet/internal/connection/proxy"
)

// SetClock replaces the clock that times the seats.
func (c *Client) SetClock(now func() time.Duration) { c.clock = now }

// SetMacOS says whether the client gives the advice for macOS.
func (c *Client) SetMacOS(is bool) { c.runsOnMacOS = is }

// Transport is the one that sends the requests.
func (c *Client) Transport() *http.Transport { return c.http.Transport.(*proxy.Transport).Transport }

// Guarded and NewClock export the clock constructors for tests.
var (
	Guarded  = combineClocks
	NewClock = newClock
)
