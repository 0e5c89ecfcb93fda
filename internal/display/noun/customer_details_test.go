package noun

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

func firstOf(month time.Month) time.Time { return time.Date(2027, month, 1, 0, 0, 0, 0, time.UTC) }

// subscriber has paid for January and March, and got February back. Their first order came with a contract file.
func subscriber() apiv1.Contract {
	month := func(reference string, m time.Month, state apiv1.SignedOrderState) apiv1.SignedOrder {
		return apiv1.SignedOrder{
			Reference: reference, Product: "cad", Placed: firstOf(m).AddDate(0, 0, -2), Start: firstOf(m),
			End: new(firstOf(m + 1)), Seats: 1, State: state,
		}
	}
	return apiv1.Contract{
		ID: "cad-1", Revision: 4, Expiry: firstOf(2), Products: map[string]apiv1.Product{"cad": {Quantity: 1}},
		Next:       &apiv1.NextRevision{Revision: 4, Start: firstOf(3), Expiry: firstOf(4)},
		References: []string{"file", "jan", "feb", "it's $5", "feb (reduced)"},
		Orders: []apiv1.SignedOrder{
			month("jan", 1, "paid"), month("feb", 2, "refunded"), month("it's $5", 3, "withheld"),
		},
	}
}

func TestOrdersHaveDateAndPeriod(t *testing.T) {
	var got []string
	for _, order := range OrdersOf(&apiv1.CustomerDetails{Contracts: []apiv1.Contract{subscriber()}}) {
		var cells []string
		for _, value := range OrderColumns().Values(order) {
			cells = append(cells, Reader{Zone: time.UTC}.Format(value))
		}
		got = append(got, strings.Join(cells, "|"))
	}
	want := []string{
		"it's $5|1 seat in all|27 Feb 2027|1 Mar 2027|31 Mar 2027|withheld|cad-1",
		"feb|1 seat in all|30 Jan 2027|1 Feb 2027|28 Feb 2027|refunded|cad-1",
		"jan|1 seat in all|30 Dec 2026|1 Jan 2027|31 Jan 2027|paid|cad-1",
		"file||||||cad-1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the orders are\n%s", strings.Join(got, "\n"))
	}
}

func TestLaterPeriodIsNoRevision(t *testing.T) {
	if got := (Reader{}).Format(contractState(subscriber(), "active", "")); got != "active; changes on 1 Mar 2027" {
		t.Errorf("the state is %q", got)
	}
}

func TestSigningTasks(t *testing.T) {
	trial := apiv1.Contract{TrialDays: 10, Products: map[string]apiv1.Product{"cad": {Quantity: 1}}}
	for _, x := range []struct {
		customer string
		contract apiv1.Contract
		want     []string
	}{
		{"A & B", subscriber(), []string{
			"'A & B' --product cad --expires 2028-03-31",
			`'A & B' --product cad --order 'it'\''s $5' --resume`,
			`'A & B' --product cad --order 'it'\''s $5' --refund`,
			"'A & B' --product cad --order jan --refund",
		}},
		{"--help", trial, []string{
			"--product cad --expires 2027-12-31 -- --help",
			"--product cad --trial-days 24 -- --help",
		}},
	} {
		details := &apiv1.CustomerDetails{Contracts: []apiv1.Contract{x.contract}}
		var got []string
		for _, task := range SigningTasksOf(apiv1.Customer{ID: x.customer, Details: details}, firstOf(1)) {
			got = append(got, strings.TrimPrefix(task.Command, "licet customer add "))
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s gets the commands\n%s", x.customer, strings.Join(got, "\n"))
		}
	}
}
