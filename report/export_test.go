package report

// Looked is how many tickets offers were considered for.
func (l *Ledger) Looked() uint64 { return l.looked }
