package report

import (
	"slices"
)

// answerHolders makes the report "holders", which lists the leases at the end of the period and says which seem idle.
func (r *reportRun) answerHolders() error {
	// Read only the last stretch of the audit trail. A seat that was checked out earlier has been held for longer than
	// question.IdleAfter, and so counts as idle whatever else happened.
	start := r.endTime(r.source.Now).Add(-r.question.IdleAfter)
	if err := r.seek(start); err != nil {
		return err
	}
	holders := &HolderList{Span: r.question.Span, IdleAfter: r.question.IdleAfter}
	read := r.readEvents
	isAboutPresent := !r.isPastEnd(r.source.Now)
	if r.source.askedByHostedCustomer() && isAboutPresent {
		// Read a hosted customer's present seats from the state, because the audit entries cover all customers.
		read = r.readCustomerSeats
	}
	if err := read(r.onlyVisible(holders.Add)); err != nil {
		return err
	}
	// r.ledger now has the leases at the end of the period. Add their last renewals, and which of them are idle.
	r.updateRenewals()
	r.markIdleLeases()
	isHidden := func(h Holder) bool { return !r.isVisible(h.Pool, h.Since) }
	r.Holders = slices.DeleteFunc(holders.List(r.ledger, r.Until), isHidden)
	for i := range r.Holders {
		holder := &r.Holders[i]
		holder.User = r.source.DisplayName("person", holder.User, r.Until)
		holder.Client = r.source.DisplayName("machine", holder.Client, r.Until)
		if holder.OtherHost != "" {
			holder.OtherHost = r.source.DisplayName("machine", holder.OtherHost, r.Until)
		}
	}
	return nil
}
