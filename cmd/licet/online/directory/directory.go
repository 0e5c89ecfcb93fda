// Package directory reads people from an LDAP directory, for named users and for groups. It is not a stable API.
package directory

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
	"github.com/licet/licet/internal/system/trust"
)

const (
	// maxPageSize is the number of entries per request that licet tries first. It is Active Directory's maximum.
	maxPageSize = 1000
	// These limit the time to connect to a directory, to read one page, and to read all pages.
	dialTimeout      = 10 * time.Second
	pageTimeout      = 30 * time.Second
	directoryTimeout = 10 * time.Minute
)

// Directory is an LDAP directory. It is not safe for concurrent use.
type Directory struct {
	// Filter selects people, as --filter says.
	Filter string

	session *command.Session
	// host has the form HOST:PORT.
	host string
	// implicitTLS is true for ldaps://. Otherwise the connection uses StartTLS, unless insecure is set.
	implicitTLS, insecure bool
	tls                   *tls.Config
	bindDN, password      string
	// base is the DN at which searches begin, and attribute is the one that holds a person's name.
	base, attribute string

	// The remaining fields are set during Read.
	ctx         context.Context
	conn        *ldap.Conn
	progress    *command.Progress
	entriesRead int
	// pageSize is 0 if the directory allows no paging.
	pageSize uint32
	// skippedEntries has the DNs of the entries that are not people.
	skippedEntries map[string]bool
	// referrals point to other servers with more entries, which are not searched.
	referrals []string
}

// Read connects to the directory, and calls read while the connection is open. FindPeople and FindByName work only
// inside read.
func (d *Directory) Read(read func() error) error {
	ctx, cancel := context.WithTimeout(d.session.Ctx(), directoryTimeout)
	defer cancel()
	conn, err := d.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()                         // it was only read
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // interrupts a search, which takes no context
	defer stop()
	if d.bindDN != "" {
		if err := conn.Bind(d.bindDN, d.password); err != nil {
			return d.explainError(ctx, "log in as "+d.bindDN, err)
		}
	}
	d.ctx = ctx
	d.conn = conn
	d.pageSize = maxPageSize
	d.progress = d.session.NewProgress("entries read", 0, func(n int64) string { return fmt.Sprint(n) })
	err = read()
	d.progress.Done()
	d.noteUncovered()
	return err
}

// FindPeople returns the people whom a filter selects. Errors mention purpose, such as "area primary".
func (d *Directory) FindPeople(purpose, filter string) ([]Person, error) {
	if err := d.checkGroups(purpose, filter); err != nil {
		return nil, err
	}
	entries, err := d.search(filter, accounts.MaxListed-d.entriesRead, d.progress.Add)
	if err != nil {
		return nil, d.explainError(d.ctx, "search for "+purpose, err)
	}
	d.entriesRead += len(entries)
	return d.peopleOf(entries), nil
}

// FindByName returns the people below the base DN who have the given name, whether or not the filter selects them.
func (d *Directory) FindByName(name string) ([]Person, error) {
	entries, err := d.search("("+d.attribute+"="+ldap.EscapeFilter(name)+")", accounts.MaxListed, func(int64) {})
	if err != nil {
		return nil, d.explainError(d.ctx, "search for "+name, err)
	}
	return d.peopleOf(entries), nil
}

// GuardEmpty is Session.GuardEmpty for a search that has found no users.
func (d *Directory) GuardEmpty() error {
	return d.session.GuardEmpty(command.Failf(command.ExitRefused,
		"Nothing was changed. Check --base, the filters and --name-attribute, and that the bind DN is "+
			"allowed to read the entries. Directories hide unreadable entries without reporting an error.",
		"the directory %s returned no users", d.host))
}

// connect opens a connection, which is encrypted unless --ldap-insecure is set.
func (d *Directory) connect(ctx context.Context) (*ldap.Conn, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	raw, err := dialer.DialContext(ctx, "tcp", d.host)
	if err != nil {
		return nil, d.explainError(ctx, "connect", err)
	}
	// StartTLS has no deadline of its own.
	_ = raw.SetDeadline(time.Now().Add(dialTimeout)) // a closed connection fails at its next use
	if d.implicitTLS {
		secured := tls.Client(raw, d.tls)
		if err := secured.HandshakeContext(ctx); err != nil {
			_ = raw.Close() // the handshake's error says more
			return nil, d.explainError(ctx, "encrypt the connection", err)
		}
		raw = secured
	}
	conn := ldap.NewConn(raw, d.implicitTLS)
	conn.SetTimeout(pageTimeout)
	conn.Start()
	if !d.implicitTLS && !d.insecure {
		if err := conn.StartTLS(d.tls); err != nil {
			_ = conn.Close() // the handshake's error says more
			return nil, d.explainError(ctx, "encrypt the connection by StartTLS", err)
		}
	}
	_ = raw.SetDeadline(time.Time{}) // a closed connection fails at its next use
	return conn, nil
}

var errTooMany = errors.New("too many entries")

// search returns the matching entries, or errTooMany if they exceed limit. It reads them in pages (RFC 2696), and
// calls onPage with the size of each.
func (d *Directory) search(filter string, limit int, onPage func(int64)) (entries []*ldap.Entry, err error) {
	var cookie []byte
	for {
		request := &ldap.SearchRequest{
			BaseDN: d.base, Scope: ldap.ScopeWholeSubtree, TimeLimit: int(pageTimeout.Seconds()), Filter: filter,
			Attributes: append([]string{d.attribute}, extraAttributes...),
		}
		if d.pageSize > 0 {
			request.Controls = []ldap.Control{&ldap.ControlPaging{PagingSize: d.pageSize, Cookie: cookie}}
		}
		answer, err := d.conn.Search(request)
		// A directory may refuse a large page instead of shortening it, and doesn't say which size it allows.
		if cookie == nil && d.pageSize > 0 && exceedsLimit(err) {
			d.pageSize /= 2
			continue
		}
		if err != nil {
			return nil, err
		}
		onPage(int64(len(answer.Entries)))
		entries = append(entries, answer.Entries...)
		d.referrals = append(d.referrals, answer.Referrals...)
		if len(entries) > limit {
			return nil, errTooMany
		}
		next, ok := ldap.FindControl(answer.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if !ok || len(next.Cookie) == 0 {
			return entries, nil
		}
		cookie = next.Cookie
	}
}

func exceedsLimit(err error) bool {
	return ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultAdminLimitExceeded)
}

// explainError converts the error of an action, such as "connect", to a failure with an exit code and a next step.
func (d *Directory) explainError(ctx context.Context, action string, err error) error {
	code := command.ExitUnreachable
	next := "Nothing was changed. Check that the directory server is running, and that the address and port are correct."
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case ctx.Err() != nil:
		err = fmt.Errorf("the command was stopped, or took more than %s", directoryTimeout)
	case errors.Is(err, errTooMany):
		return command.Failf(command.ExitRefused, "Narrow --base or the filters.",
			"the directory %s returned more than %d entries, the maximum for one sync", d.host, accounts.MaxListed)
	case untrusted, strings.Contains(err.Error(), "x509: "):
		code = command.ExitUsage
		next = "Pass the directory's CA certificate with --ldap-ca, " +
			"and make sure that --ldap uses a host name from the server's certificate."
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultTimeLimitExceeded),
		ldap.IsErrorWithCode(err, ldap.ErrorNetwork) && strings.Contains(err.Error(), "timed out"):
		return command.Failf(command.ExitRefused,
			"Nothing was changed. Narrow --base or the filters, or index the attributes that they "+
				"use. You can also raise the directory's time limit for the bind DN; in OpenLDAP: "+
				"limits dn.exact=\"DN\" time.soft=unlimited time.hard=unlimited",
			"directory %s: licet could not %s in time; licet waits up to %s, "+
				"and the directory's own limit may be shorter", d.host, action, pageTimeout)
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable):
		next = "Nothing was changed. Try again later, or use another server of the directory."
	case exceedsLimit(err):
		code = command.ExitRefused
		next = "Nothing was changed. Raise the directory's size limit for the bind DN; in OpenLDAP: " +
			"limits dn.exact=\"DN\" size.soft=unlimited size.hard=unlimited size.prtotal=unlimited"
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials):
		code = command.ExitUsage
		next = "Check --bind-dn and the password in --bind-password-file."
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral, ldap.LDAPResultInvalidDNSyntax):
		code = command.ExitUsage
		next = "Check --base, and that the bind DN is allowed to read it."
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultStrongAuthRequired, ldap.LDAPResultConfidentialityRequired,
		ldap.LDAPResultInsufficientAccessRights,
		ldap.LDAPResultOperationsError, ldap.LDAPResultInappropriateAuthentication):
		code = command.ExitUsage
		next = "The directory requires a login (--bind-dn, --bind-password-file), " +
			"more rights for that login, or an encrypted connection."
	}
	return command.Failf(code, next, "directory %s: licet could not %s: %s", d.host, action, describeLDAPError(err))
}

// describeLDAPError formats an error without LDAP's numeric result code.
func describeLDAPError(err error) string {
	answer, ok := errors.AsType[*ldap.Error](err)
	// Codes from ErrorNetwork upwards are the library's own errors, not answers of the server.
	if !ok || answer.ResultCode >= ldap.ErrorNetwork {
		return err.Error()
	}
	text := ldap.LDAPResultCodeMap[answer.ResultCode]
	if detail := answer.Err.Error(); detail != "" {
		text += " (" + detail + ")"
	}
	return text
}

// Person is the entry of somebody who can have a login.
type Person struct {
	// DN is the entry's distinguished name, and Name is the user name. ID is the permanent id, which survives a
	// rename. It is empty if the directory has none.
	DN, Name, ID string
	// Enabled is false if the entry is disabled or has expired.
	Enabled bool
	// Names are the valid values of the name attribute.
	Names []string
	// NameErr says why the entry has no Name, which it has only if the attribute has a single, valid value.
	NameErr error
}

// Skipped describes the person as left out of a list, for a reason.
func (p Person) Skipped(area string, reason error) accountlist.Skipped {
	return accountlist.Skipped{
		Reason: p.DN + ": " + reason.Error(), Names: p.Names, Area: area, ExternalID: p.ID,
		Advice: accountlist.NamelessAdvice("entry", "exclude it with --filter"),
	}
}

// peopleOf converts LDAP entries to people, and records the entries that it skips.
func (d *Directory) peopleOf(entries []*ldap.Entry) (people []Person) {
	for _, entry := range entries {
		if slices.ContainsFunc(entry.GetEqualFoldAttributeValues("objectClass"), isNonPersonClass) {
			d.skippedEntries[entry.DN] = true
			continue
		}
		p := Person{DN: entry.DN, ID: permanentID(entry), Enabled: isEnabled(entry)}
		p.Names, p.NameErr = namesOf(entry, d.attribute)
		if p.NameErr == nil {
			p.Name = p.Names[0]
		}
		people = append(people, p)
	}
	return people
}

// isNonPersonClass reports whether entries of a class are not people who log in. In Active Directory,
// contacts and computers have the class person too, and groups can have an e-mail address.
func isNonPersonClass(class string) bool {
	return slices.Contains([]string{"contact", "computer", "group"}, strings.ToLower(class))
}

// namesOf returns the valid user names in an entry's name attribute. It also returns an error, unless there is exactly
// one value, which is valid.
func namesOf(entry *ldap.Entry, attribute string) (valid []string, err error) {
	values := entry.GetEqualFoldAttributeValues(attribute)
	others := slices.DeleteFunc(slices.Clone(entry.Attributes), func(a *ldap.EntryAttribute) bool {
		return slices.ContainsFunc(extraAttributes, func(name string) bool { return strings.EqualFold(name, a.Name) })
	})
	if len(values) == 0 && len(others) == 1 {
		// A directory may return the name attribute under an alias, such as cn for commonName or 2.5.4.3. The search
		// asked only for the name and the extraAttributes, so the one remaining attribute must be the name.
		values = others[0].Values
	}

	for _, value := range values {
		name := names.Person(value)
		if err = accounts.CheckAccountName(attribute, name); err == nil {
			valid = append(valid, name)
		}
	}
	switch len(values) {
	case 0:
		return nil, fmt.Errorf("the entry has no %s", attribute)
	case 1:
		return valid, err
	}
	return valid, fmt.Errorf(
		"%s has %d values, but licet needs exactly one; choose another attribute with --name-attribute",
		attribute, len(values))
}

// extraAttributes are requested besides the name: the entry's class, the permanent ids of RFC 4530 and Active
// Directory, and the attributes that mark people who have left. Directories ignore unknown attributes.
var extraAttributes = append([]string{"objectClass", "entryUUID", "objectGUID"}, accountlist.LeaverAttributes...)

// isEnabled reports whether an entry is neither disabled nor expired. The default filter can't test that, because it
// would match nothing in directories that lack the attributes.
func isEnabled(entry *ldap.Entry) bool {
	return !slices.ContainsFunc(accountlist.LeaverAttributes, func(attribute string) bool {
		return slices.ContainsFunc(entry.GetEqualFoldAttributeValues(attribute), func(value string) bool {
			return value != "" && accountlist.HasLeft(attribute, value, time.Now())
		})
	})
}

// permanentID returns an entry's id in the format of the directory's own exports, or "" if it has none.
func permanentID(entry *ldap.Entry) string {
	const guidBytes = 16
	if guid := entry.GetEqualFoldRawAttributeValue("objectGUID"); len(guid) == guidBytes {
		return accountlist.FormatGUID([guidBytes]byte(guid))
	}
	return entry.GetEqualFoldAttributeValue("entryUUID")
}

// Flags returns the flags for connecting to an LDAP directory and searching it.
func Flags() []cli.Flag {
	return []cli.Flag{
		command.StringFlag("ldap", "`URL` of an LDAP directory: ldaps://HOST[:PORT], or ldap:// with StartTLS"),
		command.StringFlag("base", "base `DN` of the search"),
		command.StringFlag("filter", "LDAP `FILTER` that selects people (default (objectClass=person))"),
		command.StringFlag("name-attribute", "`ATTRIBUTE` with the user's name (default mail)"),
		command.StringFlag("bind-dn", "`DN` to bind as (default: anonymous)"),
		command.StringFlag("bind-password-file", "`FILE` with the password for --bind-dn"),
		command.StringFlag("ldap-ca", "`FILE` with the CA certificates for the directory (default: the system's)"),
		command.BoolFlag("ldap-insecure",
			"use ldap:// without TLS; others on the network can then read and change the names and the password"),
	}
}

// CheckUnused rejects any LDAP flag that is set. Call it if --ldap is absent, because the others then have no effect.
func CheckUnused(s *command.Session) error {
	if name := s.FirstSet(Flags()); name != "" {
		return s.Usagef("--%s requires --ldap", name)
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
	case port == "3268" || port == "3269":
		return s.Usagef("--ldap: port %s is a global catalog's, which may lack accountExpires and some group "+
			"memberships; use a domain controller's port 636 or 389", port)
	case port == "" && d.implicitTLS:
		port = "636"
	case port == "":
		port = "389"
	}
	d.host = net.JoinHostPort(u.Hostname(), port)
	d.tls = trust.Config(nil)
	d.tls.ServerName = u.Hostname()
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

var (
	// groupTerm matches a test for membership in a filter, with or without a matching rule for nested groups.
	groupTerm = lazy.Regexp(`(?i)\((?:is|group)?member(?:Of|ship)(?::[\d.]+:)?=([^()*]+)\)`)
	// escaped matches an escaped byte in a filter (RFC 4515).
	escaped = lazy.Regexp(`\\[0-9A-Fa-f]{2}`)
)

// checkGroups fails if a filter names a group that was moved, renamed or deleted. A directory reports no
// error for that. The group's members would just be missing, or be included by a filter that excludes them.
func (d *Directory) checkGroups(purpose, filter string) error {
	for _, match := range groupTerm().FindAllStringSubmatch(filter, -1) {
		dn := unescape(match[1])
		found, err := d.hasMatch(dn, ldap.ScopeBaseObject, "(objectClass=*)")
		if err == nil && !found {
			// licet's login may be allowed to see the group's members but not the group, so search for a member.
			found, err = d.hasMatch(d.base, ldap.ScopeWholeSubtree, match[0])
		}
		switch {
		case err != nil:
			return d.explainError(d.ctx, "look up the group "+dn, err)
		case !found:
			return command.Failf(command.ExitRefused,
				"Nothing was changed. If the group was moved or renamed, put its new DN into the filter. "+
					"Otherwise check --base, and that the bind DN is allowed to read the group.",
				"the filter for %s names the group %s, but the directory %s shows neither that group nor any member",
				purpose, dn, d.host)
		}
	}
	return nil
}

// hasMatch reports whether a search has any result. A referral counts, because another directory may have one.
func (d *Directory) hasMatch(base string, scope int, filter string) (bool, error) {
	const noAttributes = "1.1"
	answer, err := d.conn.Search(&ldap.SearchRequest{
		BaseDN: base, Scope: scope, SizeLimit: 1, TimeLimit: int(pageTimeout.Seconds()),
		Filter: filter, Attributes: []string{noAttributes},
	})
	switch {
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultReferral):
		return true, nil
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultInvalidDNSyntax,
		ldap.LDAPResultInsufficientAccessRights):
		return false, nil
	case err != nil:
		return false, err
	}
	return len(answer.Entries) > 0, nil
}

func unescape(value string) string {
	return escaped().ReplaceAllStringFunc(value, func(code string) string {
		b, _ := hex.DecodeString(code[1:]) // the pattern has checked it
		return string(b)
	})
}

// internalPartition matches the referrals that Active Directory adds to every search of a domain. They lead to no
// people.
var internalPartition = lazy.Regexp(`(?i)/(DC=DomainDnsZones|DC=ForestDnsZones|CN=Configuration),`)

// noteUncovered reports what the searches did not cover.
func (d *Directory) noteUncovered() {
	if len(d.skippedEntries) > 0 {
		d.session.Note("entries skipped as contacts, computers or groups: %d", len(d.skippedEntries))
	}
	elsewhere := slices.DeleteFunc(slices.Sorted(slices.Values(d.referrals)), internalPartition().MatchString)
	NoteAll(d.session, "other directories that may have more entries, but were not searched", slices.Compact(elsewhere))
}

// Keep returns the known users whom skipped entries stand for, and reports them. If the command removes the users who
// are missing, it fails if one of them could be a skipped entry.
func Keep(
	s *command.Session, roster *accountlist.Roster, list []accountlist.Account, skipped []accountlist.Skipped,
	removes bool,
) ([]accountlist.Account, error) {
	kept, doubt := roster.Keep(list, skipped)
	if doubt != nil && removes {
		return nil, command.Failf(command.ExitRefused, doubt.Advice, "%s", doubt.Problem)
	}
	var keptNames []string
	for _, a := range kept {
		keptNames = append(keptNames, a.Name)
	}
	NoteAll(s, "users of skipped entries who stay, under the names that licet already has", keptNames)
	return kept, nil
}

// NoteSkipped reports skipped entries.
func NoteSkipped(s *command.Session, skipped []accountlist.Skipped) {
	var reasons []string
	for _, entry := range skipped {
		reasons = append(reasons, entry.Reason)
	}
	NoteAll(s, "skipped entries", reasons)
}

// NoteAll reports how many items there are, and shows the first of them.
func NoteAll(s *command.Session, description string, items []string) {
	if len(items) == 0 {
		return
	}
	const maxNoted = 20
	s.Note("%s: %d", description, len(items))
	for _, text := range items[:min(len(items), maxNoted)] {
		s.Note("  %s", text)
	}
	if more := len(items) - maxNoted; more > 0 {
		s.Note("  and %d more", more)
	}
}
