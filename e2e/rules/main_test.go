package rules_test

import (
	"log"
	"runtime/debug"
	"testing"

	"github.com/licet/licet/e2e/sim/virtual"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // the heaps are small, so the collector would run all the time
	if err := virtual.Prepare("../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
