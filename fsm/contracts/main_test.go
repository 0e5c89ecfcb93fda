package contracts_test

import (
	"testing"

	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func TestMain(m *testing.M) {
	ChecksSeats = true
	m.Run()
}
