package seats

import "slices"

// replaceAllSessions lets a borrow end all sessions of a seat, as before rules.SessionsShareBorrows, and reports
// whether it can.
func (r *Request) replaceAllSessions(holding *Holding) bool {
	const maxSessions = 64
	sessions := r.Tables.sessionsOf(holding.Key(), maxSessions+1)
	if r.Ask.BorrowDays == 0 || len(sessions) > maxSessions || holding.Number > 0 ||
		slices.ContainsFunc(sessions, r.isForOtherHolder) {
		return false
	}
	r.replacedLeases = sessions
	return true
}
