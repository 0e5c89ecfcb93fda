package replay

import (
	"math"
	"slices"
	"time"
)

// This file has the statistical test that tells retries from new work, by the pause between a user's attempts to get a
// seat. New work comes as often after a successful checkout as after a denial. So if pauses of some length are much
// more common after denials, the attempts that follow them are mostly retries.

// pauseLimits divides the pauses between attempts into classes: class 0 is up to 10 minutes, class 1 from there up to
// 20, and so on. An attempt after a pause above the last limit is never a retry.
var pauseLimits = [...]time.Duration{
	promptRetryWindow, 20 * time.Minute, 40 * time.Minute, likelyRetryWindow,
	2 * time.Hour, 3 * time.Hour, 5 * time.Hour, 8 * time.Hour,
}

// pauseCounts counts, for each class, the pauses of that class or a longer one. For example, a pause of 30 minutes
// counts in classes 0, 1 and 2. The extra class at the end is for pauses above the last limit.
type pauseCounts [len(pauseLimits) + 1]int32

func pauseClass(pause time.Duration) int {
	class, _ := slices.BinarySearch(pauseLimits[:], pause)
	return class
}

func (p *pauseCounts) add(pause time.Duration) {
	for class := range pauseClass(pause) + 1 {
		p[class]++
	}
}

// inClass returns the number of pauses in one class, without the longer ones.
func (p *pauseCounts) inClass(class int) int32 { return p[class] - p[class+1] }

// retryEvidence counts the attempts that followed a denial after one class of pause, and how many of them new work
// alone would explain. Both are integers in thousandths, so that a sum doesn't depend on its order.
type retryEvidence struct{ observed, expected int64 }

// evidenceScale is the value of one attempt in a retryEvidence.
const evidenceScale = 1000

// retryEvidence compares the pauses of one class after denials with those after checkouts. Take the class of 20 to 40
// minutes. If 100 pauses after checkouts lasted over 20 minutes, and 10 of them ended within 40, new work arrives in
// this class a tenth of the time. So of 30 pauses after denials that lasted over 20 minutes, 3 are expected to end in
// it.
func (r *requester) retryEvidence(class int) retryEvidence {
	atLeastAsLong := int64(max(r.pausesAfterCheckout[class], 1))
	newWorkShare := evidenceScale * int64(r.pausesAfterCheckout.inClass(class)) / atLeastAsLong
	return retryEvidence{
		observed: evidenceScale * int64(r.pausesAfterDenial.inClass(class)),
		expected: newWorkShare * int64(r.pausesAfterDenial[class]),
	}
}

// showsRetries reports whether most of the attempts were retries, that is, whether there were more than twice as many
// as new work explains. If the numbers are too close to tell, it returns the caller's assumption.
func (e retryEvidence) showsRetries(assumed bool) bool {
	observed := float64(e.observed) / evidenceScale
	threshold := 2 * float64(e.expected) / evidenceScale
	// A difference within two standard deviations may be chance.
	if math.Abs(observed-threshold) <= 2*math.Sqrt(max(observed, threshold)) {
		return assumed
	}
	return observed > threshold
}
