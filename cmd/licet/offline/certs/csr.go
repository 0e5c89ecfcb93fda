package certs

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/transport"
)

// maxRequest bounds the certificate requests that are read, in bytes.
const maxRequest = 64 << 10

// runRequest creates a private key and a certificate signing request (CSR), for a CA on another machine.
func runRequest(s *command.Session) error {
	identity, err := parseIdentity(s, s.Args[0], s.Bool("client"))
	if err != nil {
		return err
	}
	hosts, err := s.ListFlag("hosts")
	if err != nil {
		return err
	}
	pair, err := transport.NewRequest(identity, hosts...)
	if err != nil {
		return s.Usagef("%v", err)
	}
	dir := s.String("dir")
	cert, key := pairFiles(dir, identity)
	request := strings.TrimSuffix(cert, ".pem") + ".csr"
	if err := s.CheckFilesAbsent(request, key); err != nil {
		return err
	}
	if err := command.MakePrivateDirectory(dir); err != nil {
		return err
	}
	if err := pair.Write(request, key); err != nil {
		return command.Failf(command.ExitInternal, "", "%v", command.ShortenPathError(err))
	}
	return s.PrintFiles("files", []string{request, key})
}

// runSign signs a CSR, so that the private key never has to leave its machine.
func runSign(s *command.Session) error {
	authority, err := readAuthority(s)
	if err != nil {
		return err
	}
	identity, err := parseIdentity(s, s.Args[0], s.Bool("client"))
	if err != nil {
		return err
	}
	validity, err := parseValidity(s)
	if err != nil {
		return err
	}
	request, err := s.ReadFile("FILE", s.Args[1], maxRequest)
	if err != nil {
		return err
	}
	signed, err := authority.Sign(text.PEM(request), identity, validity)
	if err != nil {
		return s.Usagef("%.200s: %v", s.Args[1], err)
	}
	cert, _ := pairFiles(s.String("dir"), identity)
	if err := s.CheckFilesAbsent(cert); err != nil {
		return err
	}
	if err := transport.WriteNew(cert, signed); err != nil {
		return command.Failf(command.ExitInternal, "", "%v", command.ShortenPathError(err))
	}
	return s.PrintFiles("certificates", []string{cert})
}

// certificateSummary is the output of `licet cluster tls check`.
type certificateSummary struct {
	Role       string    `json:"role"`
	ID         string    `json:"id"`
	Site       string    `json:"site,omitempty"`
	Access     string    `json:"access,omitempty"`
	Subject    string    `json:"subject"`
	Issuer     string    `json:"issuer"`
	ValidFrom  time.Time `json:"valid_from"`
	ValidUntil time.Time `json:"valid_until"`
	Hosts      []string  `json:"hosts,omitempty"`
}

func runCheck(s *command.Session) error {
	details, err := transport.Examine(
		transport.Files{CA: s.String("authority"), Certificate: s.Args[0], Key: s.String("key")})
	var certErr *transport.CertificateError
	switch {
	case errors.As(err, &certErr):
		return command.Failf(command.ExitRefused,
			"`licet help cluster tls check` lists what a certificate must contain. "+
				"`licet cluster tls request` creates a CSR with those fields.",
			"Nodes will reject this certificate: %v", err)
	case err != nil:
		return s.Usagef("%v", command.ShortenPathError(err))
	}
	summary := certificateSummary{
		Role:       string(details.Identity.Role),
		ID:         details.Identity.Name,
		Site:       details.Identity.Site,
		Access:     details.Identity.Access,
		Subject:    details.Subject,
		Issuer:     details.Issuer,
		ValidFrom:  details.NotBefore.UTC(),
		ValidUntil: details.NotAfter.UTC(),
		Hosts:      details.Hosts,
	}
	return s.PrintValue(summary, func(p *command.Page) {
		p.Line("%s %s", summary.Role, summary.ID)
		p.Line("site      %s", cmp.Or(summary.Site, "any"))
		if summary.Access != "" {
			p.Line("at the API %s", command.Sanitise(summary.Access))
		}
		p.Line("subject   %s", command.Sanitise(summary.Subject))
		p.Line("issuer    %s", command.Sanitise(summary.Issuer))
		p.Line("valid     %s to %s", summary.ValidFrom.Format(time.RFC3339), summary.ValidUntil.Format(time.RFC3339))
		hosts := command.Sanitise(strings.Join(summary.Hosts, ", "))
		p.Line("hosts     %s", cmp.Or(hosts, "none, so it can't serve the API"))
	})
}
