package fsm_test

import (
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// beyondTerms refuses a borrow that the vendor doesn't allow (C8).
func beyondTerms(doc *signed.Contract, ask *fsmpb.Checkout) *fsmpb.Refusal {
	terms := doc.Terms[ask.Product].Borrow
	if terms == nil || ask.BorrowDays <= terms.Days {
		return nil
	}
	if terms.Days == 0 {
		return refusals.New(refusals.BorrowForbidden, "contract", doc.ID, "product", ask.Product)
	}
	return refusals.New(refusals.BorrowBeyondTerms, "contract", doc.ID, "product", ask.Product, "days",
		uint64(ask.BorrowDays), "max", uint64(terms.Days))
}

// unreturnable refuses to end a running borrow that the vendor doesn't take back early (C8).
func (n *naive) unreturnable(l *fsmpb.LeaseRecord) *fsmpb.Refusal {
	if !n.worksOffline(l) {
		return nil
	}
	doc := n.contract(n.pool(l.Pool).Contract).doc
	if terms := doc.Terms[l.Product].Borrow; terms == nil || terms.EarlyReturn {
		return nil
	}
	return refusals.New(refusals.BorrowNotReturnable, "lease", l.Id, "until",
		time.UnixMilli(l.EndsMs).UTC().Format(time.RFC3339), "contract", doc.ID, "product", l.Product)
}

// unreturnableIn refuses to end a pool at a time before such a borrow ends. It names the oldest one.
func (n *naive) unreturnableIn(pool string, ms int64) *fsmpb.Refusal {
	for _, l := range n.leases {
		if l.Pool == pool && ms < l.EndsMs && n.unreturnable(l) != nil {
			return n.unreturnable(l)
		}
	}
	return nil
}

// worksOffline reports whether a lease is a borrow whose token has not expired (K10).
func (n *naive) worksOffline(l *fsmpb.LeaseRecord) bool { return l.GetBorrow() && n.wall < l.EndsMs }

// roomUntil returns when a contract first has too few seats for its borrows and count more, or until (K10).
func (n *naive) roomUntil(c *naiveContract, product string, count uint64, until int64) int64 {
	for _, x := range c.doc.Extra {
		at, borrowed := max(x.Expiry.UnixMilli(), n.wall), count
		for _, l := range n.leases {
			if l.Borrow && l.Product == product && n.pool(l.Pool).Contract == c.doc.ID && l.EndsMs > at {
				borrowed += l.Count
			}
		}
		line := (&naiveContract{doc: c.doc, lines: at}).line(product)
		if x.Expiry.UnixMilli() > c.lines && borrowed > line.Quantity+line.Overdraft {
			until = min(until, at)
		}
	}
	return until
}

// crowdedOut reports whether a contract would lack room for the borrows of a pool before they end (K10).
func (n *naive) crowdedOut(to *naiveContract, pool string) bool {
	for _, l := range n.leases {
		var count uint64
		for _, x := range n.leases {
			if x.Borrow && x.Pool == pool && x.Product == l.Product && x.EndsMs >= l.EndsMs {
				count += x.Count
			}
		}
		if l.Pool == pool && n.worksOffline(l) && n.roomUntil(to, l.Product, count, l.EndsMs) < l.EndsMs {
			return true
		}
	}
	return false
}

// ownBorrow returns the withdrawn borrow that a request continues, or nil (K11).
func (r *naiveRequest) ownBorrow() *fsmpb.LeaseRecord {
	for _, l := range r.n.leases {
		mine := r.pool != nil && l.Pool == r.ask.Pool && l.Product == r.ask.Product &&
			r.pool.same(l.User, r.ask.User) &&
			plain.Lower(l.Client) == plain.Lower(r.ask.Client)
		if mine && r.ask.BorrowDays > 0 && l.Anchorage != nil && r.n.worksOffline(l) {
			return l
		}
	}
	return nil
}

// borrowEnd returns when the request's borrow ends (K4, K10, K11). The borrow that it continues must be gone.
func (r *naiveRequest) borrowEnd() int64 {
	n, end, old := r.n, r.n.wall+int64(r.ask.BorrowDays)*base.DayMs, new(fsmpb.LeaseRecord)
	if r.own.GetBorrow() {
		old = r.own
	}
	end = min(max(end, old.EndsMs), n.ends(r.pool))
	end = n.roomUntil(n.contract(r.pool.Contract), r.ask.Product, r.ask.Count, end)
	if old.Count == r.ask.Count {
		return max(end, old.EndsMs)
	}
	return end
}
