package server

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

// Config is `licet cluster config`.
func Config() *cli.Command {
	return command.Group("config", "check a node's configuration file, or print an example",
		command.Verb{
			Name: "check", Usage: "find every error in a configuration", Args: []string{"FILE"}, Run: runConfigCheck,
			Flags: []cli.Flag{command.RepeatedFlag("set", "override a setting: `SECTION.KEY=VALUE`")},
			About: "The command also checks the files that the configuration refers to, and whether other nodes\n" +
				"will accept the certificates. It warns if a new address or certificate would strand clients.\n" +
				"Environment variables (LICET_<SECTION>_<KEY>) apply as they do for the server.",
		}.Command(),
		command.Verb{
			Name:  "example",
			Usage: "print a configuration file that explains every key",
			Run:   func(s *command.Session) error { return s.Write([]byte(config.Example())) },
		}.Command(),
	)
}

func runConfigCheck(s *command.Session) error {
	c, err := LoadConfig(s, s.Args[0])
	if err == nil {
		err = checkStartFiles(c)
	}
	// A certificate that is not valid yet only gets a warning, because the server would wait for it.
	notYetValid := asNotYetValid(err)
	if err != nil && notYetValid == nil {
		return err
	}
	noteWarnings(s, c)
	result := struct {
		File string `json:"file"`
		Node string `json:"node"`
		// ValidFrom is set only if the node's certificate is not valid yet.
		ValidFrom *time.Time `json:"valid_from,omitempty"`
	}{File: s.Args[0], Node: c.Node.ID}
	if notYetValid != nil {
		result.ValidFrom = &notYetValid.NotBefore
	}
	return s.PrintValue(result, func(p *command.Page) {
		fmt.Fprintln(p, command.Sanitise(fmt.Sprintf("%s is valid: node %s", result.File, result.Node)))
		if notYetValid != nil {
			fmt.Fprintf(p,
				"The node will wait before it starts: "+
					"its certificate is valid from %s, but this machine's clock shows %s. Check the clock.\n",
				notYetValid.NotBefore.UTC().Format(time.RFC3339), time.Now().UTC().Format(time.RFC3339))
		}
	})
}

// noteWarnings prints the problems that don't stop a node from starting, but that keep clients from reaching it.
func noteWarnings(s *command.Session, c config.Config) {
	if err := CheckAPIHost(c); err != nil {
		s.Note("%v. %s", err, HostRemedy(c.Node.ID))
	}
	if err := checkAPIIssuer(c); err != nil {
		s.Note("%v. %s", err, issuerRemedy)
	}
	for _, clients := range StrandedClients(c) {
		s.Note("%s. %s", clients.Detail, clients.Next)
	}
}

// checkStartFiles returns a usage error if the node couldn't start with the files that its configuration names.
func checkStartFiles(c config.Config) error {
	if err := checkFileContents(c); err != nil {
		return err
	}
	_, err := LoadCertificates(c, nil)
	return err
}

// checkFileContents runs the steps with which a starting server reads keys, secrets and the API's certificate, and
// keeps only their errors.
func checkFileContents(c config.Config) error {
	_, keysErr := nodeOptions(c, hclog.NewNullLogger())
	_, tokensErr := readTokens(c.Auth)
	_, mailErr := newNotificationSender(c, "")
	var certErr error
	if c.HTTP.Cert != "" {
		_, _, certErr = (&apiTLS{settings: c.HTTP}).loadConfig()
	} else {
		_, certErr = readCertPool("http.client_ca", c.HTTP.ClientCA)
	}
	_, syslogErr := readCertPool("audit.copy_syslog_ca", c.Audit.CopySyslogCA)
	_, consoleErr := ConsoleURL(c)
	if err := errors.Join(keysErr, tokensErr, mailErr, certErr, consoleErr, syslogErr); err != nil {
		return invalidConfig(err, "Correct the contents of these files, or point the configuration to other files.")
	}
	return nil
}

// asNotYetValid returns the certificate error in err if the certificate is not valid yet, and otherwise nil. The
// usual cause is a clock that is behind and will soon be set, as after booting a machine without a battery.
func asNotYetValid(err error) *transport.CertificateError {
	if certErr, ok := errors.AsType[*transport.CertificateError](err); ok && errors.Is(err, transport.ErrNotYetValid) {
		return certErr
	}
	return nil
}

// awaitCertificates waits until the node's certificate becomes valid, and logs the wait once a minute. Other errors are
// reported later, when the certificate is loaded.
func awaitCertificates(ctx context.Context, c config.Config, now func() time.Time, log hclog.Logger) {
	var lastLogged time.Time
	for {
		_, err := LoadCertificates(c, now)
		notYetValid := asNotYetValid(err)
		if notYetValid == nil {
			return
		}
		if time.Since(lastLogged) >= time.Minute {
			lastLogged = time.Now()
			log.Warn("waiting: the node's certificate is not valid yet; check this machine's clock",
				"valid_from", notYetValid.NotBefore.UTC(), "clock", time.Now().UTC())
		}
		if !pace.Sleep(ctx, time.Second) {
			return
		}
	}
}

// CertificateFiles returns the files of the node's certificate. A node that has the CA key issues its own.
func CertificateFiles(c config.Config) transport.Files {
	files := transport.Files{CA: c.TLS.CA, Certificate: c.TLS.Cert, Key: c.TLS.Key}
	if c.TLS.CaKey != "" {
		files.Self = &transport.SelfIssue{
			AuthorityKeyFile: c.TLS.CaKey,
			Identity:         transport.Identity{Role: transport.RoleNode, Name: c.Node.ID},
			Hosts:            CertificateHosts(c),
		}
	}
	return files
}

// CertificateHosts returns the names and addresses for a certificate that the node issues itself: the configured
// ones, and those that it has given to clients before.
func CertificateHosts(c config.Config) []string {
	hosts := configuredHosts(c)
	for _, file := range readGiven(c) {
		if host := hostOf(file.Endpoints[0]); transport.IsHost(host) {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

func configuredHosts(c config.Config) []string {
	hosts := append([]string{"localhost", "127.0.0.1", "::1", c.Node.Advertise.Host()}, c.TLS.Hosts...)
	for _, address := range []string{c.HTTP.Advertise, c.HTTP.PublicURL} {
		if address != "" {
			hosts = append(hosts, hostOf(address))
		}
	}
	return hosts
}

// LoadCertificates reads or issues the certificate of the configured node. now is its clock; nil
// means the system's.
func LoadCertificates(c config.Config, now func() time.Time) (*transport.Certificates, error) {
	files := CertificateFiles(c)
	files.Now = now
	certificates, err := transport.LoadCertificates(files)
	if err == nil {
		err = certificates.Bind(c.Node.ID, c.Node.Site) // fails unless the certificate is for this node and site
	}
	if err == nil {
		return certificates, nil
	}
	settings := "tls.ca, tls.cert, tls.key"
	next := "`licet cluster tls check` explains a certificate. " +
		"`licet cluster tls node` and `licet cluster tls request` create a new one."
	if c.TLS.CaKey != "" {
		settings = "tls.ca, tls.ca_key"
		next = "Check this machine's clock, and that both files are the same as on the other nodes."
	}
	return nil, invalidConfig(fmt.Errorf("%s: %w", settings, err), next)
}

// invalidConfig returns a usage error that keeps its cause.
func invalidConfig(cause error, next string) error {
	return &command.Failure{Exit: command.ExitUsage, Code: "usage", Detail: cause.Error(), Next: next, Cause: cause}
}

// LoadConfig reads a configuration file, applies the environment and --set, and checks the files that it refers to.
func LoadConfig(s *command.Session, file string) (config.Config, error) {
	c, err := config.Load(file, s.Environ, s.StringSlice("set"))
	if _, ok := errors.AsType[*config.Error](err); ok {
		return c, invalidConfig(err, "Correct the configuration; `licet cluster config example` shows every key.")
	}
	if err != nil {
		return c, invalidConfig(fmt.Errorf("configuration: %w", command.ShortenPathError(err)),
			"Specify a configuration file that licet can read. `licet cluster config example` prints an example.")
	}
	if err := c.CheckFiles(); err != nil {
		return c, invalidConfig(err, "Put the files where the configuration expects them, "+
			"or correct the configuration. `licet cluster tls init` creates certificates.")
	}
	if _, err := issuerOptions(c.OIDC); err != nil {
		return c, invalidConfig(err, "Correct the configuration; "+
			"docs/sign-in.md has an example, and `licet cluster config example` shows every key.")
	}
	return c, nil
}

// nodeOptions converts the configuration to the cluster's options, and reads the keys and tokens that it refers to.
func nodeOptions(c config.Config, log hclog.Logger) (cluster.Options, error) {
	options := cluster.Options{
		ID:                c.Node.ID,
		Site:              c.Node.Site,
		DataDir:           c.Node.DataDir,
		Advertise:         c.Node.Advertise.String(),
		HTTPAdvertise:     c.HTTP.Advertise,
		ExpectedNodes:     c.Cluster.Expect,
		Peers:             AddressStrings(c.Cluster.Peers),
		CreateAfter:       cluster.DefaultCreateAfter,
		HeartbeatTimeout:  c.Raft.HeartbeatTimeout,
		ElectionTimeout:   c.Raft.ElectionTimeout,
		SnapshotThreshold: c.Raft.SnapshotThreshold,
		SnapshotInterval:  c.Raft.SnapshotInterval,
		TrailingLogs:      c.Raft.TrailingLogs,
		TrailFileBytes:    int64(c.Audit.FileBytes),
		TrailTotalBytes:   int64(c.Audit.TotalBytes),
		QueueLimit:        c.Limits.Queue,
		BatchCommands:     c.Limits.BatchCommands,
		BatchBytes:        int(c.Limits.BatchBytes),
		RequestTimeout:    c.Limits.RequestTimeout,
		MaxClockSkew:      c.Limits.MaxClockSkew,
		Nonvoter:          !c.Node.Voter,
		Policy:            policyOf(c),
		Gossip: &cluster.Gossip{
			Listen:    c.Gossip.Listen.String(),
			Advertise: c.Gossip.Advertise.String(),
			Seeds:     AddressStrings(c.Cluster.GossipSeeds),
		},
		Log: log,
	}
	for _, file := range c.Cluster.VendorKeys {
		key, err := readPublicKey(file)
		if err != nil {
			return options, fmt.Errorf("cluster.vendor_keys: %w", err)
		}
		options.VendorKeys = append(options.VendorKeys, key)
	}
	if file := c.Cluster.JoinTokenFile; file != "" {
		saved, err := ReadSecret("cluster.join_token_file", file, 1)
		if err != nil {
			return options, err
		}
		// Extract the token from the text, in which it may be wrapped or quoted, as in an e-mail.
		if options.JoinToken, err = signed.Received(saved, signed.JoinTokenKind); err != nil {
			return options, fmt.Errorf("cluster.join_token_file: %w", err)
		}
	}
	var err error
	if c.Gossip.KeyFile != "" {
		options.Gossip.Key, err = readGossipKeyFile(c.Gossip.KeyFile)
	}
	return options, err
}

// readGossipKeyFile reads an AES key in base64.
func readGossipKeyFile(file string) ([]byte, error) {
	encoded, err := ReadSecret("gossip.key_file", file, 1)
	if err != nil {
		return nil, err
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, errors.New("gossip.key_file: the file is not valid base64")
	}
	if n := len(key); n != 16 && n != 24 && n != 32 {
		return nil, fmt.Errorf("gossip.key_file: the key has %d bytes, but must have 16, 24 or 32", n)
	}
	return key, nil
}

// AddressStrings converts configured addresses to strings.
func AddressStrings(list []config.HostPort) []string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.String()
	}
	return texts
}

func readPublicKey(file string) (ed25519.PublicKey, error) {
	saved, err := text.ReadPEM(file)
	if err != nil {
		return nil, err
	}
	key, err := signed.ParsePublicKey(saved)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

func readTokens(a config.Auth) ([]api.Token, error) {
	token, err := ReadSecret("auth.operator_token_file", a.OperatorTokenFile, MinTokenBytes)
	if err != nil {
		return nil, err
	}
	tokens := []api.Token{api.NewRootToken(operatorActor, token)}
	if a.MetricsTokenFile == "" {
		return tokens, nil
	}
	metricsToken, err := ReadSecret("auth.metrics_token_file", a.MetricsTokenFile, MinTokenBytes)
	if err != nil {
		return nil, err
	}
	if metricsToken == token {
		return nil, errors.New("auth.metrics_token_file: the file contains the operator token, which gives full " +
			"access; generate a separate token")
	}
	return append(tokens, api.NewMetricsToken(metricsActor, metricsToken)), nil
}

// ReadSecret reads a file with a one-line secret. Errors name the setting, and never contain the secret.
func ReadSecret(setting, file string, minBytes int) (string, error) {
	saved, err := text.ReadText(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", setting, err)
	}
	secret := text.Word(saved)
	if len(secret) < minBytes {
		return "", fmt.Errorf("%s: the secret in the file has %d bytes, but needs at least %d",
			setting, len(secret), minBytes)
	}
	return secret, nil
}
