package report

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"
)

// recommend replays the feature's demand. If its seats are unknown, it starts from the peak.
func (f *loggedFeature) recommend(ctx context.Context, target Target, until time.Time) {
	x := f.use
	x.Size, x.isFeature, x.assumedSize = cmp.Or(f.Seats, x.Peak, 1), true, f.Seats == 0
	if x.covered >= leastDays*day {
		d := f.demand(x.Size, until)
		d.Yield = ctx.Err
		if err := x.try(d, target, until); err != nil {
			x.untried, x.Trial, x.More, x.Spare = err.Error(), nil, 0, 0
		}
	}
	f.doubtCheckIns()
	product := &productUse{
		productKey: productKey{name: f.Feature}, measure: "seat", pools: []*poolUse{x}, dailyUse: x.dailyUse,
		unpooled: map[string]uint64{},
	}
	v := product.judge(Verdict{Target: target}, until)
	f.Advice, f.Sentence = v.Advice, v.Sentence
	if v.Advice == TooEarly || x.Trial == nil {
		return
	}
	f.Pool, f.Needed = v.Pools[0], new(v.Needed())
	f.Caveats = v.Caveats
	f.Sentence, f.Sure, f.Why = f.sentence(v), v.Sure, strings.TrimSpace(f.Pool.Why+" "+v.Why)
	if v.Range != nil {
		// The open question comes first, because the reader has to settle it.
		f.Why = v.Range.Why + " " + strings.Replace(f.Why, " "+v.Range.Why, "", 1)
	}
	if f.Seats == 0 {
		f.Advice, f.Pool.Size = "", 0
	}
}

// doubtCheckIns lowers the certainty if check-ins may be missing.
func (f *loggedFeature) doubtCheckIns() {
	if f.stuck > 0 {
		f.use.doubtf(doubtBetween(f.use.Peak, less(f.use.Peak, f.stuck)),
			"The log has no check-in for %s after more than two weeks. If lines are missing, you need fewer seats.",
			counted(f.stuck, "checkout"))
	}
}

// sentence gives the recommendation in the words of a renewal.
func (f *loggedFeature) sentence(v Verdict) string {
	needed, peak := counted(*f.Needed, "seat"), fmt.Sprintf("Usage peaked at %d.", v.Peak)
	switch {
	case v.Peak == 0:
		return fmt.Sprintf("Nobody has used this feature in %d days, so you needn't renew it.", v.Days)
	case v.Range != nil:
		return fmt.Sprintf("You need %s seats, and the log alone can't tell how many. %s", v.Range, peak)
	case f.Seats == 0:
		return fmt.Sprintf("You need %s. %s", needed, peak)
	case v.Buy > 0:
		return fmt.Sprintf("You need %s, so buy %d more.", needed, v.Buy)
	case v.Drop > 0:
		return fmt.Sprintf("Renew %d of your %d seats, and drop %d. %s %s",
			*f.Needed, f.Seats, v.Drop, TradeOff(v), peak)
	}
	return fmt.Sprintf("Renew your %s. %s", needed, peak)
}
