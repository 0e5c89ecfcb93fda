package api_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
)

// TestBulkJSON compares the usual results, and all that differ from them in one field, with encoding/json.
func TestBulkJSON(t *testing.T) {
	since := time.Date(2026, 9, 1, 8, 0, 0, 120e6, time.UTC)
	lease := apiv1.Lease{
		Client: "ws-17", Count: 2, Ends: since.Add(time.Hour), Handle: "secret", ID: 42, Pool: "design", Product: "cad",
		Since: since, TTL: 3600, User: "ann",
	}
	ended := apiv1.LeaseEnded{Lease: 41}
	results := append(variants(apiv1.BulkResult{Lease: &lease}), variants(apiv1.BulkResult{Returned: &ended})...)
	for _, l := range variants(lease) {
		results = append(results, apiv1.BulkResult{Lease: &l})
	}
	for _, x := range variants(ended) {
		results = append(results, apiv1.BulkResult{Returned: &x})
	}
	for _, r := range results {
		pair := []apiv1.BulkResult{r, r}
		var want bytes.Buffer
		encoder := json.NewEncoder(&want)
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(apiv1.BulkDone{Results: pair}); err != nil {
			t.Fatal(err)
		}
		if got, err := convert.BulkJSON(pair); err != nil || string(got) != want.String() {
			t.Errorf("got %s (%v), want %s", got, err, &want)
		}
	}
}

// variants returns a struct, and copies in which one field is empty or has another value.
func variants[T any](usual T) []T {
	list := []T{usual}
	for i := range reflect.TypeFor[T]().NumField() {
		x := usual
		field := reflect.ValueOf(&x).Elem().Field(i)
		values := []any{true, uint32(7), uint64(1 << 63), "<a&b>", `a"b`, `a\b`, "a\nb", "é\u2028", "\xff"}
		if field.Kind() == reflect.Pointer {
			values = []any{reflect.New(field.Type().Elem()).Interface()}
		}
		for _, value := range append(values, reflect.Zero(field.Type()).Interface()) {
			if v := reflect.ValueOf(value); v.Kind() == field.Kind() {
				field.Set(v.Convert(field.Type()))
				list = append(list, x)
			}
		}
	}
	return list
}
