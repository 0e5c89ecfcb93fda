package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// desktops are programs that each have a client and a connection of their own, over TLS. Each holds one lease, which
// its client renews by itself.
type desktops interface {
	// start starts desktop n and connects it to one of the nodes in turn. It is safe for concurrent use.
	start(ctx context.Context, n int) error
	// renewals returns the number of renewals so far. It fails if a lease was lost.
	renewals(ctx context.Context) (int, error)
	// stopAll ends all desktops.
	stopAll() error
}

// desktopsRound measures the desktops of all systems at the same time: they leave the machine mostly idle, and take
// minutes.
func (s settings) desktopsRound(ctx context.Context, round int, into *results) error {
	isSkipped := func(name string) bool { return len(s.selectLoads(name, desktopMorning, desktopDay)) == 0 }
	names := slices.DeleteFunc([]string{licetName, etcdName}, isSkipped)
	errs := make([]error, len(names))
	mornings := make([]sample, len(names))
	days := make([]sample, len(names))
	var all sync.WaitGroup
	var measuring sync.WaitGroup
	measuring.Add(len(names))
	for i, name := range names {
		all.Go(func() {
			mornings[i], days[i], errs[i] = s.runDesktopsOf(ctx, name, &measuring)
		})
	}
	all.Wait()
	for i, name := range names {
		if errs[i] == nil {
			into.add(name, round, desktopMorning, mornings[i])
			into.add(name, round, desktopDay, days[i])
		}
	}
	return errors.Join(errs...)
}

// runDesktopsOf starts one system with its desktops, measures them, and stops them. measuring counts the systems that
// are still being measured. Stopping the desktops would disturb those, so it waits for them first.
func (s settings) runDesktopsOf(
	ctx context.Context, systemName string, measuring *sync.WaitGroup,
) (morning, day sample, err error) {
	markMeasured := sync.OnceFunc(measuring.Done)
	defer markMeasured() // in case the system fails before it is measured

	// 5,000 desktops get licet's default TTL of five minutes. Fewer get a shorter one, so that the total rate of
	// renewals stays the same.
	const ttlPerDesktop = 5 * time.Minute / 5000
	ttl := time.Duration(s.desktops) * ttlPerDesktop
	const overTLS = true
	err = s.withSystem(ctx, systemName, overTLS, func(sys system) error {
		all, err := sys.desktops(ctx, s.desktops, uint32(ttl.Seconds()))
		if err != nil {
			return err
		}
		morning, day, err = measureDesktops(ctx, sys, all, s.desktops, ttl)
		markMeasured()
		measuring.Wait()
		return errors.Join(err, all.stopAll())
	})
	return morning, day, err
}

// measureDesktops measures two phases. In the "morning", a fifth of the TTL, all desktops start. In the "day", the
// following third of the TTL, each renews its lease.
func measureDesktops(
	ctx context.Context,
	sys system,
	all desktops,
	count int,
	ttl time.Duration,
) (morning, day sample, err error) {
	arrivals := load{
		Callers:       min(count, 256),
		Rate:          float64(count) / (ttl / 5).Seconds(),
		Duration:      ttl, // only an upper limit: MaxOperations ends the load
		MaxOperations: count,
	}
	morning, err = withUsage(sys, func() (sample, error) {
		// Use the outer context: a seat ends with its context, and the load's ends after the last start.
		return arrivals.run(ctx, func(_ context.Context, _, n int) error { return all.start(ctx, n) })
	})
	if err != nil {
		return morning, day, err
	}
	if day, err = measureIdle(ctx, sys, ttl/3); err != nil {
		return morning, day, err
	}
	// All renewals belong to the day, because no client renews before a quarter of the TTL.
	day.Done, err = all.renewals(ctx)
	return morning, day, err
}

// licetDesktops hold seats of licet.
type licetDesktops struct {
	cluster *licet
	options client.Options
	clients []*client.Client
	seats   []*client.Seat
}

const heldPool = "held"

// desktops prepares desktops that use a client token, and verify the proof of each response.
func (l *licet) desktops(ctx context.Context, count int, ttl uint32) (desktops, error) {
	pool := apiv1.PoolDefinition{Name: heldPool, Size: uint64(count), TTLMin: ttl, TTLDefault: ttl}
	if err := l.createPlainPool(pool); err != nil {
		return nil, err
	}
	token, err := l.client.CreateToken(
		ctx,
		apiv1.TokenCreation{Name: "desktops", Role: apiv1.AccessRoleClient, Pools: []string{heldPool}},
	)
	if err != nil {
		return nil, err
	}
	o := l.options
	o.Token = token.Value.Token
	o.VendorKeys, err = os.ReadFile(filepath.Join(l.dir, "vendor.pub"))
	return &licetDesktops{
		cluster: l,
		options: o,
		clients: make([]*client.Client, count),
		seats:   make([]*client.Seat, count),
	}, err
}

func (h *licetDesktops) start(ctx context.Context, n int) (err error) {
	o := h.options
	// Rotate the endpoints, so that the desktops are spread over the nodes.
	o.Endpoints = slices.Concat(o.Endpoints[n%nodes:], o.Endpoints[:n%nodes])
	if h.clients[n], err = client.New(o); err != nil {
		return err
	}
	request := apiv1.Checkout{
		Pool:    heldPool,
		Product: plainProduct,
		User:    fmt.Sprint("user-", n),
		Client:  fmt.Sprint("workstation-", n),
	}
	h.seats[n], err = h.clients[n].Hold(ctx, request)
	return err
}

func (h *licetDesktops) renewals(ctx context.Context) (sum int, err error) {
	for n, seat := range h.seats {
		if err := seat.Err(); err != nil {
			return 0, fmt.Errorf("holder %d: %w", n, err)
		}
	}
	leases := 0
	for lease, err := range h.cluster.client.AllLeases(ctx, client.LeasePage{Pool: heldPool, Limit: 1000}) {
		if err != nil {
			return 0, err
		}
		leases++
		sum += int(lease.Renewals)
	}
	if leases != len(h.seats) {
		return 0, fmt.Errorf("%d seats are held, %d are there", len(h.seats), leases)
	}
	return sum, nil
}

func (h *licetDesktops) stopAll() error {
	// The load only serves to close the seats in parallel. Its measurements are discarded.
	closers := load{Callers: 64, Duration: time.Hour, MaxOperations: len(h.seats)}
	_, err := closers.run(context.Background(), func(_ context.Context, _, n int) error {
		if h.seats[n] == nil {
			return nil
		}
		defer h.clients[n].Close()
		return h.seats[n].Close()
	})
	return err
}

// etcdDesktops keep leases of etcd alive. Its leader renews them in memory, and writes nothing.
type etcdDesktops struct {
	cluster *etcd
	ttl     int64
	clients []*clientv3.Client
	// renewed counts the acknowledged renewals, and lost counts the leases that etcd no longer keeps alive.
	renewed, lost atomic.Int64
}

func (e *etcd) desktops(_ context.Context, count int, ttl uint32) (desktops, error) {
	return &etcdDesktops{cluster: e, ttl: int64(ttl), clients: make([]*clientv3.Client, count)}, nil
}

func (h *etcdDesktops) start(ctx context.Context, n int) (err error) {
	if h.clients[n], err = h.cluster.client(h.cluster.endpoints[n%nodes]); err != nil {
		return err
	}
	lease, err := h.clients[n].Grant(ctx, h.ttl)
	if err != nil {
		return err
	}
	answers, err := h.clients[n].KeepAlive(ctx, lease.ID)
	if err != nil {
		return err
	}
	// The first renewal is sent at once, and belongs to the arrival.
	<-answers
	go func() {
		for range answers {
			h.renewed.Add(1)
		}
		h.lost.Add(1)
	}()
	return nil
}

func (h *etcdDesktops) renewals(context.Context) (int, error) {
	if lost := h.lost.Load(); lost > 0 {
		return 0, fmt.Errorf("%d leases were lost", lost)
	}
	return int(h.renewed.Load()), nil
}

func (h *etcdDesktops) stopAll() error {
	var errs []error
	for _, c := range h.clients {
		if c != nil {
			errs = append(errs, c.Close())
		}
	}
	return errors.Join(errs...)
}
