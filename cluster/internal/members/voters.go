package members

import (
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/pace"
)

// voter is what the leader knows about a voter after a round of probes.
type voter struct {
	id string
	// follows is set if the voter takes this leader's entries, however slowly.
	follows bool
	// problem says why the voter is unfit, as in "lyon has a slow disk". It is empty for a healthy voter.
	problem string
}

// judgeVoters probes the voters, on the leader.
func (mgr *Manager) judgeVoters() (voters []voter) {
	answers := mgr.core.ProbeMembers(mgr.core.Ctx)
	observer := mgr.core.Observer()
	for _, m := range mgr.core.Voters() {
		reply := answers[string(m.Address)].Reply
		v := voter{id: string(m.ID), follows: reply.GetLeaderAddress() == mgr.core.Options.Advertise}
		health := observer.Judge(v.id, reply)
		if v.id == mgr.core.Options.ID {
			v.follows, health = true, fitness.OfDelays(mgr.core.Meter.Delays())
		}

		switch {
		case health.Cause != "":
			v.problem = v.id + " " + health.Describe()
		case reply.GetDiffers():
			v.problem = v.id + " has data that differs from the cluster's"
		case !health.Healthy, !v.follows:
			v.problem = v.id + " is not in contact with the leader"
		}
		voters = append(voters, v)
	}
	return voters
}

// checkVoters returns the objection that check has to the voters. It retries briefly, because voters may not know the
// leader yet just after an election.
func (mgr *Manager) checkVoters(check func([]voter) *failure.Error) *failure.Error {
	const attempts = 10
	patience := mgr.core.Options.HeartbeatTimeout
	for began := time.Now(); ; {
		fault := check(mgr.judgeVoters())
		if mgr.core.Raft.State() != raft.Leader {
			return mgr.core.NotLeaderError() // the voters were compared with the wrong node
		}
		if fault == nil || time.Since(began) > patience || !pace.Sleep(mgr.core.Ctx, patience/attempts) {
			return fault
		}
	}
}

// checkFitToLead refuses to make an unhealthy voter the leader.
func (mgr *Manager) checkFitToLead(id string) *failure.Error {
	return mgr.checkVoters(func(voters []voter) *failure.Error {
		for _, v := range voters {
			if v.id == id && v.problem != "" {
				return failure.Errorf(failure.MemberRefused, "Only a healthy node can become the leader, but %s.",
					v.problem)
			}
		}
		return nil
	})
}

// checkQuorumWithout refuses to remove a voter unless the remaining healthy voters are a quorum. If the removal is
// forced, or the voter is dead and so of no help to the others, it is enough that they can commit.
func (mgr *Manager) checkQuorumWithout(r Removal) *failure.Error {
	return mgr.checkVoters(r.check)
}

func (r Removal) check(voters []voter) *failure.Error {
	var remaining, following int
	var problems []string
	slowIsEnough := r.Force
	for _, v := range voters {
		if v.id == r.ID {
			slowIsEnough = slowIsEnough || !v.follows
			continue
		}
		remaining++
		if v.follows {
			following++
		}
		if v.problem != "" {
			problems = append(problems, v.problem)
		}
	}

	quorum, healthy := remaining/2+1, remaining-len(problems)
	if healthy >= quorum || slowIsEnough && following >= quorum {
		return nil
	}
	outcome := "leave no healthy quorum"
	if following < quorum {
		outcome = "lose the quorum"
	}
	return failure.Errorf(failure.MemberRefused,
		"Removing %s would %s, because %s. Of the %d remaining voting nodes, %d %s healthy and %d are needed. "+
			"Fix that, or add a node first.",
		r.ID, outcome, strings.Join(problems, ", and "), remaining, healthy,
		humanize.PluralWord(healthy, "is", "are"), quorum)
}
