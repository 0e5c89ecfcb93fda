package seats

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
)

// A request's "origin" is what the receiving node knows about the caller: their IP address, and the groups that the
// node has verified ("vouched" groups), as opposed to those that the client merely claims.

// MaxVouchedGroups bounds the groups that a node vouches for in one command.
const MaxVouchedGroups = plain.MaxEntries

// AddObservedOrigin adds to a normalised request what the receiving node observed of the caller, such as their IP
// address and verified groups (rule W1). These facts are in the command but outside its body, so that a retry from
// another address still counts as the same request (rule E1). It also sets the flags that select the current rules.
func (s *State) AddObservedOrigin(ask *fsmpb.Checkout) {
	if !s.Follows(rules.PoolsKnowWhoAsks) {
		return
	}
	// A queued request (a ticket) is stored with these flags. Tickets from earlier rules lack them, and so keep their
	// behaviour. Logins lets the login ann match ann@example.org in a pool's rules. Apart keeps a ticket from waiting
	// behind tickets that need other contracts of the pool (rule Q1).
	ask.Logins = true
	ask.Apart = s.Follows(rules.QueuesAreServedLast) && ask.Queue

	c := s.Command
	if s.Follows(rules.ProofsGetBoundSeats) {
		// A proof is a signed response which shows that a seat comes from the program's vendor. A caller asks for one
		// either explicitly, or by naming the vendor keys that they trust (rule C6).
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
	recorded := PublicAsk(ask)
	recorded.Ip = ask.Ip
	// Of the groups that the pool's rules mention, record those that the requester is in.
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
	// Client is the host name as it was sent, and Machine is its normalised spelling. The lease already has Client, so
	// store Machine only if it differs by more than the domain and the case.
	if r.Ask.Machine != "" && ShortHostName(r.Ask.Machine) != ShortHostName(plain.Lower(r.Ask.Client)) {
		details.machine = r.Ask.Machine
	}
	details.needsProof = r.Ask.Proof
	details.trustedKeys = r.Ask.TrustedKeys
	// The program's release date limits the contracts to which the lease can move. Earlier rules keep it only for
	// projects.
	if r.Ask.Project != "" || r.Tables.Follows(rules.SeatsMoveAsRequests) {
		details.releasedMs = r.Ask.ReleasedMs
	}
	details.fingerprint, details.locked = r.leaseLock()
	details.otherLogins = r.inheritedLogins()
	return NewLeaseDetails(details)
}
