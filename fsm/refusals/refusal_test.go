package refusals

import (
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

// Every code has a status, a message and a next step. In package fsm, checkRefusalText checks for unfilled
// placeholders whenever a script or the model causes a refusal.
func TestEveryCodeHasSentences(t *testing.T) {
	if len(Definitions) == 0 {
		t.Fatal("there are no codes")
	}
	for code, m := range Definitions {
		if m.Status < 400 || m.Detail == "" || m.Next == "" {
			t.Errorf("code %s has no status, no sentence or no next step", code)
		}
	}
}

// Q1, U2, K8: logs replay by these classes, so a released code stays in them. A new code is added here.
func TestClassesThatDecide(t *testing.T) {
	waiting := []Code{
		CapReached, LimitReached, PoolFull, QuantityReached, QueueAhead,
		SeatsReserved,
	}
	for class, want := range map[Class][]Code{
		Queues:      append([]Code{"seat_in_use", "seat_out_of_service", "pool_stale"}, waiting...),
		CountsUnits: append([]Code{BorrowLowWater, LimitTooSmall}, waiting...),
		NotNow: append([]Code{
			BorrowLowWater, "seat_in_use", "seat_out_of_service", "pool_stale",
		}, waiting...),
		HeldByProject: {ProjectBusy, ProjectOpenAsMono, ProjectOpenAsTeam},
		NotYet:        {ContractPending, PoolInactive, CustomerSuspended},
		NotForYou:     {UserBarred, PersonBlocked},
		NotAnyMore:    {ContractEnded, PoolEnded, ProductNotGranted, CustomerRemoved},
	} {
		for code := range Definitions {
			if code.Is(class) != slices.Contains(want, code) {
				t.Errorf("%s: a class that should have %v says %t", code, want, code.Is(class))
			}
		}
	}
}

func TestRefusalText(t *testing.T) {
	r := New(ContractExhausted, "contract", "themis", "of", "area", "line", "primary", "asked",
		uint64(6), "free", uint64(5), "allocated", uint64(25), "max", uint64(30))
	got, want := Detail(r), "Contract themis does not have enough left for area primary: "+
		"you asked for 6, but it has 5 available (25 of 30 allocated)."
	if got != want {
		t.Errorf("Detail is %q instead of %q", got, want)
	}
	if got, want := Next(r),
		"Ask for no more than is available, reduce other allocations, or ask the vendor for more."; got != want {
		t.Errorf("Next is %q instead of %q", got, want)
	}
	r = New(ContractExhausted, "contract", "themis", "of", "product", "line", "editor", "asked",
		uint64(6), "free", uint64(5), "allocated", uint64(25), "max", uint64(30))
	if got, want := Next(r), "Make this pool or another one smaller, cap the product, "; !strings.HasPrefix(got, want) {
		t.Errorf("Next is %q instead of %q…", got, want)
	}
	r = New(PersonHasSeats, "leases", uint64(1), "tickets", uint64(0))
	if got, want := Detail(r), "This person still has 1 lease and 0 queued requests. Nothing was erased."; got != want {
		t.Errorf("Detail is %q instead of %q", got, want)
	}
	r = New(QueueFull, "pool", "design", "product", "cad", "ahead", uint64(0), "limit", uint64(0))
	const noQueue = "You can't get a seat of cad from pool design now, and the pool has no queue."
	if got := Detail(r); got != noQueue {
		t.Errorf("Detail is %q instead of %q", got, noQueue)
	}
	if got, want := Detail(&fsmpb.Refusal{Code: "from_the_future"}), "from_the_future."; got != want {
		t.Errorf("a newer node's code reads %q instead of %q", got, want)
	}
	hinted := Detail(&fsmpb.Refusal{Code: string(Invalid), Hint: "name: the value is missing"})
	if want := "The request is invalid: name: the value is missing."; hinted != want {
		t.Errorf("a hint reads %q instead of %q", hinted, want)
	}
}
