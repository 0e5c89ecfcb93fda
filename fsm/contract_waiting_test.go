package fsm

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// term is a revision in the model of waiting revisions. Its start and expiry count days.
type term struct {
	revision      uint64
	start, expiry int
}

func (x term) body(t tb) *fsmpb.Body {
	t.Helper()
	c := testContract("acme", x.revision, map[string]uint64{"primary": x.revision})
	c.Start, c.Expiry = testEpoch.AddDate(0, 0, x.start), testEpoch.AddDate(0, 0, x.expiry)
	body := contractBody(mustSign(t, c, vendorKey))
	body.GetPutContract().Waits = true
	return body
}

// naiveTerms lists the revision in force, and then those that wait.
type naiveTerms []term

// load implements C3 for a new revision on a day. It returns the waiting revisions that are lost.
func (n *naiveTerms) load(x term, day int) (dropped []uint64) {
	old := *n
	ends := old[0].expiry
	for _, w := range old[1:] {
		if w.start > ends {
			break
		}
		ends = w.expiry
	}
	waits, before := x.start > day && day < ends, old[0]
	kept := naiveTerms{x}
	if waits {
		kept = naiveTerms{old[0], x}
	}
	if !waits && x.expiry <= old[0].start && day < old[0].expiry {
		dropped = append(dropped, old[0].revision)
	}
	for _, w := range old[1:] {
		earlier := waits && w.start < x.start
		if earlier || w.start == x.start {
			before = w
		}
		shortens, covers := x.expiry < before.expiry, x.expiry > before.expiry && x.expiry >= w.expiry
		if earlier || w.start > x.start && !shortens && !covers {
			kept = append(kept, w)
		} else {
			dropped = append(dropped, w.revision)
		}
	}
	slices.SortFunc(kept[1:], func(a, b term) int { return a.start - b.start })
	*n = kept
	return dropped
}

// C3: a waiting revision is kept or named, each one takes over on its day, and no revision that was
// in force can come back.
func TestWaitingRevisionsModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r, day := newReplica(t), 0
		n := naiveTerms{{1, 0, 3}}
		all := slices.Clone(n)
		r.must(n[0].body(t))
		t.Repeat(map[string]func(*rapid.T){
			"load": func(t *rapid.T) {
				start := day + rapid.IntRange(-1, 4).Draw(t, "start")
				x := term{uint64(len(all)) + 1, start, start + rapid.IntRange(1, 4).Draw(t, "days")}
				all = append(all, x)
				equal(t, "dropped", r.must(x.body(t)).GetContract().Dropped, n.load(x, day))
			},
			"load again": func(t *rapid.T) {
				x := rapid.SampledFrom(all).Draw(t, "revision")
				if o := r.do(x.body(t)); (o.Refusal == nil) != slices.Contains(n, x) {
					t.Fatalf("%v beside %v: %v", x, n, o)
				}
			},
			"next day": func(*rapid.T) {
				day++
				r.now = r.now.Add(24 * time.Hour)
				for r.must(expireBody()).GetExpired().GetMore() {
					continue
				}
				for len(n) > 1 && n[1].start <= day {
					n = n[1:]
				}
			},
			"restore": func(t *rapid.T) { r.s = checkRestored(t, r.s) },
			"": func(t *rapid.T) {
				c, _ := r.s.ContractTable.Get("acme")
				var got naiveTerms
				for ; c != nil; c = c.Next {
					got = append(got, all[c.Doc.Revision-1])
				}
				equal(t, "revisions", got, n)
			},
		})
	})
}

func TestWaitingRevisionsAreBounded(t *testing.T) {
	r := newReplica(t)
	for i := range contracts.MaxWaiting + 1 {
		r.must(term{uint64(i + 1), i, i + 1}.body(t))
	}
	r.refused(refusals.Invalid, term{contracts.MaxWaiting + 2, contracts.MaxWaiting + 1, contracts.MaxWaiting + 2}.body(t))
	c, _ := checkRestored(t, r.s).ContractTable.Get("acme")
	equal(t, "end", c.Ends(), testEpoch.AddDate(0, 0, contracts.MaxWaiting+1))
}
