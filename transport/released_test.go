package transport

import (
	"crypto/x509"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// shutOutDir has the files of a node of a773668 after `licet shut-out`, the CA that the command replaced, and an
// invitation that the node made afterwards.
const shutOutDir = "testdata/released/a773668/"

// invitationEnds is when the invitation expires.
var invitationEnds = time.Date(2026, 12, 30, 4, 45, 34, 0, time.UTC)

func releasedCertificates(t *testing.T, now time.Time) *Certificates {
	t.Helper()
	c, err := LoadCertificates(Files{
		CA:   shutOutDir + "ca.pem",
		Self: &SelfIssue{AuthorityKeyFile: shutOutDir + "ca-key.pem", Identity: Identity{Role: RoleNode, Name: "lyon"}},
		Now:  func() time.Time { return now },
	})
	must(t, err)
	return c
}

// The key file also holds the former CA. If an upgraded node overlooked it, desktops with an old connection file
// would no longer trust the node.
func TestFormerAuthorityOfReleases(t *testing.T) {
	c := releasedCertificates(t, invitationEnds)
	chain, err := x509.ParseCertificates(slices.Concat(c.APICertificate().Certificate...))
	must(t, err)
	bridges := x509.NewCertPool()
	for _, bridge := range chain[1:] {
		bridges.AddCert(bridge)
	}
	for _, name := range []string{"ca.pem", "former-ca.pem"} {
		text, err := os.ReadFile(shutOutDir + name)
		must(t, err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(text)
		_, err = chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: bridges, CurrentTime: invitationEnds})
		if err != nil {
			t.Errorf("a client that trusts %s: %v", name, err)
		}
	}
}

// A node finds an invitation in its data directory by the ID, so a token must keep its ID across an upgrade.
func TestInvitationOfReleases(t *testing.T) {
	const want = "65abb9c083565288e7d94f094f3940e432e61afe9872017b9176940d7c965eba"
	text, err := os.ReadFile(shutOutDir + "invitation.txt")
	must(t, err)
	token := strings.TrimSpace(string(text))
	invitation, err := ParseInvitation(token)
	must(t, err)
	if invitation.Token() != token {
		t.Errorf("the token is now %s", invitation.Token())
	}
	inTime := releasedCertificates(t, invitationEnds.Add(-time.Second)).renewedState()
	if id, err := inTime.checkInvitation(invitation.secret[:]); err != nil || id != want {
		t.Errorf("the ID is %q, %v", id, err)
	}
	late := releasedCertificates(t, invitationEnds).renewedState()
	if _, err := late.checkInvitation(invitation.secret[:]); !errors.Is(err, ErrInvitationExpired) {
		t.Errorf("at its expiry: %v", err)
	}
}

// `licet join` recognises a bad invitation by these words.
func TestWordsThatJoinLooksFor(t *testing.T) {
	for _, err := range []error{ErrInvitationForged, ErrInvitationExpired} {
		if !strings.HasPrefix(err.Error(), "the token") {
			t.Errorf("%q doesn't begin with \"the token\"", err)
		}
	}
}
