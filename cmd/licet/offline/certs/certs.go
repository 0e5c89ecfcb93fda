// Package certs is `licet cluster tls`, which creates and checks the certificates of nodes and clients. It works on
// local files, and needs no cluster. It is not a stable API.
package certs

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/role"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/transport"
)

// Names of the files that `licet cluster tls init` makes beside the certificates.
const (
	caFile        = "ca.pem"
	caKeyFile     = "ca-key.pem"
	gossipKeyFile = "gossip.key"
)

// How long certificates are valid, in days.
const (
	caDays      = 3650
	defaultDays = 825
	maxDays     = 36500
)

// requirementsHelp is the help text on what a certificate from another CA must contain.
const requirementsHelp = "A node certificate needs exactly one subject alternative name of the form\n" +
	"licet:node:ID (a URI), and the extended key usages serverAuth and clientAuth. If it also has\n" +
	"the URI licet-site:SITE, it is valid only at that site.\n" +
	"A client certificate needs the URI licet:client:NAME and the extended key usage clientAuth. If\n" +
	"it also has the URI licet-role:ROLE, it gives access to the API without a token.\n" +
	"Host names and IP addresses matter only if the certificate also serves the API."

// TLS is `licet cluster tls`.
func TLS() *cli.Command {
	return command.Group("tls", "create and check the certificates of nodes and clients",
		command.Verb{
			Name: "init", Usage: "create a certificate authority (CA), certificates and the gossip key", Run: runInit,
			Flags: []cli.Flag{
				dirFlag(), hostsFlag(), daysFlag(),
				command.StringFlag("nodes",
					"comma-separated `LIST` of node ids; ID@SITE makes a certificate valid only at that site"),
				command.StringFlag("clients", "comma-separated `LIST` of client names"),
			},
			About: "Creates ca.pem, ca-key.pem and gossip.key, plus ID.pem and ID-key.pem for each node, and\n" +
				"client-NAME.pem and client-NAME-key.pem for each client. Existing files are never overwritten.\n" +
				"Copy ca.pem, gossip.key and the node's own ID.pem and ID-key.pem to each node. Keep ca-key.pem\n" +
				"off the nodes, because anybody who has it can create node certificates.",
		}.Command(),
		command.Verb{
			Name: "node", Usage: "create a certificate for another node", Args: []string{"ID[@SITE]"},
			Flags: []cli.Flag{dirFlag(), hostsFlag(), daysFlag()},
			Run:   func(s *command.Session) error { return runIssue(s, transport.RoleNode) },
			About: "The directory must contain ca.pem and ca-key.pem. To renew a certificate, move the old files\n" +
				"out of the directory first.",
		}.Command(),
		command.Verb{
			Name: "client", Usage: "create a client certificate", Args: []string{"NAME"},
			Flags: role.Flags(dirFlag(), daysFlag()),
			Run:   func(s *command.Session) error { return runIssue(s, transport.RoleClient) },
			About: "The directory must contain ca.pem and ca-key.pem. A client certificate can't be used for a\n" +
				"node. With --role, the certificate gives access to the API without a token, provided that the\n" +
				"nodes trust its CA in http.client_ca.\n" + role.Help,
		}.Command(),
		command.Verb{
			Name: "request", Usage: "create a private key and a certificate signing request (CSR) for your own CA",
			Args:  []string{"ID[@SITE]"},
			Flags: []cli.Flag{dirFlag(), hostsFlag(), clientFlag()}, Run: runRequest,
			About: "Writes ID.csr and ID-key.pem.\n" + requirementsHelp + "\n" +
				"The CSR asks for all of these fields. Run `licet cluster tls check` on the signed certificate\n" +
				"to verify that your CA kept them.",
		}.Command(),
		command.Verb{
			Name: "sign", Usage: "sign a CSR with the CA from `licet cluster tls init`",
			Args:  []string{"ID[@SITE]", "FILE"},
			Flags: []cli.Flag{dirFlag(), daysFlag(), clientFlag()}, Run: runSign,
			About: "ID is the node or client that the certificate is for; licet rejects a CSR for any other. The\n" +
				"private key never has to leave its machine.\n" +
				"The directory must contain ca.pem and ca-key.pem.",
		}.Command(),
		command.Verb{
			Name:  "check",
			Usage: "check whether nodes will accept a certificate",
			Args:  []string{"FILE"},
			Run:   runCheck,
			Flags: []cli.Flag{
				&cli.StringFlag{
					Name: "authority",
					Usage: "`FILE` with the CA certificates that the nodes trust, " +
						"as in their tls.ca setting (default: ca.pem)", Value: caFile,
				},
				command.StringFlag("key", "`FILE` with the private key, to check that it matches"),
			},
			About: requirementsHelp + "\nExits with status 3 if nodes would reject the certificate.",
		}.Command(),
	)
}

func dirFlag() cli.Flag {
	return command.StringFlag("dir", "`DIRECTORY` with the CA and the certificates (default: the current directory)")
}

func hostsFlag() cli.Flag {
	return command.StringFlag("hosts",
		"comma-separated `LIST` of host names and IP addresses to put in the certificates; "+
			"API clients verify them, other nodes don't")
}

func daysFlag() cli.Flag {
	return command.StringFlag("days",
		"`NUMBER` of days the certificates are valid (default 825; the CA is valid for 3650)")
}

func clientFlag() cli.Flag {
	return command.BoolFlag("client", "the certificate is for a client, not for a node")
}

// parseIdentity reads ID or ID@SITE of a node, or the name of a client.
func parseIdentity(s *command.Session, text string, isClient bool) (transport.Identity, error) {
	if isClient {
		return transport.Identity{Role: transport.RoleClient, Name: text}, nil
	}
	id, site, hasSite := strings.Cut(text, "@")
	identity := transport.Identity{Role: transport.RoleNode, Name: id, Site: site}
	const allowed = "use a-z, 0-9 and hyphens, with no hyphen at either end"
	switch {
	case !command.IsNodeID(id):
		return identity, s.Usagef("%.80q is not a valid node id: "+allowed, id)
	case hasSite && !command.IsNodeID(site):
		return identity, s.Usagef("%.80q is not a valid site name: "+allowed, site)
	}
	return identity, nil
}

// pairFiles returns the paths of an identity's certificate and key.
func pairFiles(dir string, identity transport.Identity) (cert, key string) {
	name := identity.Name
	if identity.Role == transport.RoleClient {
		name = "client-" + name
	}
	return filepath.Join(dir, name+".pem"), filepath.Join(dir, name+"-key.pem")
}

func parseIdentityFlags(s *command.Session) ([]transport.Identity, error) {
	nodes, err := s.ListFlag("nodes")
	if err != nil {
		return nil, err
	}
	if len(nodes) == 0 {
		return nil, s.Usagef("--nodes is missing")
	}
	clients, err := s.ListFlag("clients")
	if err != nil {
		return nil, err
	}
	var identities []transport.Identity
	for i, text := range slices.Concat(nodes, clients) {
		identity, err := parseIdentity(s, text, i >= len(nodes))
		if err != nil {
			return nil, err
		}
		sameName := func(other transport.Identity) bool {
			return other.Role == identity.Role && other.Name == identity.Name
		}
		if slices.ContainsFunc(identities, sameName) {
			return nil, s.Usagef("--nodes: %s is given twice", identity.Name)
		}
		identities = append(identities, identity)
	}
	return identities, nil
}

// runInit creates a new CA, a gossip key, and the certificates of --nodes and --clients.
func runInit(s *command.Session) error {
	identities, err := parseIdentityFlags(s)
	if err != nil {
		return err
	}
	dir := s.String("dir")
	ca := filepath.Join(dir, caFile)
	caKey := filepath.Join(dir, caKeyFile)
	if err := s.CheckFilesAbsent(ca, caKey); err != nil {
		return err
	}
	authority, err := transport.NewAuthority("licet", transport.Validity{For: caDays * 24 * time.Hour})
	if err != nil {
		return err
	}
	pairs, err := issueCertificates(s, authority, identities)
	if err != nil {
		return err
	}
	if err := authority.Pair().Write(ca, caKey); err != nil {
		return writeError(err)
	}
	written := []string{ca}
	gossip := filepath.Join(dir, gossipKeyFile)
	if _, err := os.Lstat(gossip); err != nil { // an existing gossip key is kept
		if err := MakeGossipKey(gossip); err != nil {
			return err
		}
		written = append(written, gossip)
	}
	return writeAndListCertificates(s, identities, pairs, written...)
}

// runIssue creates one certificate with the existing CA. A client's certificate may also grant a role in the API.
func runIssue(s *command.Session, kind transport.Role) error {
	isClient := kind == transport.RoleClient
	authority, err := readAuthority(s)
	if err != nil {
		return err
	}
	identity, err := parseIdentity(s, s.Args[0], isClient)
	if err != nil {
		return err
	}
	isSet := func(flag cli.Flag) bool { return s.IsSet(flag.Names()[0]) }
	if isClient && slices.ContainsFunc(role.Flags(), isSet) {
		accessRole, scope, err := role.FromFlags(s)
		if err != nil {
			return err
		}
		identity.Access = role.Encode(accessRole, scope)
	}
	identities := []transport.Identity{identity}
	pairs, err := issueCertificates(s, authority, identities)
	if err != nil {
		return err
	}
	return writeAndListCertificates(s, identities, pairs)
}

func readAuthority(s *command.Session) (*transport.Authority, error) {
	dir := s.String("dir")
	authority, err := transport.LoadAuthority(filepath.Join(dir, caFile), filepath.Join(dir, caKeyFile))
	if err != nil {
		return nil, command.Usagef("Create a CA with `licet cluster tls init`, "+
			"or pass the directory of an existing one with --dir.", "%s: %v", s.Name(), err)
	}
	return authority, nil
}

func parseValidity(s *command.Session) (transport.Validity, error) {
	days, err := s.ScaledFlag("days", noun.InDays, 1, maxDays)
	return transport.Validity{For: time.Duration(cmp.Or(days, defaultDays)) * 24 * time.Hour}, err
}

// issueCertificates returns a new certificate and key for each identity, without writing them. It fails if their files
// already exist. Once all have been issued, it creates their directory.
func issueCertificates(
	s *command.Session, authority *transport.Authority, identities []transport.Identity,
) ([]transport.Pair, error) {
	hosts, err := s.ListFlag("hosts") // `licet cluster tls client` has no such flag, and so no hosts
	if err != nil {
		return nil, err
	}
	validity, err := parseValidity(s)
	if err != nil {
		return nil, err
	}
	dir := s.String("dir")
	pairs := make([]transport.Pair, len(identities))
	for i, identity := range identities {
		if identity.Role == transport.RoleClient {
			pairs[i], err = authority.Issue(identity, validity)
		} else {
			pairs[i], err = authority.Issue(identity, validity, hosts...)
		}
		if err != nil {
			return nil, s.Usagef("%v", err)
		}
		if err := s.CheckFilesAbsent(pairFiles(dir, identity)); err != nil {
			return nil, err
		}
	}
	return pairs, command.MakePrivateDirectory(dir)
}

// writeAndListCertificates prints the names of the files that were already written, and then those of the certificates.
func writeAndListCertificates(
	s *command.Session, identities []transport.Identity, pairs []transport.Pair, written ...string,
) error {
	for i, identity := range identities {
		cert, key := pairFiles(s.String("dir"), identity)
		if err := pairs[i].Write(cert, key); err != nil {
			return writeError(err)
		}
		written = append(written, cert)
	}
	return s.PrintFiles("certificates", written)
}

func writeError(err error) error {
	return command.Failf(command.ExitInternal, "", "%v", command.ShortenPathError(err))
}

// MakeGossipKey writes a new gossip key. The file must not exist.
func MakeGossipKey(file string) error {
	key := make([]byte, 32)
	rand.Read(key)
	if err := transport.WriteSecret(file, []byte(base64.StdEncoding.EncodeToString(key)+"\n")); err != nil {
		return writeError(err)
	}
	return nil
}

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
		return writeError(err)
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
		return writeError(err)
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
	_, isInvalid := errors.AsType[*transport.CertificateError](err)
	switch {
	case isInvalid:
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
