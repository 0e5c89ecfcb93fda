package rules_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/fsm/signed"
)

var customers = flag.Int("customers", 3, "how many histories TestYearsOfOrders draws")

// salesDates is the number of dates in a history, which make three years.
const salesDates = 18

// C3, C4, M11: however a hosted customer's orders arrive, they can use exactly what their contracts grant.
// B2, B6: a restore lets no deleted user back in, locks nobody out, and its dry run names the pools that it deletes.
// C5, C11: what licet announces, and how long it lets a laptop borrow, follow from the same documents.
func TestYearsOfOrders(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it plays years")
	}
	for i := range *customers {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			virtually(t, func(t *testing.T) { newHosting(t).play() })
		})
	}
}

// hosting is a cluster of three nodes with one customer.
type hosting struct {
	*sites
	random *rand.Rand
	api    *client.Client
	// bought has the contracts that the shop considers delivered.
	bought  ledger
	journal []string
	events  map[string]bool
	people  int
	// held has the leases of each product, and charged the most that each contract has granted while they were held.
	held    map[string][]*apiv1.Lease
	charged map[[2]string]int
	// users is what the contracts granted when the named users were last counted.
	users userGrant
	// deleted has the named users whom the administrator has deleted.
	deleted map[string]bool
}

type memoryStore struct{ *raft.InmemStore }

func (memoryStore) Stats() bbolt.Stats { return bbolt.Stats{} }
func (memoryStore) Close() error       { return nil }

func (m memoryStore) Get(key []byte) ([]byte, error) {
	value, err := m.InmemStore.Get(key)
	if err != nil {
		return nil, raftboltdb.ErrKeyNotFound
	}
	return value, nil
}

// inMemory keeps a node's log off the disk, because a history has thousands of writes.
func inMemory(o *cluster.Options) {
	o.OpenStore = func() (cluster.Store, error) { return memoryStore{raft.NewInmemStore()}, nil }
	o.SnapshotThreshold, o.TrailingLogs = 1000, 1000
}

// RoundTrip passes a request straight to the leader's API. Only the shop's requests also go through followers.
func (h *hosting) RoundTrip(r *http.Request) (*http.Response, error) {
	request := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.String(), r.Body)
	request.Header, request.ContentLength = r.Header, r.ContentLength
	response := httptest.NewRecorder()
	h.leader().server.Handler.ServeHTTP(response, request)
	return response.Result(), nil
}

func newHosting(t *testing.T) *hosting {
	h := &hosting{
		sites: startSites(t, false, inMemory), random: seed.Rand(t.Name() + " shop"), bought: ledger{},
		events: map[string]bool{}, held: map[string][]*apiv1.Lease{}, charged: map[[2]string]int{},
		deleted: map[string]bool{},
	}
	(&nodes{sites: h.sites}).awaitVersions()
	var err error
	h.api, err = client.New(client.Options{
		Endpoints: []string{h.list[0].url()}, Token: tokenOf("operator"), Timeout: patience,
		HTTPClient: &http.Client{Transport: h},
	})
	check(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("TEST_SEED=%d\n%s", seed.Value(), strings.Join(h.journal, "\n"))
		}
	})
	return h
}

func (h *hosting) note(format string, args ...any) {
	h.journal = append(h.journal, h.clock.now().Format(time.DateTime)+" "+fmt.Sprintf(format, args...))
}

func (h *hosting) happened(event string) {
	h.events[event] = true
	h.note("%s", event)
}

func (h *hosting) play() {
	vendor := &seller{Rand: seed.Rand(h.t.Name() + " sales"), signed: ledger{}, today: rules.Epoch}
	orders := newShop(h)
	backupDate := vendor.IntN(salesDates - 4)
	restoreDate := salesDates - 1
	var backup bytes.Buffer
	var sales []*sale
	for date := range salesDates {
		if date == backupDate {
			h.note("backup")
			_, err := h.api.Backup(h.t.Context(), &backup)
			check(h.t, err)
		}
		// Contracts start and end at midnight, while all seats are held.
		vendor.today = vendor.today.Add(salesGap)
		for _, offset := range []time.Duration{-10 * time.Second, 10 * time.Second} {
			h.clock.set(vendor.today.Add(offset))
			h.useEverything(nil)
		}
		for range vendor.IntN(5) {
			sales = append(sales, vendor.sell())
			orders.first = sales[0]
		}
		due := slices.DeleteFunc(slices.Clone(sales), func(x *sale) bool { return !x.arrives.Equal(vendor.today) })
		replays := slices.DeleteFunc(slices.Clone(sales), func(x *sale) bool {
			return x.arrives.After(vendor.today) || vendor.IntN(len(sales)) > 1
		})
		contracts := len(h.bought)
		orders.deliver(slices.Concat(due, replays))
		if date >= backupDate && len(h.bought) > contracts {
			// The backup lacks a contract.
			restoreDate = min(restoreDate, date+h.random.IntN(3))
		}
		h.useEverything(due)
		h.checkSeatOutlook()
		h.releaseSeats()
		h.checkLaptops()
		if date == restoreDate {
			h.restore(backup.Bytes())
			h.changeLeader()
			h.useEverything(nil)
			h.releaseSeats()
		}
	}
	h.agree()
	if !h.events["an order is interrupted"] || !h.events["orders overlap"] {
		h.fatalf("the orders met only with %v", h.events)
	}
}

func (h *hosting) changeLeader() {
	old := h.leader()
	next := h.list[(slices.Index(h.list, old)+1)%len(h.list)]
	h.eventually("another leader", func() error {
		if h.leader() != old {
			return nil
		}
		_, err := h.api.TransferLeadership(h.t.Context(), next.options.ID)
		return errors.Join(errors.New("the same node leads"), err)
	})
	h.ready()
}

func (h *hosting) restore(backup []byte) {
	h.note("restore")
	send := func(ctx context.Context) apiv1.Restored {
		a, err := h.api.Restore(ctx, client.RestoreOf{
			Into: h.leader().node.Status().View.ClusterID(), Backup: bytes.NewReader(backup), Bytes: int64(len(backup)),
		})
		check(h.t, err)
		return a.Value
	}
	var allowedBefore []string
	serial, before := h.instance(nil, 0), h.leader().node.Status().View
	if serial != 0 {
		allowedBefore, _ = h.logIn(serial)
	}
	preview := send(client.WithDryRun(h.t.Context()))
	h.settled(send(h.t.Context()).NowIndex)

	for _, p := range before.PoolDefinitions() {
		isNamed := func(c apiv1.AuditChange) bool { return c.Field == "pools" && c.Before == p.Name }
		isLost := h.leader().node.Status().View.PoolDefinition(p.Name) == nil
		if isLost && (preview.Changes == nil || !slices.ContainsFunc(*preview.Changes, isNamed)) {
			h.fatalf("the dry run has not named the pool %s", p.Name)
		}
	}
	if serial == 0 {
		return
	}
	allowed, others := h.logIn(serial)
	isDeleted := func(name string) bool { return h.deleted[name] }
	if slices.ContainsFunc(allowed, isDeleted) || !slices.Equal(allowed, allowedBefore) {
		h.fatalf("after the restore, %v can log in instead of %v", allowed, allowedBefore)
	}
	h.removeUsers(serial, slices.DeleteFunc(others, func(name string) bool { return !isDeleted(name) }))
}

// denied reports whether licet has denied a request. Any other error fails the test.
func (h *hosting) denied(err error) bool {
	h.t.Helper()
	e, ok := errors.AsType[*client.Error](err)
	if ok && e.Status >= http.StatusForbidden && e.Status < http.StatusTooManyRequests {
		return true
	}
	check(h.t, err)
	return false
}

func (h *hosting) newPerson() string {
	h.people++
	return fmt.Sprint("person-", h.people)
}

func (h *hosting) notePools() {
	for _, p := range h.leader().node.Status().View.PoolDefinitions() {
		h.note("pool %v", p.Pool)
	}
}

func (h *hosting) wantUsable(line string, got, least, most int, denial error) {
	h.t.Helper()
	if got >= least && got <= most {
		return
	}
	h.notePools()
	if got < least {
		h.fatalf("too few: %d of %s can be used, want %d: %v", got, line, least, denial)
	}
	h.fatalf("too many: %d of %s can be used, want at most %d", got, line, most)
}

// useEverything takes all seats and named users, and checks their numbers. arrived lists the orders since last time.
func (h *hosting) useEverything(arrived []*sale) {
	// A write that changes nothing moves the state's clock.
	_, err := h.api.RemoveInstance(h.t.Context(), nowhere)
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		h.fatalf("removing an instance that doesn't exist: %v", err)
	}
	h.settled(e.Meta.Index)
	for _, product := range productsOnSale {
		h.takeSeats(product, arrived)
	}
	h.addUsers(len(arrived))
}

// takeSeats renews the seats that are held, and takes more until it is denied. The total must be what the contracts
// grant. Only a contract that was reduced while its seats were held may keep the excess (C4).
func (h *hosting) takeSeats(product string, arrived []*sale) {
	now := h.clock.now()
	var granted, most int
	for _, c := range h.bought.valid(now) {
		key := [2]string{c.ID, product}
		for _, x := range arrived {
			if x.ID == c.ID && x.Start.Before(now) {
				h.charged[key] = max(h.charged[key], quantityAt(x.Contract, product, now))
			}
		}
		h.charged[key] = max(h.charged[key], quantityAt(c, product, now))
		granted += quantityAt(c, product, now)
		most += h.charged[key]
	}
	held := slices.DeleteFunc(h.held[product], func(l *apiv1.Lease) bool {
		_, err := h.api.Renew(h.t.Context(), l.ID, l.Handle, 0)
		return h.denied(err)
	})
	most = min(most, len(held)+granted)
	var denial error
	for denial == nil && len(held) <= most {
		name := h.newPerson()
		a, err := h.api.Checkout(h.t.Context(), apiv1.Checkout{Product: product, User: name, Client: name})
		if h.denied(err) {
			denial = err
		} else {
			held = append(held, a.Value.Lease)
		}
	}
	h.held[product] = held
	h.wantUsable(product, len(held), granted, most, denial)
}

func (h *hosting) releaseSeats() {
	for _, product := range productsOnSale {
		for _, l := range h.held[product] {
			_, err := h.api.Return(h.t.Context(), l.ID, l.Handle)
			check(h.t, err)
		}
	}
	clear(h.held)
	clear(h.charged)
}

// userGrant is the number of named users in purchases and in trials.
type userGrant struct{ paid, trial int }

// addUsers adds named users until it is denied, and counts those who can log in. It then removes any excess, as the
// administrator is asked to.
func (h *hosting) addUsers(orders int) {
	var grant userGrant
	var contract *signed.Contract
	for _, c := range h.bought.valid(h.clock.now()) {
		n := quantityAt(c, namedUsers, h.clock.now())
		if c.TrialDays > 0 {
			grant.trial += n
		} else {
			grant.paid += n
		}
		if n > 0 {
			contract = cmp.Or(contract, c)
		}
	}
	granted := grant.paid + grant.trial
	serial := h.instance(contract, granted)
	if serial == 0 {
		return
	}
	active, others := h.logIn(serial)
	if granted > 0 {
		h.checkKeptUsers(len(active), len(active)+len(others), orders, grant)
		h.users = grant
		h.removeUsers(serial, others)
	} else {
		h.wantUsable("the users without a contract", len(active), 0, 0, nil)
	}
	want := max(len(active), granted)
	var denial error
	for n := 0; n <= granted && denial == nil; n++ {
		user := apiv1.AccountCreation{Area: namedUsers, Name: h.newPerson()}
		if _, err := h.api.CreateAccount(h.t.Context(), serial, user); h.denied(err) {
			denial = err
		}
	}
	active, _ = h.logIn(serial)
	h.wantUsable(namedUsers, len(active), want, want, denial)
	if afterMidnight := h.clock.now().UTC().Hour() == 0; afterMidnight && granted > 0 {
		h.checkUserOutlook(serial, len(active))
	}
	h.removeUsers(serial, active[max(0, granted-h.random.IntN(2)):])
}

// checkKeptUsers checks how many of the existing users can still log in. A reduction blocks nobody (C4), but those
// beyond the purchases have to wait when a trial ends.
func (h *hosting) checkKeptUsers(active, all, orders int, grant userGrant) {
	least, most := all, all
	if h.users.trial > 0 {
		least = min(all, grant.paid+grant.trial)
	}
	if h.users.trial > 0 && grant.paid >= h.users.paid {
		most = least
	}
	if h.users.trial > 0 && orders > 1 {
		// The order that ends the trial decides who waits for the next sync, even if another order follows at once.
		least, most = min(least, 1), all
	}
	h.wantUsable("the existing users", active, least, most, nil)
}

// instance returns the serial number of the customer's only instance. If there is none, it creates one with all the
// licenses, or returns 0 if there is no contract for that.
func (h *hosting) instance(contract *signed.Contract, granted int) uint64 {
	list, err := h.api.Instances(h.t.Context(), client.InstancePage{})
	check(h.t, err)
	if len(list.Value.Instances) > 0 {
		return list.Value.Instances[0].Serial
	}
	if contract == nil {
		return 0
	}
	h.note("instance of %s with %d users", contract.ID, granted)
	a, err := h.api.CreateInstance(h.t.Context(), contract.ID, "wiki", apiv1.Quantities{namedUsers: uint64(granted)})
	check(h.t, err)
	key, err := h.api.InstanceKey(h.t.Context(), a.Value.Serial)
	check(h.t, err)
	_, err = h.api.Activate(h.t.Context(), key.Value.Key, nil)
	check(h.t, err)
	return a.Value.Serial
}

// logIn returns the users who can log in, and the others.
func (h *hosting) logIn(serial uint64) (allowed, others []string) {
	for user, err := range h.api.AllAccounts(h.t.Context(), serial) {
		check(h.t, err)
		a, err := h.api.LogIn(h.t.Context(), serial, user.Name)
		if !h.denied(err) && a.Value.Allowed {
			allowed = append(allowed, user.Name)
		} else {
			others = append(others, user.Name)
		}
	}
	return allowed, others
}

func (h *hosting) removeUsers(serial uint64, names []string) {
	for _, name := range names {
		_, err := h.api.DeleteAccount(h.t.Context(), serial, name)
		check(h.t, err)
		h.deleted[name] = true
	}
}
