package fsm

// The refusal codes. Each has a name, an HTTP status, a message and advice. The status determines
// the exit code. {name} stands for the fact of that name, and {name:s} for a plural "s" unless that
// fact is 1. The log stores only codes and facts, so the texts may change. A code that a checkout can
// get is a denial, and also names its classes. After adding a code, run `make generate`.
var (
	NotInitialised      = newCode("not_initialised", 503, "The cluster has no identity yet.", "Wait until its nodes have found each other; `licet status` shows who is missing.")
	AlreadyInitialised  = newCode("already_initialised", 409, "The cluster already has the id {cluster}.", "You need to do nothing.")
	Invalid             = newCode("invalid", 422, "The request is malformed", "Correct the request and send it again.")
	IdempotencyMismatch = newCode("idempotency_mismatch", 422, "Request id {request_id} was used before for another request.", "Send this request with a new Idempotency-Key.")
	Superseded          = newCode("superseded", 503, "The leader of term {stamped} was replaced before it wrote the request, in term {landed}; nothing was done.", "Send the request again.")

	DocumentInvalid   = newCode("document_invalid", 422, "The document is refused ({reason})", "Check it with `licet vendor verify`, and ask the vendor for a document signed with a key that this cluster knows.")
	RevisionStale     = newCode("revision_stale", 409, "Contract {contract} is at revision {current}; revision {revision} is older.", "Ask the vendor for a revision above {current}.")
	RevisionConflict  = newCode("revision_conflict", 409, "Contract {contract} already has a revision {revision} with other content.", "Ask the vendor to sign the change as revision {next}.")
	ContractNotFound  = newCode("contract_not_found", 404, "There is no contract {contract}.", "`licet contract list` shows the contracts.")
	ContractExhausted = newCode("contract_exhausted", 409, "Contract {contract}, {of} {line}: {asked} asked, {free} free ({allocated} of {max} allocated).", "Ask for no more than is free, reduce what has been given out, or ask the vendor for more.")
	ContractPending   = newDenial("contract_not_started", 409, notYet|Bursts, "Contract {contract} starts on {start}.", "Try again then.")
	ContractEnded     = newDenial("contract_ended", 409, notAnyMore|Bursts, "Contract {contract} ended on {end} (expiry and grace).", "Ask the vendor for a revision with a later expiry.")
	ContractElsewhere = newCode("contract_elsewhere", 409, "Contract {contract} is for the cluster with key {key}, which is not this one.", "Send the vendor this cluster's key, and ask for the contract with it: `licet cluster keys` shows the key.")
	ContractUnbound   = newCode("contract_unbound", 409, "Contract {contract} is for this cluster alone, but revision {revision} does not say so. The vendor's programs would refuse its seats.", "Ask the vendor to sign the revision with the same `cluster_key` as the one before.")

	VendorNotFound     = newCode("vendor_not_found", 404, "There is no vendor {vendor}.", "`licet vendors list` shows the vendors, and `licet vendors add` adds one.")
	VendorExists       = newCode("vendor_exists", 409, "There is a vendor {vendor} already, with other keys.", "Choose another name. If that vendor has a new key, ask it for a statement for `licet vendors key apply`.")
	VendorRemoved      = newCode("vendor_removed", 409, "Vendor {vendor} was removed.", "An operator brings it back with `licet vendors add {vendor} FILE`.")
	VendorInUse        = newCode("vendor_in_use", 409, "Vendor {vendor} is in use: contract {contract} has {what} {which}.", "Delete its pools and remove its instances first. `licet pool list` and `licet instance list` show them with --contract {contract}.")
	VendorNameFixed    = newCode("vendor_name_fixed", 409, "Vendor {vendor} can't be renamed, because its name is part of the names of its contracts.", "Keep the name. Only the cluster's first vendor can get another.")
	VendorNeeded       = newCode("vendor_needed", 409, "A token of the role vendor is for one vendor, and the cluster has: {vendors}.", "Name one with --vendor, or admit it first: `licet vendors add`.")
	VendorDiffers      = newCode("vendor_differs", 409, "Pool {pool} has another vendor than contract {contract}.", "Make a new pool for that contract.")
	VendorLimitReached = newCode("vendor_limit_reached", 409, "{max} vendors were admitted, which is the maximum; removed ones count, too.", "Use another cluster for further vendors.")
	ContractAmbiguous  = newCode("contract_ambiguous", 409, "Several vendors have a contract {contract}.", "Write one of these instead: {choices}.")

	VendorKeyTaken        = newCode("vendor_key_taken", 409, "The key {key} belongs to another vendor.", "One key can't belong to two vendors. An operator sees whose it is with `licet vendors list`.")
	VendorKeyRevoked      = newCode("vendor_key_revoked", 409, "The vendor key {key} was revoked.", "Ask the vendor for a document signed with a key that is in force: `licet vendors key list` shows them. A revoked key never comes back.")
	VendorKeyNotFound     = newCode("vendor_key_not_found", 404, "There is no vendor key {key}.", "`licet vendors key list` shows the keys.")
	VendorKeyOutranked    = newCode("vendor_key_outranked", 409, "The vendor key {signer} can't revoke or limit {key}, which comes before it.", "Ask the vendor for a statement signed with {key}, or with a key before it: `licet vendors key list` shows their order.")
	LastVendorKey         = newCode("last_vendor_key", 409, "The vendor key {key} is the last one in force.", "Ask the vendor for a statement that puts another key in its place: `licet vendor endorse` with --adds and --revokes.")
	VendorKeyLimited      = newCode("vendor_key_limited", 409, "The vendor key {key} ({name}) is limited: {what} is {asked}, and the vendor allows {allowed}.", "Ask the vendor to sign it, or ask the key's holder for a contract within the limits.")
	VendorKeyLimitReached = newCode("vendor_key_limit_reached", 409, "There are {max} vendor keys, which is the maximum.", "Go on with the keys that are in force; `licet vendors key list` shows them.")

	SigningKeyNotFound     = newCode("signing_key_not_found", 404, "The cluster has no signing key {key}.", "`licet cluster signing-key show` shows the keys.")
	SigningKeyInUse        = newCode("signing_key_in_use", 409, "The cluster signs with key {key}.", "Have it use another one first: `licet cluster signing-key rotate`.")
	SigningKeyLimitReached = newCode("signing_key_limit_reached", 409, "The cluster has {max} signing keys, which is the maximum.", "Retire the oldest with `licet cluster signing-key retire`. Documents that it signed then become invalid.")

	InstanceNotFound = newCode("instance_not_found", 404, "There is no instance {serial}.", "`licet instance list` shows the instances.")
	InstanceRemoved  = newCode("instance_removed", 410, "Instance {serial} was removed; its serial number is never used again.", "Create a new instance.")
	InstanceExists   = newCode("instance_exists", 409, "Contract {contract} already has an instance {name}: {serial}.", "Choose another name, or resize that instance.")
	KeyInvalid       = newCode("key_invalid", 422, "The license key is refused ({reason})", "Fetch the instance's key with `licet instance key`.")
	KeyStale         = newCode("key_stale", 409, "The license key of instance {serial} has revision {revision}; {current} is in force.", "Fetch the instance's current key with `licet instance key {serial}`.")
	AreaFull         = newCode("area_over_allocation", 409, "Instance {serial}, area {area}: {active} active, {before} before, {allocation} allocated.", "Block or delete {excess} account{excess:s}; nothing becomes active while the area is over its allocation.")

	PoolNotFound      = newDenial("pool_not_found", 404, Bursts, "There is no pool {pool}.", "`licet pool list` shows the pools.")
	PoolExists        = newCode("pool_exists", 409, "There is a pool {pool} already; it belongs to contract {contract}.", "Choose another name, or change that pool.")
	PoolChanged       = newCode("pool_changed", 412, "Pool {pool} is at revision {revision}, not at {expected}: it was changed meanwhile.", "Look at it again with `licet pool show {pool}` and repeat the change; `licet audit show {revision}` says who made the last one.")
	ChangedMeanwhile  = newCode("changed_meanwhile", 412, "Somebody has {how} {what} meanwhile: the revision is {revision}, not {expected}.", "Read it again, and repeat your change. `licet audit list` says who made the last one.")
	TermsExceeded     = newCode("terms_exceeded", 409, "The pool would give {product} {asked}, but contract {contract} allows {allowed}.", "A pool may only be stricter than its contract. Change {field}, or ask the vendor for other terms.")
	PoolInUse         = newCode("pool_in_use", 409, "Pool {pool} has {used} seat{used:s} in use, {offered} of them offered, and {waiting} ticket{waiting:s} waiting.", "Deactivate it and wait until they are back, or delete it with --force, which ends them.")
	ContractInUse     = newCode("contract_in_use", 409, "Pool {pool} has {used} of {line} in use from contract {contract}, and its other contracts can't take them over.", "Wait until they are returned, or add a contract that covers their releases and borrows and has room for them. If seats cost more units there, the pool's size and limits need room, too.")
	PoolInactive      = newDenial("pool_inactive", 409, notYet|Bursts, "Pool {pool} is not active.", "An operator activates it with `licet pool activate {pool}`.")
	PoolEnded         = newDenial("pool_ended", 409, notAnyMore|Bursts, "Pool {pool} was valid until {end}.", "Ask the operator for a later date.")
	ProductNotInPool  = newDenial("product_not_in_pool", 404, Bursts, "Pool {pool} has no product {product}.", "`licet pool show {pool}` shows its products.")
	NoPool            = newDenial("no_pool", 404, Bursts, "No pool that you may use has a product {product}.", "Check the product's name, or ask the operator for a pool that has it: `licet pool list` shows the pools.")
	ProductAmbiguous  = newDenial("product_ambiguous", 409, Bursts, "Several vendors have a product {product}: {vendors}.", "Name the vendor (`--vendor`) or the pool.")
	ProductNotGranted = newDenial("product_not_granted", 409, notAnyMore|Bursts, "Contract {contract} grants no product {product}.", "`licet contract show` lists its products. For another one, ask the vendor.")
	ReleaseNotCovered = newDenial("release_not_covered", 409, Bursts, "Contract {contract} covers releases of {product} before {until}; this one is of {released}.", "Use an earlier release, or ask the vendor to renew the updates.")
	UserBarred        = newDenial("user_barred", 403, notForYou|Bursts|SeeAccess, "User {user} is kept out of {of} {name} ({rule}).", "Ask the operator to change its restriction.")
	ProjectRequired   = newDenial("project_required", 409, 0, "Product {product} has {model} tokens, which only projects can take, and the request names no project.", "Name the project.")
	ProjectNotAllowed = newDenial("project_not_allowed", 409, 0, "Product {product} is {model}, so a project can't take its seats.", "Leave the project out.")
	TokenIsOne        = newDenial("token_is_one", 409, 0, "Product {product} has {model} tokens: a project takes one, and it can't be borrowed.", "Ask for a count of 1, without borrowing.")
	TTLOutOfBounds    = newDenial("ttl_out_of_bounds", 409, Bursts, "Pool {pool}: a TTL of {ttl} s is not between {min} and {max} s.", "Ask for a TTL in that range, or leave it out to get the default.")
	HeadStartTooLong  = newDenial("head_start_too_long", 409, Bursts, "Pool {pool}: a head start of {asked} s was asked, and you may claim {max} s.", "Ask for a lower priority. An operator allows more with --max-head-start, for everybody with `licet pool update {pool}`, or for one token with `licet token update`.")
	CountAboveLimit   = newDenial("count_above_limit", 409, Bursts, "Pool {pool}, product {product}: {asked} seat{asked:s} asked, and there can never be more than {max}.", "Ask for at most {max}.")

	PoolFull           = newDenial("pool_full", 409, notNow|queues|weighed|Scarce|Bursts|SeeHolders, "Pool {pool}: {used} of {limit} in use, {offered} offered, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later.")
	CapReached         = newDenial("cap_reached", 409, notNow|queues|weighed|Scarce|Bursts|SeeHolders, "Pool {pool}, product {product}: {used} of {limit} in use, {offered} offered in the pool, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later.")
	SeatsReserved      = newDenial("seats_reserved", 409, notNow|queues|weighed|Scarce|Bursts|SeeAccess, "Pool {pool}, product {product}: {used} of {limit} in use or reserved for others, {offered} offered in the pool, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later.")
	QuantityReached    = newDenial("quantity_reached", 409, notNow|queues|weighed|Scarce|Bursts|SeeHolders, "Pool {pool}, product {product}: {used} of the contract's {limit} in use, {offered} offered in the pool, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later.")
	QueueAhead         = newDenial("queue_ahead", 409, notNow|queues|weighed|Scarce|Bursts|SeeHolders, "Pool {pool}, product {product}: {used} of {limit} in use, {offered} offered, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue): seats go to those who came first.")
	QueueFull          = newDenial("queue_full", 409, Scarce|Bursts|SeeHolders, "Pool {pool}: the queue has {ahead} ticket{ahead:s}, and the maximum is {limit}.", "Try again later. An operator can let more wait: `licet pool update {pool} --queue-limit N`.")
	UserQueueFull      = newDenial("user_queue_full", 409, Bursts, "{user} already waits with {tickets} request{tickets:s} in pool {pool}, and the maximum for one user is {limit}.", "Try again when one of them has its seat. An operator can let users wait with more: `licet pool update {pool} --queue-limit-each N`.")
	ClientLimitReached = newDenial("client_limit_reached", 409, Bursts, "API token {token} ({name}) is at its limit for {what}: it has {held}, and the maximum is {max}.", "Return some, or ask an operator to raise the limit: `licet token update {token}` with --max-leases or --max-tickets.")

	SeatNotFound     = newDenial("seat_not_found", 404, 0, "Pool {pool} has no seat {seat}.", "`licet pool seat list {pool}` shows its seats. Only a company's own seats have names and numbers.")
	SeatInUse        = newDenial("seat_in_use", 409, notNow|queues|SeeHolders, "Seat {seat} of pool {pool} is in use.", "Wait for it in the queue (`licet checkout` with --queue), or ask for any seat.")
	SeatOutOfService = newDenial("seat_out_of_service", 409, notNow|queues, "Seat {seat} of pool {pool} is out of service: {note}.", "Wait in the queue (`licet checkout` with --queue). An operator puts it back with `licet pool seat enable {pool} {seat}`.")
	SeatNameInUse    = newCode("seat_name_in_use", 409, "Seat {seat} of pool {pool} keeps its name and number while lease {lease} has it.", "Take it out of service with `licet pool seat disable {pool} {seat}`, and repeat the change when its job has ended.")

	LimitReached      = newDenial("limit_reached", 409, notNow|queues|weighed|Bursts|SeeAccess, "Pool {pool}, limit {name}: {used} of {max} in use or offered for {whose}; {asked} asked.", "Return seats, or wait for them in the queue (`licet checkout` with --queue). `licet pool show {pool}` shows the limits.")
	LimitTooSmall     = newDenial("limit_too_small", 409, weighed|Bursts, "Pool {pool}, limit {name}: {asked} asked, and the maximum for {whose} is {max}.", "Ask for less, or ask an operator to raise the limit.")
	BorrowBarred      = newDenial("borrow_barred", 403, SeeAccess, "User {user} may not borrow {product} from pool {pool} ({rule}).", "Check it out without borrowing, or ask the operator to change its borrow_restriction.")
	GroupNotFound     = newCode("group_not_found", 404, "There is no group {group}.", "`licet group list` shows the groups, and `licet group create` creates one.")
	GroupInUse        = newCode("group_in_use", 409, "Group {group} is named by {pools} pool{pools:s}, such as {pool}.", "Take it out of their rules first. `licet group show {group}` lists them.")
	GroupLimitReached = newCode("group_limit_reached", 409, "With this change of group {group}, there would be {asked} {what}, and the maximum is {max}.", "Remove what nobody needs, split the group, or name a domain or network in the pool instead.")

	BorrowNotAllowed    = newDenial("borrow_not_allowed", 409, 0, "Pool {pool}: product {product} can't be borrowed.", "Check it out without borrowing, or ask the operator to allow borrowing.")
	BorrowTooLong       = newDenial("borrow_too_long", 409, 0, "Pool {pool}, product {product}: {days} day{days:s} asked, and the maximum is {max}.", "Ask for at most {max} day{max:s}.")
	BorrowForbidden     = newDenial("borrow_forbidden", 409, 0, "Contract {contract} does not allow borrowing {product}.", "Check it out without borrowing, or ask the vendor for other terms.")
	BorrowBeyondTerms   = newDenial("borrow_beyond_terms", 409, 0, "Contract {contract} allows borrowing {product} for {max} day{max:s}; {days} asked.", "Ask for at most {max} day{max:s}, or ask the vendor for other terms.")
	BorrowNotReturnable = newCode("borrow_not_returnable", 409, "Lease {lease} is a borrow until {until}, and contract {contract} allows no early return of {product}.", "Wait until it ends, or ask the vendor for other terms.")
	BorrowLowWater      = newDenial("borrow_low_water", 409, notNow|weighed|Scarce, "Pool {pool}, product {product}: {borrowed} of {limit} borrowable seat{limit:s} out, {low_water} kept back; {asked} asked.", "Check it out without borrowing, or wait until a borrow is returned.")
	LeaseNotReplaced    = newDenial("lease_not_replaced", 409, 0, "The checkout can't take the place of lease {lease}: {why}.", "Keep that lease, or take a further seat beside it.")
	BorrowNotRenewable  = newCode("borrow_not_renewable", 409, "Lease {lease} is a borrow: it ends on its day and can't be renewed.", "To keep the seat for longer, borrow again in its place: `licet-seat borrow` does so by itself.")
	BorrowTokenNeeded   = newCode("borrow_token_needed", 409, "Lease {lease} is a borrow.", "Return it early with its token.")
	TokenInvalid        = newCode("borrow_token_invalid", 422, "The borrow token is refused ({reason})", "Send the token as it was given out with the borrow.")

	ProjectBusy       = newDenial("project_busy", 409, heldByProject|Bursts, "Project {project} holds a mono token of {product} in pool {pool}, and somebody is connected.", "Try again when they have disconnected.")
	ProjectOpenAsTeam = newDenial("project_open_as_team", 409, heldByProject, "Project {project} is open with a team token of {product} in pool {pool} ({connections} connected).", "Connect with {product}, or convert the project.")
	ProjectOpenAsMono = newDenial("project_open_as_mono", 409, heldByProject, "Project {project} is open with a mono token of {product} in pool {pool}.", "Connect when it is closed, or convert the project.")
	ProjectShared     = newCode("project_shared", 409, "Project {project} has {connections} connections; a mono token has one.", "Have the others disconnect first.")

	LeaseNotFound   = newCode("lease_not_found", 404, "Lease {lease} never existed.", "`licet lease list` shows the leases.")
	NothingAnchored = newCode("nothing_anchored", 409, "No seat waits for site {site}.", "`licet status` shows the sites whose seats ride out a cut.")
	LeaseEnded      = newCode("lease_ended", 410, "Lease {lease} has ended.", "Check out again.")
	NotHolder       = newCode("not_holder", 403, "The handle does not belong to lease {lease}.", "Use the handle that came with the lease; an operator can revoke the lease.")
	TicketNotFound  = newCode("ticket_not_found", 404, "Ticket {ticket} never existed.", "`licet queue list` shows the tickets of a pool.")
	TicketGone      = newCode("ticket_gone", 410, "Ticket {ticket} is gone: it was claimed, left, or not asked for in time.", "Ask for seats again.")
	NotTicketHolder = newCode("not_ticket_holder", 403, "The handle does not belong to ticket {ticket}, or the ticket has a newer one.", "Use the ticket's latest handle: asking again from the same client replaces it.")
	NotOffered      = newCode("not_offered", 409, "Ticket {ticket} still waits, {ahead} ahead of it.", "Wait until seats are offered.")

	InstanceReports       = newCode("instance_reports", 409, "Instance {serial} keeps its own accounts and reports them.", "Change its accounts where they are. If the report was a mistake, `licet instance forget-report {serial}` undoes it.")
	InstanceKeepsAccounts = newCode("instance_keeps_accounts", 409, "Instance {serial} has {accounts} account{accounts:s} here, so it can't report its own.", "Activate it without a report, or delete its accounts first.")
	ReportMissing         = newCode("report_missing", 409, "Instance {serial} has not reported accounts of its own.", "If it keeps its own accounts, report their numbers first. Otherwise create and block its accounts here.")
	AreaNotFound          = newCode("area_not_found", 404, "Instance {serial} has no allocation for area {area}.", "Use one of its areas, or allocate the area with `licet instance update {serial}`.")
	SeatLimitReached      = newCode("seat_limit_reached", 409, "Instance {serial}, area {area}: no seat is free ({active} active of {allocation} allocated, {blocked} blocked).", "Block or delete accounts, enlarge the instance, or ask the vendor for more (`licet contract request create`).")
	AccountNotFound       = newCode("account_not_found", 404, "Instance {serial} has no account {account}.", "`licet account list {serial}` shows its accounts.")
	AccountExists         = newCode("account_exists", 409, "Instance {serial} already has an account {account}.", "Choose a name that differs in more than capitals. If both accounts belong to one person, merge them: `licet account rename` with --merge.")
	AccountTwice          = newCode("account_twice", 409, "Line {line} has the name or the permanent id of an earlier line.", "List each person once, however their name is typed. If different people share an id, send no ids: `--id-column none`.")
	TooManyMissing        = newCode("too_many_missing", 409, "The list lacks {missing} active account{missing:s} of instance {serial}, and a sync may block at most {max}; nothing was changed.", "Check that the list is complete. If these people have left, allow {missing}.")
	ImportRefused         = newCode("import_refused", 409, "{rejected} of {rows} row{rows:s} can't be imported into instance {serial}; nothing was changed.", "Correct or leave out the rows that are named, and send all of them again.")
	StagingNotFound       = newCode("staging_not_found", 404, "Nothing is staged as {staging} for this instance.", "Stage the parts again: they are kept for an hour, and until they are used.")
	StagingIncomplete     = newCode("staging_incomplete", 409, "Part {part} of {parts} of staging {staging} is missing.", "Send that part, then try again.")
	StagingMismatch       = newCode("staging_mismatch", 409, "The list that is staged as {staging}, {accounts} account{accounts:s} in {parts} part{parts:s}, is not the one that you mean.", "Stage its parts again, or drop it: it stays for an hour, and few lists can be staged at once.")
	StagingLimitReached   = newCode("staging_limit_reached", 409, "{asked} staged {what} would be more than {max}.", "Split a list that is too long. If other lists are in the way, try again when they are used, or dropped after an hour.")

	RequestNotFound     = newCode("request_not_found", 404, "There is no license request {request}.", "`licet contract request list` shows the requests.")
	RequestClosed       = newCode("request_closed", 409, "License request {request} is closed: {state}.", "Open another one with `licet contract request create`.")
	RequestTooSmall     = newCode("request_too_small", 409, "The request is for {seats} seat{seats:s}, and the minimum is {least}.", "Ask for at least {least} more seats at a time.")
	RequestTooLarge     = newCode("request_too_large", 409, "Contract {contract} has {max} seat{max:s} in area {area}; {seats} can't be moved from there.", "Ask to move at most {max}.")
	RequestLimitReached = newCode("request_limit_reached", 409, "Contract {contract} has {open} open license requests.", "Withdraw one with `licet contract request withdraw`, or wait for the vendor.")

	WebhookNotFound     = newCode("webhook_not_found", 404, "There is no webhook {webhook}.", "`licet settings webhook list` shows the webhooks.")
	WebhookLimitReached = newCode("webhook_limit_reached", 409, "There are {max} webhooks, which is the maximum.", "Remove one with `licet settings webhook delete`, or have one receiver pass notices on.")
	DeliveryNotFound    = newCode("delivery_not_found", 404, "There is no delivery {delivery}.", "`licet settings notification deliveries` shows those of the notices that are kept.")

	Forbidden           = newCode("forbidden", 403, "The role {role} may not do this ({reason}).", "Ask an operator for a token with this right: `licet token create`. `licet token self` says what this one may do.")
	AlreadyBootstrapped = newCode("already_bootstrapped", 409, "The first operator's token already exists: the cluster has {operators} without an expiry.", "Make further ones with `licet token create`. If all are lost, do it with the token of a node's auth.operator_token_file.")
	TokenNotFound       = newCode("token_not_found", 404, "There is no token {token}; it may have been revoked.", "`licet token list` shows the tokens, and with --revoked those that are revoked.")
	TokenExpired        = newCode("token_expired", 409, "A token that ends at {expiry} would have ended already.", "Give it a later expiry.")
	TokenLimitReached   = newCode("token_limit_reached", 409, "There are {max} tokens, which is the maximum.", "Revoke those that nobody uses any more: `licet token list` shows the last uses.")
	LastOperator        = newCode("last_operator_token", 409, "Token {token} ({name}) is the last one of an operator that does not expire.", "Make another one first: `licet token create --role operator`.")
	PersonHasRole       = newCode("person_has_role", 409, "{user} has a role already.", "Take it away first: `licet token revoke {token}`.")

	ShareExceeded  = newCode("share_exceeded", 409, "Site {site} would have {asked} of {line} in contract {contract}, and its share is {max}.", "Ask for less, reduce the site's other instances or pools, or ask an operator for a larger share (`licet contract quota set`).")
	PersonHasSeats = newCode("person_has_seats", 409, "This person still has {leases} lease{leases:s} and {tickets} ticket{tickets:s}; nothing was erased.", "`licet lease list` with --user shows the leases. Revoke them, or wait until they and the tickets end. An outside lease ends only at its own server.")
)

// The refusals that keep customers apart.
var (
	PoolNameTaken        = newCode("pool_name_taken", 409, "The name {pool} is taken: somebody else has a pool of that name, or had one.", "Choose another name, such as one that begins with your company's or site's.")
	PoolFixed            = newCode("pool_fixed", 409, "Only an operator can fix pool {pool}, change its size or end while it is fixed, delete it, or add seats beside it.", "Ask whoever runs this cluster. `licet contract request create` asks the vendor for more seats.")
	CustomerDiffers      = newCode("customer_differs", 409, "{what} belongs to one customer, and this would give it to another, with its people and their history.", "Make a new one for the other customer. If the company has only changed its name, keep the former name in its contracts.")
	CustomerLimitReached = newDenial("customer_limit_reached", 409, 0, "With this, you would have {asked} {what}, and a customer's share is {max}.", "Make room if you can, or ask whoever runs this cluster to do this for you.")
)

// The refusals of borrows that are locked to machines.
var (
	BorrowNotMovable = newDenial("borrow_not_movable", 409, 0,
		"Lease {lease} is a borrow on another machine until {until}, "+
			"and contract {contract} allows no moves of {product}.",
		"Wait until it ends, or ask the vendor for other terms.")
	BorrowNeedsLock = newDenial("borrow_needs_lock", 409, 0,
		"Contract {contract} locks each borrow of {product} to a machine, and the request has no fingerprint.",
		"Update the program that borrows. By hand, use a current `licet-seat borrow` on that machine.")
)

// The refusals of watched pools.
var (
	PoolStale      = newDenial("pool_stale", 409, notNow|queues, "Pool {pool} is stale: licet last saw it on server {server} at {seen}, and doesn't know what is free now.", "Wait in the queue (`licet checkout` with --queue). An operator should check that server, and the job that runs `licet observe {server}`.")
	LeaseOutside   = newCode("lease_outside", 409, "Lease {lease} stands for a seat that server {server} has granted, and licet only watches it.", "Close the program, or remove it at that server. The next observation then ends the lease.")
	TooManyWatched = newCode("too_many_watched", 409, "This would make {pools} watched pools, and the limit is {max}.", "Delete the watched pools that you no longer need, or observe fewer features.")
)

// watchedAdvice replaces the advice of a refusal that names a watched server.
var watchedAdvice = map[Code]string{
	BorrowNotAllowed: "licet only watches these seats. Borrow with the tools of server {server}.",
	PoolInUse:        "Delete it with --force, which ends only licet's own jobs. It comes back if server {server} is observed with this feature.",
}
