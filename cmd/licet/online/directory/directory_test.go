package directory

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/cmd/licet/command"
)

// entries makes one of each DN=VALUE,VALUE.
func entries(attribute string, list ...string) (all []*ldap.Entry) {
	for _, text := range list {
		dn, values, _ := strings.Cut(text, "=")
		attributes := map[string][]string{}
		if values != "" {
			attributes[attribute] = strings.Split(values, ",")
		}
		all = append(all, ldap.NewEntry(dn, attributes))
	}
	return all
}

// An entry needs exactly one valid name, under an attribute that is the directory's to spell.
func TestNamesOfEntries(t *testing.T) {
	var got []string
	d := &Directory{attribute: "mail"}
	for _, p := range d.peopleOf(entries("Mail", "ann=ann@acme.example", "bob=", "cid=cid@a,cid@b", "dan==dan")) {
		got = append(got, fmt.Sprint(p.NameErr))
	}
	want := []string{
		"<nil>",
		"the entry has no mail",
		"mail has 2 values, but licet needs exactly one; choose another attribute with --name-attribute",
		`mail: "=dan" must start with a letter, digit or _, and must not end with a space`,
	}
	if !slices.Equal(got, want) {
		t.Error(strings.Join(got, "\n"))
	}
}

// A3: Active Directory's contacts and computers are of the class person, but nobody logs in with them.
func TestOnlyPeopleAreListed(t *testing.T) {
	d := &Directory{attribute: "mail", skippedEntries: map[string]bool{}}
	people := d.peopleOf(entries("objectClass",
		"ann=person,user", "plumber=person,Contact", "ws-1=person,user,computer", "sales=group", "bob=inetOrgPerson"))
	if len(people) != 2 || people[0].DN != "ann" || people[1].DN != "bob" || len(d.skippedEntries) != 3 {
		t.Errorf("%v, besides %v", people, d.skippedEntries)
	}
}

func TestGroupsInFilters(t *testing.T) {
	filter := `(&(memberOf=*)(|(memberof=CN=A \28old\29,DC=x)(isMemberOf=cn=b))` +
		`(!(memberOf:1.2.840.113556.1.4.1941:=CN=C\5c, D,DC=x))(manager=cn=e))`
	var got []string
	for _, match := range groupTerm().FindAllStringSubmatch(filter, -1) {
		got = append(got, unescape(match[1]))
	}
	if !slices.Equal(got, []string{"CN=A (old),DC=x", "cn=b", `CN=C\, D,DC=x`}) {
		t.Errorf("the filter's groups are %q, want its three DNs unescaped", got)
	}
}

// A3: other directories mark leavers in their own ways, and a mistyped password is no such mark.
func TestMarkedEntries(t *testing.T) {
	for mark, enabled := range map[string]bool{
		"nsaccountlock=TRUE": false, "shadowExpire=19000": false, "accountExpires=133563168000000000": false,
		"pwdAccountLockedTime=000001010000Z": false,
		"userAccountControl=514":             false, "userAccountControl=66050": false, "userAccountControl=528": true,
		"accountExpires=9223372036854775807": true, "pwdAccountLockedTime=20240331120000Z": true,
		"krbPrincipalExpiration=20990101000000Z": true,
	} {
		attribute, value, _ := strings.Cut(mark, "=")
		entry := ldap.NewEntry("ann", map[string][]string{"cn": {"ann"}, attribute: {value}})
		if name, err := namesOf(entry, "commonName"); isEnabled(entry) != enabled || fmt.Sprint(name) != "[ann]" {
			t.Errorf("%s: enabled: %t, %q, %v", mark, !enabled, name, err)
		}
	}
}

// Directories answer with a name of their own for an attribute.
func TestAttributesByAnyName(t *testing.T) {
	for asked, named := range map[string]string{
		"commonName": "cn", "2.5.4.3": "cn", "rfc822Mailbox": "mail", "USERID": "uid", "UID": "uid", "mail": "MAIL",
	} {
		if name, err := namesOf(entries(named, "x=ann")[0], asked); fmt.Sprint(name) != "[ann]" || err != nil {
			t.Errorf("name from attribute %s = %q, %v; want ann", asked, name, err)
		}
	}
}

// A limit of the directory is told as one, with what to do.
func TestDirectoryLimits(t *testing.T) {
	d := &Directory{host: "dc.acme.example:636"}
	for code, want := range map[uint16]string{
		ldap.LDAPResultTimeLimitExceeded: "in time", ldap.LDAPResultSizeLimitExceeded: "Size Limit",
		ldap.LDAPResultAdminLimitExceeded: "Admin Limit",
	} {
		err := d.explainError(t.Context(), "search for area primary", ldap.NewError(code, errors.New("")))
		told, ok := errors.AsType[*command.Failure](err)
		if !ok || told.Exit != command.ExitRefused || !strings.Contains(err.Error(), want) ||
			!strings.Contains(told.Next, "OpenLDAP: limits") {
			t.Errorf("LDAP result %d: got %v, want a refusal with %q and a hint on OpenLDAP's limits", code, err, want)
		}
	}
}

// Active Directory's user names are taken for the login, and a password keeps its spaces.
func TestLogin(t *testing.T) {
	var d *Directory
	v := command.Verb{Name: "sync", Flags: Flags(), Run: func(s *command.Session) (err error) {
		d, err = New(s)
		return err
	}}
	app := command.Program{}.App(command.Streams{})
	app.Commands = append(app.Commands[:0], v.Command())
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte(" secret \r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := app.RunContext(t.Context(), []string{
		"licet", "sync", "--ldap=ldaps://dc.acme.example", "--base=DC=acme,DC=example",
		"--bind-dn=licet@acme.example", "--bind-password-file=" + password,
	})
	if err != nil || d.host != "dc.acme.example:636" || !d.implicitTLS || d.attribute != "mail" ||
		d.password != " secret " {
		t.Errorf("got %+v, %v; want TLS to dc.acme.example:636, attribute mail and the untrimmed password", d, err)
	}
}
