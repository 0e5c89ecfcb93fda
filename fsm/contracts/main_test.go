package contracts_test

import (
	"runtime/debug"
	"testing"

	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // the heaps are small, so the collector would run all the time
	ChecksSeats = true
	m.Run()
}
