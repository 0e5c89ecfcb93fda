// Package rules numbers the revisions of the state machine's rules, and names each change in behaviour.
// It is not a stable API.
//
// All nodes must compute the same state from the same log, even while they run different versions of licet, and
// old logs must replay as they were first decided. So the state machine never simply changes a decision. It keeps
// both the old and the new behaviour, and chooses by the revision that the cluster has adopted:
//
//	if s.HasRule(rules.TicketsSayWhy) {
//		// the new behaviour
//	}
//
// A revision is a number, such as [Revision5], and [Newest] is the highest one that this build knows. A [Change]
// names one difference in behaviour, and its value is the revision that introduced it. Once a revision has been
// released, a further change needs a new revision.
//
// Codes in parentheses, such as (Q5), refer to the rules in docs/internals/rules.md.
package rules
