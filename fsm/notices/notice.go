package notices

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// MaxNotices is the maximum number of notifications in the state. Beyond it, the oldest notification is
// dropped with its deliveries.
const MaxNotices = 10_000

// Notice is a notification (rule A6). Its Kind determines which fields are set. It is immutable.
type Notice struct {
	ID     uint64
	WallMs int64
	Kind   NoticeKind
	// Address is the e-mail recipient, and may be empty. For a contract, it is the contact address at the
	// time of the notification.
	Contract, Address string
	// Serial and Instance are the serial number and name of an instance, and Area is one of its areas.
	Serial         uint64
	Instance, Area string
	// Allocation, Active and Blocked are the area's counts at the time of the notification.
	Allocation, Active, Blocked uint64
	Pool, Product               string
	// Used is how many of Size seats were in use. Percent is the warning threshold that was reached.
	// Some kinds use Size for another number:
	//   - PoolShrinks, RequestOpened, ServerDown and LicensesExpire: see the comments on these kinds.
	//   - The end of a contract: the named users that other contracts still grant.
	//   - AreaLimit: the users who were blocked because a trial ended.
	Used, Size, Percent uint64
	// EndMs is when the contract, pool, offer or token ends. Days is the number of days left.
	EndMs int64
	Days  uint64
	// Request is the id of a license request, State its final state, and Answer the closing note.
	Request uint64
	State   fsmpb.RequestState
	Answer  string
	// Node has been unreachable since SinceMs.
	Node    string
	SinceMs int64
	// Ticket is the queued request to which seats are offered.
	Ticket uint64
	// Token and TokenName identify the API token that expires.
	Token     uint64
	TokenName string
	// Webhook, if set, is the only receiver. Otherwise the notification goes to Address and to all subscribed webhooks.
	Webhook string
	// Customer is the hosted customer towards whose quota the notification counts, or "" (rule M6).
	Customer string
	// Server is the name of a monitored server.
	Server string
	// People is how many people have been denied since SinceMs, and Code is the last reason.
	People uint64
	Code   string
	store.Hashed
}

// Message implements store.Row.
func (n *Notice) Message(*store.Encoder) store.Message { return n.Proto() }

// Proto converts the notification for an outcome or snapshot.
func (n *Notice) Proto() *fsmpb.NoticeRecord {
	return &fsmpb.NoticeRecord{
		Id:         n.ID,
		WallMs:     n.WallMs,
		Kind:       string(n.Kind),
		Contract:   n.Contract,
		Address:    n.Address,
		Serial:     n.Serial,
		Instance:   n.Instance,
		Area:       n.Area,
		Allocation: n.Allocation,
		Active:     n.Active,
		Blocked:    n.Blocked,
		Pool:       n.Pool,
		Product:    n.Product,
		Used:       n.Used,
		Size:       n.Size,
		Percent:    n.Percent,
		EndMs:      n.EndMs,
		Days:       n.Days,
		Request:    n.Request,
		State:      n.State,
		Answer:     n.Answer,
		Node:       n.Node,
		SinceMs:    n.SinceMs,
		Ticket:     n.Ticket,
		Webhook:    n.Webhook,
		Token:      n.Token,
		TokenName:  n.TokenName,
		Customer:   n.Customer,
		Server:     n.Server,
		People:     n.People,
		Code:       n.Code,
	}
}

// NoticeFromProto converts the notification record of an outcome or snapshot.
func NoticeFromProto(r *fsmpb.NoticeRecord) *Notice {
	return &Notice{
		ID:         r.GetId(),
		WallMs:     r.GetWallMs(),
		Kind:       NoticeKind(r.GetKind()),
		Contract:   r.GetContract(),
		Address:    r.GetAddress(),
		Serial:     r.GetSerial(),
		Instance:   r.GetInstance(),
		Area:       r.GetArea(),
		Allocation: r.GetAllocation(),
		Active:     r.GetActive(),
		Blocked:    r.GetBlocked(),
		Pool:       r.GetPool(),
		Product:    r.GetProduct(),
		Used:       r.GetUsed(),
		Size:       r.GetSize(),
		Percent:    r.GetPercent(),
		EndMs:      r.GetEndMs(),
		Days:       r.GetDays(),
		Request:    r.GetRequest(),
		State:      r.GetState(),
		Answer:     r.GetAnswer(),
		Node:       r.GetNode(),
		SinceMs:    r.GetSinceMs(),
		Ticket:     r.GetTicket(),
		Webhook:    r.GetWebhook(),
		Token:      r.GetToken(),
		TokenName:  r.GetTokenName(),
		Customer:   r.GetCustomer(),
		Server:     r.GetServer(),
		People:     r.GetPeople(),
		Code:       r.GetCode(),
	}
}

// StateName returns the final state of the license request, or "" if the notification is not about a request.
func (n *Notice) StateName() string {
	if n.Request == 0 {
		return ""
	}
	return RequestStateName(n.State)
}

// RequestStateName returns the state of a license request in lower case, such as "open".
func RequestStateName(state fsmpb.RequestState) string {
	return strings.ToLower(strings.TrimPrefix(state.String(), "REQUEST_STATE_"))
}

// AddNotice gives a notification its id and time, stores it and returns it. If the customer's quota is used
// up, it drops that customer's oldest notification (rule M6). Otherwise it drops the oldest of all beyond MaxNotices.
func (s *State) AddNotice(n *Notice) *Notice {
	s.Counters.LastNotice++
	n.ID = s.Counters.LastNotice
	n.WallMs = s.Now.WallMs
	n.Customer = cmp.Or(n.Customer, contracts.NewState(s.ContractTables(), s.Current).QuotaCustomer(n.Contract))
	oldestOfCustomer, quotaFull := contracts.OldestOwned(s.noticesOf, n.Customer, contracts.MaxCustomerNotices)
	switch {
	case quotaFull:
		s.DropNotice(oldestOfCustomer)
	case s.NoticeTable.Len() >= MaxNotices:
		oldest, _, _ := s.NoticeTable.Rows.Min()
		s.DropNotice(oldest)
	}
	s.SetNotice(n)
	return n
}

// SetNotice stores a notification that already has an id, and updates the index.
func (s *State) SetNotice(n *Notice) {
	s.SetRow(&s.NoticeTable, n.ID, n)
	if n.Customer != "" {
		s.AddKey(&s.noticesOf, store.OwnedID{Owner: n.Customer, ID: n.ID})
	}
}

// DropNotice deletes a notification and its deliveries. The notification must exist.
func (s *State) DropNotice(id uint64) {
	n := s.NoticeTable.Row(id)
	s.DeleteRow(&s.NoticeTable, id)
	s.RemoveKey(&s.noticesOf, store.OwnedID{Owner: n.Customer, ID: id})
	s.dropDeliveries(id)
}

// Notices returns up to limit notifications in id order, starting after the given id.
func (t *Tables) Notices(after uint64, limit int) []*Notice {
	if after >= t.Counters.LastNotice {
		return nil
	}
	return store.RowsAfter(t.NoticeTable, after, limit)
}

// AddTestNotice creates a test notification for an address or a webhook.
func (s *State) AddTestNotice(cmd *fsmpb.TestNotice) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkReceiver(cmd.Address, cmd.Webhook); err != nil {
		return nil, refusals.BadInput(err)
	}
	if _, exists := s.WebhookTable.Get(cmd.Webhook); cmd.Webhook != "" && !exists {
		return nil, refusals.New(refusals.WebhookNotFound, "webhook", cmd.Webhook)
	}
	n := s.AddNotice(&Notice{Kind: NoticeTest, Address: cmd.Address, Webhook: cmd.Webhook})
	return &fsmpb.Outcome_Notice{Notice: n.Proto()}, nil
}

// CustomerOfNotice returns the customer whom a notification concerns, or "".
func (t *Tables) CustomerOfNotice(n *Notice) string {
	return cmp.Or(n.Customer, t.CustomerOf(n.Contract))
}

// trialReminderDays is how many days before the end of a trial a hosted customer gets the first reminder.
const trialReminderDays = 7

// IsNoticeIrrelevant reports whether a notification is of no use to a hosted customer. A removed customer
// needs none. A reminder of a contract's end is also useless for a trial with more than trialReminderDays left.
func (t *Tables) IsNoticeIrrelevant(n *Notice) bool {
	customer, hosted := t.CustomerTable.Get(t.CustomerOfNotice(n))
	if !hosted {
		return false
	}
	if customer.State == contracts.Removed {
		return true
	}
	if !slices.Contains([]NoticeKind{ContractExpires, GraceBegun, ContractOver, PoolShrinks, AreaShrinks}, n.Kind) {
		return false
	}
	c := t.ContractNamed(n.Contract)
	return t.SilencedByEarlierRules(c) || c.Doc.TrialDays > 0 && n.Days > trialReminderDays
}

// NoticeKind says what a notification is about. The values must stay stable, because webhooks filter by them.
type NoticeKind string

// The kinds of notifications. Their comments refer to the fields of a Notice.
const (
	// SeatsDenied means that people were denied a seat of Product, because Pool had none free (rule K17).
	SeatsDenied NoticeKind = "seats_denied"
	// AreaLimit means that somebody was denied a named-user license in a full area (rule A6). AreaOver means
	// that an area has more active accounts than licenses.
	AreaLimit NoticeKind = "seat_limit_reached"
	AreaOver  NoticeKind = "area_over_allocation"
	// AreaFilling and PoolFilling mean that use has reached a warning threshold from the settings.
	AreaFilling NoticeKind = "area_filling"
	PoolFilling NoticeKind = "pool_filling"
	// ContractExpires and PoolExpires warn some days before the end.
	ContractExpires NoticeKind = "contract_expires"
	PoolExpires     NoticeKind = "pool_expires"
	// PoolShrinks warns some days before one of a pool's contracts ends. The pool's seats of Product then
	// drop from Size to Allocation (rule U1).
	PoolShrinks NoticeKind = "pool_shrinks"
	// AreaShrinks warns some days before the licenses of an area drop from Size to Allocation, which is less than the
	// Active users of all instances that share them (rule C11).
	AreaShrinks NoticeKind = "area_shrinks"
	// GraceBegun means that a contract has expired. ContractOver means that its grace has ended too (rule C5).
	GraceBegun   NoticeKind = "contract_in_grace"
	ContractOver NoticeKind = "contract_ended"
	// RequestDone means that the vendor has answered or rejected a license request (rule A7).
	RequestDone NoticeKind = "request_answered"
	// RequestOpened tells the operators that a hosted customer asks for Size more seats (rule M7).
	RequestOpened NoticeKind = "request_opened"
	// NodeLost means that the leader has not heard from a node for a while.
	NodeLost NoticeKind = "node_lost"
	// CertificateExpires warns some days before the certificate of a node or of its CA expires.
	CertificateExpires NoticeKind = "certificate_expires"
	// SeatsOffered tells a waiting user that seats are on offer (rule Q2).
	SeatsOffered NoticeKind = "seats_offered"
	// TokenExpires warns some days before an API token expires.
	TokenExpires NoticeKind = "token_expires"
	// AccountsDormant means that accounts of an instance lose their licenses after Days without a
	// login. Blocked holds their number (rule A9).
	AccountsDormant NoticeKind = "accounts_dormant"
	// SendersDisagree means that copies of an application keep reporting different numbers of users (rule I13).
	SendersDisagree NoticeKind = "senders_disagree"
	// ServerDown means that all pools of a monitored server are stale. LicensesExpire warns some days before
	// licenses of such a server expire. Pool is one of the pools, and Size is their number (rule O9).
	ServerDown     NoticeKind = "server_down"
	LicensesExpire NoticeKind = "licenses_expire"
	// UsesLow means that Used of the Size uses of a counted product are spent, which has reached Percent. UsesSpent
	// means that too few are left. In both, the overdraft allows Allocation more, and more arrive at EndMs (rule X6).
	UsesLow   NoticeKind = "uses_low"
	UsesSpent NoticeKind = "uses_spent"
	// NoticeTest has no content. It checks that notifications arrive.
	NoticeTest NoticeKind = "test"
)

// NoticeKinds returns the kinds that a webhook can subscribe to.
func NoticeKinds() []NoticeKind {
	return []NoticeKind{
		SeatsDenied,
		AreaLimit, AreaOver, AreaFilling, PoolFilling, ContractExpires, PoolExpires, PoolShrinks, RequestDone, NodeLost,
		SeatsOffered, GraceBegun, ContractOver, TokenExpires, AccountsDormant, CertificateExpires, ServerDown,
		LicensesExpire, RequestOpened, SendersDisagree, AreaShrinks, UsesLow, UsesSpent,
	}
}

// occasions say when a notification of each kind is sent.
var occasions = map[NoticeKind]string{
	SeatsDenied:        "People are denied a seat because none is free",
	AreaLimit:          "A named user is denied because an area is full",
	AreaOver:           "An area has too many users",
	AreaShrinks:        "An area will soon have too many users",
	AreaFilling:        "An area is nearly full",
	PoolFilling:        "A pool is nearly full",
	ContractExpires:    "A contract expires soon",
	PoolExpires:        "A pool expires soon",
	PoolShrinks:        "A pool shrinks soon",
	RequestDone:        "The vendor answers a request",
	RequestOpened:      "A hosted customer asks for more seats",
	NodeLost:           "A node is unreachable",
	SeatsOffered:       "A seat is offered to somebody in the queue",
	GraceBegun:         "A contract's grace period begins",
	ContractOver:       "A contract has expired",
	TokenExpires:       "A token expires soon",
	AccountsDormant:    "Dormant users are blocked",
	SendersDisagree:    "Copies of an application report different numbers of users",
	CertificateExpires: "A certificate expires soon",
	ServerDown:         "A monitored server is down",
	LicensesExpire:     "Licenses of a monitored server expire soon",
	UsesLow:            "The uses of a counted product are nearly spent",
	UsesSpent:          "The uses of a counted product are spent",
}

// Occasion says when a notification of this kind is sent. It is empty for an unknown kind.
func (k NoticeKind) Occasion() string { return occasions[k] }

func (s *State) loadNotice(r *fsmpb.NoticeRecord) error {
	s.SetNotice(NoticeFromProto(r))
	return nil
}
