package resume

import (
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/input/names"
)

// Search finds the stored leases that a checkout may resume at a site that a network partition has isolated. A Mark is
// this machine's record of one such lease. The caller gets a mark from Next, asks a node to extend its lease, and then
// calls ClaimMark. The search owns (keeps locked) the unclaimed marks until it is closed, so that no other program
// resumes them.
type Search struct {
	store       Store
	checkout    apiv1.Checkout
	nodes       []string
	lockedMarks []*Mark
	// replacedMark is the mark of the lease that the checkout replaces, until Next has considered it.
	replacedMark *Mark
}

// Search begins a search among the leases from the cluster that has these nodes. It fails with ErrInUse if the
// checkout would replace a lease that another program has resumed.
func (s Store) Search(checkout apiv1.Checkout, nodes []string) (*Search, error) {
	search := &Search{store: s, checkout: checkout, nodes: nodes}
	if checkout.Replaces == nil || s.isDisabled() {
		return search, nil
	}
	m := s.markOf(checkout.Replaces.Handle)
	err := m.tryLock(mustExist)
	switch {
	case errors.Is(err, ErrInUse):
		return nil, err
	case err == nil:
		search.replacedMark = m
		search.lockedMarks = append(search.lockedMarks, m)
	}
	return search, nil
}

// HasResumableLease reports whether a search would find a mark now.
func (s Store) HasResumableLease(checkout apiv1.Checkout, nodes []string) bool {
	search := &Search{store: s, checkout: checkout, nodes: nodes}
	defer search.Close()
	return search.Next() != nil
}

// Next returns a further mark whose program has stopped, or nil if there is none at the moment.
func (search *Search) Next() *Mark {
	replaced := search.replacedMark
	search.replacedMark = nil
	if replaced != nil && replaced.reloadAndValidate() && replaced.pollProgramStopped() {
		return replaced
	}
	for _, m := range search.store.listMarks() {
		if !m.read() || !search.matches(m) {
			continue
		}
		// Locking also fails for the marks that this search already owns, so none is returned twice.
		if err := m.tryLock(mustExist); err != nil {
			continue
		}
		if m.reloadAndValidate() && m.pollProgramStopped() {
			search.lockedMarks = append(search.lockedMarks, m)
			return m
		}
		m.Unlock()
	}
	return nil
}

// matches reports whether a lease fits the checkout well enough to offer it to the node, which decides.
func (search *Search) matches(m *Mark) bool {
	checkout := search.checkout
	known := func(node string) bool { return slices.Contains(search.nodes, node) }
	return m.Product == checkout.Product && m.Count == max(checkout.Count, 1) &&
		(checkout.Pool == "" || m.Pool == checkout.Pool) &&
		names.Key(m.User) == names.Key(checkout.User) &&
		names.Machine(m.Client) == names.Machine(checkout.Client) &&
		slices.ContainsFunc(m.Nodes, known)
}

// ClaimMark records that a program is starting with a mark from Next, after a node has extended the lease. If it
// returns true, the caller owns the mark; otherwise the program must not start. delay is how long the program may
// outlive this process.
func (search *Search) ClaimMark(m *Mark, delay time.Duration) bool {
	if !m.reloadAndValidate() {
		return false
	}
	m.ProgramStopped = false
	m.AbandonedAt = nil
	m.ResumeDelay = delay
	if !m.write(mustExist) {
		return false
	}
	search.lockedMarks = slices.DeleteFunc(search.lockedMarks, func(other *Mark) bool { return other == m })
	return true
}

// RemoveLockedMarks removes the marks that the search owns.
func (search *Search) RemoveLockedMarks() {
	for _, m := range search.lockedMarks {
		m.Remove()
	}
}

// Close leaves the marks that the search owns to other programs.
func (search *Search) Close() {
	for _, m := range search.lockedMarks {
		m.Unlock()
	}
}
