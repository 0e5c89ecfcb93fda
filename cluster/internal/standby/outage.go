package standby

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// maxDenials is the maximum number of denials that a node remembers during one partition.
const maxDenials = 10_000

// grant is a standby seat that a caller has got.
type grant struct {
	*fsmpb.OutageRequest
	request, handle string
}

// Grant answers a checkout at an isolated node. origin has the caller, the request id and what the node observed. The
// outcome has a lease or a denial, whose code is seats.SiteIsolated if no standby seat suits. It is nil if the
// request's pools keep no standby seats at this site.
func (k *Keeper) Grant(origin *fsmpb.Command, cmd *fsmpb.Checkout) (o *fsmpb.Outcome, handle string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	v := k.core.View()
	start := seats.LocalStart{Ask: cmd, Origin: origin, Extend: k.rideout.Extend}
	request := fmt.Sprintf("%q", []string{origin.Actor, origin.RequestId, cmd.User, cmd.Client})
	var granted []*fsmpb.OutageRequest
	for _, x := range k.grants {
		if x.request == request {
			start.Lease = x.Lease
			start.Holder = x.Ask.Holder
			return v.StartLocally(start), x.handle
		}
		granted = append(granted, x.OutageRequest)
	}
	asks, refusal := v.StandbyRequests(k.rideout.Name(), origin, cmd, granted)
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, ""
	}
	if len(asks) == 0 {
		return nil, ""
	}
	for _, ask := range asks {
		if o, handle := k.giveAway(v, start, ask, request); o != nil {
			return o, handle
		}
	}
	k.noteDenial(asks[0], request)
	return &fsmpb.Outcome{Refusal: refusals.New(seats.SiteIsolated)}, ""
}

// giveAway serves a request with an unused seat of its pool, or returns nil.
func (k *Keeper) giveAway(v *fsm.View, start seats.LocalStart, ask *fsmpb.Checkout, request string) (
	o *fsmpb.Outcome, handle string,
) {
	leases := byHolder(v.StandbyAt(k.rideout.Name()))
	for i, x := range k.unused {
		l := leases[string(x.Holder)]
		if l == nil || l.Pool != ask.Pool || l.Product != ask.Product {
			continue
		}
		start.Lease = l.ID
		start.Holder = x.Holder
		if o := v.StartLocally(start); o.GetLease() != nil {
			k.unused = slices.Delete(k.unused, i, i+1)
			now := k.timekeeper.Wall().UnixMilli()
			o.GetLease().Lease.SinceMs = now
			ask.Holder = x.Holder
			entry := &fsmpb.OutageRequest{Ask: ask, Actor: start.Origin.Actor, Lease: l.ID, AtMs: now}
			entry.Charge = l.Held.Charge
			k.log = append(k.log, entry)
			k.grants = append(k.grants, grant{entry, request, x.handle})
			k.core.Log.Info("granted a standby seat", "pool", l.Pool, "product", l.Product, "lease", l.ID)
			return o, x.handle
		}
	}
	return nil, ""
}

// Granted returns the leases that the node has granted, but not yet reported.
func (k *Keeper) Granted() (leases []uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, x := range k.grants {
		leases = append(leases, x.Lease)
	}
	return leases
}

// noteDenial remembers a denied request once, however often it is retried.
func (k *Keeper) noteDenial(ask *fsmpb.Checkout, request string) {
	if ask.Queue {
		// A waiting program may use a new request id for each attempt.
		request = fmt.Sprintf("%q", []string{ask.Pool, ask.Product, ask.User, ask.Client, ask.Job})
	}
	if !k.denied[request] && len(k.denied) < maxDenials {
		k.denied[request] = true
		ask.Groups, ask.VouchedGroups = nil, nil
		k.log = append(k.log, &fsmpb.OutageRequest{Ask: ask, AtMs: k.timekeeper.Wall().UnixMilli()})
	}
}

// Extend is rideout.Rideout.Extend. It also notes until when a standby seat was in use.
func (k *Keeper) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	o := k.rideout.Extend(renewal)
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, x := range k.grants {
		if x.Lease == o.GetLease().GetLease().GetId() {
			x.HeardMs = k.timekeeper.Wall().UnixMilli()
		}
	}
	return o
}

// reportOutage tells the cluster of all requests in the log. The caller holds k.updating.
func (k *Keeper) reportOutage(ctx context.Context) error {
	for {
		if err := k.prepareReport(); err != nil || k.report == nil {
			return err
		}
		o, err := k.writer.Propose(ctx, k.report)
		if err != nil {
			return err
		}
		k.index = max(k.index, o.Index)
		k.report = nil
	}
}

// prepareReport moves the oldest requests of the log into a command, unless the last one has to be retried.
func (k *Keeper) prepareReport() (err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.report != nil {
		return nil
	}
	if len(k.log) == 0 {
		k.log = nil
		k.grants = nil
		clear(k.denied)
		return nil
	}
	cmd := new(fsmpb.ReportOutage)
	for len(k.log) > 0 && len(cmd.Requests) < seats.MaxOutageRequests && cmd.SizeVT() < fsm.MaxBody/4 {
		cmd.Requests = append(cmd.Requests, k.log[0])
		k.log = k.log[1:]
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: cmd}}
	k.report, err = fsm.NewCommand(k.core.Self().Actor(), rand.Text(), body)
	return err
}
