package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// MaxNotices is how many notices are kept; beyond it the oldest goes, with its deliveries.
const MaxNotices = 10_000

// NoticeKind is what a notice is about. Kinds are stable: webhooks choose by them.
type NoticeKind string

// The kinds of notices.
const (
	// AreaLimit: a limit stops somebody in an area of an instance (rule A6). AreaOver: an area has more active accounts than seats.
	AreaLimit NoticeKind = "seat_limit_reached"
	AreaOver  NoticeKind = "area_over_allocation"
	// AreaFilling and PoolFilling: so much of an area, or of a pool, is in use as the settings warn of.
	AreaFilling NoticeKind = "area_filling"
	PoolFilling NoticeKind = "pool_filling"
	// ContractExpires and PoolExpires: the end is so many days ahead.
	ContractExpires NoticeKind = "contract_expires"
	PoolExpires     NoticeKind = "pool_expires"
	// GraceBegun and ContractOver: a contract is past its expiry, and past its grace (rule C5).
	GraceBegun   NoticeKind = "contract_in_grace"
	ContractOver NoticeKind = "contract_ended"
	// RequestDone: the vendor has answered or rejected a license request (rule A7).
	RequestDone NoticeKind = "request_answered"
	// NodeLost: the leader has not heard from a node for a while.
	NodeLost NoticeKind = "node_lost"
	// SeatsOffered: who waits for seats is offered them (rule Q2).
	SeatsOffered NoticeKind = "seats_offered"
	// TokenExpires: the end of an API token is so many days ahead.
	TokenExpires NoticeKind = "token_expires"
	// NoticeTest says nothing; somebody wants to see whether notices arrive.
	NoticeTest NoticeKind = "test"
)

// NoticeKinds are all that webhooks can choose from, in order.
func NoticeKinds() []NoticeKind {
	return []NoticeKind{AreaLimit, AreaOver, AreaFilling, PoolFilling, ContractExpires, PoolExpires, RequestDone, NodeLost, SeatsOffered, GraceBegun, ContractOver, TokenExpires}
}

// Notice is something that people are told, immutable (rule A6). Which fields it has, its kind says; the others are empty.
type Notice struct {
	ID     uint64
	WallMs int64
	Kind   NoticeKind
	// Address is whom it is mailed to; empty for nobody. Where a contract is concerned, it is the responsible address at that time.
	Contract, Address string
	Serial            uint64
	Instance, Area    string
	// Allocation, Active and Blocked are the area's numbers at that time.
	Allocation, Active, Blocked uint64
	Pool, Product               string
	// Used seats of Size were in use, which reached Percent.
	Used, Size, Percent uint64
	// EndMs is when a contract, pool or offer ends, Days how far ahead that is.
	EndMs int64
	Days  uint64
	// Request is a license request, State what it came to, Answer what was said then.
	Request uint64
	State   fsmpb.RequestState
	Answer  string
	// Node is not heard from since SinceMs.
	Node      string
	SinceMs   int64
	Ticket    uint64
	Token     uint64
	TokenName string
	// Webhook is the only one that it goes to; empty: to the address, and all webhooks that want it.
	Webhook string
	hashed
}

func (n *Notice) message(*encoder) (recordKind, message) { return 25, n.proto() }

func (n *Notice) proto() *fsmpb.NoticeRecord {
	return &fsmpb.NoticeRecord{
		Id: n.ID, WallMs: n.WallMs, Kind: string(n.Kind), Contract: n.Contract, Address: n.Address, Serial: n.Serial, Instance: n.Instance,
		Area: n.Area, Allocation: n.Allocation, Active: n.Active, Blocked: n.Blocked,
		Pool: n.Pool, Product: n.Product, Used: n.Used, Size: n.Size, Percent: n.Percent, EndMs: n.EndMs, Days: n.Days,
		Request: n.Request, State: n.State, Answer: n.Answer, Node: n.Node, SinceMs: n.SinceMs, Ticket: n.Ticket, Webhook: n.Webhook, Token: n.Token, TokenName: n.TokenName,
	}
}

// NoticeFromProto reads the notice that an outcome or a snapshot carries.
func NoticeFromProto(r *fsmpb.NoticeRecord) *Notice {
	return &Notice{
		ID: r.GetId(), WallMs: r.GetWallMs(), Kind: NoticeKind(r.GetKind()), Contract: r.GetContract(), Address: r.GetAddress(), Serial: r.GetSerial(), Instance: r.GetInstance(),
		Area: r.GetArea(), Allocation: r.GetAllocation(), Active: r.GetActive(), Blocked: r.GetBlocked(),
		Pool: r.GetPool(), Product: r.GetProduct(), Used: r.GetUsed(), Size: r.GetSize(), Percent: r.GetPercent(), EndMs: r.GetEndMs(), Days: r.GetDays(),
		Request: r.GetRequest(), State: r.GetState(), Answer: r.GetAnswer(), Node: r.GetNode(), SinceMs: r.GetSinceMs(), Ticket: r.GetTicket(), Webhook: r.GetWebhook(), Token: r.GetToken(), TokenName: r.GetTokenName(),
	}
}

// StateName is what a license request came to, in a word; empty if the notice is of none.
func (n *Notice) StateName() string {
	if n.Request == 0 {
		return ""
	}
	return requestStateName(n.State)
}

// addNotice gives a notice its number and time. Beyond the bound the oldest one goes.
func (s *State) addNotice(n *Notice) *Notice {
	s.counters.lastNotice++
	n.ID, n.WallMs = s.counters.lastNotice, s.clock.WallMs
	s.notices.set(&s.digest, n.ID, n)
	if s.notices.len() > MaxNotices {
		oldest, _, _ := s.notices.rows.Min()
		s.notices.delete(&s.digest, oldest)
		s.dropDeliveries(oldest)
	}
	return n
}

// Notices returns up to limit notices whose ids come after the given one, in order.
func (v *View) Notices(after uint64, limit int) []*Notice {
	var list []*Notice
	if limit <= 0 || after >= v.counters.lastNotice {
		return nil
	}
	v.notices.rows.Ascend(after+1, func(_ uint64, n *Notice) bool {
		list = append(list, n)
		return len(list) < limit
	})
	return list
}

// testNotice has a notice sent that says nothing, to an address or a webhook.
func (s *State) testNotice(o *fsmpb.Outcome, cmd *fsmpb.TestNotice) {
	if err := checkReceiver(cmd.Address, cmd.Webhook); err != nil {
		o.Refusal = invalid(err)
		return
	}
	if _, ok := s.webhooks.get(cmd.Webhook); cmd.Webhook != "" && !ok {
		o.Refusal = refuse(WebhookNotFound, "webhook", cmd.Webhook)
		return
	}
	n := s.addNotice(&Notice{Kind: NoticeTest, Address: cmd.Address, Webhook: cmd.Webhook})
	o.Result = &fsmpb.Outcome_Notice{Notice: n.proto()}
}

// wants reports whether a webhook gets a notice.
func (w *Webhook) wants(n *Notice) bool {
	if n.Kind == NoticeTest || n.Webhook != "" {
		return n.Webhook == w.Name
	}
	return w.EndedMs == 0 && (len(w.Kinds) == 0 || slices.Contains(w.Kinds, n.Kind))
}
