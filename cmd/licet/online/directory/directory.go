// Package directory reads people from an LDAP directory, for named users and for groups.
package directory

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/accounts"
)

const (
	// pageSize is the number of entries per request. It is Active Directory's maximum.
	pageSize = 1000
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
	ctx  context.Context
	conn *ldap.Conn
	// progress shows the user how many entries have been read.
	progress    *command.Progress
	entriesRead int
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
	d.progress = d.session.NewProgress("entries read", 0, func(n int64) string { return fmt.Sprint(n) })
	err = read()
	d.progress.Done()
	d.noteSkipped()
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

// NoUsersError returns the error for a search that has found no users.
func (d *Directory) NoUsersError() error {
	return command.Failf(command.ExitRefused,
		"Nothing was changed. Check --base, the filters and --name-attribute, and that the bind DN is "+
			"allowed to read the entries. Directories hide unreadable entries without reporting an error.",
		"the directory %s returned no users", d.host)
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

// errTooMany says that a directory has more entries than a sync takes.
var errTooMany = errors.New("too many entries")

// search returns the matching entries, or errTooMany if they exceed limit. It reads them in pages (RFC 2696), and
// calls onPage with the size of each.
func (d *Directory) search(filter string, limit int, onPage func(int64)) (entries []*ldap.Entry, err error) {
	paging := ldap.NewControlPaging(pageSize)
	for {
		answer, err := d.conn.Search(&ldap.SearchRequest{
			BaseDN: d.base, Scope: ldap.ScopeWholeSubtree, TimeLimit: int(pageTimeout.Seconds()), Filter: filter,
			Attributes: append([]string{d.attribute}, extraAttributes...), Controls: []ldap.Control{paging},
		})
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
		paging.SetCookie(next.Cookie)
	}
}

// explainError converts the error of an action, such as "connect", to a failure with an exit code and a next step.
func (d *Directory) explainError(ctx context.Context, action string, err error) error {
	code := command.ExitUnreachable
	next := "Nothing was changed. Check that the directory server is running, and that the address and port are correct."
	var untrusted *tls.CertificateVerificationError
	switch {
	case ctx.Err() != nil:
		err = fmt.Errorf("the command was stopped, or took more than %s", directoryTimeout)
	case errors.Is(err, errTooMany):
		return command.Failf(command.ExitRefused, "Narrow --base or the filters.",
			"the directory %s returned more than %d entries, the maximum for one sync", d.host, accounts.MaxListed)
	case errors.As(err, &untrusted), strings.Contains(err.Error(), "x509: "):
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
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultAdminLimitExceeded):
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
	var answer *ldap.Error
	// Codes from ErrorNetwork upwards are the library's own errors, not answers of the server.
	if !errors.As(err, &answer) || answer.ResultCode >= ldap.ErrorNetwork {
		return err.Error()
	}
	text := ldap.LDAPResultCodeMap[answer.ResultCode]
	if detail := answer.Err.Error(); detail != "" {
		text += " (" + detail + ")"
	}
	return text
}
