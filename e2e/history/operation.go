package history

import (
	"fmt"
	"strings"
)

// A history records the requests that test clients sent to a cluster, and the responses that they got. A checker then
// compares it with a model of one pool and one contract. This file defines the operations. Results are formatted as
// text, so that those of the cluster and of the model are easy to compare.

// Kind is the type of an operation in a recorded history.
type Kind string

// Operations on the pool. A checkout gets a lease, or a ticket in the queue. Keep keeps a ticket alive, Claim takes the
// seats that are offered to it, and Leave gives it up.
const (
	Checkout     Kind = "checkout"
	Renew        Kind = "renew"
	CheckIn      Kind = "check-in"
	ReturnBorrow Kind = "return-borrow"
	Revoke       Kind = "revoke"
	Keep         Kind = "keep"
	Claim        Kind = "claim"
	Leave        Kind = "leave"
	ResizePool   Kind = "resize-pool"
	ReadPool     Kind = "read-pool"
	ReadLease    Kind = "read-lease"
	ReadTicket   Kind = "read-ticket"
	ReadLeases   Kind = "read-leases"
	ReadTickets  Kind = "read-tickets"
)

// Operations on the contract's instances. Each instance is allocated some of the contract's named-user licenses.
const (
	Create        Kind = "create"
	Resize        Kind = "resize"
	Remove        Kind = "remove"
	ReadInstance  Kind = "read-instance"
	ReadInstances Kind = "read-instances"
	ReadTotal     Kind = "read-total"
)

// Reads reports whether an operation changes nothing.
func (k Kind) Reads() bool { return strings.HasPrefix(string(k), "read-") }

// OfInstances reports whether an operation is about instances, and not about the pool.
func (k Kind) OfInstances() bool {
	switch k {
	case Create, Resize, Remove, ReadInstance, ReadInstances, ReadTotal:
		return true
	}
	return false
}

// Input is a client's request. Its ids come from earlier responses of the cluster.
type Input struct {
	Kind Kind
	// Holder is a name for the secret handle that proves who owns a lease or ticket. A repeated checkout can get the
	// same lease or ticket again, and then only the newest handle is valid (rules K6, Q5).
	Holder string
	// User asks for Count seats of Product, or borrows them for Days. There is no host, as each user has only one.
	Product, User string
	Count         uint64
	Days          uint32
	// Queue makes a checkout wait if no seats are free.
	Queue bool
	// Lease or Ticket is the id that the operation is about.
	Lease, Ticket uint64
	// Size is the pool's new size.
	Size uint64
	// Name and Serial identify an instance, and N is the number of licenses to allocate to it.
	Name      string
	Serial, N uint64
}

// String describes the fields that are set.
func (x Input) String() string {
	text := []string{string(x.Kind)}
	add := func(present bool, format string, args ...any) {
		if present {
			text = append(text, fmt.Sprintf(format, args...))
		}
	}
	add(x.Count > 0, "%d of", x.Count)
	add(x.Product != "", "%s for %s", x.Product, x.User)
	add(x.Days > 0, "for %d days", x.Days)
	add(x.Queue, "or wait")
	add(x.Lease > 0, "lease %d", x.Lease)
	add(x.Ticket > 0, "ticket %d", x.Ticket)
	add(x.Size > 0, "to %d", x.Size)
	add(x.Name != "", "%s", x.Name)
	add(x.Serial > 0, "instance %d", x.Serial)
	add(x.N > 0, "of %d", x.N)
	add(x.Holder != "", "by %s", x.Holder)
	return strings.Join(text, " ")
}

// Output is the response that a client got.
type Output struct {
	// Unknown is true if no response arrived. The operation was then applied at any time after the request, or never.
	Unknown bool
	// Code is the error code, or empty after a success. Facts has the numbers of a denial, or the result of a read.
	Code, Facts string
	// Lease, Ticket and Serial are the ids that the operation has assigned.
	Lease, Ticket, Serial uint64
	// N depends on the operation. For a lease, it is the number of renewals. For an instance, it is the number of
	// users.
	N uint64
	// Offered is true if a ticket has been offered its seats. Ahead counts the tickets before it in the queue.
	Offered bool
	Ahead   uint64
	// Already is true if the lease or ticket had already ended.
	Already bool
	// Rows is the result of a listing, in order of id.
	Rows []Row
}

// Row is an item of a listing.
type Row struct {
	ID   uint64
	Text string
}

// String describes the fields that are set.
func (x Output) String() string {
	if x.Unknown {
		return "nobody knows"
	}
	var text []string
	add := func(present bool, format string, args ...any) {
		if present {
			text = append(text, fmt.Sprintf(format, args...))
		}
	}
	add(x.Code != "", "%s", x.Code)
	add(x.Facts != "", "(%s)", x.Facts)
	add(x.Lease > 0, "lease %d", x.Lease)
	add(x.Ticket > 0, "ticket %d, %d ahead", x.Ticket, x.Ahead)
	add(x.Offered, "offered")
	add(x.Serial > 0, "instance %d", x.Serial)
	add(x.N > 0, "%d", x.N)
	add(x.Already, "already")
	for _, r := range x.Rows {
		text = append(text, fmt.Sprintf("[%d %s]", r.ID, r.Text))
	}
	if text == nil {
		return "done"
	}
	return strings.Join(text, " ")
}

// checkedFacts lists, by error code, the facts of a denial that must match the model's.
var checkedFacts = map[string][]string{
	"pool_full":          {"used", "limit", "offered", "ahead"},
	"cap_reached":        {"used", "limit", "offered", "ahead"},
	"queue_ahead":        {"used", "limit", "offered", "ahead"},
	"queue_full":         {"used", "limit", "offered", "ahead"},
	"count_above_limit":  {"max"},
	"borrow_too_long":    {"max"},
	"borrow_low_water":   {"borrowed", "limit"},
	"contract_exhausted": {"free"},
	"not_offered":        {"ahead"},
}

// Refusal returns the Output for a denial. fact looks up a number in the denial.
func Refusal(code string, fact func(name string) uint64) Output {
	var text []string
	for _, name := range checkedFacts[code] {
		text = append(text, fmt.Sprint(name, " ", fact(name)))
	}
	return Output{Code: code, Facts: strings.Join(text, ", ")}
}

// PoolText formats the result of reading a pool. used has the seats of each product, in the order of Setup.Products.
func PoolText(size, offered, waiting uint64, used []uint64) string {
	return fmt.Sprintf("size %d, %d offered, %d waiting, used %v", size, offered, waiting, used)
}

// LeaseText formats the result of reading a lease.
func LeaseText(product, user string, count uint64, borrow bool) string {
	if borrow {
		return fmt.Sprintf("%d of %s borrowed by %s", count, product, user)
	}
	return fmt.Sprintf("%d of %s for %s", count, product, user)
}

// TicketText formats the result of reading a ticket.
func TicketText(product, user string, count uint64, offered bool, ahead uint64) string {
	if offered {
		return fmt.Sprintf("%d of %s offered to %s", count, product, user)
	}
	return fmt.Sprintf("%s waits for %d of %s behind %d", user, count, product, ahead)
}

// InstanceText formats an instance in a listing.
func InstanceText(name string, n uint64) string { return fmt.Sprintf("%s has %d", name, n) }
