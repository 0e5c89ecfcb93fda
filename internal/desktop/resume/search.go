package resume

import (
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/input/names"
)

// Search finds the leases that one checkout may resume, and owns their handles until it is closed.
type Search struct {
	store    Store
	checkout apiv1.Checkout
	nodes    []string
	owned    []*Mark
	// replaced is the mark of the lease that the checkout replaces, until Next has considered it.
	replaced *Mark
}

// Search begins a search among the leases from the cluster that has these nodes. It fails with ErrInUse if the
// checkout would replace a lease that another program has resumed.
func (s Store) Search(ask apiv1.Checkout, nodes []string) (*Search, error) {
	x := &Search{store: s, checkout: ask, nodes: nodes}
	if ask.Replaces == nil || s.isDisabled() {
		return x, nil
	}
	m := s.markOf(ask.Replaces.Handle)
	switch err := m.tryLock(0); {
	case errors.Is(err, ErrInUse):
		return nil, err
	case err == nil:
		x.replaced = m
		x.owned = append(x.owned, m)
	}
	return x, nil
}

// Has reports whether a search would find a mark now.
func (s Store) Has(ask apiv1.Checkout, nodes []string) bool {
	x := &Search{store: s, checkout: ask, nodes: nodes}
	defer x.Close()
	return x.Next() != nil
}

// Next returns a further mark whose program has stopped, or nil if there is none at the moment.
func (x *Search) Next() *Mark {
	first := x.replaced
	x.replaced = nil
	if first != nil && first.isValid() && first.hasStopped() {
		return first
	}
	for _, m := range x.store.listMarks() {
		// The lock also fails for the marks that this search already owns.
		if !m.read() || !x.matches(m) || m.tryLock(0) != nil {
			continue
		}
		if m.isValid() && m.hasStopped() {
			x.owned = append(x.owned, m)
			return m
		}
		m.Unlock()
	}
	return nil
}

// matches reports whether a lease is worth offering. The node makes the decision.
func (x *Search) matches(m *Mark) bool {
	ask := x.checkout
	known := func(node string) bool { return slices.Contains(x.nodes, node) }
	return m.Product == ask.Product && m.Count == max(ask.Count, 1) && (ask.Pool == "" || m.Pool == ask.Pool) &&
		names.Key(m.User) == names.Key(ask.User) && names.Machine(m.Client) == names.Machine(ask.Client) &&
		slices.ContainsFunc(m.Nodes, known)
}

// Start reports whether the program may start with a mark from Next, whose lease a node has extended. The caller then
// owns the mark. delay is as for Store.Keep.
func (x *Search) Start(m *Mark, delay time.Duration) bool {
	if !m.isValid() {
		return false
	}
	m.Stopped = false
	m.Abandoned = nil
	m.Delay = delay
	if !m.write(0) {
		return false
	}
	x.owned = slices.DeleteFunc(x.owned, func(other *Mark) bool { return other == m })
	return true
}

// Forget removes the marks that the search owns.
func (x *Search) Forget() {
	for _, m := range x.owned {
		m.Forget()
	}
}

// Close leaves the marks that the search owns to other programs.
func (x *Search) Close() {
	for _, m := range x.owned {
		m.Unlock()
	}
}
