package rules

// Newest is the newest revision of the rules that this build knows. If builds would decide a command
// differently, they all follow the revision that the cluster has adopted. A mixed cluster therefore
// reaches the same state on every node, and a rollback works until a newer revision is adopted.
const Newest = Revision11

// OldestServed is the revision of the previous release, and the oldest under which a node serves requests. The state
// machine still knows all earlier revisions, but only in order to replay stored logs (rule D7).
const OldestServed = Newest - 1

// The revisions of the rules. The constants of type Change list the changes of Revision4 and later.
const (
	// Revision1 gives each request its own ticket (Q5) and lets a pool move to another contract (P1). It accepts
	// full contracts and limited vendor keys (C1, C2), and records monthly peaks for billing.
	Revision1 = 1
	// Revision2 records user counts that an instance reports above its allocation (I5), and adds permanent ids to lists
	// of named users (A3). It sends notifications about excess users, and about a contract's grace period and end (A6).
	Revision2 = 2
	// Revision3 records who created a token, remembers revoked tokens (R1) and audits reads (R2). It keeps webhook
	// URLs out of the audit trail, allows longer lists of named users, and tracks which usage rows were dropped.
	Revision3 = 3
	// Revision4 adds pools with several contracts (U1), units (U2), moving seats between pools (P10), overtaking in
	// the queue (Q6) and tokens for people (R1).
	Revision4 = 4
	// Revision5 adds the command Recount (D6), and corrects counts by which earlier revisions decided. It settles
	// cases in which several rules about seats interact, and keeps two jobs from having the same shared resource.
	Revision5 = 5
	// Revision6 keeps a borrowed seat from being duplicated or lost, and gives every ticket its turn.
	Revision6 = 6
	// Revision7 lets pools and instances follow their contracts, and corrects the counts of monitored pools.
	Revision7 = 7
	// Revision8 answers all requests for seats in the same way, and takes what a customer will have later from the
	// timeline of all their contracts.
	Revision8 = 8
	// Revision9 adapts the rules to large installations.
	Revision9 = 9
	// Revision10 makes a license the sum of its orders, and spends a buyer's moves only on moves.
	Revision10 = 10
	// Revision11 keeps a right that was taken away from coming back, and a credential from reaching beyond its sale.
	Revision11 = 11
)

// Change names one decision that a revision has changed. Its value is that revision. Code asks whether the cluster
// follows a change, as in t.HasRule(rules.IdleSeatsGoBack), and otherwise keeps the earlier behaviour.
//
// The comment of each change describes the new behaviour, in the terms of docs/glossary.md. A shared seat is one seat
// that several sessions use. A contract's revision is unrelated to the revisions of the rules.
type Change uint32

// In reports whether a revision of the rules includes the change.
func (c Change) In(revision uint32) bool { return revision >= uint32(c) }

// The changes of Revision4.
const (
	// PoolChangesCheckAllTickets checks every ticket of a pool again when the pool or its contract changes.
	PoolChangesCheckAllTickets Change = Revision4
	// IdsTellPeopleApart treats a permanent id as one person, who is one named user even if their name changes (A3).
	IdsTellPeopleApart Change = Revision4
	// ReturningPeopleWait records when a named user got their license, and makes a user who returns wait behind
	// the users who are already waiting (A3, A9).
	ReturningPeopleWait Change = Revision4
	// VendorsAreMany lets a cluster have any number of vendors, or none, and pools of shared resources (V1 to V5).
	VendorsAreMany Change = Revision4
	// BackupsKeepTheClock stops a restored backup from moving the clock ahead. A contract also keeps its previous
	// revision, in case the clock is set back (D5).
	BackupsKeepTheClock Change = Revision4
	// BackupsBringRevokedContracts restores a contract whose vendor key is revoked in the backup, but not in the
	// running cluster (C2).
	BackupsBringRevokedContracts Change = Revision4
	// OutcomesOutlastOutages remembers the outcomes of requests across a clock jump or an outage (E1).
	OutcomesOutlastOutages Change = Revision4
	// LicetChoosesPools lets a checkout name no pool, so that licet chooses one (K8, Q7).
	LicetChoosesPools Change = Revision4
	// EmptyPoolsSayWhy adds the reason to the denial of a pool that can grant no seats at all (P9).
	EmptyPoolsSayWhy Change = Revision4
	// PoolsKnowWhoAsks matches login names with e-mail addresses, and records where a request came from. New pools
	// ignore the groups that clients send (W1, W2).
	PoolsKnowWhoAsks Change = Revision4
	// MachinesHaveOneSpelling treats all spellings of a host's name as the same host (N1).
	MachinesHaveOneSpelling Change = Revision4
	// LeasesKeepTheirOrigin stores in each lease its groups, its cost centre and the time of its holder's last contact.
	LeasesKeepTheirOrigin Change = Revision4
	// LeasesSurvivePartitions gives leases home nodes, which keep them alive through a network partition. If somebody
	// checks in a lease without its handle, the home nodes must learn of it (S1 to S5).
	LeasesSurvivePartitions Change = Revision4
	// IdleSeatsGoBack lets a renewal report how long its program has been idle, so that the seat can be reclaimed (L1).
	IdleSeatsGoBack Change = Revision4
	// MetersHaveDetails records seat hours, early returns and the peak numbers of named users.
	MetersHaveDetails Change = Revision4
	// ContractsHaveTerms enforces the vendor's terms for borrowing seats and converting projects (C7, C8).
	ContractsHaveTerms Change = Revision4
	// RenewalsSurviveRevisions keeps a contract's revision that has yet to start when a later revision is loaded (C3).
	RenewalsSurviveRevisions Change = Revision4
	// KeysKeepEndorsements keeps the key rotation records that add a vendor key, even those that a revoked key
	// signed (C9).
	KeysKeepEndorsements Change = Revision4
	// TicketsJoinSharedSeats lets waiting tickets join a shared seat as soon as it is checked out (H3).
	TicketsJoinSharedSeats Change = Revision4
	// HoldersLearnWhy tells a holder why its lease was revoked (K6).
	HoldersLearnWhy Change = Revision4
	// ReplacementsNameRevisions lets every command that replaces an object name the revision that it expects (E4).
	ReplacementsNameRevisions Change = Revision4
	// ForgettingErasesWords erases a person's hosts, tokens and sign-ins from the audit trail together with their name,
	// and covers more spellings of the name (R4).
	ForgettingErasesWords Change = Revision4
	// OutcomesTellMore records in outcomes what happened to seats, who signed in, and what a change replaced (R2).
	OutcomesTellMore Change = Revision4
	// HistoryIsPacked lets nodes compact and compress the audit trail, and store each day's usage beside it.
	HistoryIsPacked Change = Revision4
	// NoticesSayMore names the product in the notification about a license request, and warns of expiring certificates.
	NoticesSayMore Change = Revision4
)

// The changes of Revision5.
const (
	// StockRecountsLimits counts the seats in use towards a new limit, even in a pool with several contracts or
	// with units (W3).
	StockRecountsLimits Change = Revision5
	// EndingFollowsWithdrawals checks whether an ended pool still needs cleaning up each time that one of its
	// leases is withdrawn or removed (S4).
	EndingFollowsWithdrawals Change = Revision5
	// MetersFollowContracts measures overdraft against what a contract granted at the time, even while use is
	// below the month's peak. It also keeps counting the named users of an area that a revision has dropped (C4).
	MetersFollowContracts Change = Revision5
	// SeatsMoveAsRequests moves a lease only to a contract that would grant its request, and charges that
	// contract's cost (U1).
	SeatsMoveAsRequests Change = Revision5
	// SessionsFitTheirSeats lets a session share a seat only if the seat's contract would grant the session's
	// request (H1).
	SessionsFitTheirSeats Change = Revision5
	// LoginIsThePerson treats a login name and its e-mail address as one user for seats, lingering and the queue
	// limit (W1).
	LoginIsThePerson Change = Revision5
	// AllCostsAreWeighed tries purchased seats, whatever they cost in units, before overdraft. Limits count a seat
	// at its cost in the contract that it is charged to (U2, W3).
	AllCostsAreWeighed Change = Revision5
	// IsolatedSeatsBlockNothing applies when a contract ends during a network partition. Its seats at an isolated site
	// stay taken, but never move to the pool's other contracts, so those keep no room for them (S4).
	IsolatedSeatsBlockNothing Change = Revision5
	// SharedSeatsAwaitHomeNodes keeps a shared seat taken until the home nodes of its sessions know that the
	// contract has ended (S4).
	SharedSeatsAwaitHomeNodes Change = Revision5
	// HomeNodesKnowSites records whether a lease's home node is at a different site from its holder (S6).
	HomeNodesKnowSites Change = Revision5
	// ExcessIsShared counts the seats that a reduced pool still uses beyond its allocation. If it uses 10 and is
	// reduced to 8, the contract's shared pools don't get the other 2 until they are checked in (P1).
	ExcessIsShared Change = Revision5
	// ProofsGetBoundSeats applies when a program asks for signed proof that its seat comes from its vendor. It then
	// gets only seats for which the cluster can give that proof (C6).
	ProofsGetBoundSeats Change = Revision5
	// QueuesAreServedLast stands for three changes (Q1, Q2). Free seats are offered to tickets once, at the end of a
	// command. A ticket holds up later requests only for the contracts that it could use itself. And a ticket can take
	// its user's lingering seat.
	QueuesAreServedLast Change = Revision5
	// ConversionsTellUnits applies when an open project, which takes one seat, switches to another product. If the seat
	// costs 5 units, the outcome records 5 instead of 1 (R2).
	ConversionsTellUnits Change = Revision5
	// ChangesAddUp is another name for ConversionsTellUnits, for code that relies on its effect: the seat changes in
	// the outcomes add up to the seats in use (R2).
	ChangesAddUp = ConversionsTellUnits
	// TicketsSayWhy records what a new ticket is waiting for (R2).
	TicketsSayWhy Change = Revision5
	// TicketsHavePriorities orders the queue by arrival time minus priority (Q8).
	TicketsHavePriorities Change = Revision5
	// CheckoutsReplaceLeases lets a checkout replace a lease of the same user (K9).
	CheckoutsReplaceLeases Change = Revision5
	// BorrowsGetLastingSeats borrows seats preferably from the pool and the contracts that last for the whole
	// period (K4).
	BorrowsGetLastingSeats Change = Revision5
	// BorrowsLastAsAllowed treats a request for the maximum number of days as one for as many days as are allowed.
	// A borrowed seat also ends with its trial if that trial has yet to begin (K4).
	BorrowsLastAsAllowed Change = Revision5
	// PoolsDrainByAge ends the leases of an ended pool oldest first. The earlier order needed an index by user,
	// which slowed down every checkout.
	PoolsDrainByAge Change = Revision5
	// ScopesHaveWildcards lets a client token cover all pools, or all pools of one vendor (R1).
	ScopesHaveWildcards Change = Revision5
	// DormancyNeedsLogins applies an instance's standing rule for dormant users only after the instance has
	// reported a login (A9).
	DormancyNeedsLogins Change = Revision5
	// ResourcesHaveNames lets a resource pool list its seats, and lets a request name a seat and its job. A
	// lingering seat keeps its number, and a pool withdraws the offers for which it no longer has a seat (V6, V7).
	ResourcesHaveNames Change = Revision5
	// ResourcesAwaitHolders keeps shared resources taken after the cluster has ended their lease, until the job has
	// stopped (V8).
	ResourcesAwaitHolders Change = Revision5
	// CustomersAreApart gives each hosted customer their own names, groups and tokens, and quotas of the cluster's
	// limits (M1 to M6).
	CustomersAreApart Change = Revision5
)

// The changes of Revision6.
const (
	// BorrowsCountUntilTheyEnd keeps counting a borrowed seat after its pool or contract has ended. A newly
	// borrowed seat expires before its contract would have too few seats (K10).
	BorrowsCountUntilTheyEnd Change = Revision6
	// BorrowsHaveLocks lets a borrowed seat be locked to a host's fingerprint, and be moved to another host (K11
	// to K13).
	BorrowsHaveLocks Change = Revision6
	// HoldersLearnOfTheEnd tells a holder that its lease has ended with its pool or contract (C5).
	HoldersLearnOfTheEnd Change = Revision6
	// ReplacementsCrossPools frees a replaced lease's seats for a checkout in another pool (K9).
	ReplacementsCrossPools Change = Revision6
	// TicketsKeepTheirRoom reserves room for a waiting ticket in the limits that apply to it. If the ticket waits
	// for a particular shared resource, it also reserves room in the pool (Q1, V6, W3).
	TicketsKeepTheirRoom Change = Revision6
	// LingeringYieldsToOldTickets frees a checked-in seat without lingering if the first ticket has waited for a
	// long time (K3, Q9).
	LingeringYieldsToOldTickets Change = Revision6
	// ReservationsGiveWay grants a request within its reservation even if that leaves too few seats for the other
	// reservations (P7).
	ReservationsGiveWay Change = Revision6
	// FaultsStayWithNames stops a new shared resource from being out of service just because the previous resource
	// with its number was (V7).
	FaultsStayWithNames Change = Revision6
	// NewTermsCheckAllInvitations withdraws every offer to join a shared seat that a ticket can no longer join,
	// after a contract or pool has changed who shares a seat (H3).
	NewTermsCheckAllInvitations Change = Revision6
	// ForceOverridesHomeNodes lets a forced revocation free shared resources without waiting for the lease's home
	// nodes (S4, V8).
	ForceOverridesHomeNodes Change = Revision6
	// GroupsHaveDirectoryNames allows spaces and accents in the names of groups, and ignores their case (W2).
	GroupsHaveDirectoryNames Change = Revision6
	// ObservationsSayMore lets an observation include the server's log, queue and expiry dates, and ignore features.
	// It also sends notifications about monitored servers, and leaves their pools out when licet chooses a pool (K8,
	// O3, O8 to O10).
	ObservationsSayMore Change = Revision6
	// CustomersHaveRecords gives each hosted customer a name, a contact address and a state, and lets a token be
	// limited to a shop's tasks (M1, M8 to M10).
	CustomersHaveRecords Change = Revision6
	// RestoresKeepTokens keeps a cluster's tokens when its own backup is restored, even if its operators use only the
	// token in the nodes' configuration (R1).
	RestoresKeepTokens Change = Revision6
	// PurchasesTakeOver prefers purchased seats to those of a trial, and moves running programs to them (U3).
	PurchasesTakeOver Change = Revision6
)

// The changes of Revision7.
const (
	// OvertakenInvitationsEnd applies when a shared seat has room for one more session, and a ticket has an offer to
	// join it. If a ticket further ahead gets that place, the offer is withdrawn. Under earlier rules both tickets had
	// an offer, and only one could claim it (H3).
	OvertakenInvitationsEnd Change = Revision7
	// OldLinesFillNoNewJobs applies when a monitored server's status still lists a job that has ended. That entry is no
	// longer taken for the next job (O3).
	OldLinesFillNoNewJobs Change = Revision7
	// LoggedSessionsShareSeats counts a user's sessions on one host once, unless the server counts each (O8).
	LoggedSessionsShareSeats Change = Revision7
	// PoolsFollowContracts lets a pool take its size and products from its contracts. The command that loads an
	// ordered contract also puts the contract's seats into pools (M11, P11).
	PoolsFollowContracts Change = Revision7
	// InstancesFollowContracts adds up the named users of an application's contracts, and enforces that sum (C4, I1).
	InstancesFollowContracts Change = Revision7
	// RevisionsMayArriveLate accepts a contract's revision that is loaded after one with a higher number, unless that
	// would undo a reduction of the contract (C3).
	RevisionsMayArriveLate Change = Revision7
	// SupplyFollowsAllRenewals considers all pending revisions of a pool's contracts when it predicts that the pool
	// will shrink (U1).
	SupplyFollowsAllRenewals Change = Revision7
	// ClaimsCoverLimitedSeats lets a ticket that waits for the limited seats of a product hold back other pools, even
	// if those have the product's units allocated (Q1, U2).
	ClaimsCoverLimitedSeats Change = Revision7
	// UninvitedTicketsAreChecked ends a ticket that loses its invitation to share a seat, if it can never get a seat of
	// its own (Q1).
	UninvitedTicketsAreChecked Change = Revision7
	// LimitsRuleOutContracts ignores the contracts in which a ticket costs more than its limits allow (Q9, W3).
	LimitsRuleOutContracts Change = Revision7
	// RestoresKeepContracts keeps the contracts that were loaded after a restored backup was taken (C3), and the
	// size and expiry of fixed pools (M5).
	RestoresKeepContracts Change = Revision7
	// BorrowsSurviveReductions lets as many borrowed seats be extended as a reduced contract still grants (C4).
	BorrowsSurviveReductions Change = Revision7
	// HandlesOutlastSignIns lets a user who signed in through their company keep a lease with its secret handle alone,
	// even after the sign-in has expired (K6).
	HandlesOutlastSignIns Change = Revision7
	// LoginsUseUserInfo gives `licet login` a token of the cluster's own, if the ID token lacks claims.
	LoginsUseUserInfo Change = Revision7
	// MovesNameMachines lets a request to move a borrowed seat name the host that gives the seat up (K13).
	MovesNameMachines Change = Revision7
	// LoginsShareBorrows lets all logins of a machine use its borrow, if the contract counts machines (K11).
	LoginsShareBorrows Change = Revision7
	// BorrowsSurviveRestores records the early ends of borrows, and adds the command ConfirmBorrow (K15).
	BorrowsSurviveRestores Change = Revision7
	// PoolsChangeTogether adds the command PutPools (P12).
	PoolsChangeTogether Change = Revision7
	// SuspensionsHaveTimes ignores the suspension or resumption of a customer if it arrives after a newer one (M8).
	SuspensionsHaveTimes Change = Revision7
	// ProvidersAssignAreas records where SCIM has enabled a user, and gives free licenses to such users (A10, A11).
	ProvidersAssignAreas Change = Revision7
	// ReportsNameSenders counts the highest report among the copies of an application (I13).
	ReportsNameSenders Change = Revision7
	// KeysCanBeReplaced adds the command ReplaceLicenseKey, and keeps a restore from lowering a key's revision (I14).
	KeysCanBeReplaced Change = Revision7
	// DenialsAreListed keeps a list of recent denials, and sends notifications about shortages of seats (K16, K17).
	DenialsAreListed Change = Revision7
	// HoldersLearnOfRestores distinguishes a lease that was lost in a restore or a recovery from a lease that has
	// ended, and keeps a backup from bringing ended leases back. The holder of a lost lease can ask for the same shared
	// resources again (K14).
	HoldersLearnOfRestores Change = Revision7
	// SitesKeepStandbySeats adds the pool setting standby, and the commands KeepStandby and ReportOutage (S8 to S10).
	SitesKeepStandbySeats Change = Revision7
	// LeaversLoseReservations frees the reservations of a person whose name is erased (R4).
	LeaversLoseReservations Change = Revision7
)

// The changes of Revision8.
const (
	// StatusesAreStored keeps a monitored server's last status, so that the next needs to carry only its changes (O11).
	StatusesAreStored Change = Revision8
	// DenialsTellHostsApart counts a login as one denied person for each of its hosts, as reports do (K16, K17).
	DenialsTellHostsApart Change = Revision8
	// RecallsReachFarSites gives a node 3 seconds instead of 2 to release a recalled standby seat (S9).
	RecallsReachFarSites Change = Revision8
	// BlocksHoldAtRenewals lets leases and tickets remember their sign-in. It ends a blocked person's lease when it is
	// renewed or its pool's login domain changes, and lets a restarted node report who has its standby seats (R7, S10).
	BlocksHoldAtRenewals Change = Revision8
	// LeasesFollowResumptions records the latest resumption of a lease. The handles of earlier programs can then no
	// longer renew, check in or replace it (S7).
	LeasesFollowResumptions Change = Revision8
	// SessionsShareBorrows lets the other sessions of a shared seat keep running when a borrow replaces one of them.
	// Under earlier rules, the borrow ended them all (H4).
	SessionsShareBorrows Change = Revision8
	// RestoresKeepLeases keeps the present leases, tickets and lease clock when a cluster restores its own backup. The
	// holders of leases that a restore or a recovery can't keep check out again (K14, S5).
	RestoresKeepLeases Change = Revision8
	// ReturnsCoverExtendedBorrows applies when a borrow that a restore or a recovery has lost is returned. The borrow
	// that it extended ends too, and so do the machine's earlier tokens (K15).
	ReturnsCoverExtendedBorrows Change = Revision8
	// OutcomesNameRisks records in the outcome of an operator's command which seats it frees while their programs may
	// still be running (S5).
	OutcomesNameRisks Change = Revision8
	// LeasesMakeRoom takes seats from the least capable contract first, and moves running leases to other contracts if
	// that makes room for a request (U4).
	LeasesMakeRoom Change = Revision8
	// TicketsKeepRoomAtAnyCost keeps a later request from taking the room that a ticket needs in a limit, even if only
	// the cost of the contract that it would get makes it too large (W3).
	TicketsKeepRoomAtAnyCost Change = Revision8
	// AllDenialsCountUnits states the denial of a project's conversion in units too (U2).
	AllDenialsCountUnits Change = Revision8
	// EmptyPoolsConsiderTheRequest looks only at the contracts that would grant a request, when it says why a pool has
	// no seat for it (P9).
	EmptyPoolsConsiderTheRequest Change = Revision8
	// MovesCrossLogins lets a move take the seat of a named host from any of its logins, if the contract counts
	// machines (K13).
	MovesCrossLogins Change = Revision8
	// UpcomingSeatsCoverUse applies to a pool that follows contracts which have yet to start. The seats that are still
	// in use count within what those contracts will grant, and not on top of it (P11).
	UpcomingSeatsCoverUse Change = Revision8
	// BorrowsContinue lets a borrow last into contracts of its pool that have yet to start (C5). A denied extension
	// says until when the borrow works (C4).
	BorrowsContinue Change = Revision8
	// EndsFollowTheTimeline takes reminders and the dates of license keys from the timeline (C11).
	EndsFollowTheTimeline Change = Revision8
	// RenewalsKeepUpgrades records since when a contract has had each custom value (I11).
	RenewalsKeepUpgrades Change = Revision8
	// SalesOutlastPools leaves the size and expiry of a deleted fixed pool with its contracts (M5).
	SalesOutlastPools Change = Revision8
	// RestoresKeepInstances keeps the instances that hosted customers have created since a backup (M12).
	RestoresKeepInstances Change = Revision8
	// BlocksHaveDates lets a person's block start in the future (R8).
	BlocksHaveDates Change = Revision8
	// RenewalsKeepTheirPlace keeps a renewal that has a later one behind it, if that one arrives after the contract has
	// ended (C3), or if the clock is set back (D5).
	RenewalsKeepTheirPlace Change = Revision8
	// KeyLimitsFollowIssueDates lets a record limit a vendor key that the cluster added after the record's issue.
	KeyLimitsFollowIssueDates Change = Revision8
	// OwnLeasesAreReused lets a checkout choose among its user's lingering leases, even if the pool no longer has a
	// linger time (K3). Any lease that it replaces leaves room in its API token's limit (K9).
	OwnLeasesAreReused Change = Revision8
)

// The changes of Revision9.
const (
	// TicketsStandAlone adds to a ticket's status its position for its product, and its pool's TTLs (Q3).
	TicketsStandAlone Change = Revision9
	// CompaniesHaveLoginDomains adds a login domain to the cluster's settings and to hosted customers (W1).
	CompaniesHaveLoginDomains Change = Revision9
	// LimitsFitLargeCustomers raises the limits on a pool's contracts and products, a contract's products and size, the
	// members of groups, and the tokens of hosted customers (C1, M6, U1, W2).
	LimitsFitLargeCustomers Change = Revision9
	// KeysBelongToSales gives a buyer a key that outlasts the seller's token and a rebuild, counts its revocations, and
	// lets an operator lift the expiry of a client token (M13, R1).
	KeysBelongToSales Change = Revision9
	// DirectoriesDecide keeps what a directory says about a named user apart from an administrator's block, applies
	// every list that fits, and tells a blocked person from a later namesake (A1, A3, A12, A13).
	DirectoriesDecide Change = Revision9
	// PoolsChangeOnce updates a pool once for all its contracts that end or change at the same moment, and once for all
	// the new products that are alike (P11, U1).
	PoolsChangeOnce Change = Revision9
	// OrdersHaveReferences records the vendor's reference for an order with its contract (M11).
	OrdersHaveReferences Change = Revision9
	// CancelledTicketsStayOut remembers the tickets that have left the queue on request, and tells their holders (Q12).
	CancelledTicketsStayOut Change = Revision9
	// ExpiredPoolsFreeSeats gives the allocation of an expired pool back to its contracts, unless it is fixed (P3).
	ExpiredPoolsFreeSeats Change = Revision9
	// AllocationsIgnoreOrder divides a pool's size among its contracts in the same way, however it lists them, and
	// shifts that division when another pool needs the room (U5).
	AllocationsIgnoreOrder Change = Revision9
	// FollowersDropContracts lets a following pool give up a contract whose seats the others can't replace (P11).
	FollowersDropContracts Change = Revision9
	// PoolsHaveGuests stores which users of a pool may have only certain products (P13).
	PoolsHaveGuests Change = Revision9
	// HoldersLearnOfEachEnd tells a holder that their contract has ended, even if their pool has others (C5).
	HoldersLearnOfEachEnd Change = Revision9
	// ContractsRememberTheirPast records what a contract's replaced revisions granted, and its former pools (C12).
	ContractsRememberTheirPast Change = Revision9
	// RenewalsOutlastDisorder keeps a renewal that has yet to start when a revision for the period before it arrives
	// (C3), and schedules a contract's recent revisions again when the clock is set back (D5).
	RenewalsOutlastDisorder Change = Revision9
	// DenialsNameTheNextStart says when a paid period begins, if a request is denied before it (C5).
	DenialsNameTheNextStart Change = Revision9
	// ReductionsSpendNoMoves lets the borrowed seats in excess of a reduced contract be revoked without a move (C8).
	ReductionsSpendNoMoves Change = Revision9
	// WebhookChangesAreRecorded says in the audit trail that a webhook got another path, or was enabled again (R2).
	WebhookChangesAreRecorded Change = Revision9
	// OfferedMovesWork lets a denial suggest moving a borrowed seat only if that move would be granted (K13).
	OfferedMovesWork Change = Revision9
	// SuppliesFollowTheTimeline takes from the timeline what a pool's contracts supply now (C11).
	SuppliesFollowTheTimeline Change = Revision9
	// ChoicesStayWithOneCustomer keeps licet from choosing among the pools of several hosted customers (K8, Q7).
	ChoicesStayWithOneCustomer Change = Revision9
	// ExcludedHoldersCountOnce lists a person once among those whom a change of a pool would exclude (R6).
	ExcludedHoldersCountOnce Change = Revision9
	// AllReservationsCount lets seats count towards any reservation that their user matches, and not only towards the
	// first that they matched at their checkout (P7).
	AllReservationsCount Change = Revision9
	// ReservationsAlwaysHold keeps reserved seats in a pool that is larger than its contracts, and keeps a pool's
	// reservations from taking the seats that its monitored server reserves (O1, P7).
	ReservationsAlwaysHold Change = Revision9
	// LingeringSeatsAddUp lets a request take over several lingering leases, and counts such seats in denials (K3).
	LingeringSeatsAddUp Change = Revision9
	// DenialsMentionMissingAddresses adds the fact "lacks" if a login is denied where domains are allowed (P5).
	DenialsMentionMissingAddresses Change = Revision9
	// MonoProjectsSpanPools keeps licet from choosing a second pool for a mono project, even for a user who can't use
	// the first (K8, T5).
	MonoProjectsSpanPools Change = Revision9
	// ForgettingRenamesRules erases the names of the reservations and limits that are named after a person (R4).
	ForgettingRenamesRules Change = Revision9
	// CommandsReachFewTickets has a command look only at the tickets and leases that it can affect (Q10, U4).
	CommandsReachFewTickets Change = Revision9
	// RestoresRecordChanges records in a restore's audit entry what the restore has added, removed and changed (R2).
	RestoresRecordChanges Change = Revision9
	// ConfigurationsApplyAtOnce adds the command Configure, and records which groups a directory sync maintains (G1).
	ConfigurationsApplyAtOnce Change = Revision9
)

// The changes of Revision10.
const (
	// ShopsOnlySell lets a shop's token be limited to some customers, and remembers for ever that a customer's
	// administrator's token was revoked (M10, M13).
	ShopsOnlySell Change = Revision10
	// OldKeysAreRecognised keeps the hash of a customer's revoked client token, records attempts to use it, and lets a
	// new token replace it in one command (M15).
	OldKeysAreRecognised Change = Revision10
	// OrdersAddUp records what each order has bought, and rejects an order that another one has overtaken (M14).
	OrdersAddUp Change = Revision10
	// GroupsCanBeDepartments adds the setting that says which groups reports charge (C12).
	GroupsCanBeDepartments Change = Revision10
	// SparesTakeOver accepts a spare key's record at any time, and ranks the spare before the key that signed it (C9).
	SparesTakeOver Change = Revision10
	// UnpaidSeatsGoFree lets the borrowed seats that a reduced or ended contract no longer grants be returned or moved
	// without a move, and lets the user choose the machines that keep the other seats (C4, C8, K13).
	UnpaidSeatsGoFree Change = Revision10
	// ReturnsCanBeUndone gives a move back if a machine borrows its seat again before anybody else has used it (C8).
	ReturnsCanBeUndone Change = Revision10
	// TrialMovesAreForgotten keeps the moves of a trial from counting against the purchase that replaces it (C8).
	TrialMovesAreForgotten Change = Revision10
	// DenialsSayThatMovesAreSpent adds the fact own_fixed if the user's other borrow can't be returned early (K13).
	DenialsSayThatMovesAreSpent Change = Revision10
	// RenamesLast remembers renames, repeats them in a restored backup, and keeps who may lift a block (R9, R10).
	RenamesLast Change = Revision10
	// ErasedLoginsStayApart gives each login of an erased person a placeholder of its own (R4).
	ErasedLoginsStayApart Change = Revision10
	// NamesSplitAtTheFirstAtSign reads a name in access rules as blocks have always read it (W1).
	NamesSplitAtTheFirstAtSign Change = Revision10
	// PeopleTakeOneLicense treats a login and its address at the login domain as one named user (A1).
	PeopleTakeOneLicense Change = Revision10
	// FilesAreRemembered records which objects were set from files, and the numbers of their sources. It also gives the
	// configuration a revision, and pairs the definitions of tokens with tokens (G1, G3, G4, G5).
	FilesAreRemembered Change = Revision10
	// ExpiriesCanChange lets a client token get another expiry (G3, R1).
	ExpiriesCanChange Change = Revision10
	// RestoresRecordSeats lists in the audit entry of a restore what it did to leases and tickets (R2).
	RestoresRecordSeats Change = Revision10
	// RequestsSelectResources lets a request select resources by their values, and has each offer keep particular ones
	// (V9 to V11).
	RequestsSelectResources Change = Revision10
)

// The changes of Revision11.
const (
	// NamesNeedADomain keeps a login and an address apart in new blocks, and in new entries that grant access, unless a
	// login domain says that they are one person (R7, W1).
	NamesNeedADomain Change = Revision11
	// ErasuresRevokeTokens revokes administrators' and auditors' tokens that are named after an erased person (R4).
	ErasuresRevokeTokens Change = Revision11
	// BlocksInheritExclusions lets an erased person's block keep out of a pool whomever their exclusion did (R4).
	BlocksInheritExclusions Change = Revision11
	// SignOutsAreShared adds the command SignOut, with which all nodes learn that a console session has ended (R1).
	SignOutsAreShared Change = Revision11
	// SyncsBlockDisabledUsers lets the list of a sync mark users as disabled, and blocks them (A3).
	SyncsBlockDisabledUsers Change = Revision11
	// BlocksOutlastNewIDs keeps an administrator's block when a directory gives the name a new permanent id (A3, A12).
	BlocksOutlastNewIDs Change = Revision11
	// RemovalsCanBeUndone keeps a named user whom an application has removed for 30 days, and one with an
	// administrator's block for as long as the block (A4).
	RemovalsCanBeUndone Change = Revision11
	// FilesKeepTheUnmentioned keeps the settings that a Configure doesn't mention, and a pool inactive that was
	// deactivated by hand, unless the command prunes (G6).
	FilesKeepTheUnmentioned Change = Revision11
	// SequencesHavePaths counts a source's numbers for each of its paths, and gives hosted customers sources (G5).
	SequencesHavePaths Change = Revision11
	// PoolsCanBeginInactive lets a command create a resource pool, or a pool of a Configure, inactive (P6).
	PoolsCanBeginInactive Change = Revision11
	// SharedReservationsHold refuses definitions that let other pools take the seats that a shared pool reserves (P7).
	SharedReservationsHold Change = Revision11
	// ContractsKnowTheirShop records which shop has sold a contract, and lets an operator change that. It also records
	// whether an operator has suspended a customer (M8, M10).
	ContractsKnowTheirShop Change = Revision11
	// BuyersAreOneCustomer gives a customer the contracts that spell their name in another way, and the mail at an
	// address to which they are renamed. It also lets an operator merge and erase customers (M1, M16, M17).
	BuyersAreOneCustomer Change = Revision11
	// PaidBorrowsAreExtended extends a locked borrow that a reduced contract has room for, even if the contract has
	// ended in between, or now ends before the borrow (C4).
	PaidBorrowsAreExtended Change = Revision11
	// BorrowsGetTheBestEdition gives a machine the best of a pool's node-locked licenses that has a free seat (U6).
	BorrowsGetTheBestEdition Change = Revision11
	// OverdraftsStayWithinTerms records how much of a month's overdraft the contract allowed at the time (C13).
	OverdraftsStayWithinTerms Change = Revision11
	// WithdrawalsOutlastRestores keeps blocks, exclusions and removals in a restore, and adds the tokens that the
	// cluster has never known (B1 to B5).
	WithdrawalsOutlastRestores Change = Revision11
	// RebuildsContinueTheTrail lets a new cluster continue the audit trail of the backup that it restores (B7).
	RebuildsContinueTheTrail Change = Revision11
	// ErasedHostsStayApart gives each host of an erased person its own placeholder (R4).
	ErasedHostsStayApart Change = Revision11
	// OperatorsFinalise records who has finalised an upgrade, as for any other request (D7).
	OperatorsFinalise Change = Revision11
	// PermanentLicensesAreKnown remembers that a monitored server has said that a feature never expires (O9).
	PermanentLicensesAreKnown Change = Revision11
	// BillsKeepTheirTerms applies prices, the currency and the departments from a time (C14), and records the groups
	// that list a seat's host or network, so that an erasure moves no seat hours (R4).
	BillsKeepTheirTerms Change = Revision11
	// FollowersConfirmWrites lets a command carry the number of its attempt, and a follower apply an entry before the
	// leader says that it is committed (E3).
	FollowersConfirmWrites Change = Revision11
	// UsesAreCounted adds counted products, with the commands Use and SettleUses (X1 to X6).
	UsesAreCounted Change = Revision11
	// ResourcesHaveIdentities gives shared resources permanent ids, and keeps one that is in use from a second job
	// after a restore, a change of its pool's name, or the revocation of its borrow (V8, V12).
	ResourcesHaveIdentities Change = Revision11
	// SelectionsSayMore adds the conditions "not" and "one of", and requests with several parts (V9, V13).
	SelectionsSayMore Change = Revision11
	// ResourcesTakeTurns gives a request the resource that has been free the longest (V5, V11).
	ResourcesTakeTurns Change = Revision11
	// OutagesArePlanned adds the commands PlanMaintenance and ReportFault. A ticket that waits for the end of an
	// outage gets no estimate (V14, V15).
	OutagesArePlanned Change = Revision11
)
