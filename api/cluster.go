package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

func (s *service) listMembers(c *call) (any, error) {
	list, err := s.Node.Members(c.ctx)
	if list.Members == nil {
		list.Members = []apiv1.Member{}
	}
	return list, err
}

func (s *service) listEndpoints(c *call) (any, error) {
	if s.PublicURL != "" { // clients reach all members through this one address
		return apiv1.EndpointList{Endpoints: []string{s.PublicURL}}, nil
	}
	list, err := s.Node.Members(c.ctx)
	if err != nil {
		return nil, err
	}
	out := apiv1.EndpointList{Endpoints: []string{}}
	for _, m := range list.Members {
		if m.HTTP != "" {
			out.Endpoints = append(out.Endpoints, m.HTTP)
		}
	}
	return out, nil
}

func (s *service) removeMember(c *call) (any, error) {
	remove := s.Node.RemoveMember
	if c.query.Bool("force") {
		remove = s.Node.RemoveMemberByForce
	}
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	return nil, membershipProblem(remove(c.ctx, c.PathValue("id"), c.principal))
}

func (s *service) replaceMember(c *call) (any, error) {
	return nil, membershipProblem(s.Node.ReplaceMember(c.ctx, c.PathValue("id"), c.principal))
}

func (s *service) transferLeadership(c *call) (any, error) {
	to := c.form.OptionalText("to", request.CheckNodeID)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return nil, membershipProblem(s.Node.TransferLeadership(c.ctx, to, c.principal))
}

func (s *service) listGossipKeys(c *call) (any, error) { return s.Node.GossipKeys(c.ctx) }

func (s *service) rotateGossipKey(c *call) (any, error) {
	rotated, err := s.Node.RotateGossipKey(c.ctx, c.principal)
	return rotated, problems.AsUnknownOutcome(err,
		"Send the request again. If a rotation is in progress, the request continues it.")
}

func (s *service) createJoinToken(c *call) (any, error) {
	const minTTL, maxTTL, defaultTTL = 60, 24 * 3600, 3600
	node := c.form.Text("node", request.CheckNodeID)
	ttl := uint64(defaultTTL)
	if c.form.Has("ttl_seconds") {
		ttl = c.form.Number("ttl_seconds", minTTL, maxTTL)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	// This writes nothing, so the leader doesn't check the caller.
	v, err := s.leaderView(c)
	if err != nil {
		return nil, err
	}
	if c.isRevokedIn(v) {
		return nil, unknownToken()
	}

	lifetime := time.Duration(ttl) * time.Second
	if ms := c.principal.ExpiryMs; ms != 0 { // the join token must not outlive the caller's own token
		lifetime = min(lifetime, time.UnixMilli(ms).Sub(s.Node.Wall()))
	}
	token, expires, err := s.Node.SignJoinToken(c.ctx, node, lifetime)
	if err != nil {
		return nil, err
	}
	s.recordAccess(c, trail.AccessJoin, node)
	return apiv1.JoinToken{Node: node, Token: token, Expires: expires}, nil
}

func (s *service) leaveCluster(c *call) (any, error) {
	return nil, membershipProblem(s.Node.Leave(c.ctx, c.principal))
}

// membershipProblem explains a timeout of a membership or leadership change. Such a change is safe to repeat.
func membershipProblem(err error) error {
	return problems.AsUnknownOutcome(err,
		"Check the list of members, and send the request again if it is still needed.")
}

func (s *service) getStatus(c *call) (any, error) {
	status := s.Node.Status(c.ctx)
	status.PublicURL = s.PublicURL
	if ca := s.clientCA(cmp.Or(s.PublicURL, status.HTTP)); !bytes.Equal(ca, s.clientCA(c.ownURL())) {
		status.ConnectionCa = new(string(ca))
	}
	// A caller belongs to a hosted customer if their scope is that customer as a whole, or if they use its quota.
	scope := c.principal.Scope
	if scope.Customer != "" && scope.Site == "" || s.Node.View().CallerQuotaCustomer(scope) != "" {
		return nodeStatusForCustomer(status), nil
	}
	return status, nil
}

func (s *service) clientCA(address string) []byte {
	if s.CACertificate == nil {
		return nil
	}
	return s.CACertificate(address)
}

// ownURL returns the address at which the caller has reached this node.
func (c *call) ownURL() string {
	if c.TLS != nil || c.Header.Get("X-Forwarded-Proto") == "https" {
		return "https://" + c.Host
	}
	return "http://" + c.Host
}

// nodeStatusForCustomer reduces a status to what a customer may see: whether the node is ready, and where the leader
// is. The other details are for the vendor that hosts the cluster (rule M7).
func nodeStatusForCustomer(status apiv1.NodeStatus) apiv1.NodeStatus {
	return apiv1.NodeStatus{
		ID:           status.ID,
		Version:      status.Version,
		Cluster:      status.Cluster,
		Role:         status.Role,
		Ready:        status.Ready,
		HTTP:         status.HTTP,
		PublicURL:    status.PublicURL,
		ConnectionCa: status.ConnectionCa,
		Leader:       status.Leader,
		LeaderHTTP:   status.LeaderHTTP,
		State: apiv1.StateSummary{
			Index:  status.State.Index,
			Term:   status.State.Term,
			Digest: status.State.Digest,
			Clock:  status.State.Clock,
		},
		Brief: true,
	}
}

// getHealth also says whether the node is at the caller's site, where clients prefer to renew their leases (rule S6).
func (s *service) getHealth(c *call) (any, error) {
	atCallerSite, _ := s.isAtCallerSite(c)
	return apiv1.Health{Status: apiv1.HealthStatusOk, Home: atCallerSite}, nil
}

func (s *service) getReadiness(*call) (any, error) {
	err := s.Node.Ready()
	switch _, isNodeError := errors.AsType[NodeError](err); {
	case err == nil:
		return apiv1.Health{Status: apiv1.HealthStatusOk}, nil
	case isNodeError:
		return nil, err
	}
	// This route needs no token, so keep the details out of the response.
	return nil, problems.Newf(apiv1.CodeNotReady,
		"The node is not ready. Search its log for this request id to see why.").WithCause(err)
}

func (s *service) getDocument(*call) (any, error) {
	return encodedBody{"application/yaml", OpenAPI}, nil
}

// Node is the API's view of the cluster node that it runs on. Its methods must be safe for
// concurrent use, and must return soon after their context ends.
//
// Errors that clients need to tell apart implement NodeError. A context error from ProposeFor means
// that the outcome is unknown (rule E2). The same holds for Restore and for changes of members,
// leader or keys. From other methods it means that nothing was done.
type Node interface {
	// ProposeFor sends a principal's command to the leader and returns its outcome (rule E3). The
	// leader checks the principal's rights again.
	ProposeFor(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error)
	// ProposePatiently is like ProposeFor, but a renewal may wait to be committed with others (rule K2).
	ProposePatiently(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error)
	// HomeNodeName returns the name that identifies this node as the home node of leases (rule S1).
	HomeNodeName() string
	// IsHomeNodeReachable reports whether this node can reach the home node with the given name (rule S5).
	IsHomeNodeReachable(ctx context.Context, name string) bool
	// ReachesLeader reports whether the node has a leader, and a working link to it.
	ReachesLeader() bool
	// Extend answers a renewal that could not be committed, or returns nil if it may not (rule S2).
	Extend(renewal *fsmpb.Renew) *fsmpb.Outcome
	// Resumptions returns what this node knows about resumed leases (rule S7).
	Resumptions() Resumptions
	// GrantStandby answers a checkout while the node is isolated. The outcome is nil if the request's pools keep no
	// standby seats at this site (rule S10).
	GrantStandby(origin *fsmpb.Command, checkout *fsmpb.Checkout) (outcome *fsmpb.Outcome, handle string)
	// SpentStandby returns the standby leases of this node that it can't grant any more.
	SpentStandby() []uint64
	// ProposeBody proposes a command on the node's own behalf.
	ProposeBody(ctx context.Context, body *fsmpb.Body) error
	// View returns the state that this node has applied so far. It never blocks.
	View() *fsm.View
	// TokenSecret derives the secret for the API token that a request creates. Every node derives
	// the same secret, so it is never stored.
	TokenSecret(actor, requestID string) ([]byte, error)
	// DryRun returns the outcome that a command would have, without changing anything (rule K7).
	DryRun(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error)
	// Read returns a view and, for a stale read, the age of its data.
	Read(ctx context.Context, r ReadConsistency) (*fsm.View, time.Duration, error)
	// Trail returns up to limit audit entries that follow entry number after. It reads them from the view, or from the
	// node's files if the view no longer holds them. It skips entries that this node doesn't have.
	Trail(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error)
	// History waits until the audit files hold all entries of a view, and returns their directory.
	History(ctx context.Context, v *fsm.View) (string, error)
	// TrailIndex returns the index that lets a search skip blocks of audit entries.
	TrailIndex() *auditindex.Index
	// HourlyStats returns the hourly statistics on which usage reports are based. It may be nil.
	HourlyStats() *report.HourlyStats
	// Pacer returns the pacer that makes long jobs yield to the node's writes.
	Pacer() *pace.Pacer
	// SignLicenseKey signs a license key with the cluster's signing key.
	SignLicenseKey(ctx context.Context, k *signed.LicenseKey) (string, error)
	// SignBorrow signs a borrow token with the cluster's signing key (rule K4).
	SignBorrow(ctx context.Context, b *signed.Borrow) (string, error)
	// Sign calls sign with the signing key that is current in the view (rule C6).
	Sign(v *fsm.View, sign func(crypto.Signer) (string, error)) (string, error)
	// Handle derives the secret handle for one item of a request. Every node derives the same
	// handle, so it is never stored (rule K6).
	Handle(actor, requestID string, item int) (string, error)
	// Wall returns the time on the node's wall clock.
	Wall() time.Time
	// Status returns the node's own status. It never fails or blocks.
	Status(ctx context.Context) apiv1.NodeStatus
	// CanServe returns nil if the node can serve requests, or else the reason why it can't.
	CanServe() error
	// Ready is like CanServe, but a node that is meant to vote must also be a voter.
	Ready() error
	// Members lists the members as the leader sees them, sorted by id.
	Members(ctx context.Context) (apiv1.MemberList, error)
	// Endpoints returns the URLs of the members' APIs without blocking, and a digest that changes with
	// them. "" stands for members whose URL is not known. The list is nil if it may be out of date.
	Endpoints() (urls []string, digest string)
	// RemoveMember removes a member for good. For this and the other cluster changes, the leader
	// checks the caller's rights again.
	RemoveMember(ctx context.Context, id string, who roles.Principal) error
	// RemoveMemberByForce is like RemoveMember, but the remaining voters need not be healthy.
	RemoveMemberByForce(ctx context.Context, id string, who roles.Principal) error
	// ReplaceMember lets the next empty node that joins with this id take the member's place.
	ReplaceMember(ctx context.Context, id string, who roles.Principal) error
	// TransferLeadership moves leadership to the given voter, or to any voter if to is empty.
	TransferLeadership(ctx context.Context, to string, who roles.Principal) error
	// GossipKeys lists each member's gossip keys, sorted by member id.
	GossipKeys(ctx context.Context) (apiv1.GossipKeyList, error)
	// RotateGossipKey switches all members to a new gossip key. It is safe to repeat.
	RotateGossipKey(ctx context.Context, who roles.Principal) (apiv1.GossipKeyRotation, error)
	// SigningKeys lists the cluster's signing keys, and which members hold the current private key, sorted by id.
	SigningKeys(ctx context.Context) (apiv1.SigningKeyList, error)
	// RotateSigningKey switches the cluster to a new signing key. The leader checks the principal's
	// rights. It is safe to repeat.
	RotateSigningKey(ctx context.Context, p roles.Principal, requestID string) (apiv1.SigningKeyRotation, error)
	// SignJoinToken creates a token that lets the node with this id join for a limited time.
	SignJoinToken(ctx context.Context, id string, ttl time.Duration) (token string, expires time.Time, err error)
	// Leave removes this node from the cluster.
	Leave(ctx context.Context, who roles.Principal) error
	// Backup writes a backup of a view. If withKey is set, it includes the private signing key.
	Backup(w io.Writer, v *fsm.View, withKey bool) error
	// BackupHistory returns the history that belongs into a backup of a view, or nil if the backup must have none.
	BackupHistory(ctx context.Context, v *fsm.View, closedOnly bool) (backup.History, error)
	// Restore replaces the cluster's contents with a backup.
	Restore(ctx context.Context, source io.Reader, request RestoreRequest) (apiv1.Restored, error)
	// ID returns the node's id.
	ID() string
}

// ReadConsistency says how up to date a view must be.
type ReadConsistency struct {
	// Stale accepts the node's local state. Otherwise the read is linearizable.
	Stale bool
	// MinIndex makes the node wait until it has applied this log index.
	MinIndex uint64
}

// NodeError is a Node error that is shown to API clients, with a problem code and advice.
type NodeError = problems.NodeError

// checkIntendedCluster rejects a request that is meant for another cluster, whose node once had this
// address. It comes before authentication, because two clusters can accept the same token.
func (s *service) checkIntendedCluster(clusterHeader string) error {
	if clusterHeader == "" {
		return nil
	}
	intended, _, hasID := strings.Cut(clusterHeader, "/")
	actual := s.Node.View().ClusterID()
	if !hasID || actual == "" || intended == actual {
		return nil
	}
	p := problems.Unauthorized(problems.ChallengeInvalid,
		"The request is for cluster %.40q, but this node belongs to another one.", intended)
	p.Next = "Send the request to a node of that cluster."
	return p.WithFact(connection.OtherClusterFact, apiv1.Text(intended[:min(len(intended), 40)]))
}

// setEndpointHeaders sends the members' addresses, if the caller wants them and its list is out of date (rule E5).
func (s *service) setEndpointHeaders(c *call, clusterHeader string) {
	if clusterHeader == "" {
		return
	}
	urls, digest := s.Node.Endpoints()
	cluster := s.Node.View().ClusterID()
	_, knownDigest, _ := strings.Cut(clusterHeader, "/")
	if urls == nil || cluster == "" || knownDigest == digest {
		return
	}
	// A customer must not learn the addresses behind the vendor's proxy (rule M7).
	isRequestHost := func(url string) bool {
		return strings.HasSuffix(strings.ToLower(url), "://"+strings.ToLower(c.Host))
	}
	isCustomer := c.quotaCustomer != "" || c.principal.Scope.Customer != ""
	if isCustomer && !slices.ContainsFunc(urls, isRequestHost) {
		return
	}
	listed := convert.List(urls, func(url string) string { return cmp.Or(url, connection.Unknown) })
	c.responseHeader.Set(connection.ClusterHeader, cluster+"/"+digest)
	c.responseHeader.Set(connection.EndpointsHeader, strings.Join(listed, ", "))
}

// This part rejects new features during a rolling upgrade. Until the upgrade is finalised, the cluster follows the
// earlier revision of the rules, so that it can be rolled back.

func (s *service) finaliseUpgrade(c *call) (any, error) {
	_, err := s.submit(c, &fsmpb.AdoptRules{Rules: rules.Newest})
	return nil, err
}

// requireSupport rejects a feature until the upgrade is finalised, because using it would prevent a rollback.
func (s *service) requireSupport(c *call, change rules.Change, feature, workaround string) error {
	if adopted, err := s.clusterSupports(c, change); adopted || err != nil {
		return err
	}
	if s.Node.View().ClusterID() == "" {
		return problems.NotInitialised()
	}
	return notFinalised(feature, workaround)
}

func notFinalised(feature, workaround string) error {
	return problems.Newf(apiv1.CodeUnsupported,
		"The cluster doesn't support %s until the upgrade is finalised. Nothing was changed.", feature).
		WithNext(refusals.HowToFinalise + " Until then, " + workaround + ".")
}

func (s *service) clusterSupports(c *call, change rules.Change) (bool, error) {
	if s.Node.View().HasRule(change) {
		return true, nil
	}
	v, err := s.leaderView(c) // this node may be behind
	return err == nil && v.HasRule(change), err
}

func (s *service) listSigningKeys(c *call) (any, error) { return s.Node.SigningKeys(c.ctx) }

func (s *service) rotateSigningKey(c *call) (any, error) {
	rotated, err := s.Node.RotateSigningKey(c.ctx, c.principal, c.exchange.id)
	return rotated, problems.AsUnknownOutcome(err,
		"Run `licet cluster signing-key show` to see which key is current, and rotate again if it is still the old one.")
}

func (s *service) retireSigningKey(c *call) (any, error) {
	id, force := c.PathValue("key"), c.query.Bool("force")
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	// Find the contracts whose proofs depend on the key. If the read fails, use this node's own state: the
	// write below then fails too, with a more useful error.
	view, _ := s.leaderView(c)
	view = cmp.Or(view, s.Node.View())
	affectedContracts := view.ContractsProvenBy(id)
	// The state machine has a better answer for the current key.
	isCurrent := len(view.SigningKeys()) > 0 && signed.KeyID(view.SigningKeys()[0]) == id
	if len(affectedContracts) > 0 && !force && !isCurrent && !c.dryRun {
		return nil, problems.Newf(apiv1.CodeSigningKeyInUse,
			"Key %s still proves the seats of %s, such as %s, so the vendors' programs would stop. Nothing was changed.",
			id, humanize.Plural(len(affectedContracts), "contract"), affectedContracts[0]).
			WithNext("Send the vendors the cluster_key line from `licet cluster keys`, and load the contracts " +
				"that they sign with it. To stop the programs instead, " +
				"run `licet cluster signing-key retire` with --force.")
	}
	outcome, err := s.submit(c, &fsmpb.RetireSigningKey{Key: id})
	if err != nil {
		return nil, err
	}
	retired := apiv1.SigningKey{ID: signed.KeyID(outcome.GetSigningKey().GetKey()), State: apiv1.SigningKeyStateRetired}
	// The vendors' programs will reject the seats of these contracts until the vendors sign them again.
	retired.Stops = convert.OptionalList(affectedContracts)
	return retired, nil
}

func (s *service) getClusterLimits(_ *call, v *fsm.View) (any, error) {
	var out apiv1.ClusterLimits
	for _, x := range v.LimitUses() {
		limit := apiv1.ClusterLimit{What: x.What, Fullest: x.Fullest, Used: x.Used, Max: x.Max, Next: x.Next}
		out.Limits = append(out.Limits, limit)
	}
	return out, nil
}
