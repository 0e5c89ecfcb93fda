// Package upgrade knows which commands and formats the members can read. It holds newer ones back,
// and says whether the last upgrade can be undone.
package upgrade

import (
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// Upgrade is the part of a node that keeps two versions in one cluster working. It is safe for
// concurrent use.
type Upgrade struct {
	core *core.Core

	// Features records which commands and formats the members can read.
	Features *feature.Members
	scan     rollbackScan
}

// New returns an Upgrade. Set Features before any other call.
func New(core *core.Core) *Upgrade {
	return &Upgrade{core: core}
}

// Gate wraps a feature.Gate to return *Error. It is nil if no voter lacks a feature.
type Gate feature.Gate

// Check returns an error if some voter can't read the command.
func (g Gate) Check(body *fsmpb.Body) *failure.Error {
	return unsupportedError(feature.Gate(g).Check(body))
}

// AdaptOrReject is like Check, for an encoded command. If the voters lack only optional fields, it removes those.
func (g Gate) AdaptOrReject(c *fsmpb.Command) *failure.Error {
	return unsupportedError(feature.Gate(g).AdaptOrReject(c))
}

// CheckAllFeatures returns an error if some voter lacks any feature.
func (g Gate) CheckAllFeatures() *failure.Error {
	return unsupportedError(feature.Gate(g).CheckAllFeatures())
}

func unsupportedError(err error) *failure.Error {
	if err == nil {
		return nil
	}
	return failure.Errorf(failure.Unsupported, "%v", err)
}

// Gate returns the gate for the current voters.
func (u *Upgrade) Gate() Gate {
	var voters []string
	for _, m := range u.core.Members() {
		if m.Suffrage == raft.Voter {
			voters = append(voters, string(m.ID))
		}
	}
	return Gate(u.Features.Gate(voters))
}

// CheckSnapshotFormat returns an error while a member could not read a snapshot of this build.
func (u *Upgrade) CheckSnapshotFormat() error {
	var members []string
	for _, m := range u.core.Members() {
		members = append(members, string(m.ID))
	}
	return u.Features.CheckSnapshotFormat(members)
}

// IsReadyToFinalise reports whether all members support a newer revision of the state machine's rules than the cluster
// uses, so that the upgrade can be finalised.
func (u *Upgrade) IsReadyToFinalise(v *fsm.View) bool {
	if v.Rules() == rules.Newest {
		return false
	}
	var members []string
	for _, m := range u.core.Members() {
		members = append(members, string(m.ID))
	}
	return u.Features.Gate(members) == nil
}

// VotersWithoutAdmissions lists the voters whose version doesn't support admission numbers, which tell a node from
// earlier ones with the same id. It skips the one named by except.
func (u *Upgrade) VotersWithoutAdmissions(except string) (outdated []string) {
	for _, m := range u.core.Members() {
		a := u.Features.Announcement(string(m.ID))
		if m.Suffrage == raft.Voter && string(m.ID) != except && !a.SupportsAdmissionNumbers {
			outdated = append(outdated, string(m.ID)+" (version "+a.Version+")")
		}
	}
	return outdated
}
