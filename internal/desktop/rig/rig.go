// Package rig lists the shared resources of a lease, such as test rigs, and helps a job that has lost its lease to get
// the same resources again.
package rig

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/selection"
)

// ResourcesOf returns the shared resources of a lease, which the API calls OwnSeats and LentSeat. If the pool doesn't
// describe its resources, they have only numbers. A lease of a vendor's product has none.
func ResourcesOf(l apiv1.Lease) (seats []apiv1.LentSeat) {
	if l.OwnSeats != nil {
		return *l.OwnSeats
	}
	if l.SeatNumbers == nil {
		return nil
	}
	for _, n := range *l.SeatNumbers {
		seats = append(seats, apiv1.LentSeat{Number: n})
	}
	return seats
}

// Name returns a shared resource's name, or its number if it has none.
func Name(seat apiv1.LentSeat) string { return cmp.Or(seat.Name, fmt.Sprint(seat.Number)) }

// NumbersAndNames returns all that a request can call a lease's shared resources.
func NumbersAndNames(l apiv1.Lease) []string {
	var numbers, names []string
	for _, seat := range ResourcesOf(l) {
		numbers = append(numbers, fmt.Sprint(seat.Number))
		names = append(names, Name(seat))
	}
	return append(numbers, names...)
}

// Selects reports whether a request accepts only certain resources.
func Selects(checkout apiv1.Checkout) bool {
	return checkout.Seat != "" || len(checkout.Where)+len(checkout.Parts) > 0
}

// SelectionOf returns the conditions of a request or of its parts, or none if they are invalid.
func SelectionOf(checkout apiv1.Checkout) selection.Selection {
	where, _ := selection.Of("where", checkout.Where)
	if len(checkout.Parts) == 0 {
		return where
	}
	var parts []selection.Part
	for _, part := range checkout.Parts {
		where, _ = selection.Of("where", part.Where)
		parts = append(parts, selection.Part{Count: max(part.Count, 1), Seat: part.Seat, Where: where})
	}
	where, _, _ = selection.Join("parts", parts)
	return where
}

// Matches reports whether a request or one of its parts accepts a resource. Invalid conditions accept none.
func Matches(checkout apiv1.Checkout, x apiv1.LentSeat) bool {
	accepts := func(part apiv1.CheckoutPart) bool {
		where, err := selection.Of("where", part.Where)
		return err == nil && where.Accepts(x.Name, x.Values) &&
			slices.Contains([]string{"", x.Name, fmt.Sprint(x.Number)}, part.Seat)
	}
	if len(checkout.Parts) > 0 {
		return slices.ContainsFunc(checkout.Parts, accepts)
	}
	return accepts(apiv1.CheckoutPart{Seat: checkout.Seat, Where: checkout.Where})
}

// Only returns a lease as if it had only some of its resources.
func Only(l apiv1.Lease, numbers []uint32) apiv1.Lease {
	numbers = slices.Sorted(slices.Values(numbers))
	l.SeatNumbers = &numbers
	if l.OwnSeats != nil {
		isOther := func(x apiv1.LentSeat) bool { return !slices.Contains(numbers, x.Number) }
		l.OwnSeats = new(slices.DeleteFunc(slices.Clone(*l.OwnSeats), isOther))
	}
	return l
}

// RequestSame returns the request for the seats of an earlier lease. A request without parts can name only one
// resource, so for a lease with several it only selects the pool. Use CheckSame on the new lease.
func RequestSame(checkout apiv1.Checkout, old apiv1.Lease) apiv1.Checkout {
	seats := ResourcesOf(old)
	if len(seats) > 0 {
		checkout.Pool = old.Pool
	}
	if len(seats) == 1 {
		checkout.Seat = Name(seats[0])
	}
	if len(checkout.Parts) > 0 && len(seats) > 1 {
		checkout.Parts = make([]apiv1.CheckoutPart, len(seats))
		for i, seat := range seats {
			checkout.Parts[i] = apiv1.CheckoutPart{Count: 1, Seat: fmt.Sprint(seat.Number)}
		}
	}
	if old.Watched && old.Handle != "" {
		// The pool monitors another license server, where the program still holds its seats. Replace the old
		// lease, so that the program doesn't wait for seats that it occupies itself (rule O4).
		checkout.Pool = old.Pool
		checkout.Replaces = &apiv1.Replaced{Lease: old.ID, Handle: old.Handle}
	}
	return checkout
}

// CheckSame returns an error unless the next lease has the same shared resources as the old one. It compares names as
// well as numbers, because a new resource may have got the number of one that was removed (rule V6).
func CheckSame(old, next apiv1.Lease) error {
	oldResources := ResourcesOf(old)
	nextResources := ResourcesOf(next)
	same := func(a, b apiv1.LentSeat) bool { return a.Number == b.Number && (a.Name == "" || a.Name == b.Name) }
	if oldResources == nil || slices.EqualFunc(oldResources, nextResources, same) {
		return nil
	}
	return fmt.Errorf("the program had %s of %s, and would now get %s",
		describeResources(oldResources), old.Product, describeResources(nextResources))
}

func describeResources(seats []apiv1.LentSeat) string {
	var descriptions []string
	for _, seat := range seats {
		if seat.Name == "" {
			descriptions = append(descriptions, fmt.Sprintf("seat %d", seat.Number))
		} else {
			descriptions = append(descriptions, fmt.Sprintf("seat %d (%s)", seat.Number, seat.Name))
		}
	}
	return cmp.Or(strings.Join(descriptions, " and "), "a seat without a number")
}

// MaintenanceWarning tells the holder of a lease about its maintenance window, or returns "" if it has none (rule V14).
func MaintenanceWarning(l apiv1.Lease, format func(time.Time) string) string {
	window := l.Maintenance
	if window == nil {
		return ""
	}

	subject, period := "Pool "+l.Pool, "is out of service"
	if !window.WholePool {
		subject = "A resource that you have from pool " + l.Pool
	}
	if !window.InProgress {
		period = "will be out of service from " + format(window.From)
	}
	return fmt.Sprintf("%s %s until %s: %s. Running programs keep their seats, but new ones must wait.",
		subject, period, format(window.Until), strings.TrimSuffix(window.Reason, "."))
}
