package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Written is one write and what its writer was told of it.
type Written struct {
	// ID is the request id, name that of the instance: both are used once only.
	ID, name string
	// serial is the instance's, if the write was acknowledged.
	serial uint64
	// Err is what was told otherwise.
	Err error
}

func (w Written) acknowledged() bool { return w.Err == nil }

// unknown: the writer was told that nobody knows (rule E2).
func (w Written) unknown() bool { return client.CodeOf(w.Err) == apiv1.CodeOutcomeUnknown }

// Load is a stream of writes: each creates an instance of one account.
type Load struct {
	c        *Cluster
	contract string
	cancel   context.CancelFunc
	writers  sync.WaitGroup
	// Acknowledged counts while the load runs.
	Acknowledged atomic.Int64

	mu      sync.Mutex
	entries []Written
}

// StartLoad starts writers, of which every second one asks its own node only and
// has little patience, so that it sees outcomes that are not known. With failover
// all of them go from node to node, as applications do.
func (c *Cluster) StartLoad(contract string, writers int, failover bool) *Load {
	c.T.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	l := &Load{c: c, contract: contract, cancel: cancel}
	c.T.Cleanup(func() { l.Stop() })
	for i := range writers {
		// Those that sit at one node do so at one that is there from the beginning.
		endpoints := Rotate(c.Endpoints(), i%c.setup.Expect)
		o := client.Options{Endpoints: endpoints}
		if !failover && i%2 == 1 {
			o = client.Options{Endpoints: endpoints[:1], Timeout: 2 * time.Second}
		}
		cl := c.NewClient(o)
		l.writers.Go(func() { l.write(ctx, cl, i) })
	}
	return l
}

// Rotate returns a copy of a list that begins at another element.
func Rotate(list []string, by int) []string {
	by %= len(list)
	return slices.Concat(list[by:], list[:by])
}

func (l *Load) write(ctx context.Context, cl *client.Client, writer int) {
	for n := 0; ctx.Err() == nil; n++ {
		w := Written{ID: fmt.Sprintf("%s:%d:%d", l.contract, writer, n), name: fmt.Sprintf("w%d-%d", writer, n)}
		// Not ctx: a write under way at the end is waited for, so that its outcome is known.
		a, err := l.create(context.Background(), cl, w)
		w.Err = err
		if err == nil {
			w.serial = a.Value.Serial
			l.Acknowledged.Add(1)
		}
		l.mu.Lock()
		l.entries = append(l.entries, w)
		l.mu.Unlock()
		l.c.rest(ctx)
	}
}

// rest is a pause between a client's requests, if there is to be one.
func (c *Cluster) rest(ctx context.Context) {
	if c.setup.Rest == 0 {
		return
	}
	timer := time.NewTimer(c.setup.Rest)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

func (l *Load) create(ctx context.Context, cl *client.Client, w Written) (*client.Answer[apiv1.Instance], error) {
	return cl.CreateInstance(client.WithRequestID(ctx, w.ID), l.contract, w.name, apiv1.Quantities{"primary": 1})
}

// WaitAcknowledged returns when so many more writes were acknowledged.
func (l *Load) WaitAcknowledged(more int64) {
	l.c.T.Helper()
	goal := l.Acknowledged.Load() + more
	Eventually(l.c.T, fmt.Sprintf("%d more writes are acknowledged", more), func() error {
		if now := l.Acknowledged.Load(); now < goal {
			return fmt.Errorf("%d are missing", goal-now)
		}
		return nil
	})
}

// Stop ends the stream and returns all writes, each with its answer.
func (l *Load) Stop() []Written {
	l.cancel()
	l.writers.Wait()
	return l.entries
}

// Check holds what the writers were told against what the cluster has.
func (l *Load) Check(entries []Written) {
	t := l.c.T
	t.Helper()
	l.checkPresent(entries)
	l.repeatAll(entries)
	// By now every write is done, and none twice.
	instances := l.c.Instances(l.contract)
	if len(instances) != len(entries) {
		t.Errorf("%d writes came to %d instances", len(entries), len(instances))
	}
	a, err := l.c.Client.Contract(context.Background(), l.contract)
	if err != nil {
		t.Fatal(err)
	}
	if got := a.Value.Areas["primary"].Allocated; got != uint64(len(entries)) {
		t.Errorf("%d writes of one account each allocated %d", len(entries), got)
	}
}

// checkPresent: an acknowledged write is there, one that was told to have failed is not.
func (l *Load) checkPresent(entries []Written) {
	t := l.c.T
	t.Helper()
	byName := map[string]uint64{}
	for _, i := range l.c.Instances(l.contract) {
		if _, twice := byName[i.Name]; twice {
			t.Errorf("instance %s is there twice", i.Name)
		}
		byName[i.Name] = i.Serial
	}
	acknowledged, unknown, failed := 0, 0, map[apiv1.Code]int{}
	for _, w := range entries {
		serial, there := byName[w.name]
		switch {
		case w.acknowledged():
			acknowledged++
			if serial != w.serial {
				t.Errorf("instance %s was acknowledged with serial number %d; the cluster has %d", w.name, w.serial, serial)
			}
		case w.unknown():
			unknown++
		default:
			failed[client.CodeOf(w.Err)]++
			if there {
				t.Errorf("instance %s exists, though its writer was told: %v", w.name, w.Err)
			}
		}
	}
	t.Logf("%d writes acknowledged, %d of unknown outcome, not done: %v", acknowledged, unknown, failed)
	if acknowledged == 0 {
		t.Error("no write was acknowledged, so nothing was tested")
	}
}

// repeatAll sends every request again (rule E1), through nodes by turns.
func (l *Load) repeatAll(entries []Written) {
	const workers = 16
	var all sync.WaitGroup
	work := make(chan Written)
	for i := range workers {
		cl := l.c.NewClient(client.Options{Endpoints: Rotate(l.c.Endpoints(), i)})
		all.Go(func() {
			for w := range work {
				if err := l.repeat(cl, w); err != nil {
					l.c.T.Errorf("repeat of %s: %v", w.ID, err)
				}
			}
		})
	}
	for _, w := range entries {
		work <- w
	}
	close(work)
	all.Wait()
}

func (l *Load) repeat(cl *client.Client, w Written) error {
	a, err := l.create(context.Background(), cl, w)
	switch {
	case err != nil:
		return err
	case w.acknowledged() && !a.Repeated:
		return errors.New("it was acknowledged before, and now done again")
	case w.acknowledged() && a.Value.Serial != w.serial:
		return fmt.Errorf("serial number %d was acknowledged before, now %d", w.serial, a.Value.Serial)
	case !w.acknowledged() && !w.unknown() && a.Repeated && a.Attempts == 1:
		return fmt.Errorf("it is recorded as done, though its writer was told: %w", w.Err)
	}
	return nil
}

// Instances are all instances of a contract, linearizable.
func (c *Cluster) Instances(contract string) []apiv1.Instance {
	c.T.Helper()
	var list []apiv1.Instance
	for i, err := range c.Client.AllInstances(context.Background(), contract) {
		if err != nil {
			c.T.Fatal(err)
		}
		list = append(list, i)
	}
	return list
}

// PutContract signs a contract with the vendor's key and imports it.
func (c *Cluster) PutContract(id string, users int) {
	c.T.Helper()
	document := c.Sign(ContractYAML(id, 1, users))
	if _, err := c.Client.PutContract(context.Background(), document); err != nil {
		c.T.Fatal(err)
	}
}

// ContractYAML returns an unsigned contract for named users, to which a test can add products.
func ContractYAML(id string, revision, users int) string {
	return fmt.Sprintf("id: %s\nrevision: %d\ncustomer: ACME SARL\nemail: licenses@acme.example\n"+
		"start: 2026-01-01\nexpiry: 2099-12-31\ngrace_days: 14\nusers:\n  primary: %d\n", id, revision, users)
}

// Sign has the binary sign a contract with the vendor's key.
func (c *Cluster) Sign(yaml string) string {
	c.T.Helper()
	return MustRunBy(c.T, c.setup.Edition.executable(),
		"vendor", "sign", c.Write("contract.yaml", yaml), "--key", c.Path("vendor.key"))
}

// ServePool creates a pool of the contract and activates it.
func ServePool(cl *client.Client, d apiv1.PoolDefinition) error {
	d.Contract, d.Products = "many", map[string]apiv1.PoolProduct{"cad": {}}
	ctx := context.Background()
	if _, err := cl.CreatePool(ctx, d); err != nil {
		return err
	}
	_, err := cl.ActivatePool(ctx, d.Name)
	return err
}

// ReportTimes shows the median and the longest.
func ReportTimes(b *testing.B, took []time.Duration) {
	slices.Sort(took)
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(took[len(took)/2]), "median-ms")
	b.ReportMetric(ms(took[len(took)-1]), "longest-ms")
}
