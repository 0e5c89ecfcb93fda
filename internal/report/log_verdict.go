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
	if f.Seats == 0 {
		f.Advice, f.Pool.Size = "", 0
	}
	f.addDoubts()
}

// addDoubts lowers the certainty if the log seems to contradict itself.
func (f *loggedFeature) addDoubts() {
	if f.stuck > 0 {
		f.Why += fmt.Sprintf(" The log has no check-in for %s after more than two weeks. "+
			"If lines are missing, you need fewer seats.", counted(f.stuck, "checkout"))
	}
	if 4*f.stuck > f.use.Peak {
		f.Sure = "low"
	}
	if 2*f.withRoom > f.lacked {
		f.Sure = "low"
		f.Why += fmt.Sprintf(" %d of %s happened while the log shows free seats. The server had fewer seats then, or "+
			"some are reserved or of another version. Check that before you decide.", f.withRoom, counted(f.lacked, "denial"))
	}
}

// sentence gives the recommendation in the words of a renewal.
func (f *loggedFeature) sentence(v Verdict) string {
	needed, peak := counted(*f.Needed, "seat"), fmt.Sprintf("Usage peaked at %d.", v.Peak)
	switch {
	case v.Peak == 0:
		return fmt.Sprintf("Nobody has used this feature in %d days, so you needn't renew it.", v.Days)
	case v.Range != nil:
		return fmt.Sprintf("You need %s seats, and licet's best estimate is %d. %s", v.Range, *f.Needed, peak)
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
