package upgrade_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/coretest"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/transport"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func selfIssuing(t *testing.T, authority transport.Pair) *transport.Certificates {
	t.Helper()
	ca, key := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "ca-key.pem")
	must(t, authority.Write(ca, key))
	self := &transport.SelfIssue{
		AuthorityKeyFile: key,
		Identity:         transport.Identity{Role: transport.RoleNode, Name: "lyon"},
	}
	certificates, err := transport.LoadCertificates(transport.Files{CA: ca, Self: self})
	must(t, err)
	return certificates
}

// Releases before 0.4.0 can't serve the clients that still trust a replaced CA.
func TestNewAuthorityPreventsRollback(t *testing.T) {
	year := transport.Validity{From: time.Now().Add(-transport.ClientClockLeeway), For: 365 * 24 * time.Hour}
	stolen, err := transport.NewAuthority("stolen", year)
	must(t, err)
	before := selfIssuing(t, stolen.Pair())
	next, err := before.NewSuccessorCA("next", year)
	must(t, err)
	for lacks, closes := range map[string]bool{"rules 5": true, "rules 6": false} {
		c := coretest.New(t)
		c.Store, err = core.OpenStore(c.Options, c.Fail)
		must(t, err)
		u := upgrade.New(c)
		u.Features, err = feature.Open(c.Options.DataDir, coretest.ID, "new")
		must(t, err)
		old := feature.OwnAnnouncement("old")
		isLacking := func(hash uint32) bool { return hash == feature.Hash(lacks) }
		old.FeatureHashes = slices.DeleteFunc(old.FeatureHashes, isLacking)
		must(t, u.Features.Record("lyon", old, func(string) bool { return true }))

		c.Options.Certificates = before
		if r := u.UpdateRollbackStatus(); r == nil || r.ClosedBy != "" {
			t.Errorf("without %s, before the revocation: %v", lacks, r)
		}
		c.Options.Certificates = selfIssuing(t, next)
		if r := u.UpdateRollbackStatus(); (r.GetClosedBy() != "") != closes {
			t.Errorf("without %s, after the revocation: %v", lacks, r)
		}
		must(t, c.Store.Close())
	}
}
