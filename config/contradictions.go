package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// checkContradictions reports values that are valid on their own, but not in combination. It accepts
// combinations that are merely unusual, such as trailing_logs below snapshot_threshold, or batch_commands above
// queue.
func (l *loader) checkContradictions() {
	l.checkCertificates()
	l.checkEncryption()
	l.checkListeners()
	l.checkClusterSize()
	l.checkPeerLists()
	l.checkOIDC()
	l.checkMail()
	l.checkTimeoutsAndSizes()
	l.checkStorage()
}

// fitRaftDefaults makes the defaults of Raft's timeouts follow the timeouts that are set. That keeps a
// configuration valid if it sets only some of them.
func (l *loader) fitRaftDefaults() {
	raft := &l.config.Raft
	longest := l.config.Limits.RequestTimeout * 4 / 5
	if l.isSet("raft.election_timeout") {
		longest = raft.ElectionTimeout
	}
	if !l.isSet("raft.heartbeat_timeout") {
		raft.HeartbeatTimeout = min(raft.HeartbeatTimeout, longest)
	}
	if !l.isSet("raft.election_timeout") {
		raft.ElectionTimeout = max(raft.HeartbeatTimeout, min(2*raft.HeartbeatTimeout, longest))
	}
}

func (l *loader) checkTimeoutsAndSizes() {
	l.fitRaftDefaults()
	c := &l.config
	l.rejectIf(c.Raft.ElectionTimeout < c.Raft.HeartbeatTimeout,
		[]string{"raft.election_timeout", "raft.heartbeat_timeout"}, "the first must not be shorter than the second")
	l.rejectIf(c.Limits.RequestTimeout <= c.Raft.ElectionTimeout,
		[]string{"limits.request_timeout", "raft.election_timeout"},
		"the first must be longer than the second, or every request would time out during an election")
	l.rejectIf(c.Limits.BodyBytes > c.Limits.BatchBytes,
		[]string{"limits.body_bytes", "limits.batch_bytes"},
		"the first must not be larger than the second, because a request must fit into one Raft entry")
}

func (l *loader) checkStorage() {
	c := &l.config
	l.rejectIf(c.Audit.TotalBytes < 2*c.Audit.FileBytes,
		[]string{"audit.total_bytes", "audit.file_bytes"},
		"the first must be at least twice the second, or each new file would replace all older ones")
	l.rejectIf(c.Audit.CopySyslogCA != "" && !strings.HasPrefix(c.Audit.CopySyslog, "tls://"),
		[]string{"audit.copy_syslog_ca", "audit.copy_syslog"}, "a CA file is only used with a tls:// address")
	relativeCopyDir, err := filepath.Rel(c.Node.DataDir, c.Backup.CopyDir)
	insideDataDir := err == nil && filepath.IsLocal(relativeCopyDir)
	l.rejectIf(c.Backup.CopyDir != "" && insideDataDir, []string{"backup.copy_dir", "node.data_dir"},
		"a copy inside the data directory would be lost with the node; use a directory on a network share")
}

// rejectIf records a contradiction between keys if contradicts is true, unless one of the keys is already
// invalid. The error points at the first key that was set explicitly, because defaults never contradict each
// other.
func (l *loader) rejectIf(contradicts bool, keys []string, reason string) {
	isInvalid := func(k string) bool { return l.invalidKeys[k] }
	if !contradicts || slices.ContainsFunc(keys, isInvalid) {
		return
	}
	var settings []string
	for _, k := range keys {
		settings = append(settings, l.describeSetting(k))
	}
	place := l.placeOf(keys[max(0, slices.IndexFunc(keys, l.isSet))])
	l.addProblem(place, "", "%s: %s", strings.Join(settings, " and "), reason) // later checks still cover the keys
}

// describeSetting formats a key with its value and the value's source, as in "limits.queue (4096, the default)".
func (l *loader) describeSetting(name string) string {
	k := l.keys.named(name)
	source := "the default"
	if l.isSet(name) {
		source = l.originByKey[name].source
	} else if k.derivedFrom != "" {
		source = "derived"
	}
	texts := k.getTexts()
	value := strings.Join(texts, ", ")
	if k.fileKind != notAFile && value != "" || k.displayValue(value) == hiddenValue {
		// Never print a secret. A file's name is hidden too, in case somebody has pasted the file's contents instead.
		value = "given"
	}
	const maxShownBytes = 200
	if len(value) > maxShownBytes {
		value = fmt.Sprintf("%d items", len(texts))
	}
	return fmt.Sprintf("%s (%s, %s)", name, cmp.Or(value, "empty"), source)
}

func (l *loader) checkOIDC() {
	o := &l.config.OIDC
	l.rejectIf(o.Issuer != "" && o.Audience == "", []string{"oidc.issuer", "oidc.audience"},
		"an identity provider needs an audience, to check that its tokens are meant for licet")
	l.rejectIf(o.Issuer != "" && len(o.Roles) == 0, []string{"oidc.issuer", "oidc.roles"},
		"without roles, nobody who signs in through the identity provider could do anything")
	l.rejectIf(o.Issuer == "" && (o.Audience != "" || len(o.Roles) > 0 || o.CA != ""),
		[]string{"oidc.audience", "oidc.roles", "oidc.ca", "oidc.issuer"},
		"these settings need an identity provider; set oidc.issuer, or remove them")
}

func onlyOneSet(a, b string) bool { return (a == "") != (b == "") }

func (l *loader) checkMail() {
	m := &l.config.Mail
	l.rejectIf(m.Server != "" && m.From == "", []string{"mail.server", "mail.from"},
		"a mail server needs a sender address")
	usesOAuth := m.OAuthTokenURL != "" || m.OAuthClientID != "" || m.OAuthSecretFile != ""
	oauthKeys := []string{"mail.oauth_token_url", "mail.oauth_client_id", "mail.oauth_secret_file", "mail.user"}
	oauthComplete := m.OAuthTokenURL != "" && m.OAuthClientID != "" && m.OAuthSecretFile != "" && m.User != ""
	l.rejectIf(usesOAuth && !oauthComplete, oauthKeys, "OAuth needs all four settings")
	l.rejectIf(m.OAuthTokenURL != "" && m.PasswordFile != "", []string{"mail.password_file", "mail.oauth_token_url"},
		"use either a password or OAuth, not both")
	l.rejectIf(!usesOAuth && onlyOneSet(m.User, m.PasswordFile), []string{"mail.user", "mail.password_file"},
		"set both or neither")
	l.rejectIf(m.User != "" && m.Security == "none" && !m.Server.isLoopback(),
		[]string{"mail.security", "mail.user", "mail.server"},
		"a password must not be sent unencrypted to another machine")
}

func (l *loader) checkCertificates() {
	api := &l.config.HTTP
	nodeTLS := &l.config.TLS
	hasCertOrKey := nodeTLS.Cert != "" || nodeTLS.Key != ""
	l.rejectIf(nodeTLS.CaKey != "" && hasCertOrKey, []string{"tls.ca_key", "tls.cert", "tls.key"},
		"a node with the CA's key issues its own certificate; remove tls.cert and tls.key")
	l.rejectIf(nodeTLS.CaKey == "" && len(nodeTLS.Hosts) > 0, []string{"tls.hosts", "tls.ca_key"},
		"tls.hosts only applies to a certificate that the node issues itself, which needs tls.ca_key")
	l.rejectIf(onlyOneSet(api.Cert, api.Key), []string{"http.cert", "http.key"}, "set both or neither")
	l.rejectIf(onlyOneSet(api.ConsoleCert, api.ConsoleKey), []string{"http.console_cert", "http.console_key"},
		"set both or neither")
	l.rejectIf(api.ConsoleCert != "" && !l.config.APIUsesOwnCertificate(),
		[]string{"http.console_cert", "tls.ca_key", "http.cert"},
		"http.console_cert only works together with a certificate that the node issues itself; "+
			"otherwise add the console's host name to http.cert")
	l.rejectIf(api.ClientCA != "" && !l.config.APIEncrypted(), []string{"http.client_ca", "http.cert"},
		"client certificates need the API to use TLS")
	l.rejectIf(l.config.APIEncrypted() && strings.HasPrefix(api.Advertise, "http://"),
		[]string{"http.advertise", "http.cert"},
		"with a certificate the API uses HTTPS, so the advertised URL must start with https://")
	l.rejectIf(l.config.APIEncrypted() && strings.HasPrefix(api.PublicURL, "http://"), []string{"http.public_url"},
		"the API uses HTTPS, so the public address must start with https://")
}

// checkEncryption rejects unencrypted listeners that other machines can reach, unless their insecure setting
// allows it.
func (l *loader) checkEncryption() {
	c := &l.config
	l.rejectIf(!c.HTTP.Listen.isLoopback() && !c.APIEncrypted() && !c.HTTP.Insecure,
		[]string{"http.listen", "http.cert", "http.insecure"},
		"tokens must not be sent unencrypted on an address that other machines can reach; "+
			"set http.cert and http.key, or set http.insecure to true")
	l.rejectIf(!c.Gossip.Listen.isLoopback() && c.Gossip.KeyFile == "" && !c.Gossip.Insecure,
		[]string{"gossip.listen", "gossip.key_file", "gossip.insecure"},
		"gossip must be encrypted on an address that other machines can reach; "+
			"set gossip.key_file, or set gossip.insecure to true")
	l.rejectIf(c.HTTP.Cert != "" && c.HTTP.Insecure, []string{"http.cert", "http.insecure"},
		"a certificate and http.insecure contradict each other; remove one of the two")
	l.rejectIf(c.Gossip.KeyFile != "" && c.Gossip.Insecure, []string{"gossip.key_file", "gossip.insecure"},
		"a key and gossip.insecure contradict each other; remove one of the two")
}

func (l *loader) checkListeners() {
	c := &l.config
	all := []struct {
		key    string
		listen HostPort
	}{{"node.listen", c.Node.Listen}, {"http.listen", c.HTTP.Listen}, {"gossip.listen", c.Gossip.Listen}}
	for i, a := range all {
		for _, b := range all[:i] {
			l.rejectIf(a.listen.overlaps(b.listen), []string{a.key, b.key}, "two listeners cannot share an address")
		}
	}
	// The same advertised address for Raft and gossip is usually a copied line.
	l.rejectIf(c.Node.Advertise == c.Gossip.Advertise && !c.Node.Listen.overlaps(c.Gossip.Listen),
		[]string{"gossip.advertise", "node.advertise"}, "two listeners cannot advertise the same address")
}

// checkClusterSize checks that cluster.expect agrees with the lists of peers and seeds. This node's own
// addresses don't count, because all nodes may share the same lists.
func (l *loader) checkClusterSize() {
	c := &l.config
	if l.invalidKeys["node.advertise"] || l.invalidKeys["gossip.advertise"] {
		return // which addresses are this node's own is not known
	}
	hasOther := func(list []HostPort, own HostPort) bool {
		return slices.ContainsFunc(list, func(h HostPort) bool { return h != own })
	}
	alone := !hasOther(c.Cluster.Peers, c.Node.Advertise) && !hasOther(c.Cluster.GossipSeeds, c.Gossip.Advertise)
	involvedKeys := []string{"cluster.expect", "cluster.peers", "cluster.gossip_seeds"}
	l.rejectIf(c.Cluster.Expect > 1 && alone, involvedKeys,
		"a node that expects other nodes needs the address of at least one of them")
	l.rejectIf(c.Cluster.Expect == 1 && !alone, involvedKeys,
		"a node that expects only itself creates its own cluster, separate from the listed nodes; "+
			"to join them, set cluster.expect to 3 or more")
}

// checkPeerLists catches Raft and gossip addresses that are in each other's list, and the default address left in place
// on a node whose peers are on other machines.
func (l *loader) checkPeerLists() {
	c := &l.config
	isPeer := func(h HostPort) bool { return slices.Contains(c.Cluster.Peers, h) }
	l.rejectIf(slices.ContainsFunc(c.Cluster.GossipSeeds, isPeer),
		[]string{"cluster.gossip_seeds", "cluster.peers"},
		"no address can be in both lists, because the first is for gossip and the second for Raft")
	l.rejectIf(slices.Contains(c.Cluster.Peers, c.Gossip.Advertise),
		[]string{"cluster.peers", "gossip.advertise"}, "peers are node addresses, not gossip addresses")
	l.rejectIf(slices.Contains(c.Cluster.GossipSeeds, c.Node.Advertise),
		[]string{"cluster.gossip_seeds", "node.advertise"}, "gossip seeds are gossip addresses, not node addresses")
	isRemote := func(h HostPort) bool { return isIP(h) && !h.isLoopback() }
	l.rejectIf(c.Node.Advertise.isLoopback() && slices.ContainsFunc(c.Cluster.Peers, isRemote),
		[]string{"node.advertise", "cluster.peers"}, "peers on other machines cannot reach a loopback address")
	l.rejectIf(c.Gossip.Advertise.isLoopback() && slices.ContainsFunc(c.Cluster.GossipSeeds, isRemote),
		[]string{"gossip.advertise", "cluster.gossip_seeds"}, "seeds on other machines cannot reach a loopback address")
}

// CheckFiles checks that every file that the configuration names exists, is a regular file and is readable. A
// secret (a private key, a token, the gossip key) must also be readable only by its owner, or be mounted by
// Kubernetes. A directory may be missing. CheckFiles reads no contents. Its error has one line for each problem,
// with the key.
func (c Config) CheckFiles() error {
	var errs []error
	keys := c.keys()
	for _, k := range keys {
		for _, name := range k.getTexts() {
			if k.fileKind == notAFile || name == "" && !keys.isRequired(k) {
				continue
			}
			if err := checkFile(k.fileKind, name); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", k.name, err))
			}
		}
	}
	return errors.Join(errs...)
}

func checkFile(kind fileKind, name string) error {
	info, err := os.Stat(name)
	switch {
	case kind == directory && errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil && kind == secretFile:
		// If the file doesn't exist, its name may be the secret itself, pasted into the wrong place.
		return fmt.Errorf("%w (the value is not shown, in case it is the secret itself; "+
			"this setting takes a file name, relative to the configuration file)", withoutPath(err))
	case err != nil:
		return fmt.Errorf("%s: %w", name, withoutPath(err))
	case kind == directory && !info.IsDir():
		return fmt.Errorf("%s: not a directory", name)
	case kind == directory:
		return nil
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s: not a regular file", name)
	case kind == secretFile && info.Mode().Perm()&0o077 != 0 && !isKubernetesSecret(info):
		return fmt.Errorf("%s: mode %04o lets other users access the secret; allowed: "+
			"0600 or stricter (chmod 600), or 0440 if the file belongs to root and to one of this process's groups",
			name, info.Mode().Perm())
	}
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, withoutPath(err))
	}
	return f.Close()
}

func withoutPath(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}
