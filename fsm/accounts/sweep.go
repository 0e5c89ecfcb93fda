package accounts

import (
	"github.com/licet/licet/fsm/internal/lists"
)

// sweepLimit is the maximum number of orphaned accounts that one command deletes.
const sweepLimit = 1000

// orphanAccounts marks the accounts of a removed instance for later deletion. They immediately stop counting
// and become unreachable (rule I3). There can be a million rows, so the leader's next Expire commands delete
// them in batches, and other writes don't have to wait.
func (s *State) orphanAccounts(i *Instance) {
	counts, _ := s.AccountCounts.Get(i.Serial)
	if !i.KeepsOwnAccounts && !counts.empty() {
		s.Orphans.Set(i.Serial, true)
	}
	s.SubtractAccountCounts(i, counts)
	s.dropEpisodes(i)
}

// DeleteOrphanedAccounts deletes up to sweepLimit accounts of removed instances.
func (s *State) DeleteOrphanedAccounts() {
	for range sweepLimit {
		serial, _, ok := s.Orphans.Min()
		if !ok {
			return
		}
		if a := lists.First(s.InstanceAccounts(serial)); a != nil {
			s.DropAccount(a)
		}
		if lists.First(s.InstanceAccounts(serial)) == nil {
			s.Orphans.Delete(serial)
		}
	}
}
