package server

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/role"
	"github.com/licet/licet/config"
	"github.com/licet/licet/console"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/export"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/notify"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/trust"
)

// Node adapts a cluster.Node to the api.Node interface, so that neither package imports the other. Its methods
// convert the cluster's types to the API's.
type Node struct {
	*cluster.Node
	// OnLeave is called once the node has left its cluster.
	OnLeave func()
	// APICertificateNotAfter returns the expiry of the API's certificate, or zero for plain HTTP.
	APICertificateNotAfter func() time.Time
	// AuditCopiers has the exporters of the audit trail, by target name.
	AuditCopiers map[string]*export.Copier
	backups      *backupScheduler
	stranded     *strandedWatch
	logs         io.Writer
}

var _ api.Node = Node{}

// IsHomeNodeReachable implements api.Node.
func (n Node) IsHomeNodeReachable(ctx context.Context, name string) bool {
	return n.PartitionGrace().IsReachable(ctx, name)
}

// ReachesLeader implements api.Node.
func (n Node) ReachesLeader() bool { return n.PartitionGrace().ReachesLeader() }

// Read implements api.Node.
func (n Node) Read(ctx context.Context, r api.ReadConsistency) (*fsm.View, time.Duration, error) {
	return n.Node.Read(ctx, cluster.Consistency(r))
}

// SignLicenseKey implements api.Node.
func (n Node) SignLicenseKey(_ context.Context, k *signed.LicenseKey) (string, error) {
	return n.Node.SignLicenseKey(k)
}

// SignBorrow implements api.Node.
func (n Node) SignBorrow(_ context.Context, b *signed.Borrow) (string, error) {
	return n.Node.SignBorrow(b)
}

// GossipKeys implements api.Node.
func (n Node) GossipKeys(ctx context.Context) (apiv1.GossipKeyList, error) {
	members, err := n.Node.GossipKeys(ctx)
	list := apiv1.GossipKeyList{Members: []apiv1.MemberGossipKey{}}
	for _, m := range members {
		list.Members = append(list.Members, apiv1.MemberGossipKey{
			ID:         m.ID,
			Answers:    m.Answered,
			Key:        m.Key,
			Other:      m.Other,
			Generation: m.Generation,
		})
	}
	return list, err
}

// RotateGossipKey implements api.Node.
func (n Node) RotateGossipKey(ctx context.Context, caller roles.Principal) (apiv1.GossipKeyRotation, error) {
	key, err := n.Node.RotateGossipKey(ctx, caller)
	return apiv1.GossipKeyRotation{
		Key:        key.ID,
		Generation: key.Generation,
		Reached:    key.Reached,
		Missed:     missedMembers(key.Missed),
	}, err
}

// SigningKeys implements api.Node.
func (n Node) SigningKeys(ctx context.Context) (apiv1.SigningKeyList, error) {
	v := n.View()
	list := apiv1.SigningKeyList{Keys: []apiv1.SigningKey{}, Members: []apiv1.SigningKeyHolder{}}
	for i, key := range v.SigningKeys() {
		state := apiv1.SigningKeyStateFormer
		if i == 0 {
			state = apiv1.SigningKeyStateCurrent
		}
		list.Keys = append(list.Keys, apiv1.SigningKey{ID: signed.KeyID(key), State: state})
	}
	for _, key := range v.RetiredKeys() {
		list.Keys = append(list.Keys, apiv1.SigningKey{ID: signed.KeyID(key), State: apiv1.SigningKeyStateRetired})
	}
	holders, err := n.SigningKeyHolders(ctx)
	for _, h := range holders {
		isCurrent := len(list.Keys) > 0 && slices.Contains(h.Keys, list.Keys[0].ID)
		list.Members = append(list.Members, apiv1.SigningKeyHolder{ID: h.ID, Answers: h.Answered, Current: isCurrent})
	}
	return list, err
}

// RotateSigningKey implements api.Node.
func (n Node) RotateSigningKey(
	ctx context.Context, caller roles.Principal, requestID string,
) (apiv1.SigningKeyRotation, error) {
	r, err := n.Node.RotateSigningKey(ctx, caller, requestID)
	return apiv1.SigningKeyRotation{Key: r.ID, Reached: r.Reached, Missed: missedMembers(r.Missed)}, err
}

func missedMembers(missed map[string]string) (list []apiv1.MissedMember) {
	for _, id := range slices.Sorted(maps.Keys(missed)) {
		list = append(list, apiv1.MissedMember{ID: id, Reason: missed[id]})
	}
	return list
}

// SignJoinToken implements api.Node.
func (n Node) SignJoinToken(_ context.Context, id string, ttl time.Duration) (string, time.Time, error) {
	return n.Node.SignJoinToken(id, ttl)
}

// Resumptions implements api.Node.
func (n Node) Resumptions() api.Resumptions { return n.Node.Resumptions() }

// Leave implements api.Node.
func (n Node) Leave(ctx context.Context, caller roles.Principal) error {
	err := n.Node.Leave(ctx, caller)
	if err == nil {
		n.OnLeave()
	}
	return err
}

// Restore implements api.Node.
func (n Node) Restore(ctx context.Context, backup io.Reader, request api.RestoreRequest) (apiv1.Restored, error) {
	r, err := n.Node.Restore(ctx, backup, cluster.RestoreRequest(request))
	if fault, ok := errors.AsType[*cluster.Error](err); ok && fault.Risks != nil {
		lines := noun.DescribeRisks(api.SeatsAtRisk(fault.Risks), humanize.FormatTime)
		fault.Detail += "\n" + strings.Join(lines, "\n")
	}
	if err != nil {
		return apiv1.Restored{}, err
	}

	restored := apiv1.Restored{
		Cluster: r.Cluster, Node: r.Node, Created: r.Created, Index: r.Index, Digest: r.Digest,
		NowIndex: r.View.Index(), NowDigest: r.View.Digest().String(), AtRisk: api.SeatsAtRisk(r.Risks),
		Changes: api.RestoreChanges(r.Changes), ChangesOmitted: r.Changes.GetOmitted(),
		Warnings: api.RestoreWarnings(r.Effects, r.Created),
	}
	if r.HistoryWarning != "" {
		restored.Warnings = new(append(*cmp.Or(restored.Warnings, new([]string)), r.HistoryWarning))
	}
	return restored, nil
}

const (
	createTimeout      = time.Minute
	createPollInterval = 50 * time.Millisecond
)

// CreateCluster runs the configured node just long enough to create a one-node cluster, and returns the cluster's id.
// The node first spends discoveryTime looking for an existing cluster. `licet init` calls it.
func (p Process) CreateCluster(
	ctx context.Context, c config.Config, discoveryTime time.Duration,
) (id string, err error) {
	log := hclog.NewNullLogger()
	// Opening the API's port reveals a port conflict now, instead of when the service first starts.
	listener, _, certificates, err := p.openAPI(ctx, c, metrics.New(), log)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, listener.Close()) }()
	node, err := p.startNode(ctx, func() *config.Config { return &c }, certificates, log, func(o *cluster.Options) {
		o.ExpectedNodes = 1
		o.Peers = nil
		o.CreateAfter = discoveryTime
	})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, node.Stop(context.WithoutCancel(ctx))) }()
	deadline := time.After(createTimeout)
	for node.Ready() != nil {
		select {
		case <-time.After(createPollInterval):
		case err := <-node.Failed():
			return "", err
		case <-deadline:
			return "", fmt.Errorf("the cluster could not be created within %s; "+
				"if nodes of an earlier cluster are still running, stop them", createTimeout)
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return node.View().ClusterID(), recordGiven(c)
}

// warnOfUnknownVendorKeys warns of each file in cluster.vendor_keys whose key the cluster doesn't know. It
// waits until the node has caught up, because a vendor may have been added while it was down.
func warnOfUnknownVendorKeys(ctx context.Context, node Node, files []string, log hclog.Logger) {
	for len(unknownKeyFiles(node.View(), files)) > 0 {
		// The local view may be behind, so confirm with an up-to-date read.
		v, _, err := node.Read(ctx, api.ReadConsistency{})
		if err == nil && v.ClusterID() != "" {
			for _, file := range unknownKeyFiles(v, files) {
				const next = "add a new vendor with `licet contract vendor add`, " +
					"or a vendor's new key with `licet contract vendor key apply`"
				log.Warn("the cluster doesn't know this key: "+
					"cluster.vendor_keys only applies when the cluster first starts", "file", file, "next", next)
			}
			return
		}
		if !pace.Sleep(ctx, time.Second) {
			return
		}
	}
}

func unknownKeyFiles(v *fsm.View, files []string) (unknown []string) {
	for _, file := range files {
		// The node has read each file at its start.
		if key, err := readPublicKey(file); err == nil {
			if _, known := v.VendorOfKey(signed.KeyID(key)); !known {
				unknown = append(unknown, file)
			}
		}
	}
	return unknown
}

// withConsole wraps the API's handler with the web console, unless http.console is off. Pages that are waiting for a
// change return when ctx ends.
func withConsole(
	ctx context.Context, c config.Config, handler *api.Handler, node *cluster.Node,
	issuer *oidc.Issuer, log hclog.Logger,
) http.Handler {
	if !c.HTTP.Console {
		return handler
	}
	return console.New(console.Options{
		InputsVersion: func(customer string) uint64 {
			return node.View().ForCustomer(customer).RecommendationInputsHash()
		},
		API:                  handler,
		AdmitOpenRequest:     handler.AdmitOpenRequest,
		CookieKey:            node.SessionKey,
		SignOuts:             signOuts{node},
		Issuer:               issuer,
		Stopping:             ctx.Done(),
		Log:                  log,
		IsGroupInAccessRules: func(group string) bool { return node.View().GroupIsNamed(group) },
		CAPEM:                func(address string) []byte { return ClientCA(c, address) },
		// Desktops don't trust the console's certificate, so a host name that uses it is only for browsers.
		IsBrowserOnlyHost: func(host string) bool {
			certificates := certificatesOf(c)
			return certificates.console != nil && certificates.forHost(host) == certificates.console
		},
	})
}

// newNotificationSender creates the sender of this node's notifications. It doesn't connect to anything yet.
func newNotificationSender(c config.Config, version string) (*notify.Courier, error) {
	options := notify.Options{Encode: api.EncodeNotification, UserAgent: "licet/" + version}
	var err error
	if options.WebhookCAs, err = readCertPool("webhooks.ca", c.Webhooks.CA); err != nil {
		return nil, err
	}
	if c.Mail.Server == "" {
		return notify.New(options), nil
	}
	mail := &notify.Mail{
		Host:     c.Mail.Server.Host(),
		Port:     c.Mail.Server.Port(),
		Security: c.Mail.Security,
		User:     c.Mail.User,
		From:     c.Mail.From,
		Hello:    c.Mail.Hello,
	}
	if mail.RootCAs, err = readCertPool("mail.ca", c.Mail.CA); err != nil {
		return nil, err
	}
	if c.Mail.OAuthTokenURL != "" {
		mail.OAuth = &notify.OAuth{
			TokenURL: c.Mail.OAuthTokenURL,
			ClientID: c.Mail.OAuthClientID,
			Scope:    c.Mail.OAuthScope,
		}
		mail.OAuth.Secret, err = ReadSecret("mail.oauth_secret_file", c.Mail.OAuthSecretFile, 1)
		if err != nil {
			return nil, err
		}
	}
	if mail.Password, err = readMailPassword(c.Mail.PasswordFile); err != nil {
		return nil, err
	}
	if err := mail.Check(); err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	options.Mail = mail
	return notify.New(options), nil
}

// readMailPassword keeps trailing spaces, which may be part of the password. Without a file, there is no password.
func readMailPassword(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	saved, err := text.ReadText(file)
	if err != nil {
		return "", fmt.Errorf("mail.password_file: %w", err)
	}
	password := text.Password(saved)
	if password == "" {
		return "", errors.New("mail.password_file: the file is empty")
	}
	return password, nil
}

// readCertPool reads CA certificates from a PEM file. It returns nil if file is empty. Errors name the setting.
func readCertPool(setting, file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	saved, err := text.ReadPEM(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(saved) {
		return nil, fmt.Errorf("%s: %s contains no PEM certificate", setting, file)
	}
	return pool, nil
}

// copyStopTimeout limits how long a shutdown waits for audit exports or a backup copy, whose target may hang.
const copyStopTimeout = 5 * time.Second

// startAuditExports starts copying the audit trail to the configured file and syslog server, and returns the copiers
// by target name. stop lets them send the remaining entries, and waits up to copyStopTimeout.
func startAuditExports(
	ctx context.Context, c config.Config, view func() *fsm.View, log hclog.Logger,
) (copiers map[string]*export.Copier, stop func(), err error) {
	copiers = make(map[string]*export.Copier)
	if c.Audit.CopyFile != "" {
		target := &export.FileTarget{Path: c.Audit.CopyFile, Node: c.Node.ID}
		copiers["file"] = newAuditCopier(c, "file", c.Audit.CopyFile, target, log)
	}
	if c.Audit.CopySyslog != "" {
		receiver, err := newSyslog(c)
		if err != nil {
			return nil, nil, err
		}
		copiers["syslog"] = newAuditCopier(c, "syslog", c.Audit.CopySyslog, receiver, log)
		copiers["syslog"].SkipRoutineEntries = !c.Audit.CopySyslogHeartbeats
	}
	// The copiers must outlive ctx, because the node writes its last entries during shutdown.
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	for _, copier := range copiers {
		copier.InheritedUpTo = func() uint64 { return view().InheritedTrail().GetLastRow() }
		running.Go(func() { copier.Run(ctx) })
	}
	return copiers, func() {
		cancel()
		awaitCopies(&running, log,
			"copying the audit trail did not finish before shutdown; it resumes at the next start")
	}, nil
}

// awaitCopies logs the warning unless the copiers finish within copyStopTimeout.
func awaitCopies(running *sync.WaitGroup, log hclog.Logger, warning string) {
	done := make(chan struct{})
	go func() {
		running.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(copyStopTimeout):
		log.Warn(warning)
	}
}

// newAuditCopier creates a copier that logs its failures and recoveries. to is the target's path or URL.
func newAuditCopier(c config.Config, name, to string, target export.Target, log hclog.Logger) *export.Copier {
	return &export.Copier{
		Dir: auditdir.Directory(c.Node.DataDir), Name: name, Target: target,
		OnFailure: func(err error) {
			log.Warn("the audit trail can't be copied; entries stay in this node's files, "+
				"and are sent when copying works again", "to", to,
				"reason", fmt.Sprintf("%.*s", maxLoggedReason, err.Error()))
		},
		OnRecovery: func() { log.Info("copying the audit trail has resumed", "to", to) },
		OnLoss: func(from, to uint64) {
			log.Error("audit entries were deleted from this node's files before they could be copied; "+
				"other nodes may still have them", "target", name, "from", from, "to", to)
		},
	}
}

func newSyslog(c config.Config) (*export.Syslog, error) {
	address, err := url.Parse(c.Audit.CopySyslog)
	if err != nil {
		return nil, fmt.Errorf("audit.copy_syslog: %w", err)
	}
	authorities, err := readCertPool("audit.copy_syslog_ca", c.Audit.CopySyslogCA)
	return &export.Syslog{URL: address, Node: c.Node.ID, TLS: trust.Config(authorities)}, err
}

// newIssuer creates the verifier for tokens from the configured OpenID Connect provider, without contacting the
// provider. It returns nil if none is configured.
func newIssuer(c config.OIDC, loginKey func() ([]byte, error), log hclog.Logger) (*oidc.Issuer, error) {
	if c.Issuer == "" {
		return nil, nil
	}
	o, err := issuerOptions(c)
	if err != nil {
		return nil, err
	}
	o.Log = log
	o.LoginKey = loginKey
	return oidc.New(o)
}

// issuerOptions converts the oidc settings. It reads the files that they refer to, and parses the role mappings.
func issuerOptions(c config.OIDC) (oidc.Options, error) {
	options := oidc.Options{
		IssuerURL:     c.Issuer,
		Audience:      c.Audience,
		LoginClientID: c.LoginClientID,
		GroupClaim:    c.GroupClaim,
		UserClaim:     c.UserClaim,
	}
	var err error
	if c.ClientSecretFile != "" {
		if options.ClientSecret, err = ReadSecret("oidc.client_secret_file", c.ClientSecretFile, 1); err != nil {
			return options, err
		}
	}
	if options.RootCAs, err = readCertPool("oidc.ca", c.CA); err != nil {
		return options, err
	}
	for _, text := range c.Roles {
		mapping, err := parseRoleMapping(text)
		if err != nil {
			return options, fmt.Errorf("oidc.roles: %q: %w", text, err)
		}
		options.Roles = append(options.Roles, mapping)
	}
	return options, nil
}

// parseRoleMapping parses an entry of oidc.roles, which has the form "ROLE[?SCOPE] GROUP". SCOPE is a URL query as in
// client certificates, and can also have user_claim. An example is "client?pool=lab&user_claim=email engineers".
func parseRoleMapping(text string) (oidc.Role, error) {
	access, group, _ := strings.Cut(text, " ")
	name, query, _ := strings.Cut(access, "?")
	params, err := url.ParseQuery(query)
	if err != nil {
		return oidc.Role{}, errors.New("the scope is malformed; join site=, instance=, pool=, " +
			"user= and user_claim= with &")
	}
	// role.Parse doesn't know user_claim, so take that out and pass on the rest of the scope.
	claims := params["user_claim"]
	userClaim := params.Get("user_claim")
	params.Del("user_claim")
	if len(params) > 0 {
		name += "?" + params.Encode()
	}
	parsedRole, scope, err := role.Parse(name)
	if err != nil {
		return oidc.Role{}, err
	}
	claimIsValid := len(claims) == 1 && userClaim != "" && parsedRole == roles.Client && scope.User == ""
	if len(claims) > 0 && !claimIsValid {
		return oidc.Role{}, errors.New("user_claim= takes exactly one claim, is only for the role client, and can't " +
			"be combined with user=")
	}
	slices.Sort(scope.Pools)
	return oidc.Role{Group: group, Role: parsedRole, Scope: scope, UserClaim: userClaim}, nil
}
