package rules_test

import (
	"log"
	"testing"

	"github.com/licet/licet/e2e/sim/virtual"
)

func TestMain(m *testing.M) {
	if err := virtual.Prepare("../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
