package events

// TicketsExamined counts the tickets that were considered for an offer.
func (l *Ledger) TicketsExamined() uint64 { return l.ticketsExamined }
