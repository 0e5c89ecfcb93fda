package notices

// The comments in this file refer to the fields of a Notice, such as Pool, Product and Size.

// NoticeKind says what a notification is about. The values must stay stable, because webhooks filter by them.
type NoticeKind string

// The kinds of notifications.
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
	// NoticeTest has no content. It checks that notifications arrive.
	NoticeTest NoticeKind = "test"
)

// NoticeKinds returns the kinds that a webhook can subscribe to.
func NoticeKinds() []NoticeKind {
	return []NoticeKind{
		SeatsDenied,
		AreaLimit, AreaOver, AreaFilling, PoolFilling, ContractExpires, PoolExpires, PoolShrinks, RequestDone, NodeLost,
		SeatsOffered, GraceBegun, ContractOver, TokenExpires, AccountsDormant, CertificateExpires, ServerDown,
		LicensesExpire, RequestOpened, SendersDisagree,
	}
}

// occasions say when a notification of each kind is sent.
var occasions = map[NoticeKind]string{
	SeatsDenied:        "People are denied a seat because none is free",
	AreaLimit:          "A named user is denied because an area is full",
	AreaOver:           "An area has too many users",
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
}

// Occasion says when a notification of this kind is sent. It is empty for an unknown kind.
func (k NoticeKind) Occasion() string { return occasions[k] }
