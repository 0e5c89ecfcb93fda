//go:build suites && linux

// Package ldap syncs users from OpenLDAP and Samba: `make ldap`.
package ldap

import (
	"os"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

func TestMain(m *testing.M) { os.Exit(Main(m)) }
