package apiv1_test

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/api/apiv1"
)

// A customer who has left keeps their export. Decoding and encoding it loses nothing, but may add newer fields.
func TestCustomerExportOfReleases(t *testing.T) {
	file, err := os.ReadFile("testdata/released/bebea40/export.json")
	if err != nil {
		t.Fatal(err)
	}
	var export apiv1.CustomerExport
	if err := json.Unmarshal(file, &export); err != nil {
		t.Fatal(err)
	}
	again, err := json.Marshal(export)
	if err != nil {
		t.Fatal(err)
	}
	var want, got any
	if err := errors.Join(json.Unmarshal(file, &want), json.Unmarshal(again, &got)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got, cmp.FilterPath(isAddedField, cmp.Ignore())); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func isAddedField(path cmp.Path) bool {
	field, ok := path.Last().(cmp.MapIndex)
	if !ok {
		return false
	}
	released, _ := field.Values()
	return !released.IsValid()
}
