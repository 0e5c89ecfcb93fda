package serverlog

const (
	// substituteWithin is how soon a program checks out another feature if it can use that instead.
	substituteWithin = 2
	// retryWithin is how soon a user asks again if the other feature was no substitute after all.
	retryWithin = 10 * minute
)

// markSubstitutes finds the denials that kept nobody from working: the program tries several features, such as a
// product and then a suite that contains it, and stops at the first that it gets.
func markSubstitutes(entries []Entry) {
	type requester struct{ holder, feature uint32 }
	nextOut := map[uint32]Entry{}
	nextDenial := map[requester]int64{}
	for i := len(entries) - 1; i >= 0; i-- {
		e := &entries[i]
		if e.Kind == Out {
			nextOut[e.Holder] = *e
		}
		if !e.Kind.IsDenial() {
			continue
		}
		out, served := nextOut[e.Holder]
		retryAt, retried := nextDenial[requester{e.Holder, e.Feature}]
		gotOtherFeature := served && out.Feature != e.Feature && out.At-e.At <= substituteWithin
		retriedSoon := retried && retryAt-e.At <= retryWithin
		if gotOtherFeature && !retriedSoon {
			e.Kind = Substituted
		} else {
			nextDenial[requester{e.Holder, e.Feature}] = e.At
		}
	}
}
