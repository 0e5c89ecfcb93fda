package sidecar

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// countsLast is how long the service passes on an application's counts. Older ones may be wrong, because a replica on
// another host can have changed the users.
const countsLast = time.Minute

// OpenHeadcount starts a service for an application that keeps its own users.
func OpenHeadcount(ctx context.Context, c *client.Client, o client.InstallationOptions) (*Service, error) {
	last := new(counts)
	headcount, err := c.OpenHeadcount(ctx, o, last.get)
	if err != nil {
		return nil, err
	}
	return newService(&headcount.Installation, map[string]operation{
		"/v1/login": {nil, func(context.Context, request) (any, error) {
			return licenseOf(headcount.Purchase(), ""), headcount.MayLogIn()
		}},
		"/v1/add": {[]string{"active", "area"}, func(ctx context.Context, r request) (any, error) {
			last.raise(r.active)
			if err := headcount.Renew(ctx); err != nil {
				return nil, err
			}
			// The cluster holds the license for a minute, in which the application creates the user.
			return allowed, headcount.Add(ctx, r.area, func() error { return nil })
		}},
		"/v1/report": {[]string{"active"}, func(ctx context.Context, r request) (any, error) {
			last.set(r.active)
			return allowed, headcount.Renew(ctx)
		}},
	}), nil
}

// counts are the numbers of active users that the application has last sent.
type counts struct {
	mu     sync.Mutex
	active apiv1.Quantities
	at     time.Time
}

func (c *counts) get(context.Context) (apiv1.Quantities, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) >= countsLast {
		return nil, client.ErrCountUnknown
	}
	return c.active, nil
}

func (c *counts) set(active apiv1.Quantities) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active, c.at = active, time.Now()
}

// raise is like set, but lowers no recent count: a worker may have counted just before another took the last license.
func (c *counts) raise(active apiv1.Quantities) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := time.Now()
	for area, n := range c.active {
		if n > active[area] && time.Since(c.at) < countsLast {
			active[area], at = n, c.at
		}
	}
	c.active, c.at = active, at
}
