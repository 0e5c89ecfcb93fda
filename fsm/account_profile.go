package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
)

// MaxProfile is the maximum size of an encoded account profile, in bytes.
const MaxProfile = 4 << 10

// putProfile replaces an account's directory profile. It needs no seat, so it works in a full area
// too.
func (s *State) putProfile(cmd *fsmpb.PutProfile) (fsmpb.Result, *fsmpb.Refusal) {
	size := cmd.GetProfile().SizeVT()
	if size > MaxProfile {
		return nil, invalid(fmt.Errorf("profile: %d bytes exceed the limit of %d", size, MaxProfile))
	}
	i, a, refusal := s.namedAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	next := edit(a)
	next.ChangedMs, next.Profile = s.clock.WallMs, nil
	if size > 0 {
		next.Profile = cmd.Profile
	}
	s.putAccount(i, a, next)
	return s.accountResult(i, next), nil
}
