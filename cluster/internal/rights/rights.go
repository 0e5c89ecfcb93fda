// Package rights is the leader's own check of a caller whom this or another node has authenticated.
package rights

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm/roles"
)

// Checker checks principals against the leader's state. It is safe for concurrent use.
type Checker struct {
	core       *core.Core
	timekeeper *timekeeper.Timekeeper
	// changes counts the entries that may change rights, from before they are logged until they are applied.
	changes atomic.Int32
}

// New returns a Checker.
func New(core *core.Core, timekeeper *timekeeper.Timekeeper) *Checker {
	return &Checker{core: core, timekeeper: timekeeper}
}

// PrincipalProto converts a principal to its form between nodes.
func PrincipalProto(p roles.Principal) *clusterpb.Principal {
	return &clusterpb.Principal{Kind: string(p.Kind), Id: p.ID, Role: string(p.Role), Scope: p.Scope.Proto()}
}

// PrincipalFromProto is the reverse of PrincipalProto. For nil it returns a principal without rights.
func PrincipalFromProto(p *clusterpb.Principal) roles.Principal {
	return roles.Principal{
		Kind:  roles.AuthMethod(p.GetKind()),
		ID:    p.GetId(),
		Role:  roles.Role(p.GetRole()),
		Scope: roles.ScopeFromProto(p.GetScope()),
	}
}

// VerifiedPrincipal is the leader's own check of a principal that this or another node
// authenticated. For an API token, it takes the role and scope from the leader's state and ignores
// the sender's. It refuses revoked or expired tokens, and unknown kinds of authentication.
func (c *Checker) VerifiedPrincipal(principal roles.Principal) (roles.Principal, *failure.Error) {
	switch principal.Kind {
	case roles.ByProcess, roles.ByFile:
		return principal, nil
	case roles.ByToken:
		if principal.Role == roles.Root {
			return principal, ForbiddenError(principal, "no token has that role")
		}
		id, err := strconv.ParseUint(principal.ID, 10, 64)
		token := c.core.View().Token(id)
		if err != nil || token == nil || token.Expired(c.timekeeper.Wall().UnixMilli()) {
			return principal, ForbiddenError(principal, "its token was revoked or has expired")
		}
		return token.Principal(), nil
	case roles.ByLicenseKey:
		return roles.LicenseeOf(principal.Scope.Instance), nil
	case roles.ByCertificate, roles.ByIssuer:
		if err := principal.Check(); err != nil {
			return principal, ForbiddenError(principal, err.Error())
		}
		return principal, nil
	}
	return principal, ForbiddenError(principal, "this node can't verify the caller")
}

// BeginChange announces an entry that may change rights. The caller calls end once the leader has applied it.
func (c *Checker) BeginChange() (end func()) {
	c.changes.Add(1)
	return func() { c.changes.Add(-1) }
}

// CheckAsOf runs a check of a principal's rights so that it misses no write that was confirmed before the request
// arrived, when the log ended at logEnd. A follower may have confirmed an entry that the leader has yet to apply.
// Waiting for it would cost each write a second round trip, so the leader waits only if that can change the answer.
func (c *Checker) CheckAsOf(
	principal roles.Principal, logEnd uint64, deadline time.Time, check func() *failure.Error,
) *failure.Error {
	if principal.Role == roles.Root { // its rights don't depend on the state
		return check()
	}
	if c.changes.Load() == 0 && check() == nil {
		return nil
	}
	if fault := c.core.AwaitOwnLog(logEnd, deadline); fault != nil {
		return fault
	}
	return check()
}

// CheckMayAdminister authorises the operations that are not commands: changes of members, leadership and
// gossip keys. It fails if this node is not the leader.
func (c *Checker) CheckMayAdminister(principal roles.Principal) *failure.Error {
	if c.core.Raft.State() != raft.Leader {
		return c.core.NotLeaderError()
	}
	deadline := time.Now().Add(c.core.Options.RequestTimeout)
	fault := c.CheckAsOf(principal, c.core.Raft.LastIndex(), deadline, func() *failure.Error {
		verified, fault := c.VerifiedPrincipal(principal)
		if fault == nil && verified.DenialReason(roles.MayAdminister) != "" {
			return ForbiddenError(verified, `it lacks the permission "`+string(roles.MayAdminister)+`"`)
		}
		return fault
	})
	if fault != nil && !c.core.IsServingLeader() {
		// A new leader may not know the caller's token yet, so let the caller retry.
		return failure.Errorf(failure.NotLeader, "Node %s is not ready to act as the leader yet.", c.core.Options.ID)
	}
	return fault
}

// ForbiddenError returns the error for a principal that may not do something.
func ForbiddenError(p roles.Principal, reason string) *failure.Error {
	if p.Role == "" {
		return failure.Errorf(failure.Forbidden, "The caller may not do this (%s).", reason)
	}
	return failure.Errorf(failure.Forbidden, "The role %s may not do this (%s).", p.Role, reason)
}
