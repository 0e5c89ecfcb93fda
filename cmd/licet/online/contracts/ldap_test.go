package contracts

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/manual"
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

// Entries become accounts, each in the first area that has it; what can't be one is named with its DN.
func TestListing(t *testing.T) {
	l := listing{dns: map[string]string{}, seen: map[string]bool{}}
	// Attributes' names are the directory's to spell.
	l.add(found{area: "extranet", entries: entries("Mail", "ann=ann@acme.example", "bob=", "cid=cid@a,cid@b", "dan==dan", "eve=Eve@acme.example")}, "mail")
	l.add(found{area: "primary", entries: entries("mail", "ann=ann@acme.example", "bob=", "eve2=eve@ACME.example", "fay=fay@acme.example")}, "mail")
	want := []apiv1.StagedAccount{{Name: "ann@acme.example", Area: "extranet"}, {Name: "Eve@acme.example", Area: "extranet"}, {Name: "fay@acme.example", Area: "primary"}}
	if !slices.Equal(l.accounts, want) {
		t.Errorf("%+v, want %+v", l.accounts, want)
	}
	faults := []string{
		"bob: the entry has no mail",
		"cid: mail has 2 values, but licet needs exactly one; choose another attribute with --name-attribute",
		`dan: mail: "=dan" must start with a letter, digit or _, and must not end with a space`,
		"eve2: eve has the same mail: eve@ACME.example",
	}
	if !slices.Equal(l.faults, faults) {
		t.Errorf("%s", strings.Join(l.faults, "\n"))
	}
}

// A3: disabled accounts of Active Directory are not listed, and leave their name to a successor.
func TestDisabledEntries(t *testing.T) {
	entry := func(dn, mail, flags string) *ldap.Entry {
		return ldap.NewEntry(dn, map[string][]string{"mail": {mail}, "userAccountControl": {flags}})
	}
	l := listing{dns: map[string]string{}, seen: map[string]bool{}}
	l.add(found{area: "extranet", entries: []*ldap.Entry{entry("former ann", "ann", "514")}}, "mail")
	l.add(found{area: "support"}, "mail")
	l.add(found{area: "primary", entries: []*ldap.Entry{
		entry("ann", "ann", "512"), entry("bob", "bob", "66050"), entry("locked out", "cid", "528"),
		ldap.NewEntry("no mail", map[string][]string{"userAccountControl": {"512"}}),
	}}, "mail")
	want := []apiv1.StagedAccount{{Name: "ann", Area: "primary"}, {Name: "cid", Area: "primary"}}
	if !slices.Equal(l.accounts, want) || l.disabled != 2 || !slices.Equal(l.emptied, []string{"extranet"}) || len(l.faults) != 1 {
		t.Errorf("%+v", l)
	}
}

// A3: other directories mark leavers in their own ways, and a mistyped password is no such mark.
func TestMarkedEntries(t *testing.T) {
	for mark, enabled := range map[string]bool{
		"nsaccountlock=TRUE": false, "shadowExpire=19000": false, "accountExpires=133563168000000000": false, "pwdAccountLockedTime=000001010000Z": false,
		"accountExpires=9223372036854775807": true, "pwdAccountLockedTime=20240331120000Z": true, "krbPrincipalExpiration=20990101000000Z": true,
	} {
		attribute, value, _ := strings.Cut(mark, "=")
		entry := ldap.NewEntry("ann", map[string][]string{"cn": {"ann"}, attribute: {value}})
		if name, err := nameOf(entry, "commonName"); isEnabled(entry) != enabled || name != "ann" {
			t.Errorf("%s: enabled: %t, %q, %v", mark, !enabled, name, err)
		}
	}
}

// Directories answer with a name of their own for an attribute.
func TestAttributesByAnyName(t *testing.T) {
	for asked, named := range map[string]string{"commonName": "cn", "2.5.4.3": "cn", "rfc822Mailbox": "mail", "USERID": "uid", "UID": "uid", "mail": "MAIL"} {
		if name, err := nameOf(entries(named, "x=ann")[0], asked); name != "ann" || err != nil {
			t.Errorf("%s: %q, %v", asked, name, err)
		}
	}
}

// A limit of the directory is told as one, with what to do.
func TestDirectoryLimits(t *testing.T) {
	d := &ldapDirectory{host: "dc.acme.example:636"}
	for code, want := range map[uint16]string{
		ldap.LDAPResultTimeLimitExceeded: "in time", ldap.LDAPResultSizeLimitExceeded: "Size Limit", ldap.LDAPResultAdminLimitExceeded: "Admin Limit",
	} {
		err := d.explain(t.Context(), "search for area primary", ldap.NewError(code, errors.New("")))
		var told *command.Failure
		if !errors.As(err, &told) || told.Exit != command.ExitRefused || !strings.Contains(err.Error(), want) || !strings.Contains(told.Next, "OpenLDAP: limits") {
			t.Errorf("%d: %v", code, err)
		}
	}
}

func TestDirectoryFlags(t *testing.T) {
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const good = "--ldap ldap://a --base dc=acme --area primary "
	for args, want := range map[string]string{
		"":                                                 "FILE or --ldap URL is missing",
		"--base dc=acme list.csv":                          "--base requires --ldap",
		good + "list.csv":                                  "pass either FILE or --ldap, not both",
		"--ldap http://a":                                  "is not an address such as ldaps://HOST[:PORT]",
		"--ldap ldap://":                                   "is not an address such as ldaps://HOST[:PORT]",
		"--ldap ldap://a/dc=acme?uid":                      "contains more than an address",
		"--ldap ldap://u:secret@a":                         "ldap://u:xxxxx@a",
		"--ldap ldaps://a --ldap-insecure":                 "ldaps:// is always encrypted",
		"--ldap ldap://a":                                  "--base is missing",
		"--ldap ldap://a --base acme":                      `--base: "acme" is not a DN`,
		"--ldap ldap://a --base dc=acme":                   "--area is missing",
		good + "--area primary=(ou=x)":                     "you set --area for primary twice",
		good + "--area extranet=ou=x":                      `--area: extranet: "ou=x" is not a filter`,
		good + "--area extranet=":                          `--area: extranet: "" is not a filter`,
		good + "--area a/b":                                `--area: "a/b" is not a valid name`,
		good + "--filter (ou=x":                            `--filter: "(ou=x" is not a filter`,
		good + "--name-attribute mail;x":                   `--name-attribute: "mail;x" is not the name of an attribute`,
		good + "--bind-dn cn=x":                            "use --bind-dn and --bind-password-file together",
		good + "--bind-password-file x":                    "use --bind-dn and --bind-password-file together",
		good + "--ldap-ca ../../testdata/pool.yaml":        "contains no PEM certificate",
		good + "--bind-dn cn=x --bind-password-file EMPTY": "is empty",
	} {
		if got := run(t, nil, append([]string{"account", "sync", "1"}, strings.Fields(strings.Replace(args, "EMPTY", password, 1))...)...); got.Code != command.ExitUsage || !strings.Contains(got.Err, want) || strings.Contains(got.Err, "secret") {
			t.Errorf("%s: %+v, want %q", args, got, want)
		}
	}
}

// Filters of areas narrow the common one; Active Directory's user names are taken for the login.
func TestDirectoryAreas(t *testing.T) {
	var d *ldapDirectory
	v := accountSyncVerb()
	v.Run = func(s *command.Session) (err error) {
		d, err = directoryOf(s)
		return err
	}
	app := command.Program{}.App(command.Streams{})
	app.Commands = append(app.Commands[:0], v.Command())
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte(" secret \r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := app.RunContext(t.Context(), []string{
		"licet", "sync", "--ldap=ldaps://dc.acme.example", "--base=DC=acme,DC=example", "--filter=(objectClass=user)", "--area=extranet=(memberOf=CN=a,DC=acme,DC=example)", "--area=primary",
		"--bind-dn=licet@acme.example", "--bind-password-file=" + password, "--", "1",
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []ldapArea{{"extranet", "(&(objectClass=user)(memberOf=CN=a,DC=acme,DC=example))"}, {"primary", "(objectClass=user)"}}
	if !slices.Equal(d.areas, want) || d.host != "dc.acme.example:636" || !d.encrypted || d.attribute != "mail" || d.password != " secret " {
		t.Errorf("%+v", d)
	}
}

// A directory that is not there, or says nothing, is one that can't be reached (exit code 6).
func TestDirectoryUnreachable(t *testing.T) {
	got := run(t, nil, "account", "sync", "1", "--ldap", "ldap://"+commandtest.Nobody, "--base", "dc=acme", "--area", "primary")
	if got.Code != command.ExitUnreachable || !strings.Contains(got.Err, "directory "+commandtest.Nobody+": licet could not connect") || !strings.Contains(got.Err, "Nothing was changed.") {
		t.Errorf("%+v", got)
	}
}

// The commands of docs/named-users.md are right, as far as that can be seen without the directories.
func TestDirectoriesPage(t *testing.T) {
	page := manual.Read(t, "named-users.md")
	commands := regexp.MustCompile("(?s)```sh\nlicet (account sync intranet --ldap .*?)```").FindAllStringSubmatch(page, -1)
	if len(commands) != 2 {
		t.Fatalf("%d commands", len(commands))
	}
	node := commandtest.NewFake(t, 200, `{"instances":[{"serial":1,"name":"intranet"}]}`)
	for _, c := range commands {
		var args []string
		for _, word := range regexp.MustCompile(`'[^']*'|[^\s\\]+`).FindAllString(c[1], -1) {
			args = append(args, strings.Trim(word, "'"))
		}
		// What is missing is its files.
		got := run(t, commandtest.At(node.Server), args...)
		if got.Code != command.ExitUsage || !strings.Contains(got.Err, "/etc/licet/ldap") {
			t.Errorf("%q: %+v", args, got)
		}
	}
}
