package web

import "github.com/licet/licet/fsm/tokens"

// These names are for the tests that go through the console's routes, and so can't be in this package.
const (
	GraceTime           = sessionGracePeriod
	RetryTime           = renewalRetryDelay
	SessionCookie       = sessionCookie
	MaxCustomerSignOuts = tokens.MaxCustomerSignOuts
	MaxDraftBytes       = maxDraftBytes
	MaxSortedRows       = maxSortedRows
)

func (req *Request) ReadSession() (session, bool) { return req.readSession() }
