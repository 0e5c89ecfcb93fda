package directory

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// Flags returns the flags for connecting to an LDAP directory and searching it.
func Flags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{
			Name:  "ldap",
			Usage: "`URL` of an LDAP directory: ldaps://HOST[:PORT], or ldap:// with StartTLS",
		},
		&cli.StringFlag{Name: "base", Usage: "base `DN` of the search"},
		&cli.StringFlag{Name: "filter", Usage: "LDAP `FILTER` that selects people (default (objectClass=person))"},
		&cli.StringFlag{Name: "name-attribute", Usage: "`ATTRIBUTE` with the user's name (default mail)"},
		&cli.StringFlag{Name: "bind-dn", Usage: "`DN` to bind as (default: anonymous)"},
		&cli.StringFlag{Name: "bind-password-file", Usage: "`FILE` with the password for --bind-dn"},
		&cli.StringFlag{
			Name: "ldap-ca", Usage: "`FILE` with the CA certificates for the directory (default: the system's)",
		},
		&cli.BoolFlag{
			Name:  "ldap-insecure",
			Usage: "use ldap:// without TLS; others on the network can then read and change the names and the password",
		},
	}
}

// CheckUnused rejects any LDAP flag that is set. Call it if --ldap is absent, because the others then have no effect.
func CheckUnused(s *command.Session) error {
	for _, f := range Flags() {
		if name := f.Names()[0]; s.IsSet(name) {
			return s.Usagef("--%s requires --ldap", name)
		}
	}
	return nil
}

// attributeName matches the name or OID of an attribute (RFC 4512), without options.
var attributeName = lazy.Regexp(`^([A-Za-z][A-Za-z0-9-]*|\d+(\.\d+)+)$`)

// New returns the Directory that the flags describe. It doesn't connect yet.
func New(s *command.Session) (*Directory, error) {
	d := &Directory{
		session: s, bindDN: s.String("bind-dn"), base: s.String("base"), attribute: s.String("name-attribute"),
		insecure: s.Bool("ldap-insecure"), Filter: "(objectClass=person)", skippedEntries: map[string]bool{},
	}
	if !s.IsSet("name-attribute") {
		d.attribute = "mail"
	}
	if !attributeName().MatchString(d.attribute) {
		return nil, s.Usagef("--name-attribute: %.80q is not the name of an attribute, such as mail or uid",
			d.attribute)
	}
	if err := parseAddress(s, d); err != nil {
		return nil, err
	}
	if err := checkDNFlags(s, d); err != nil {
		return nil, err
	}
	if s.IsSet("filter") {
		d.Filter = s.String("filter")
	}
	if _, err := ldap.CompileFilter(d.Filter); err != nil {
		return nil, s.Usagef("--filter: %.200q is not a filter, such as (objectClass=person): %v",
			d.Filter, errors.Unwrap(err))
	}
	return d, readBindPassword(s, d)
}

// checkDNFlags checks the distinguished names (DNs) in --base and --bind-dn.
func checkDNFlags(s *command.Session, d *Directory) error {
	for flag, dn := range map[string]string{"base": d.base, "bind-dn": d.bindDN} {
		// Active Directory also accepts user@domain and DOMAIN\user for binding.
		isLogin := flag == "bind-dn" && strings.ContainsAny(dn, `@\`)
		if _, err := ldap.ParseDN(dn); err != nil && !isLogin {
			return s.Usagef("--%s: %.200q is not a DN, such as ou=people,dc=acme,dc=example: %v", flag, dn, err)
		}
	}
	if d.base == "" {
		return s.Usagef("--base is missing; it names the entry where the search begins")
	}
	return nil
}

// parseAddress sets the host and the TLS configuration from --ldap and --ldap-ca.
func parseAddress(s *command.Session, d *Directory) error {
	text := s.String("ldap")
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || !slices.Contains([]string{"ldap", "ldaps"}, u.Scheme) {
		return s.Usagef("--ldap: %.200q is not an address such as ldaps://HOST[:PORT] or ldap://HOST[:PORT]", text)
	}
	if strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil || u.Fragment != "" {
		return s.Usagef(
			"--ldap: %.200q contains more than an address; use --base, --filter and --bind-dn for the rest",
			u.Redacted())
	}
	d.implicitTLS = u.Scheme == "ldaps"
	port := u.Port()
	switch {
	case d.implicitTLS && d.insecure:
		return s.Usagef("ldaps:// is always encrypted; omit --ldap-insecure, or use ldap://")
	case port == "" && d.implicitTLS:
		port = "636"
	case port == "":
		port = "389"
	}
	d.host = net.JoinHostPort(u.Hostname(), port)
	d.tls = &tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS12}
	return readCA(s, d)
}

// readCA reads the CA certificates of --ldap-ca, which verify the directory's certificate.
func readCA(s *command.Session, d *Directory) error {
	if !s.IsSet("ldap-ca") {
		return nil
	}
	pem, err := s.ReadPEM("--ldap-ca", s.String("ldap-ca"))
	if err != nil {
		return err
	}
	d.tls.RootCAs = x509.NewCertPool()
	if !d.tls.RootCAs.AppendCertsFromPEM(pem) {
		return s.Usagef("--ldap-ca: %s contains no PEM certificate", s.String("ldap-ca"))
	}
	return nil
}

// readBindPassword reads the password from a file. There is no flag for the password itself, because other users can
// see a process's arguments.
func readBindPassword(s *command.Session, d *Directory) error {
	if s.IsSet("bind-dn") != s.IsSet("bind-password-file") {
		return s.Usagef("use --bind-dn and --bind-password-file together; one of them is missing")
	}
	if !s.IsSet("bind-dn") {
		return nil
	}
	const maxPasswordFileSize = 4 << 10
	saved, err := s.ReadFile("--bind-password-file", s.String("bind-password-file"), maxPasswordFileSize)
	if err != nil {
		return err
	}
	d.password = text.Password(saved)
	if d.password == "" || d.bindDN == "" {
		// Directories treat this as an anonymous bind, and silently return only public entries.
		return s.Usagef("--bind-dn or the --bind-password-file file is empty")
	}
	return nil
}
