package auditindex_test

import (
	"errors"
	"testing"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/audittest"
)

// A node that starts finds those who were only refused, although their rows are packed.
func TestTheIndexKnowsWhoAskedLately(t *testing.T) {
	o, options := audittest.NewOffice(t, rules.Newest), audittest.PackOptions(t, 1<<20)
	o.Work(10)
	o.Request(0, o.CheckoutCommand("only-refused"))
	o.PackAll(options)

	audittest.WriteView(t, options, o.Work(1))
	var index auditindex.Index
	knows := func(user string) (known bool) {
		index.VisitRequesters(nil, func(a auditindex.Requester, _ int64) { known = known || a.User == user })
		return known
	}
	recall := func(nowMs int64) {
		t.Helper()
		err := errors.Join(index.Update(options.Dir, nil, uint64(len(o.Entries)), t.Context().Err),
			index.BackfillRequesters(options.Dir, nowMs, t.Context().Err))
		if err != nil {
			t.Fatal(err)
		}
	}
	recall(o.NowMs)
	if !knows("only-refused") || !knows("script") {
		t.Error("after a start, somebody is not known")
	}
	index.VisitRequesters([]string{"another"},
		func(a auditindex.Requester, _ int64) { t.Errorf("%v is of a pool that nobody asked about", a) })
	index.ForgetRequesters()
	if knows("script") {
		t.Error("a name stays although it may be erased")
	}
	recall(o.NowMs + auditindex.RecentPeriod.Milliseconds() + 1)
	if knows("only-refused") || !knows("script") {
		t.Error("files of more than a month ago must be passed over, and the newest must not")
	}
}
