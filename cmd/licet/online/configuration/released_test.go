package configuration

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"
)

// E1: an interrupted `licet apply` gets its secrets only by repeating the same request, also after an upgrade. The
// release wrote this file as .pending.
//
// TestConfigurationOfReleases in e2e/program/sales compares the exported files beside it with their cluster.
func TestPendingRequestOfReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/released/84722eb/pending.json")
	if err != nil {
		t.Fatal(err)
	}

	var pending pendingRequest
	if err := json.Unmarshal(text, &pending); err != nil {
		t.Fatal(err)
	}
	if again := jsonOf(pending); !bytes.Equal(again, text) {
		t.Errorf("the request was\n%s\nand is now\n%s", text, again)
	}
}
