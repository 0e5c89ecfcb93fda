package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
)

// MaxVouched bounds the groups that a node vouches for in one command.
const MaxVouched = plain.MaxEntries

// AddObservedOrigin adds to a normalised request what the receiving node observed of the caller, such as their IP
// address and verified groups (rule W1). These facts are in the command but outside its body, so that a retry from
// another address still counts as the same request (rule E1).
func (s *State) AddObservedOrigin(ask *fsmpb.Checkout) {
	if !s.Follows(rules.PoolsKnowWhoAsks) {
		return
	}
	const longestIP = len("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff")
	c := s.Command
	ask.Logins = true
	if len(c.GetIp()) <= longestIP {
		ask.Ip = c.GetIp()
	}
	if s.Follows(rules.ProofsGetBoundSeats) {
		ask.TrustedKeys = s.knownKeys(slices.Concat(ask.Choice.GetVendorKeys(), c.GetTrustedKeys()))
		ask.Proof = c.GetProof() || len(ask.TrustedKeys) > 0
	}
	ask.Apart = s.Follows(rules.QueuesAreServedLast) && ask.Queue
	// The strings of a command share the memory of its whole entry, which a ticket must not hold.
	if ask.Queue {
		ask.Ip = strings.Clone(ask.Ip)
	}
	for _, name := range c.GetGroups() {
		if len(ask.VouchedGroups) < MaxVouched && s.AcceptsGroup(name) {
			ask.VouchedGroups = append(ask.VouchedGroups, strings.Clone(name))
		}
	}
}

// prepareExplain sets a fork's clock, and adds the address and the vouched groups of cmd to a request.
func (s *State) prepareExplain(ask, cmd *fsmpb.Checkout, nowMs int64) {
	s.Now = s.Now.Tick(nowMs, 0)
	s.Command = &fsmpb.Command{Ip: cmd.Ip, Groups: cmd.VouchedGroups, TrustedKeys: cmd.TrustedKeys}
	s.AddObservedOrigin(ask)
}

// recordOrigin adds to the outcome the address and the groups by which a pool judged a request, so that a
// report can replay it. It records nothing for a pool whose rules use neither.
func (s *State) recordOrigin(p *Pool, ask *fsmpb.Checkout) {
	if p == nil || !p.names.needsOrigin || s.Recorder.Out == nil {
		return
	}
	requester := s.RequesterOf(p, ask)
	recorded := PublicAsk(ask)
	recorded.Ip = ask.Ip
	for _, name := range p.names.groups {
		if requester.InGroup(name) && len(recorded.VouchedGroups) < MaxVouched {
			recorded.VouchedGroups = append(recorded.VouchedGroups, name)
		}
	}
	// Without an address or groups, the command's body already says everything.
	if recorded.Ip != "" || len(recorded.VouchedGroups) > 0 {
		s.Recorder.Out.Ask = recorded
	}
}

// leaseDetailsOf returns what a lease keeps of its request, or nil if there is nothing.
func leaseDetailsOf(r *Request) *LeaseDetails {
	details := LeaseDetails{
		CostCentre: r.Ask.CostCentre, Job: r.Ask.Job, Groups: r.Ask.Groups, vouched: r.Ask.VouchedGroups,
	}
	if r.pool.names.needsOrigin {
		details.ip = strings.Clone(r.Ask.Ip)
	}
	if r.Ask.Machine != "" && ShortHostName(r.Ask.Machine) != ShortHostName(plain.Lower(r.Ask.Client)) {
		details.machine = r.Ask.Machine
	}
	details.proof = r.Ask.Proof
	details.trusted = r.Ask.TrustedKeys
	if r.Ask.Project != "" || r.Tables.Follows(rules.SeatsMoveAsRequests) {
		details.releasedMs = r.Ask.ReleasedMs
	}
	details.fingerprint, details.locked = r.leaseLock()
	details.otherLogins = r.otherLogins()
	return NewLeaseDetails(details)
}
