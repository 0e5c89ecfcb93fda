package api_test

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

func TestMistypedDepartmentsCauseWarning(t *testing.T) {
	f := newFixture(t)
	f.send("PUT", "/v1/groups/design", apiv1.GroupMembers{Users: []string{"ann"}}).want(200)
	warnings := func(departments string) string {
		reply := f.send("PATCH", "/v1/settings", map[string]string{"departments": departments}).want(200)
		return fmt.Sprint(into[struct{ Warnings []string }](reply).Warnings)
	}

	wantText(t, warnings("Design, dept-*"), "[]")
	wantText(t, warnings("Design, testng"), "[These departments match no stored group: testng. "+
		"Check their spelling, unless clients or an identity provider send these groups.]")
}

// C14
func TestPricesAndDepartmentsHaveDates(t *testing.T) {
	f, _ := newSampleFixture(t)
	price := func(cents uint64, from *time.Time) apiv1.Price {
		return into[apiv1.Price](f.send("PUT", "/v1/prices/cad", apiv1.PriceChange{Cents: cents, From: from}).want(200))
	}
	history := func() (text string) {
		for _, x := range into[apiv1.PriceList](f.get("/v1/prices")).History[1:] {
			text += fmt.Sprintf("%s%d from %d; ", x.Value, x.Cents, cmp.Or(x.From, new(time.Time)).Year())
		}
		return text
	}
	year := func(n int) *time.Time { return new(time.Date(n, 1, 1, 0, 0, 0, 0, time.UTC)) }

	price(1, nil)
	price(2, year(2022))
	f.send("PATCH", "/v1/settings", map[string]string{"departments": "a"}).want(200)
	const dated = "/v1/settings?from=2020-01-01T00:00:00Z"
	f.send("PATCH", dated, map[string]string{"departments": "b"}).want(200)
	f.send("PATCH", dated, map[string]int{"warn_percent": 70}).want(400)
	const want = "a0 from 1; b0 from 2020; 1 from 1; 2 from 2022; "
	wantText(t, history(), want)

	files := newRepository(f)
	files.write("all.yaml", "settings: {departments: b}", "prices: [{product: cad, vendor: first, cents: 2}]")
	files.apply()
	wantText(t, history(), want)

	wantText(t, fmt.Sprint(*price(3, year(2021)).Warnings), "[This also replaces the price from 2022-01-01T00:00:00Z. "+
		"If that was right, enter it again with its date.]")
	wantText(t, history(), "a0 from 1; b0 from 2020; 1 from 1; 3 from 2021; ")
}
