package refusals

// The texts of a code are templates, which are filled with the refusal's facts:
//
//	{name}         the fact of that name; the placeholder stays if there is no such fact
//	{name:s}       a plural "s", unless the fact is 1
//	[name?text]    text, if the fact is present and not 0
//	[name>1?text]  text, if the fact is above 1
//	[name?a|b]     a if the condition holds, and otherwise b
//
// For example, "{used} [cost?unit|seat]{used:s}" becomes "3 seats" if used is 3 and there is no cost. Clauses in
// brackets can be nested. The text of a fact is never read as a template.

// Parts that several templates share.
const (
	noSeatFree     = "[cost?Not enough units are|[asked>1?Not enough seats are|No seat is]] free"
	inUse          = "[lingering?taken|in use]"
	seatsInUse     = "({used} of {limit} " + inUse + "[offered?, {offered} of them offered to queued requests])"
	offeredInPool  = "[offered? The pool has offered {offered} [cost?unit|seat]{offered:s} to queued requests.]"
	waitingInQueue = "[ahead? {ahead} [ahead>1?requests are|request is] waiting in the queue.]"
	// If the product costs units, the facts count units and cost is the price of one seat (rule U2).
	youAsked = "[cost? You asked for {asked} unit{asked:s} (a seat of {product} costs {cost}).|" +
		"[asked>1? You asked for {asked} seats.]]"
	seatCost     = "[cost? Each seat costs {cost} unit{cost:s}.]"
	queueOrRetry = ifNoQueue + "Wait in the queue (`licet checkout` with --queue), or try again later]."
	// ifNoQueue opens a clause whose other branch is the advice to queue. NextWithoutQueue sets its fact.
	ifNoQueue = "[no_queue?Try again later, because the pool has no queue or its queue is full. " +
		"An administrator can change that with `licet pool update {pool} --queue-limit N`|"
)

// The error codes. Each has a name, an HTTP status, a message and a next step. The status determines the exit code. The
// log stores only codes and facts, so the texts may change. After adding a code, run `make generate`.
// A code that a checkout can get is a denial, and also has a set of Class flags, or 0 for none.
//
// Mind two things when you write a text. If a refusal carries a more specific reason (a hint), the hint replaces the
// part of the message after the colon. And end users, who have no command line, see the next step without any sentence
// or parenthesis that contains a `command`.
var (
	NotInitialised = newCode("not_initialised", 503,
		"The cluster is not initialised yet.",
		"Wait until its nodes have found each other. `licet status` shows which nodes are missing.")
	AlreadyInitialised = newCode("already_initialised", 409,
		"The cluster is already initialised, with the id {cluster}.",
		"No action is needed.")
	Invalid = newCode("invalid", 422,
		NotValid+".",
		"Correct the request and send it again.")
	IdempotencyMismatch = newCode("idempotency_mismatch", 422,
		"Request id {request_id} was already used for a different request.",
		"Send this request with a new Idempotency-Key.")
	Superseded = newCode("superseded", 503,
		"The leader changed (from term {stamped} to term {landed}) before the request was saved. "+
			"Nothing was changed.",
		"Send the request again.")

	DocumentInvalid = newCode("document_invalid", 422,
		"The document was rejected: {reason}.",
		"Check it with `licet vendor verify`, and ask the vendor for a document signed with a key that this "+
			"cluster trusts.")
	RevisionStale = newCode("revision_stale", 409,
		"Contract {contract} already has revision {current}, which is newer than revision {revision}.",
		"Ask the vendor for a revision higher than {current}.")
	OrderOvertaken = newCode("order_overtaken", 409,
		"The customer's contracts have changed since this order for contract {contract} was prepared.",
		"Read the customer's contracts again, and prepare the order from them.")
	RevisionConflict = newCode("revision_conflict", 409,
		"Contract {contract} already has [current?revision {current}, which may have cancelled revision {revision}|"+
			"a revision {revision} with different content].",
		"[current?If revision {revision} still applies, ask|Ask] the vendor to sign the change as revision {next}.")
	ContractNotFound = newCode("contract_not_found", 404,
		"Contract {contract} does not exist.",
		"`licet contract list` shows the contracts.")
	ContractExhausted = newCode("contract_exhausted", 409,
		"Contract {contract} does not have enough left for {of} {line}: you asked for {asked}, "+
			"but it has {free} available ({allocated} of {max} allocated).",
		"Ask for no more than is available, reduce other allocations, or ask the vendor for more.")
	ContractPending = newDenial("contract_not_started", 409, NotYet|Bursts,
		"Contract {contract} does not start until {start}.",
		"Try again once the contract has started.")
	ContractEnded = newDenial("contract_ended", 409, NotAnyMore|Bursts,
		"Contract {contract} expired on {end}, including any grace period.[start? Its next period starts on {start}.]",
		"[start?Try again then, or ask the vendor to cover the time until then|Ask the vendor to renew the contract].")
	ContractElsewhere = newCode("contract_elsewhere", 409,
		"Contract {contract} was issued for a different cluster, whose key is {key}.",
		"Ask the vendor to issue the contract for this cluster's key, which `licet cluster keys` shows.")
	ContractUnbound = newCode("contract_unbound", 409,
		"Contract {contract} is bound to this cluster, but revision {revision} is not, "+
			"so the vendor's programs would reject its seats.",
		"Ask the vendor to sign the revision with the same `cluster_key` as the previous revision.")

	VendorNotFound = newCode("vendor_not_found", 404,
		"Vendor {vendor} does not exist.",
		"`licet contract vendor list` shows the vendors, and `licet contract vendor add` adds one.")
	VendorExists = newCode("vendor_exists", 409,
		"Vendor {vendor} already exists, with different keys.",
		"Choose another name. If the vendor has a new key, ask them for a key rotation record, "+
			"and load it with `licet contract vendor key apply`.")
	VendorRemoved = newCode("vendor_removed", 409,
		"Vendor {vendor} has been removed.",
		"An operator can add the vendor again with `licet contract vendor add {vendor} FILE`.")
	VendorInUse = newCode("vendor_in_use", 409,
		"Vendor {vendor} is still in use: contract {contract} has {what} {which}.",
		"Delete the vendor's pools and instances first. "+
			"To find them, run `licet pool list` and `licet instance list` with --contract {contract}.")
	VendorNameFixed = newCode("vendor_name_fixed", 409,
		"Vendor {vendor} can't be renamed, because the names of its contracts include the vendor's name.",
		"Keep the current name. Only the cluster's first vendor can be renamed.")
	VendorNeeded = newCode("vendor_needed", 409,
		"A token with the vendor role must name one vendor (vendors in this cluster: {vendors}).",
		"Name the vendor (`licet token create` with --vendor). "+
			"If it is missing, add it first with `licet contract vendor add`.")
	VendorDiffers = newCode("vendor_differs", 409,
		"Pool {pool} and contract {contract} belong to different vendors.",
		"Create a new pool for that contract.")
	VendorLimitReached = newCode("vendor_limit_reached", 409,
		"The cluster has reached its limit of {max} vendors, including removed ones.",
		"Use another cluster for additional vendors.")
	ContractAmbiguous = newCode("contract_ambiguous", 409,
		"More than one vendor has a contract named {contract}.",
		"Use one of these names instead: {choices}.")

	VendorKeyTaken = newCode("vendor_key_taken", 409,
		"Key {key} already belongs to another vendor.",
		"Two vendors can't share a key. An operator can see who owns it with `licet contract vendor list`.")
	VendorKeyRevoked = newCode("vendor_key_revoked", 409,
		"Vendor key {key} has been revoked.",
		"Ask the vendor for a document signed with an active key (`licet contract vendor key list` shows them). "+
			"A revoked key can't be restored.")
	VendorKeyNotFound = newCode("vendor_key_not_found", 404,
		"Vendor key {key} does not exist.",
		"`licet contract vendor key list` shows the keys.")
	VendorKeyOutranked = newCode("vendor_key_outranked", 409,
		"Vendor key {signer} can't revoke or limit key {key}, which ranks higher.",
		"Ask the vendor for a key rotation record signed with {key} or a key that ranks higher. "+
			"`licet contract vendor key list` shows the keys in order.")
	LastVendorKey = newCode("last_vendor_key", 409,
		"Vendor key {key} can't be revoked or limited: it is the vendor's last active key without limits.",
		"Ask the vendor for a key rotation record that replaces the key. "+
			"They create it with `licet vendor endorse`, using both --adds and --revokes.")
	VendorKeyLimited = newCode("vendor_key_limited", 409,
		"Vendor key {key} ({name}) is not allowed to sign this: {what} is {asked}, "+
			"but the key's limits allow {allowed}.",
		"Ask the vendor to sign it, or ask the key's owner for a contract within the limits.")
	VendorKeyLimitReached = newCode("vendor_key_limit_reached", 409,
		"The limit of {max} vendor keys has been reached.",
		"Keep using the active keys. `licet contract vendor key list` shows them.")

	SigningKeyNotFound = newCode("signing_key_not_found", 404,
		"The cluster has no signing key {key}.",
		"`licet cluster signing-key show` shows the keys.")
	SigningKeyInUse = newCode("signing_key_in_use", 409,
		"Key {key} is the cluster's current signing key.",
		"Switch to a new key first with `licet cluster signing-key rotate`.")
	SigningKeyLimitReached = newCode("signing_key_limit_reached", 409,
		"The cluster has reached its limit of {max} signing keys.",
		"Retire the oldest key with `licet cluster signing-key retire`. "+
			"Documents signed with that key then become invalid.")

	InstanceNotFound = newCode("instance_not_found", 404,
		"Instance {serial} does not exist.",
		"`licet instance list` shows the instances.")
	InstanceRemoved = newCode("instance_removed", 410,
		"Instance {serial} has been deleted, and its serial number can't be reused.",
		"Create a new instance.")
	InstanceExists = newCode("instance_exists", 409,
		"Contract {contract} already has an instance named {name} (serial number {serial}).",
		"Choose another name, or resize the existing instance.")
	KeyInvalid = newCode("key_invalid", 422,
		"The license key was rejected: {reason}.",
		"Get the instance's license key with `licet instance key`.")
	KeyStale = newCode("key_stale", 409,
		"This license key for instance {serial} is out of date: it has revision {revision}, "+
			"and the current revision is {current}.",
		"Get the current license key with `licet instance key {serial}`.")
	AreaFull = newCode("area_over_allocation", 409,
		"Area {area} of instance {serial} would have {active} active user{active:s} (up from {before}), "+
			"but its allocation is {allocation}.",
		"Block or delete {excess} user{excess:s}. No user can be activated while the area is over its allocation.")

	PoolNotFound = newDenial("pool_not_found", 404, Bursts,
		"Pool {pool} does not exist.",
		"`licet pool list` shows the pools.")
	PoolExists = newCode("pool_exists", 409,
		"Pool {pool} already exists, for contract {contract}."+
			"[stopping? It is being deleted, and will disappear when the jobs on its "+
			"{stopping} seat{stopping:s} have stopped.]",
		"Choose another name, or "+
			"[stopping?wait for the jobs to stop (`licet lease list --pool {pool}`)|update the existing pool].")
	PoolChanged = newCode("pool_changed", 412,
		"Pool {pool} has changed since you read it: its revision is {revision}, not {expected}.",
		"Review it with `licet pool show {pool}`, then repeat your change. "+
			"`licet audit show {revision}` shows who changed it last.")
	ChangedMeanwhile = newCode("changed_meanwhile", 412,
		"Somebody else has {how} {what} in the meantime: the revision is {revision}, not {expected}.",
		"Read it again, then repeat your change. `licet audit list` shows who changed it last.")
	TermsExceeded = newCode("terms_exceeded", 409,
		"The pool's settings for {product} ({asked}) are more generous "+
			"than contract {contract} allows ({allowed}).",
		"A pool can only be stricter than its contract. Change {field}, or ask the vendor for different terms.")
	PoolInUse = newCode("pool_in_use", 409,
		"Pool {pool} is still in use, with {used} seat{used:s} taken"+
			"[offered? ({offered} of them offered to queued requests)]"+
			"[waiting? and {waiting} request{waiting:s} in the queue].",
		"Deactivate the pool and wait until its seats are checked in, or force the deletion "+
			"(`licet pool delete {pool} --force`), which ends its leases and queued requests.")
	ContractInUse = newCode("contract_in_use", 409,
		"Pool {pool} has {used} of {line} in use under contract {contract}, "+
			"and no other contract of the pool can take over those leases.",
		"Wait until the seats are checked in, or add a contract that has room for them and allows the same "+
			"releases and borrowing. If a seat costs more units in that contract, "+
			"the pool's size and limits need room too.")
	PoolInactive = newDenial("pool_inactive", 409, NotYet|Bursts,
		"Pool {pool} is not active.",
		"An operator can activate it with `licet pool activate {pool}`.")
	PoolEnded = newDenial("pool_ended", 409, NotAnyMore|Bursts,
		"Pool {pool} expired on {end}.",
		"Ask an operator to extend the pool.")
	ProductNotInPool = newDenial("product_not_in_pool", 404, Bursts,
		"Pool {pool} does not include product {product}.",
		"`licet pool show {pool}` shows its products.")
	NoPool = newDenial("no_pool", 404, Bursts,
		"Product {product}[vendor? from vendor {vendor}]"+
			"[vendor_keys? from the vendor with key {vendor_keys}] is not in any pool that you can use.",
		"Check the product's name, or ask an operator for a pool that includes it. "+
			"`licet pool list` shows the pools.")
	ProductAmbiguous = newDenial("product_ambiguous", 409, Bursts,
		"More than one [customers?customer has {product}, and the request doesn't say whose license is meant|"+
			"vendor has a product named {product}: {vendors}].",
		"[customers?Name the customer's pool, or use their license key. "+
			"`licet contract list` shows their contract, and `licet pool list` its pool|"+
			"Name the vendor (`licet checkout` with --vendor) or the pool].")
	ProductNotGranted = newDenial("product_not_granted", 409, NotAnyMore|Bursts,
		"Contract {contract} does not include product {product}.",
		"`licet contract show {contract}` lists its products. Ask the vendor to add the product if you need it.")
	ReleaseNotCovered = newDenial("release_not_covered", 409, Bursts,
		"Contract {contract} only covers versions of {product} released before {until}, "+
			"and this version was released on {released}.",
		"Use an earlier version, or ask the vendor to extend the update period.")
	UserBarred = newDenial("user_barred", 403, NotForYou|Bursts|SeeAccess,
		"User {user} is not allowed to use {of} {name}: {rule}.",
		"Ask an operator to change the access restriction.")
	ProjectRequired = newDenial("project_required", 409, 0,
		"Product {product} is licensed by project ({model} tokens), but the request does not name a project.",
		"Name the project in the request.")
	ProjectNotAllowed = newDenial("project_not_allowed", 409, 0,
		"Product {product} has {model} seats, so it can't be checked out for a project.",
		"Check it out without naming a project.")
	TokenIsOne = newDenial("token_is_one", 409, 0,
		"Product {product} is licensed by project ({model} tokens). "+
			"A project takes exactly one token, which can't be borrowed.",
		"Ask for a count of 1, without borrowing.")
	ProductCounted = newDenial("product_counted", 409, 0,
		"Product {product} is sold by the number of uses, so it has no seats to check out.",
		"Ask for uses instead, with `licet use {product}` or with the call `use` of a library from 0.10.0 or later.")
	TTLOutOfBounds = newDenial("ttl_out_of_bounds", 409, Bursts,
		"Pool {pool} allows a lease time (TTL) of {min} to {max} seconds, but you asked for {ttl}.",
		"Ask for a lease time in that range, or leave it out to use the default.")
	HeadStartTooLong = newDenial("head_start_too_long", 409, Bursts,
		"You asked for a queue priority of {asked} second{asked:s}, but your limit in pool {pool} is {max}.",
		"Ask for a lower priority. An operator can raise the limit with --max-head-start, either for everybody "+
			"(`licet pool update {pool}`) or for one token (`licet token update`).")
	CountAboveLimit = newDenial("count_above_limit", 409, Bursts,
		"Pool {pool} can grant at most {max} seat{max:s} of {product}[where? with {where}], "+
			"but you asked for {asked}."+seatCost,
		"Ask for at most {max} seat{max:s}.")

	PoolFull = newDenial("pool_full", 409, NotNow|Queues|CountsUnits|Scarce|Bursts|SeeHolders,
		noSeatFree+" in pool {pool} "+seatsInUse+"."+waitingInQueue+youAsked,
		queueOrRetry)
	CapReached = newDenial("cap_reached", 409, NotNow|Queues|CountsUnits|Scarce|Bursts|SeeHolders,
		noSeatFree+" for product {product} in pool {pool} ({used} "+inUse+", capped at {limit})."+
			offeredInPool+waitingInQueue+youAsked,
		queueOrRetry)
	SeatsReserved = newDenial("seats_reserved", 409, NotNow|Queues|CountsUnits|Scarce|Bursts|SeeAccess,
		noSeatFree+" for product {product} in pool {pool} ({used} of {limit} "+inUse+" or reserved for others)."+
			offeredInPool+waitingInQueue+youAsked,
		queueOrRetry)
	QuantityReached = newDenial("quantity_reached", 409, NotNow|Queues|CountsUnits|Scarce|Bursts|SeeHolders,
		noSeatFree+" for product {product} in pool {pool} ({used} of the contract's {limit} "+inUse+")."+
			offeredInPool+waitingInQueue+youAsked,
		queueOrRetry)
	QueueAhead = newDenial("queue_ahead", 409, NotNow|Queues|CountsUnits|Scarce|Bursts|SeeHolders,
		"Pool {pool} is holding its free seats [where?with {where} for earlier requests|"+
			"of {product} for earlier requests "+seatsInUse+"]."+waitingInQueue+youAsked,
		ifNoQueue+"Wait in the queue (`licet checkout` with --queue)]. Seats are granted in queue order.")
	QueueFull = newDenial("queue_full", 409, Scarce|Bursts|SeeHolders,
		"The queue of pool {pool} is full ({ahead} request{ahead:s} waiting, and the limit is {limit}).",
		"Try again later. An operator can raise the limit with `licet pool update {pool} --queue-limit N`.")
	UserQueueFull = newDenial("user_queue_full", 409, Bursts,
		"User {user} already has {tickets} request{tickets:s} waiting in pool {pool}, "+
			"and the limit per user is {limit}.",
		"Try again when a waiting request has been granted. "+
			"An operator can raise the limit with `licet pool update {pool} --queue-limit-each N`.")
	ClientLimitReached = newDenial("client_limit_reached", 409, Bursts,
		"API token {token} ({name}) has reached its limit on {what} ({held} of {max}).",
		"Release some first, or ask an operator to raise the limit "+
			"(`licet token update {token}` with --max-leases or --max-tickets).")

	SeatNotFound = newDenial("seat_not_found", 404, 0,
		"Pool {pool} has no seat [where?[seat?{seat} ]with {where}|{seat}]."+
			"[combined? Each condition matches some seat, but no seat matches them all.]",
		"[where?Change the conditions. ][combined?To accept one of several items, write KEY~=A,B. ]"+
			"Only the seats of a resource pool have [where?values|names and numbers], "+
			"which `licet pool seat list {pool}` shows to operators.")
	SeatInUse = newDenial("seat_in_use", 409, NotNow|Queues|SeeHolders,
		"[where?[parts?Not all of the job's seats are|[asked>1?Not enough seats with {where} are|"+
			"No seat with {where} is]] free in pool {pool} "+
			"({used} of {limit} in use)."+youAsked+
			"|Seat {seat} of pool {pool} is in use.]",
		ifNoQueue+"Wait in the queue (`licet checkout` with --queue), or ask for any free seat].")
	SeatOutOfService = newDenial("seat_out_of_service", 409, NotNow|Queues,
		"[seat?Seat {seat} of pool|Pool] {pool} is out of service[until? until {until}]: {note}."+
			"[reserved? The seats that are in service are reserved for others.]",
		ifNoQueue+"Wait in the queue (`licet checkout` with --queue)]. "+
			"[until?`licet pool show {pool}` lists the planned maintenance|"+
			"An operator can put the seat back into service with `licet pool seat enable {pool} {seat}`].")
	SeatNameInUse = newCode("seat_name_in_use", 409,
		"[other?Pool {pool} can't have seat {seat}, because pool {other} has a seat with the same name and values"+
			"[lease?, which lease {lease} is using]. Two jobs could get the same resource|"+
			"Seat {seat} of pool {pool} can't be renamed, renumbered or removed while lease {lease} is using it].",
		"[other?[files?If you have renamed the pool, run `licet apply` with --prune once pool {other} is not in use|"+
			"[deleted?Repeat the change when that job has ended|If you are moving the seat, remove it from pool "+
			"{other} first]]. "+
			"If the two are different resources, [files?apply their files together, or ]"+
			"give one a value that tells them apart, such as its address|"+
			"Take it out of service with `licet pool seat disable {pool} {seat}`, "+
			"and repeat the change when its job has finished].")
	FaultNotAllowed = newCode("fault_not_allowed", 403,
		"[token?No job of API token {token} is using seat {seat} of pool {pool}|"+
			"Your token may not report seat {seat} of pool {pool} as broken].",
		"[token?Report a resource while your job still has it|"+
			"An operator can create a client token that may, with `licet token create` and --reports-faults].")

	LimitReached = newDenial("limit_reached", 409, NotNow|Queues|CountsUnits|Bursts|SeeAccess,
		"Pool {pool} allows at most {max} [cost?unit|seat]{max:s} for {whose} (limit \"{name}\"), "+
			"with {used} already in use or offered."+youAsked,
		"Check in some seats. "+ifNoQueue+"Otherwise, wait in the queue (`licet checkout` with --queue)]. "+
			"`licet pool show {pool}` shows the limits.")
	LimitTooSmall = newDenial("limit_too_small", 409, CountsUnits|Bursts,
		"Pool {pool} allows at most {max} [cost?unit|seat]{max:s} for {whose} (limit \"{name}\")."+youAsked,
		"Ask for fewer seats, or ask an operator to raise the limit.")
	BorrowBarred = newDenial("borrow_barred", 403, SeeAccess,
		"User {user} is not allowed to borrow {product} from pool {pool}: {rule}.",
		"Check it out without borrowing, or ask an operator to change the product's borrow_restriction.")
	GroupNotFound = newCode("group_not_found", 404,
		"Group {group} does not exist.",
		"`licet group list` shows the groups, and `licet group create` creates one.")
	GroupInUse = newCode("group_in_use", 409,
		"Group {group} is still used by [pools>1?{pools} pools, including|pool] {pool}.",
		"Remove the group from the rules of each pool first. `licet group list` shows the pools that use each group.")
	SequenceOutdated = newCode("sequence_outdated", 409,
		"Source {source} has already applied number {latest}, so the files of number {sequence} are out of date.",
		"Apply the latest files. If the numbers have started again, an operator can run "+
			"`licet apply --reset-sequence {source}`.")
	NotPrunable = newCode("not_prunable", 409,
		"[token?Token {name} [own?is the one that you are using|"+
			"[held?has leases or queued requests|was used in the last {days} days]]|"+
			"Instance {name} [used_by?still has the token {used_by}|[users?has named users|has been activated]]], "+
			"so it can't be pruned.",
		"Add it to the files, or [token?[own?run the command with another token|"+
			"revoke it with `licet token revoke {token}`]|"+
			"[used_by?remove that token from them too|delete it with `licet instance delete {serial}`]].")
	GroupLimitReached = newCode("group_limit_reached", 409,
		"This change to group {group} would result in {asked} {what}, but the limit is {max}.",
		"Remove unused groups or members, split the group, or use a domain or network in the pool's "+
			"rules instead.")

	BorrowNotAllowed = newDenial("borrow_not_allowed", 409, 0,
		"Pool {pool} does not allow borrowing {product}.",
		"Check it out without borrowing, or ask an operator to allow borrowing.")
	BorrowTooLong = newDenial("borrow_too_long", 409, 0,
		"Pool {pool} allows borrowing {product} for at most {max} day{max:s}, but you asked for {days}.",
		"Ask for at most {max} day{max:s}.")
	BorrowForbidden = newDenial("borrow_forbidden", 409, 0,
		"Contract {contract} does not allow borrowing {product}.",
		"Check it out without borrowing, or ask the vendor for different terms.")
	BorrowBeyondTerms = newDenial("borrow_beyond_terms", 409, 0,
		"Contract {contract} allows borrowing {product} for at most {max} day{max:s}, but you asked for {days}.",
		"Ask for at most {max} day{max:s}, or ask the vendor for different terms.")
	BorrowNotReturnable = newCode("borrow_not_returnable", 409,
		"Lease {lease} is borrowed until {until}, and contract {contract} does not allow returning "+
			"{product} early.",
		"Wait until the borrowed seat expires, or ask the vendor for different terms.")
	BorrowLowWater = newDenial("borrow_low_water", 409, NotNow|CountsUnits|Scarce,
		"Pool {pool} has too few seats of {product} left to borrow ({borrowed} of {limit} borrowable "+
			"[cost?unit|seat]{limit:s} taken[low_water?, and {low_water} kept for online use])."+youAsked,
		"Check it out without borrowing, or wait until a borrowed seat is returned.")
	LeaseNotReplaced = newDenial("lease_not_replaced", 409, 0,
		"The checkout can't replace lease {lease}: {why}.",
		"Keep the existing lease, or check out an additional seat.")
	BorrowNotRenewable = newCode("borrow_not_renewable", 409,
		"Lease {lease} is a borrowed seat, which has a fixed expiry and can't be renewed.",
		"To keep the seat longer, borrow it again. "+
			"`licet-seat borrow` replaces the existing borrowed seat automatically.")
	BorrowTokenNeeded = newCode("borrow_token_needed", 409,
		"Lease {lease} is a borrowed seat, so it can't be checked in like a normal lease.",
		"Use its borrow token to return it early.")
	TokenInvalid = newCode("borrow_token_invalid", 422,
		"The borrow token was rejected: {reason}.",
		"Send the token exactly as you received it when you borrowed the seat.")

	ProjectBusy = newDenial("project_busy", 409, HeldByProject|Bursts,
		"Somebody is already connected to project {project}, and its mono token (product {product}, "+
			"pool {pool}) allows only one connection.",
		"Try again when they have disconnected.")
	ProjectOpenAsTeam = newDenial("project_open_as_team", 409, HeldByProject,
		"Project {project} is already open with a team token (product {product}, pool {pool}, "+
			"{connections} connection{connections:s}).",
		"Connect with product {product}, or convert the project.")
	ProjectOpenAsMono = newDenial("project_open_as_mono", 409, HeldByProject,
		"Project {project} is already open with a mono token (product {product}, pool {pool}).",
		"Connect after the project has been closed, or convert the project.")
	ProjectShared = newCode("project_shared", 409,
		"Project {project} has {connections} connections, but a mono token allows only one.",
		"Ask the other users to disconnect first.")

	LeaseNotFound = newCode("lease_not_found", 404,
		"Lease {lease} never existed.",
		"`licet lease list` shows the leases.")
	NothingAnchored = newCode("nothing_anchored", 409,
		"No lease has its home node at site {site}, so there are no seats to free.",
		"`licet status` shows which sites are keeping seats through a network partition.")
	LeaseEnded = newCode("lease_ended", 410,
		"Lease {lease} has ended.",
		"Check out a new seat.")
	NotHolder = newCode("not_holder", 403,
		"The handle does not belong to lease {lease}.",
		"Use the handle that came with the lease, or ask an operator to revoke the lease.")
	TicketNotFound = newCode("ticket_not_found", 404,
		"Ticket {ticket} never existed.",
		"`licet queue list` shows the tickets of a pool.")
	TicketGone = newCode("ticket_gone", 410,
		"Ticket {ticket} is no longer in the queue: it was claimed, was cancelled or has expired.",
		"Request a seat again.")
	NotTicketHolder = newCode("not_ticket_holder", 403,
		"The handle does not belong to ticket {ticket}, or has been replaced by a newer one.",
		"Use the ticket's latest handle. Repeating a request from the same host replaces the handle.")
	NotOffered = newCode("not_offered", 409,
		"Ticket {ticket} is still waiting for a seat[ahead?, with {ahead} request{ahead:s} ahead of it].",
		"Wait until a seat is offered, then claim it.")

	InstanceReports = newCode("instance_reports", 409,
		"Instance {serial} manages its own users, and only reports their numbers to licet.",
		"Change the users in the application itself. "+
			"If the report was a mistake, undo it with `licet instance forget-report {serial}`.")
	InstanceKeepsAccounts = newCode("instance_keeps_accounts", 409,
		"Instance {serial} has {accounts} named user{accounts:s} in licet, "+
			"so it can't report its own user counts.",
		"Activate it without user counts, or delete its named users first.")
	ReportMissing = newCode("report_missing", 409,
		"Instance {serial} has not reported any user counts.",
		"If the instance manages its own users, report their numbers first. "+
			"Otherwise, create and block its users in licet.")
	AreaNotFound = newCode("area_not_found", 404,
		"Instance {serial} has no allocation for area {area}.",
		"Use one of its areas, or add an allocation for this area with `licet instance update {serial}`.")
	SeatLimitReached = newCode("seat_limit_reached", 409,
		"[asked?There is no room for {asked} more user{asked:s}|No license is free] in area {area} "+
			"of instance {serial} ({active} of {allocation} in use"+
			"[blocked?, {blocked} user{blocked:s} blocked])."+
			"[allocated? Its allocation is {allocated}, but the contracts grant {max} for all instances together.]",
		"Block or delete users[allocated? in any of the instances|, increase the instance's allocation], "+
			"or ask the vendor for more licenses (`licet contract request create`).")
	AccountNotFound = newCode("account_not_found", 404,
		"Instance {serial} has no user {account}.",
		"`licet account list {serial}` shows its users.")
	AccountExists = newCode("account_exists", 409,
		"Instance {serial} already has a user {account}"+
			"[user?, and the list gives that name to the user {user}. One of them is blocked, so nothing was changed|].",
		"[user?Check the permanent ids in the list. If the name has really passed on, first rename or delete {account} "+
			"with `licet account rename` or `licet account delete`.|"+
			"Choose another name; case is ignored, and a login stands for its address at the login domain. "+
			"If two named users are the same person, merge them using `licet account rename` with --merge.]")
	AccountTwice = newCode("account_twice", 409,
		"[account?The user {account}|Line {line}] repeats the name or the permanent id of an earlier line.",
		"List each person only once, even if their name is written differently. "+
			"If different people share an id, leave the ids out (`licet account sync` with --id-column none).")
	TooManyMissing = newCode("too_many_missing", 409,
		"The list is missing {missing} active user{missing:s} of instance {serial}, "+
			"but this sync may block at most {max}. Nothing was changed.",
		"Check that the list is complete. If these users have left, allow the sync to block {missing}.")
	TooManyDisabled = newCode("too_many_disabled", 409,
		"The list marks {disabled} active user{disabled:s} of instance {serial} as disabled, "+
			"but this sync may block at most {max}. Nothing was changed.",
		"Check the states in the list. If these users have left, allow the sync to block them "+
			"(`licet account sync` with --block-disabled {disabled}).")
	NoLogins = newCode("no_logins", 409,
		"Instance {serial} has never reported a login, so licet can't tell who is dormant. Nobody was blocked.",
		"Have the application check its logins with licet, or block each user with `licet account block`.")
	ImportRefused = newCode("import_refused", 409,
		"{rejected} of {rows} row{rows:s} can't be imported into instance {serial}. Nothing was changed.",
		"Correct or remove the rejected rows, then import the whole list again.")
	StagingNotFound = newCode("staging_not_found", 404,
		"This instance has no staged list named {staging}.",
		"Upload the parts again. Staged parts are kept until they are used, for an hour at most.")
	StagingIncomplete = newCode("staging_incomplete", 409,
		"Part {part} of {parts} is missing from the staged upload {staging}.",
		"Upload that part, then try again.")
	StagingMismatch = newCode("staging_mismatch", 409,
		"The staged list {staging} ({accounts} user{accounts:s} in {parts} part{parts:s}) does not match the "+
			"list that the request describes.",
		"Upload its parts again, or delete it. "+
			"A staged list is kept for an hour, and only a few lists can be staged at once.")
	StagingLimitReached = newCode("staging_limit_reached", 409,
		"This upload would result in {asked} staged {what}, but the limit is {max}.",
		"If the list is too long, split it. If other staged lists take up the space, "+
			"try again when they have been used, or have expired after an hour.")

	RequestNotFound = newCode("request_not_found", 404,
		"License request {request} does not exist.",
		"`licet contract request list` shows the requests.")
	RequestClosed = newCode("request_closed", 409,
		"License request {request} is already closed ({state}).",
		"Create a new request with `licet contract request create`.")
	RequestTooSmall = newCode("request_too_small", 409,
		"The request is for {seats} seat{seats:s}, but the minimum is {least}.",
		"Ask for at least {least} more seats at a time.")
	RequestTooLarge = newCode("request_too_large", 409,
		"Contract {contract} has {max} seat{max:s} in area {area}, so you can't move {seats} out of that area.",
		"Ask to move at most {max}.")
	RequestLimitReached = newCode("request_limit_reached", 409,
		"Contract {contract} has reached its limit of {open} open license requests.",
		"Withdraw one with `licet contract request withdraw`, or wait for the vendor to respond.")

	WebhookNotFound = newCode("webhook_not_found", 404,
		"Webhook {webhook} does not exist.",
		"`licet settings webhook list` shows the webhooks.")
	WebhookLimitReached = newCode("webhook_limit_reached", 409,
		"The cluster has reached its limit of {max} webhooks.",
		"Delete one with `licet settings webhook delete`, or have one receiver forward notifications "+
			"to the others.")
	DeliveryNotFound = newCode("delivery_not_found", 404,
		"Delivery {delivery} does not exist.",
		"`licet settings notification deliveries` shows the deliveries of all notifications that "+
			"are still stored.")

	Forbidden = newCode("forbidden", 403,
		"The role {role} may not do this: {reason}.",
		"Ask an operator for a token with this permission (`licet token create`). "+
			"`licet token self` shows what your current token can do.")
	AlreadyBootstrapped = newCode("already_bootstrapped", 409,
		"The first operator token has already been created: "+
			"the cluster has {operators} operator token{operators:s} without an expiry.",
		"Create more tokens with `licet token create`. "+
			"If all operator tokens are lost, authenticate with the token in a node's auth.operator_token_file.")
	TokenNotFound = newCode("token_not_found", 404,
		"Token {token} does not exist. It may have been revoked.",
		"`licet token list` shows the tokens. Add --revoked to see revoked ones.")
	TokenExpired = newCode("token_expired", 409,
		"The token's expiry, {expiry}, is in the past.",
		"Choose an expiry in the future.")
	TokenLimitReached = newCode("token_limit_reached", 409,
		"The limit of {max} tokens has been reached.",
		"Revoke tokens that are no longer used. `licet token list` shows when each was last used.")
	LastOperator = newCode("last_operator_token", 409,
		"Token {token} ({name}) can't be revoked, because it is the last operator token without an expiry.",
		"Create another one first with `licet token create --role operator`.")
	PersonHasRole = newCode("person_has_role", 409,
		"{user} already has a role.",
		"Remove the current role first with `licet token revoke {token}`.")

	ShareExceeded = newCode("share_exceeded", 409,
		"Site {site} would have {asked} of {line} from contract {contract}, but its quota is {max}.",
		"Ask for less, reduce the site's other instances or pools, or ask an operator for a larger quota "+
			"(`licet contract quota set`).")
	PersonBlocked = newDenial("person_blocked", 403, NotForYou,
		"An administrator has blocked {user}.",
		afterBlock+" An administrator can lift the block with `licet person unblock`.")
	BlockNotFound = newCode("block_not_found", 404,
		"There is no block of {user} that you can lift[customer? at customer {customer}].",
		"Use the name and the customer that `licet person blocked` shows. Only an operator can lift an operator's block.")
	BlockExists = newCode("block_exists", 409,
		"{user} is already blocked from {since}.",
		"To let them work for longer, lift the block with `licet person unblock`, and then set the date. "+
			"Only an operator can lift an operator's block.")
	PersonExists = newCode("person_exists", 409,
		"The name {user} is in use already, in {what}, so it may be somebody else's.",
		"Check the new name. If both names are the same person's, "+
			"confirm that (`licet person rename` with --same-person).")
	RenameNeedsOperator = newCode("rename_needs_operator", 409,
		"An operator has blocked {user} in the whole cluster, or set their last day, and the new name would escape that.",
		"Ask an operator to block the new name too, and then repeat the rename.")
	BlockOfSelf = newCode("block_of_self", 409,
		"You can't block {user}, because you are signed in as that person.",
		"Ask another administrator to do it.")
	BlockLimitReached = newCode("block_limit_reached", 409,
		"No more than {max} names can be blocked.",
		"Lift the blocks that you no longer need with `licet person unblock`.")
	PersonAmbiguous = newCode("person_ambiguous", 409,
		"The name {user} may be a different person's in each of these places: {places}. "+
			"[address?With your login domain, no block on it can reach them all, because it stands for {address}. |]"+
			"Nothing was changed.",
		"[address?Repeat `licet person block` with the address {address} for your own company, "+
			"or with --customer for each hosted customer that you mean.|"+
			"Repeat `licet person block` or `licet person forget` with --customer, to choose a hosted customer. "+
			"To reach everybody with this name, pass --everywhere.]")
	LoginAmbiguous = newCode("login_ambiguous", 409,
		"[former?The person's former name {former} is still in use|No login domain is set], "+
			"so licet can't tell whether {user} is the same person as {others}. Nothing was changed.",
		"[former?If the seats under that name are theirs, first run `licet person block` for it. "+
			"If they are a newcomer's, pass --exact.|"+
			"Set your company's domain with `licet settings set login_domain=DOMAIN`, or a hosted customer's with "+
			"`licet customer update --login-domain`. Or block each of the person's names with "+
			"`licet person block --exact`.]")
	ErasureReadmits = newCode("erasure_readmits", 409,
		"Erasing {user} would end their exclusion from {places}. Nothing was erased.",
		"First block {names} with `licet person block`, because a block outlasts the erasure. "+
			"If they may come back in, lift the exclusion.")
	PersonHasSeats = newCode("person_has_seats", 409,
		"This person still has {leases} lease{leases:s} and {tickets} queued request{tickets:s}. "+
			"Nothing was erased.",
		"End them with `licet person block`. Revoke borrowed seats with `licet lease revoke`, or wait until they "+
			"have expired. An external lease can only be ended on its own license server.")
)

// The errors that isolate customers from each other.
var (
	PoolNameTaken = newCode("pool_name_taken", 409,
		"The pool name {pool} is not available, because somebody else has or had a pool with that name.",
		"Choose another name, for example one that starts with the name of your company or site.")
	PoolFixed = newCode("pool_fixed", 409,
		"Pool {pool} is fixed, or this change would mark it as fixed. Only an operator can set or remove that mark, "+
			"change a fixed pool's size or expiry, delete it, or add seats in other pools of its contract.",
		"Ask the operator of this cluster. To ask the vendor for more seats, use `licet contract request create`.")
	CustomerDiffers = newCode("customer_differs", 409,
		"{what} belongs to one customer, and this change would transfer it to another, "+
			"along with its users and their history.",
		"Create a new one for the other customer. If the company has only changed its name, "+
			"keep the old name in its contracts, or rename a hosted customer with `licet customer update`.")
	CustomerNotFound = newCode("customer_not_found", 404,
		"No hosted customer has the name or id \"{wanted}\".",
		"Spell it as `licet customer list --removed` does.")
	CustomerNameTaken = newCode("customer_name_taken", 409,
		"The name \"{wanted}\" is reserved, or belongs to another customer.",
		"Choose another name, such as one that includes a customer number.")
	CustomerSuspended = newDenial("customer_suspended", 409, NotYet|Bursts,
		"The vendor has suspended your company's licenses.",
		"Contact [contact?{contact}|your license administrator].")
	CustomerRemoved = newDenial("customer_removed", 409, NotAnyMore,
		"The vendor has removed this customer.",
		"A customer comes back with a new contract or revision: `licet customer add FILE --existing`.")
	CustomerLimitReached = newDenial("customer_limit_reached", 409, 0,
		"This would bring you to {asked} {what}, but the quota per customer is {max}.",
		"Free up some of the quota if you can, or ask the operator of this cluster to do this for you.")
)

// The denials for borrowed seats that are locked to a machine.
var (
	BorrowNotMovable = newDenial("borrow_not_movable", 409, 0,
		"Lease {lease} is borrowed on another machine until {until}, and contract {contract} does not allow "+
			"moving {product} between machines.",
		"Wait until the borrowed seat expires, or ask the vendor for different terms.")
	BorrowNeedsLock = newDenial("borrow_needs_lock", 409, 0,
		"Contract {contract} locks each borrowed seat of {product} to a machine, "+
			"but the request has no machine fingerprint.",
		"Update the program that borrows the seat. "+
			"To borrow manually, run an up-to-date `licet-seat borrow` on that machine.")
)

// The errors of monitored pools.
var (
	PoolStale = newDenial("pool_stale", 409, NotNow|Queues,
		"Pool {pool} is stale: licet last saw it on server {server} at {seen}, "+
			"and doesn't know how many seats are free now.",
		ifNoQueue+"Wait in the queue (`licet checkout` with --queue)]. "+
			"An operator should check that server and the job that runs `licet observe {server}`.")
	LeaseOutside = newCode("lease_outside", 409,
		"Lease {lease} is an external lease: server {server} granted the seat, and licet only monitors it.",
		"Close the program, or remove the checkout on that server. "+
			"The lease ends the next time that the server is observed.")
	TooManyWatched = newCode("too_many_watched", 409,
		"This would result in {pools} monitored pools, but the limit is {max}.",
		"Delete monitored pools that you no longer need, or choose fewer with `licet observe --features`.")
	LogCursorMoved = newCode("log_cursor_moved", 409,
		"Another observer has read the log of server {server} in the meantime.",
		"Get the current cursor, and send the events after it.")
)
