package fsm

// sweepLimit is the maximum number of orphaned accounts that one command deletes.
const sweepLimit = 1000

// orphan marks the accounts of a removed instance for later deletion. The totals go at once, and
// the accounts become unreachable (rule I3). There can be a million rows, so the leader's next
// Expire commands delete them in batches and other writes don't have to wait.
func (s *State) orphan(i *Instance) {
	u, _ := s.counted.Get(i.Serial)
	if !i.Reports && !u.empty() {
		s.orphans.Set(i.Serial, true)
	}
	s.dropCounts(i, u)
	s.dropEpisodes(i)
}

// sweepAccounts deletes up to sweepLimit accounts of removed instances.
func (s *State) sweepAccounts() {
	for range sweepLimit {
		serial, _, ok := s.orphans.Min()
		if !ok {
			return
		}
		if a := firstOf(s.accountsOf(serial)); a != nil {
			s.dropAccount(a)
		}
		if firstOf(s.accountsOf(serial)) == nil {
			s.orphans.Delete(serial)
		}
	}
}
