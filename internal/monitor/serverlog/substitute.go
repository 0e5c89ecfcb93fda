package serverlog

const (
	// substituteWithin is how many seconds after a denial a checkout of another feature counts as its substitute.
	substituteWithin = 2
	// retryWithin is how soon a user asks again if the other feature was no substitute after all.
	retryWithin = 10 * minute
)

// markSubstitutedDenials changes the kind of harmless denials to Substituted. A program may try several features, such
// as a product and then a suite that contains it, and stop at the first that it gets. The denials on the way kept
// nobody from working.
func markSubstitutedDenials(entries []Entry) {
	type requester struct{ holder, feature uint32 }
	// The loop runs backwards, so these hold the next checkout and the next real denial after the current entry.
	nextOut := map[uint32]Entry{}
	nextDenial := map[requester]int64{}
	for i := len(entries) - 1; i >= 0; i-- {
		entry := &entries[i]
		if entry.Kind == Checkout {
			nextOut[entry.HolderIndex] = *entry
		}
		if !entry.Kind.IsDenial() {
			continue
		}
		checkout, served := nextOut[entry.HolderIndex]
		retryAt, retried := nextDenial[requester{entry.HolderIndex, entry.FeatureIndex}]
		gotOtherFeature := served && checkout.FeatureIndex != entry.FeatureIndex &&
			checkout.At-entry.At <= substituteWithin
		retriedSoon := retried && retryAt-entry.At <= retryWithin
		if gotOtherFeature && !retriedSoon {
			entry.Kind = Substituted
		} else {
			nextDenial[requester{entry.HolderIndex, entry.FeatureIndex}] = entry.At
		}
	}
}
