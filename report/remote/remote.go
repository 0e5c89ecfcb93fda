// Package remote gives reports what a cluster knows, through its API.
package remote

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/report"
)

// Open has a ledger begin with what the cluster knows of pools, and of the leases of a pool or of all, from before its first row.
func Open(ctx context.Context, c *client.Client, ledger *report.Ledger, pool string, at time.Time, options ...client.ReadOption) error {
	var pools []*fsmpb.PoolRecord
	for p, err := range c.AllPools(ctx, "", options...) {
		if err != nil {
			return err
		}
		if p.Created.Before(at) {
			pools = append(pools, poolRecord(p))
		}
	}
	var leases []report.Lease
	for x, err := range c.AllLeases(ctx, client.LeasePage{Pool: pool}, options...) {
		if err != nil {
			return err
		}
		if x.Since.Before(at) {
			leases = append(leases, report.Lease{
				ID: x.ID, Pool: x.Pool, Product: x.Product, User: x.User, Client: x.Client, Project: x.Project, Seats: x.Count,
				Since: x.Since, Ends: x.Ends, Renewals: x.Renewals, Borrowed: x.Borrow,
			})
		}
	}
	ledger.Open(at, pools, leases)
	return nil
}

// poolRecord is a pool as rows have it, without restrictions: who was barred is told by the rows.
func poolRecord(p apiv1.Pool) *fsmpb.PoolRecord {
	d := p.Definition
	out := &fsmpb.Pool{
		Name: d.Name, Contract: d.Contract, Size: d.Size, Shared: d.Shared, Linger: d.Linger, QueueLimit: d.QueueLimit, QueueLimitEach: d.QueueLimitEach, OfferTtl: d.OfferTTL,
		TicketTtl: d.TicketTTL, TtlMin: d.TTLMin, TtlMax: d.TTLMax, TtlDefault: d.TTLDefault, Site: d.Site,
	}
	for _, name := range slices.Sorted(maps.Keys(d.Products)) {
		x := d.Products[name]
		product := &fsmpb.PoolProduct{Name: name, Cap: x.Cap, MaxCheckoutDays: x.MaxCheckoutDays, LowWater: x.LowWater}
		for _, r := range x.Reservations {
			product.Reservations = append(product.Reservations, &fsmpb.Reservation{Name: r.Name, Seats: r.Seats, Users: r.Users, Domains: r.Domains, Groups: r.Groups})
		}
		out.Products = append(out.Products, product)
	}
	return &fsmpb.PoolRecord{Pool: out, Active: p.State == apiv1.PoolStateActive, CreatedMs: p.Created.UnixMilli()}
}
