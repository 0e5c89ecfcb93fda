package apiv1

// The states of a hosted customer.
const (
	CustomerActive    CustomerState = "active"
	CustomerSuspended CustomerState = "suspended"
	CustomerRemoved   CustomerState = "removed"
)

// The conditions of a hosted customer, which say whether they can work.
const (
	CustomerOK         = "ok"
	CustomerHasProblem = "problem"
	CustomerUnlicensed = "unlicensed"
	CustomerBlocked    = "blocked"
)
