package noun

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestChanges(t *testing.T) {
	var many []string
	for i := range 20 {
		many = append(many, fmt.Sprint("user-", i))
	}
	students, all := apiv1.SeatLimit{Name: "students", Seats: 1}, apiv1.SeatLimit{Name: "all", Seats: 2}
	before := apiv1.PoolDefinition{
		Name: "cad", Size: 10, QueueLimit: 20, RideOut: 14400, Limits: []apiv1.SeatLimit{students, all},
		Restriction: &apiv1.Restriction{IncludeUsers: many, ExcludeUsers: []string{"eve"}},
		Products: map[string]apiv1.PoolProduct{
			"cad": {Reservations: []apiv1.Reservation{{Name: "chief", Seats: 1, Users: []string{"ann"}}}},
			"old": {},
		},
	}
	after := apiv1.PoolDefinition{
		Name: "cad", Size: 12, RideOut: 1800, Limits: []apiv1.SeatLimit{all, students},
		Restriction: &apiv1.Restriction{IncludeUsers: slices.Concat(many[1:], []string{"zoe"}), ExcludeUsers: []string{"eve", "mal"}},
		Products: map[string]apiv1.PoolProduct{
			"cad": {Reservations: []apiv1.Reservation{
				{Name: "chief", Seats: 2, Users: []string{"ann"}},
				{Name: "staff", Seats: 3, Groups: []string{"staff"}},
			}},
		},
	}
	want := `order of limits: students, all -> all, students
products.cad.reservations.chief.seats: 1 -> 2
products.cad.reservations.staff: (none) -> {groups: [staff], seats: 3}
products.old: (defaults) -> (none)
queue_limit: 20 -> (none)
restriction.exclude_users: [eve] -> [eve, mal]
restriction.include_users: [user-0, 19 unchanged] -> [zoe, 19 unchanged]
ride_out: 4 hours -> 30 minutes
size: 10 -> 12
`
	var got strings.Builder
	for _, c := range Changes(before, after) {
		fmt.Fprintln(&got, c)
	}
	if got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
	if same := Changes(before, before); same != nil {
		t.Errorf("a pool differs from itself: %v", same)
	}
}

func TestOnlyPeopleSeePriceChangesAsAmounts(t *testing.T) {
	text := ChangeText(apiv1.AuditChange{Field: "prices.north:cad", Before: "420000", After: "420050"})
	if got := (Reader{}).Format(text); got != "prices.north:cad: 4,200.00 → 4,200.50" {
		t.Errorf("a person reads %q", got)
	}
	if got := FormatValue(text); !strings.Contains(got, "420000") || !strings.HasSuffix(got, "420050") {
		t.Errorf("a script reads %q", got)
	}
}
