//go:build suites && linux

// Package oidc signs in at LemonLDAP::NG: `make oidc`.
package oidc

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
