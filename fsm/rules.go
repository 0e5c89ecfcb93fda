package fsm

import "github.com/licet/licet/fsm/fsmpb"

// Rules is the newest revision of the rules that this build decides by. Where builds would decide the same command differently, the revision that the
// cluster has adopted says how, so that all nodes come to the same state while versions differ, and older ones can still take over again.
const Rules = RulesOfPrivacy

// The revisions of the rules.
const (
	// RulesOfTerms: each request waits for itself (Q5), a pool can move to another contract (P1), full contracts and limited vendor keys are accepted (C1, C2), peaks are kept for bills.
	RulesOfTerms = 1
	// RulesOfApplications: reports above the allocation are recorded (I5), lists have permanent ids (A3), and excess, grace and the end are announced (A6).
	RulesOfApplications = 2
	// RulesOfPrivacy: tokens have makers and stay known when revoked (R1), reads leave rows (R2), the trail has no addresses
	// of webhooks, lists may be longer, and the state knows which usage it has dropped.
	RulesOfPrivacy = 3
)

// Rules is the revision of the rules that the cluster has adopted.
func (v *View) Rules() uint32 { return v.meta.Rules }

// rulesFor are the rules that a command takes; 0: any will do. DecodeBody lets none through that this build lacks.
func rulesFor(body *fsmpb.Body) uint32 {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_Initialise:
		return k.Initialise.Rules
	case *fsmpb.Body_AdoptRules:
		return k.AdoptRules.Rules
	case *fsmpb.Body_PutContract:
		return k.PutContract.Rules
	case *fsmpb.Body_ChangeVendorKeys:
		return k.ChangeVendorKeys.Rules
	case *fsmpb.Body_PutPool:
		return k.PutPool.Rules
	case *fsmpb.Body_PutShare, *fsmpb.Body_LimitToken, *fsmpb.Body_NoteAccess, *fsmpb.Body_ForgetPerson:
		return RulesOfPrivacy
	case *fsmpb.Body_PutSettings:
		if x := k.PutSettings.GetSettings(); x != nil && (x.RetentionDays != nil || x.PseudonymDays != nil) {
			return RulesOfPrivacy
		}
	}
	return 0
}

// adopt has a command, and all that follows, decided by the rules that it takes. There is no way back, unless the command is refused.
func (s *State) adopt(rules uint32) {
	if rules > s.meta.Rules {
		m := edit(s.meta)
		if m.Rules == 0 {
			m.MeteredMs = s.clock.WallMs
		}
		m.Rules = rules
		s.setMeta(m)
	}
}

// noteSetback keeps what a client noticed: the cluster went on from an older copy of its data, so that seats may be out that it doesn't know.
func (s *State) noteSetback(cmd *fsmpb.NoteSetback) {
	if last := s.meta.Setback; last != nil && cmd.Seen <= last.Seen {
		return
	}
	m := edit(s.meta)
	m.Setback = &fsmpb.Setback{Seen: cmd.Seen, Met: cmd.Met, WallMs: s.clock.WallMs}
	s.setMeta(m)
}

// Setback is the last time that the cluster turned out to have gone back; nil if it never did.
func (v *View) Setback() *fsmpb.Setback { return v.meta.Setback }
