package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
)

// This file completes a checkout request (ask) before it is decided, and saves the parts that are needed afterwards.
//
// The main addition is the request's origin. A pool may admit only the network 10.1.0.0/16 or the group cad, and a
// client can claim anything in ask.Groups. So the receiving node supplies the address that it saw (Ip), and the groups
// of the caller's token or login (VouchedGroups).
//
//	AddObservedOrigin  adds the origin, and the other fields that the state machine sets
//	recordOrigin       saves the origin in the command's outcome, for reports
//	leaseDetailsOf     saves the origin, the host and the program's requirements in the lease, for later checks
//
// HasRule(rules.X) is true today. It is false only for log entries from before change X, which must replay as they ran.

// MaxVouchedGroups bounds the groups that a node vouches for in one command.
const MaxVouchedGroups = plain.MaxEntries

// AddObservedOrigin fills in the fields of a normalised request that a command's body can't set: two compatibility
// flags, the demand for a proof, and the origin (rule W1). The node puts the origin outside the body, so that a retry
// from another address still counts as the same request (rule E1).
func (s *State) AddObservedOrigin(ask *fsmpb.Checkout) {
	if !s.HasRule(rules.PoolsKnowWhoAsks) {
		return
	}
	// A queued request (a ticket) is stored with these two flags, so a ticket from before an upgrade lacks them and
	// keeps its old behaviour. Logins lets the login ann match ann@example.org in access rules.
	ask.Logins = true
	// Apart is set today for every request that may queue. If Ann's ticket needs contract A and Bob's needs B, it keeps
	// Bob from waiting behind Ann (rule Q1). QueuesAreServedLast only identifies the revision that added this.
	ask.Apart = s.HasRule(rules.QueuesAreServedLast) && ask.Queue

	c := s.Command
	if s.HasRule(rules.ProofsGetBoundSeats) {
		// A proof is a signed response which shows that a seat comes from the program's vendor. A caller asks for one
		// explicitly, or by naming the vendor keys that they trust, and then gets only seats that have one (rule C6).
		ask.TrustedKeys = s.knownVendorKeys(slices.Concat(ask.Choice.GetVendorKeys(), c.GetTrustedKeys()))
		ask.Proof = c.GetProof() || len(ask.TrustedKeys) > 0
	}

	const longestIP = len("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff")
	if len(c.GetIp()) <= longestIP {
		ask.Ip = c.GetIp()
	}
	// A command's strings point into its whole log entry. Copy them, so that a ticket doesn't keep the entry in memory.
	if ask.Queue {
		ask.Ip = strings.Clone(ask.Ip)
	}
	for _, name := range c.GetGroups() {
		if len(ask.VouchedGroups) < MaxVouchedGroups && s.AcceptsGroup(name) {
			ask.VouchedGroups = append(ask.VouchedGroups, strings.Clone(name))
		}
	}
}

// prepareExplain prepares s, a temporary copy of the state, to explain whether a checkout would succeed at nowMs. cmd
// is the checkout as it was received, and ask is its normalised form, which gets the origin from cmd.
func (s *State) prepareExplain(ask, cmd *fsmpb.Checkout, nowMs int64) {
	s.Now = s.Now.Tick(nowMs, 0)
	// AddObservedOrigin reads the current command. An explanation has none, so make one up.
	s.Command = &fsmpb.Command{Ip: cmd.Ip, Groups: cmd.VouchedGroups, TrustedKeys: cmd.TrustedKeys}
	s.AddObservedOrigin(ask)
}

// recordOrigin adds to the outcome the address and the groups by which a pool judged a request, so that a
// report can replay it. It records nothing for a pool whose rules use neither.
func (s *State) recordOrigin(p *Pool, ask *fsmpb.Checkout) {
	outcome := s.Recorder.Outcome // nil if the details of this command are not recorded
	if p == nil || !p.lookup.needsOrigin || outcome == nil {
		return
	}
	requester := s.RequesterOf(p, ask)
	recorded := PublicAsk(ask) // a copy without secrets and without the fields that AddObservedOrigin sets
	recorded.Ip = ask.Ip
	// Of the groups that the pool's access rules mention, record those that the requester is in.
	for _, name := range p.lookup.groups {
		if requester.InGroup(name) && len(recorded.VouchedGroups) < MaxVouchedGroups {
			recorded.VouchedGroups = append(recorded.VouchedGroups, name)
		}
	}
	// Without an address or groups, the command's body already says everything.
	if recorded.Ip != "" || len(recorded.VouchedGroups) > 0 {
		outcome.Ask = recorded
	}
}

// leaseDetailsOf returns what a lease keeps of its request, or nil if there is nothing.
func leaseDetailsOf(r *Request) *LeaseDetails {
	details := LeaseDetails{
		CostCentre: r.Ask.CostCentre, Job: r.Ask.Job, Groups: r.Ask.Groups, vouchedGroups: r.Ask.VouchedGroups,
	}
	if r.pool.lookup.needsOrigin {
		details.ip = strings.Clone(r.Ask.Ip)
	}
	// Client is the host name as it was sent, and Machine is its canonical name (rule N1). A lease without a machine
	// falls back on Client in lower case, which is enough if both give the same short host name.
	if r.Ask.Machine != "" && ShortHostName(r.Ask.Machine) != ShortHostName(plain.Lower(r.Ask.Client)) {
		details.machine = r.Ask.Machine
	}
	details.needsProof = r.Ask.Proof
	details.trustedKeys = r.Ask.TrustedKeys
	// If its contract ends, the lease can move only to one that covers the program's release date. Old log entries kept
	// the date only for products that are licensed per project.
	if r.Ask.Project != "" || r.Tables.HasRule(rules.SeatsMoveAsRequests) {
		details.releasedMs = r.Ask.ReleasedMs
	}
	// A borrowed seat can be locked to a host's fingerprint. If several logins on that host share the seat, the others
	// keep their access when one of them extends the borrow.
	details.fingerprint, details.locked = r.leaseLock()
	details.otherLogins = r.inheritedLogins()
	return NewLeaseDetails(details)
}
