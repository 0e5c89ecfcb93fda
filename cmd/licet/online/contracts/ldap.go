package contracts

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/lazy"
	"github.com/licet/licet/internal/text"
)

const (
	// directoryPage is how many entries are asked for at a time: as many as Active Directory gives.
	directoryPage = 1000
	// dialTime, pageTime and directoryTime bound a connection to a directory, one answer of it, and all of them.
	dialTime, pageTime, directoryTime = 10 * time.Second, 30 * time.Second, 10 * time.Minute
)

// ldapDirectory is an LDAP directory, and what of it is wanted.
type ldapDirectory struct {
	// host is with its port.
	host string
	// encrypted from the first byte; otherwise by StartTLS, unless insecure.
	encrypted, insecure bool
	tls                 *tls.Config
	bindDN, password    string
	base, attribute     string
	areas               []ldapArea
	// shown counts the entries that came.
	shown *command.Progress
}

// ldapArea is whom to put into an area.
type ldapArea struct{ name, filter string }

// found is what a directory answered for one area.
type found struct {
	area      string
	entries   []*ldap.Entry
	referrals []string
}

// attributeName is RFC 4512's, without options.
var attributeName = lazy.Regexp(`^([A-Za-z][A-Za-z0-9-]*|\d+(\.\d+)+)$`)

// directoryOf reads the flags.
func directoryOf(s *command.Session) (*ldapDirectory, error) {
	d := &ldapDirectory{bindDN: s.String("bind-dn"), base: s.String("base"), attribute: s.String("name-attribute"), insecure: s.Bool("ldap-insecure")}
	if !s.IsSet("name-attribute") {
		d.attribute = "mail"
	}
	if !attributeName().MatchString(d.attribute) {
		return nil, s.Usagef("--name-attribute: %.80q is not the name of an attribute, such as mail or uid", d.attribute)
	}
	if err := directoryAddress(s, d); err != nil {
		return nil, err
	}
	for flag, dn := range map[string]string{"base": d.base, "bind-dn": d.bindDN} {
		// Active Directory takes user names as well to log in with.
		if _, err := ldap.ParseDN(dn); err != nil && (flag == "base" || !strings.ContainsAny(dn, `@\`)) {
			return nil, s.Usagef("--%s: %.200q is not a DN, such as ou=people,dc=acme,dc=example: %v", flag, dn, err)
		}
	}
	if d.base == "" {
		return nil, s.Usagef("--base is missing; it names the entry where the search begins")
	}
	if err := directoryAreas(s, d); err != nil {
		return nil, err
	}
	return d, directoryPassword(s, d)
}

// directoryAddress reads where the directory is, and how to know it.
func directoryAddress(s *command.Session, d *ldapDirectory) error {
	text := s.String("ldap")
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Scheme != "ldap" && u.Scheme != "ldaps" {
		return s.Usagef("--ldap: %.200q is not an address such as ldaps://HOST[:PORT] or ldap://HOST[:PORT]", text)
	}
	if strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil || u.Fragment != "" {
		return s.Usagef("--ldap: %.200q contains more than an address; use --base, --filter and --bind-dn for the rest", u.Redacted())
	}
	d.encrypted = u.Scheme == "ldaps"
	port := u.Port()
	switch {
	case d.encrypted && d.insecure:
		return s.Usagef("ldaps:// is always encrypted; omit --ldap-insecure, or use ldap://")
	case port == "" && d.encrypted:
		port = "636"
	case port == "":
		port = "389"
	}
	d.host = net.JoinHostPort(u.Hostname(), port)
	d.tls = &tls.Config{ServerName: u.Hostname(), MinVersion: tls.VersionTLS12}
	return directoryAuthority(s, d)
}

// directoryAuthority reads whom to believe the directory's certificate.
func directoryAuthority(s *command.Session, d *ldapDirectory) error {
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

// directoryAreas reads who belongs where.
func directoryAreas(s *command.Session, d *ldapDirectory) error {
	common := "(objectClass=person)"
	if s.IsSet("filter") {
		common = s.String("filter")
	}
	if _, err := ldap.CompileFilter(common); err != nil {
		return s.Usagef("--filter: %.200q is not a filter, such as (objectClass=person): %v", common, errors.Unwrap(err))
	}
	named := map[string]bool{}
	for _, text := range s.StringSlice("area") {
		area, filter, own := strings.Cut(text, "=")
		if err := signed.CheckName("--area", area); err != nil {
			return s.Usagef("%v", err)
		}
		if named[area] {
			return s.Usagef("you set --area for %s twice; put both conditions into one filter: (|(…)(…))", area)
		}
		named[area] = true
		if _, err := ldap.CompileFilter(filter); own && err != nil {
			return s.Usagef("--area: %s: %.200q is not a filter, such as (ou=sales): %v", area, filter, errors.Unwrap(err))
		}
		if own {
			filter = "(&" + common + filter + ")"
		} else {
			filter = common
		}
		d.areas = append(d.areas, ldapArea{area, filter})
	}
	if len(d.areas) == 0 {
		return s.Usagef("--area is missing; it sets the area that the users belong to")
	}
	return nil
}

// directoryPassword reads the password, which never comes from an argument: other users of the machine see those.
func directoryPassword(s *command.Session, d *ldapDirectory) error {
	if s.IsSet("bind-dn") != s.IsSet("bind-password-file") {
		return s.Usagef("use --bind-dn and --bind-password-file together; one of them is missing")
	}
	if !s.IsSet("bind-dn") {
		return nil
	}
	saved, err := s.ReadFile("--bind-password-file", s.String("bind-password-file"), 4<<10)
	if err != nil {
		return err
	}
	d.password = text.Password(saved)
	if d.password == "" || d.bindDN == "" {
		// Directories take this for an anonymous login, and answer with what anybody may see.
		return s.Usagef("--bind-dn or the --bind-password-file file is empty")
	}
	return nil
}

// ask returns what the directory lists, for each area in turn. Errors say what to do.
func (d *ldapDirectory) ask(ctx context.Context) ([]found, error) {
	ctx, cancel := context.WithTimeout(ctx, directoryTime)
	defer cancel()
	conn, err := d.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // it was only read
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	if d.bindDN != "" {
		if err := conn.Bind(d.bindDN, d.password); err != nil {
			return nil, d.explain(ctx, "log in as "+d.bindDN, err)
		}
	}
	var all []found
	total := 0
	for _, area := range d.areas {
		f, err := d.search(conn, area, fsm.MaxListed-total)
		if err != nil {
			return nil, d.explain(ctx, "search for area "+area.name, err)
		}
		total += len(f.entries)
		all = append(all, f)
	}
	return all, nil
}

// connect returns an encrypted connection, unless it may be none.
func (d *ldapDirectory) connect(ctx context.Context) (*ldap.Conn, error) {
	dialer := &net.Dialer{Timeout: dialTime}
	raw, err := dialer.DialContext(ctx, "tcp", d.host)
	if err != nil {
		return nil, d.explain(ctx, "connect", err)
	}
	// StartTLS has no deadline of its own.
	_ = raw.SetDeadline(time.Now().Add(dialTime)) // a connection that is closed says so when it is used
	if d.encrypted {
		secured := tls.Client(raw, d.tls)
		if err := secured.HandshakeContext(ctx); err != nil {
			_ = raw.Close()
			return nil, d.explain(ctx, "encrypt the connection", err)
		}
		raw = secured
	}
	conn := ldap.NewConn(raw, d.encrypted)
	conn.SetTimeout(pageTime)
	conn.Start()
	if !d.encrypted && !d.insecure {
		if err := conn.StartTLS(d.tls); err != nil {
			_ = conn.Close()
			return nil, d.explain(ctx, "encrypt the connection by StartTLS", err)
		}
	}
	_ = raw.SetDeadline(time.Time{})
	return conn, nil
}

// errTooMany says that a directory has more entries than a sync takes.
var errTooMany = errors.New("too many entries")

// search asks for an area's entries, page by page (RFC 2696), and for no more than most.
func (d *ldapDirectory) search(conn *ldap.Conn, area ldapArea, most int) (found, error) {
	f := found{area: area.name}
	paging := ldap.NewControlPaging(directoryPage)
	for {
		r := ldap.NewSearchRequest(d.base, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, 0, int(pageTime.Seconds()), false,
			area.filter, append([]string{d.attribute}, furtherAttributes...), []ldap.Control{paging})
		answer, err := conn.Search(r)
		if err != nil {
			return f, err
		}
		d.shown.Add(int64(len(answer.Entries)))
		f.entries, f.referrals = append(f.entries, answer.Entries...), append(f.referrals, answer.Referrals...)
		if len(f.entries) > most {
			return f, errTooMany
		}
		next, ok := ldap.FindControl(answer.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if !ok || len(next.Cookie) == 0 {
			return f, nil
		}
		paging.SetCookie(next.Cookie)
	}
}

// explain says what the directory's error means, and what to do about it.
func (d *ldapDirectory) explain(ctx context.Context, what string, err error) error {
	code, next := command.ExitUnreachable,
		"Nothing was changed. Check that the directory server is running, and that the address and port are correct."
	var untrusted *tls.CertificateVerificationError
	switch {
	case ctx.Err() != nil:
		err = fmt.Errorf("the sync was stopped, or took more than %s", directoryTime)
	case errors.Is(err, errTooMany):
		return command.Failf(command.ExitRefused, "Narrow --base, --filter or the --area filters.",
			"the directory %s returned more than %d entries, the maximum for one sync", d.host, fsm.MaxListed)
	case errors.As(err, &untrusted), strings.Contains(err.Error(), "x509: "):
		code, next = command.ExitUsage,
			"Pass the directory's CA certificate with --ldap-ca, "+
				"and make sure that --ldap uses a host name from the server's certificate."
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultTimeLimitExceeded), ldap.IsErrorWithCode(err, ldap.ErrorNetwork) && strings.Contains(err.Error(), "timed out"):
		return command.Failf(command.ExitRefused,
			"Nothing was changed. Narrow --base, --filter or the --area filters, or index the attributes that they "+
				"use. You can also raise the directory's time limit for the bind DN; in OpenLDAP: "+
				"limits dn.exact=\"DN\" time.soft=unlimited time.hard=unlimited",
			"directory %s: licet could not %s in time; licet waits up to %s, "+
				"and the directory's own limit may be shorter", d.host, what, pageTime)
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultAdminLimitExceeded):
		code, next = command.ExitRefused,
			"Nothing was changed. Raise the directory's size limit for the bind DN; in OpenLDAP: "+
				"limits dn.exact=\"DN\" size.soft=unlimited size.hard=unlimited size.prtotal=unlimited"
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials):
		code, next = command.ExitUsage, "Check --bind-dn and the password in --bind-password-file."
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral, ldap.LDAPResultInvalidDNSyntax):
		code, next = command.ExitUsage, "Check --base, and that the bind DN is allowed to read it."
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultStrongAuthRequired, ldap.LDAPResultConfidentialityRequired, ldap.LDAPResultInsufficientAccessRights,
		ldap.LDAPResultOperationsError, ldap.LDAPResultInappropriateAuthentication):
		code, next = command.ExitUsage, "The directory requires a login (--bind-dn, --bind-password-file), more rights for that login, or an encrypted connection."
	}
	return command.Failf(code, next, "directory %s: licet could not %s: %s", d.host, what, plainly(err))
}

// plainly is an error without what only programs need of it.
func plainly(err error) string {
	var answer *ldap.Error
	if !errors.As(err, &answer) || answer.ResultCode >= ldap.ErrorNetwork {
		return err.Error()
	}
	text := ldap.LDAPResultCodeMap[answer.ResultCode]
	if detail := answer.Err.Error(); detail != "" {
		text += " (" + detail + ")"
	}
	return text
}
