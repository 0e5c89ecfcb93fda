package accounts

import "github.com/licet/licet/fsm/refusals"

// This file gives the tests in package accounts_test the private names that they need.

const (
	StagingTTL = stagingTTLSeconds
	SweepLimit = sweepLimit
)

func (s *State) BeginEpisode(i *Instance, area string, code refusals.Code) {
	s.beginEpisodeOnce(i, area, code)
}

func (t *Tables) LongestIdleAccount(serial uint64) *Account { return t.longestIdleAccount(serial) }
