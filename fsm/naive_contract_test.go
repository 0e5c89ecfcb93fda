package fsm_test

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

type naiveContract struct {
	doc *signed.Contract
	// ended is set once the end has been applied.
	ended bool
	// lines is the time up to which starts and ends of extra lines have been applied.
	lines int64
}

// line returns the contract's current grant of a product, including extra seats (C1).
func (c *naiveContract) line(product string) signed.Product {
	line := c.doc.Products[product]
	for _, x := range c.doc.Extra {
		if x.Product == product && x.Start.UnixMilli() <= c.lines && c.lines < x.Expiry.UnixMilli() {
			line.Quantity += x.Quantity
		}
	}
	return line
}

// nextLine returns when the next extra line begins or ends, or 0 for never.
func (c *naiveContract) nextLine() (next int64) {
	for _, x := range c.doc.Extra {
		for _, at := range []int64{x.Start.UnixMilli(), x.Expiry.UnixMilli()} {
			if at > c.lines && (next == 0 || at < next) {
				next = at
			}
		}
	}
	if c.ended {
		return 0
	}
	return next
}

func (n *naive) contract(id string) *naiveContract {
	for _, c := range n.contracts {
		if c.doc.ID == id {
			return c
		}
	}
	return nil
}

// ended reports whether a contract has ended, even if Expire has not applied that yet (C5).
func (n *naive) ended(doc *signed.Contract) bool { return n.wall >= doc.Ends().UnixMilli() }

// putContract implements C2, C3 and C4.
func (n *naive) putContract(out *fsmpb.Outcome, o op) {
	if o.bad {
		out.Refusal = refusals.New(refusals.DocumentInvalid, "reason", "unknown_key")
		return
	}
	doc, c := o.doc, n.contract(o.doc.ID)
	switch {
	case c == nil:
		c = new(naiveContract)
		n.contracts = append(n.contracts, c)
	case doc.Revision < c.doc.Revision:
		out.Refusal = refusals.New(refusals.RevisionStale, "contract", doc.ID, "revision", doc.Revision, "current", c.doc.Revision)
		return
	case doc.Revision == c.doc.Revision && fmt.Sprint(*doc) != fmt.Sprint(*c.doc):
		out.Refusal = refusals.New(refusals.RevisionConflict, "contract", doc.ID, "revision", doc.Revision, "next", doc.Revision+1)
		return
	case doc.Revision == c.doc.Revision:
		out.Result = n.contractResult(c)
		return
	}
	ended := n.ended(doc)
	for _, p := range n.pools {
		// K2: leases that ended before the revision don't revive.
		if c.doc != nil && p.Contract == doc.ID && n.ended(c.doc) && !ended {
			n.drain(p, new(fsmpb.Expired), false)
		}
	}
	before := c.doc
	c.doc, c.ended, c.lines = doc, ended, n.wall
	n.dropAllHopeless(doc.ID)
	out.Result = n.contractResult(c)
	for _, i := range n.instancesOf(doc.ID) {
		i.follow(before, doc)
	}
}

func (n *naive) contractResult(c *naiveContract) *fsmpb.Outcome_Contract {
	return &fsmpb.Outcome_Contract{Contract: &fsmpb.ContractStatus{
		Id: c.doc.ID, Revision: c.doc.Revision, Allocated: nonZero(n.allocated(c.doc.ID)), Ended: n.ended(c.doc),
	}}
}

func endedRefusal(doc *signed.Contract) *fsmpb.Refusal {
	return refusals.New(refusals.ContractEnded, "contract", doc.ID, "end", doc.Ends().Format(time.RFC3339))
}

func pendingRefusal(doc *signed.Contract) *fsmpb.Refusal {
	return refusals.New(refusals.ContractPending, "contract", doc.ID, "start", doc.Start.Format(time.RFC3339))
}
