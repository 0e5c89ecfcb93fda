package fsm

import "github.com/licet/licet/fsm/fsmpb"

// Rules is the newest revision of the rules that this build knows. If builds would decide a command
// differently, they all follow the revision that the cluster has adopted. A mixed cluster therefore
// reaches the same state on every node, and a rollback works until a newer revision is adopted.
const Rules = RulesOfCounts

// The revisions of the rules.
const (
	// RulesOfTerms gives each request its own ticket (Q5) and lets a pool move to another contract
	// (P1). It accepts full contracts and limited vendor keys (C1, C2), and records monthly peaks
	// for billing.
	RulesOfTerms = 1
	// RulesOfApplications records reports above the allocation (I5) and adds permanent ids to
	// account lists (A3). It sends notices about excess accounts, grace and the end of a contract
	// (A6).
	RulesOfApplications = 2
	// RulesOfPrivacy records who created a token, remembers revoked tokens (R1) and audits reads
	// (R2). It keeps webhook URLs out of the audit trail, allows longer account lists, and tracks
	// which usage rows were dropped.
	RulesOfPrivacy = 3
	// RulesOfYears changes these decisions:
	//
	//   - A change to a pool or contract checks every ticket of the pool.
	//   - A permanent id tells people apart, and a person who returns waits behind the others (A3).
	//   - An account records when it got its seat (A9).
	//   - A cluster has any number of vendors, or none, and pools of own seats (V1 to V5).
	//   - A restored backup can't move the clock ahead, and a contract keeps its former revision
	//     (D5). It brings contracts whose keys only the backup has revoked (C2).
	//   - Outcomes are remembered across a jump of the clock or an outage (E1).
	//   - A checkout may leave the pool to licet (K8, Q7), and small requests may pass (Q6).
	//     A pool that can give nothing says why (P9).
	//   - A login matches the addresses in a pool's lists (W1), and a new pool doesn't believe the
	//     groups that a caller names (W2).
	//   - A pool can have several contracts, and count units (U1, U2). Seats move at once (P10).
	//   - Leases can have anchors, and ride out a cut (S1 to S5).
	//   - Monthly meters record seat hours, early returns and the peaks of accounts.
	//   - Contracts can have terms (C8), and a renewal survives later revisions (C3).
	//   - A vendor key keeps the statements that add it, even those by a revoked key (C9).
	//   - Tickets join a holding that opens (H3), and holders learn why a lease was revoked (K6).
	//   - Every replacement can name its revision (E4), and a token can be for a person (R1).
	// Outcomes say what happened to seats, who signed in, and what a change replaced. A lease keeps
	// its groups and when its holder was last heard. The notice about a request names its product.
	RulesOfYears = 4
	// RulesOfCounts has the command Recount (D6), and the changes that are named below.
	RulesOfCounts = 5
)

// ruleChange names one decision that a revision has changed. Its value is that revision.
type ruleChange uint32

// Earlier revisions leave wrong counts behind in these cases, and decide by them. Their logs must
// replay as they were decided.
const (
	// stockRecountsLimits counts the seats in use for a new limit in pools with a stock, too (W3).
	stockRecountsLimits ruleChange = RulesOfCounts
	// endingFollowsWithdrawals notes whether an ended pool has work left each time that one of its
	// leases is withdrawn or removed (S4).
	endingFollowsWithdrawals ruleChange = RulesOfCounts
	// metersFollowContracts measures overdraft against what a contract granted at the time, also below
	// the month's peak, and goes on counting the accounts of an area that a revision has dropped (C4).
	metersFollowContracts ruleChange = RulesOfCounts
)

// These changes make the rules of seats hold together where they meet.
const (
	// seatsMoveAsRequests moves seats only to contracts that would grant their request, at those contracts'
	// cost (U1).
	seatsMoveAsRequests ruleChange = RulesOfCounts
	// sessionsFitTheirSeats lets a session share only seats whose contracts would grant it (H1).
	sessionsFitTheirSeats ruleChange = RulesOfCounts
	// loginIsThePerson gives a login and its address one seat, one linger and one queue limit (W1).
	loginIsThePerson ruleChange = RulesOfCounts
	// allCostsAreWeighed tries bought seats at any cost before overdraft, and holds the cost of the contract
	// that bears a seat against the limits (U2, W3).
	allCostsAreWeighed ruleChange = RulesOfCounts
	// ridingSeatsBlockNothing keeps no room for the seats of an ended contract that can't move (S4).
	ridingSeatsBlockNothing ruleChange = RulesOfCounts
	// excessIsShared takes what a reduced pool uses beyond its promise from the shared pools (P1).
	excessIsShared ruleChange = RulesOfCounts
	// proofsGetBoundSeats gives a program that asks for a proof seats that can be proven (C6).
	proofsGetBoundSeats ruleChange = RulesOfCounts
	// queuesAreServedLast serves the queues once, at the end of a command. A ticket holds back exactly the
	// contracts that it could use, and takes its user's lingering seat (Q1, Q2).
	queuesAreServedLast ruleChange = RulesOfCounts
	// conversionsTellUnits records the conversion of a project in units, if its tokens take some (R2).
	conversionsTellUnits ruleChange = RulesOfCounts
)

// follows reports whether the cluster has adopted a change.
//
//nolint:unparam // The changes that have names so far all came with one revision.
func (t *tables) follows(change ruleChange) bool { return t.meta.Rules >= uint32(change) }

// Rules is the revision of the rules that the cluster has adopted.
func (v *View) Rules() uint32 { return v.meta.Rules }

// RulesFor returns the revision of the rules that a command needs, or 0 if any will do. DecodeBody
// refuses a command that needs a newer revision than this build has.
func RulesFor(body *fsmpb.Body) uint32 {
	if rules := kindFor(body).rules; rules != nil {
		return rules(body)
	}
	return 0
}

func rulesForSettings(cmd *fsmpb.PutSettings) uint32 {
	if x := cmd.GetSettings(); x != nil && (x.RetentionDays != nil || x.PseudonymDays != nil) {
		return RulesOfPrivacy
	}
	return 0
}

func rulesForPutPool(cmd *fsmpb.PutPool) uint32 {
	return max(cmd.GetRules(), rulesForPool(cmd.GetPool()))
}

func rulesForToken(cmd *fsmpb.CreateToken) uint32 {
	if len(cmd.GetScope().GetGroups()) > 0 || cmd.GetPerson() != "" {
		return RulesOfYears
	}
	return 0
}

func rulesForPool(p *fsmpb.Pool) uint32 {
	if needsRulesOfWho(p) || p.GetOrder() != 0 || p.GetPassFor() != 0 || p.GetRideOut() != 0 {
		return RulesOfYears
	}
	return max(rulesForSeatTerms(p), rulesForStock(p))
}

// adopt raises the cluster's revision of the rules for this command and all later ones. This is
// permanent, unless the command is refused.
func (s *State) adopt(rules uint32) {
	if rules > s.meta.Rules {
		m := edit(s.meta)
		if m.Rules == 0 {
			m.MeteredMs = s.clock.WallMs
		}
		if m.Rules < RulesOfYears && rules >= RulesOfYears {
			m.DetailedMs = s.clock.WallMs
		}
		m.Rules = rules
		s.setMeta(m)
	}
}

// noteSetback records a client's report that the cluster continued from an older copy of its data.
// Seats that the cluster does not know about may then be in use.
func (s *State) noteSetback(_ *fsmpb.Outcome, cmd *fsmpb.NoteSetback) {
	if last := s.meta.Setback; last != nil && cmd.Seen <= last.Seen {
		return
	}
	m := edit(s.meta)
	m.Setback = &fsmpb.Setback{Seen: cmd.Seen, Met: cmd.Met, WallMs: s.clock.WallMs}
	s.setMeta(m)
}

// Setback returns the last report that the cluster went back to an older state, or nil.
func (v *View) Setback() *fsmpb.Setback { return v.meta.Setback }
