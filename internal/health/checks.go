package health

import (
	"context"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
)

// CheckCluster runs all checks: of the nodes and members in a snapshot, and of the cluster's data, which it reads
// through c. It skips the checks of data that the client's token may not read.
func (r *Report) CheckCluster(ctx context.Context, c *client.Client, s *Snapshot) {
	r.checkIndirectNodes(s)
	r.checkReplicas(s)
	r.checkNodes(s)
	r.checkAuditCoverage(s)
	r.checkTime(s)
	if s.Members == nil {
		r.checkPartitions(s, nil) // only ongoing partitions, without the exposure to future ones
		if s.membersForbidden {
			r.OK("members", "not checked, because this token may not list them; an operator's token checks more")
			return
		}
		r.Warn("members", "Fix the problem above first.",
			"licet reached no leader, so it could not check the members, their versions and their clocks")
		return
	}
	// checkNodes has covered the certificates of the nodes that responded.
	notQueried := topology.Cluster(s.Members).Where(func(m apiv1.Member) bool { return !s.hasResponded(m.ID) })
	r.checkCertificates(notQueried)
	r.checkMembers(s)
	r.checkVersions(s.Members)
	r.checkCounts(s.Members)
	r.addFindings(noun.CheckSafeguards(s.Members, time.Now()))
	r.addFindings(noun.MissingSafeguards(s.Members))
	r.checkContracts(ctx, c)
	r.checkTokens(ctx, c)
	r.checkRollback(s)
	r.checkRevocation(ctx, c)
	r.checkPartitions(s, s.QueryExposure(ctx, c))
	r.checkPublicAddress(s)
	r.checkGossip(s.Members)
	r.checkInstances(ctx, c)
	r.checkPools(ctx, c, noun.Sites(s.Members))
}

// CheckEssentials runs the checks for the console's overview page, which need no further requests. With forOperator,
// it also warns if nobody has set up the copying of backups.
func (r *Report) CheckEssentials(s *Snapshot, forOperator bool) {
	r.checkTime(s)
	r.checkAuditCoverage(s)
	r.checkOutage(s.Members)
	r.addFindings(topology.Cluster(s.Members).BrokenLinks())
	r.checkCertificates(s.Members)
	r.addFindings(noun.CheckSafeguards(s.Members, time.Now()))
	if forOperator {
		r.addFindings(noun.CheckBackupCopying(s.Members))
	}
}
