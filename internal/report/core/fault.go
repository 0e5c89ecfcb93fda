package core

import (
	"errors"
	"fmt"
)

// The codes of faults.
const (
	NoEntries  = "no_rows"    // the audit trail or log has no entries for the period
	NoPool     = "no_pool"    // the audit trail has no record of the pool
	TooLong    = "too_long"   // the report would have too many lines, or replay too many requests
	NoReplay   = "no_replay"  // the demand could not be simulated
	Unreadable = "unreadable" // the audit trail could not be read
)

// Fault says why a report could not be made.
type Fault struct {
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

func (f *Fault) Error() string { return f.Detail }

// Faultf returns a Fault with a formatted detail.
func Faultf(code, format string, args ...any) *Fault {
	return &Fault{code, fmt.Sprintf(format, args...)}
}

// IsNoEntries reports whether an error says that the audit trail has no entries for the period.
func IsNoEntries(err error) bool {
	failure, ok := errors.AsType[*Fault](err)
	return ok && failure.Code == NoEntries
}
