package server

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/signed"
)

// nowhere sets every text of a configuration to the name of a file that is not there.
func nowhere(v reflect.Value) {
	for i := range v.NumField() {
		switch f := v.Field(i); {
		case f.Kind() == reflect.Struct:
			nowhere(f)
		case f.Kind() == reflect.String:
			f.SetString("/none")
		case f.Type() == reflect.TypeFor[[]string]():
			f.Set(reflect.ValueOf([]string{"/none"}))
		}
	}
}

// read is all that a node makes of the files that its configuration names.
func readNode(t *testing.T, c config.Config) string {
	t.Helper()
	var all []any
	add := func(what any, err error) { all = append(all, what, err) }
	o, err := nodeOptions(c, hclog.NewNullLogger())
	add([]any{o.VendorKeys, o.JoinToken, o.Gossip.Key}, err)
	tokens, err := readTokens(c.Auth)
	add(tokens, err)
	issuing, given := c, c
	given.TLS.CaKey, issuing.TLS.Cert, issuing.TLS.Key = "", "", ""
	issuing.Node.Advertise, issuing.HTTP.Advertise = "paris:7101", "https://paris:7001"
	for _, c := range []config.Config{given, issuing} {
		certificates, err := LoadCertificates(c, nil)
		if err == nil {
			add(certificates.Identity(), nil)
		}
		add(nil, err)
	}
	served, until, err := (&apiTLS{settings: c.HTTP}).loadConfig()
	if err == nil {
		add(served.ClientCAs.Subjects(), nil) //nolint:staticcheck // SA1019: this pool is not the system's
	}
	add(until, err)
	_, err = readConsoleCertificate(c.HTTP)
	add(nil, err)
	_, err = newNotificationSender(c, "")
	add(nil, err)
	add(readMailPassword(c.Mail.PasswordFile))
	add(ReadSecret("mail.oauth_secret_file", c.Mail.OAuthSecretFile, 1))
	signsIn, err := issuerOptions(c.OIDC)
	all = append(all, signsIn.ClientSecret)
	add(nil, err)
	_, err = newSyslog(c)
	add(nil, err)
	return fmt.Sprintf("%v", all)
}

// A node reads every file that its configuration names however it was saved.
func TestNodesReadFilesHoweverTheyAreSaved(t *testing.T) {
	t.Chdir(t.TempDir())
	key, public := run.KeyPair(t)
	run.Want(t, command.ExitOK, "", "cluster", "tls", "init", "--nodes", "paris", "--hosts", "localhost")
	join := &signed.JoinToken{Cluster: "c1", Node: "paris", Expiry: time.Now().UTC().Truncate(time.Second)}
	joinText, err := join.Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	commandtest.WriteFile(t, "join", joinText+"\n")
	commandtest.WriteFile(t, "operator", "made-up-operator-token\n")
	commandtest.WriteFile(t, "metrics", "made-up-metrics-token\n")
	commandtest.WriteFile(t, "password", " with spaces \n")
	commandtest.WriteFile(t, "vendor.pub", public)
	c := config.Defaults()
	c.Node.ID, c.Node.Site = "paris", "paris"
	c.Mail.Server, c.Mail.User, c.Mail.From, c.Audit.CopySyslog = "mail.example:587", "licet", "licet@acme.example",
		"tls://log.example:6514"
	mailed := map[string]bool{"ca.pem": true, "paris.pem": true, "paris-key.pem": true, "vendor.pub": true}
	files := map[string]struct {
		name string
		key  *string
	}{
		"http.cert": {"paris.pem", &c.HTTP.Cert}, "http.key": {"paris-key.pem", &c.HTTP.Key},
		"http.client_ca":    {"ca.pem", &c.HTTP.ClientCA},
		"http.console_cert": {"paris.pem", &c.HTTP.ConsoleCert}, "http.console_key": {"paris-key.pem", &c.HTTP.ConsoleKey},
		"gossip.key_file": {"gossip.key", &c.Gossip.KeyFile}, "tls.ca": {"ca.pem", &c.TLS.CA},
		"tls.cert": {"paris.pem", &c.TLS.Cert}, "tls.key": {"paris-key.pem", &c.TLS.Key},
		"cluster.join_token_file": {"join", &c.Cluster.JoinTokenFile}, "cluster.vendor_keys": {"vendor.pub", new(string)},
		"auth.operator_token_file": {"operator", &c.Auth.OperatorTokenFile},
		"auth.metrics_token_file":  {"metrics", &c.Auth.MetricsTokenFile},
		"oidc.ca":                  {"ca.pem", &c.OIDC.CA},
		"oidc.client_secret_file":  {"metrics", &c.OIDC.ClientSecretFile},
		"audit.copy_syslog_ca":     {"ca.pem", &c.Audit.CopySyslogCA},
		"mail.oauth_secret_file":   {"metrics", &c.Mail.OAuthSecretFile}, "tls.ca_key": {"ca-key.pem", &c.TLS.CaKey},
		"mail.password_file": {"password", &c.Mail.PasswordFile}, "mail.ca": {"ca.pem", &c.Mail.CA},
		"webhooks.ca": {"ca.pem", &c.Webhooks.CA},
	}
	var all config.Config
	nowhere(reflect.ValueOf(&all).Elem())
	for _, line := range strings.Split(all.CheckFiles().Error(), "\n") {
		if name, _, _ := strings.Cut(line, ":"); files[name].key == nil {
			t.Errorf("%s names a file: have it tried here", name)
		}
	}
	for _, f := range files {
		*f.key = f.name
	}
	c.Cluster.VendorKeys = []string{"vendor.pub"}
	clean := readNode(t, c)
	if strings.Contains(clean, "PEM") || !strings.Contains(clean, " with spaces ") || !strings.Contains(clean, joinText) {
		t.Fatalf("the clean files were read as %s; want the spaces and the join token, and no PEM error", clean)
	}
	for name, f := range files {
		text, err := os.ReadFile(f.name)
		if err != nil {
			t.Fatal(err)
		}
		try := func(saved string) string {
			commandtest.WriteFile(t, filepath.Join("pair", "saved"), saved)
			*f.key, c.Cluster.VendorKeys[0] = "pair/saved", "vendor.pub"
			if name == "cluster.vendor_keys" {
				c.Cluster.VendorKeys[0] = "pair/saved"
			}
			defer func() { *f.key = f.name }()
			return strings.ReplaceAll(readNode(t, c), "pair/saved", f.name)
		}
		if got := try("garbage"); got == clean {
			t.Errorf("%s: whatever the file has, it comes to the same", name)
		}
		for how, save := range commandtest.FileEncodings {
			if got := try(save(string(text))); got != clean {
				t.Errorf("%s %s: %s\ninstead of %s", name, how, got, clean)
			}
		}
		for how, send := range commandtest.MailFormats {
			if got := try(send(string(text))); mailed[f.name] && got != clean {
				t.Errorf("%s %s: %s\ninstead of %s", name, how, got, clean)
			}
		}
	}
}
