package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Code says which rule refused a command. Codes are stable: scripts rely on them.
type Code string

// The codes of refusals.
const (
	NotInitialised      Code = "not_initialised"
	AlreadyInitialised  Code = "already_initialised"
	Invalid             Code = "invalid"
	IdempotencyMismatch Code = "idempotency_mismatch"
	// Superseded: the leader that stamped the entry had lost its term; nothing
	// was applied and the same request can be sent again.
	Superseded Code = "superseded"

	DocumentInvalid   Code = "document_invalid"
	RevisionStale     Code = "revision_stale"
	RevisionConflict  Code = "revision_conflict"
	ContractNotFound  Code = "contract_not_found"
	ContractExhausted Code = "contract_exhausted"
	ContractPending   Code = "contract_not_started"
	ContractEnded     Code = "contract_ended"
	// ContractElsewhere: the vendor signed it for another cluster. ContractUnbound: it was for this one alone, and the next revision does not say so.
	ContractElsewhere Code = "contract_elsewhere"
	ContractUnbound   Code = "contract_unbound"

	// VendorKeyRevoked: who signed the document must not any more, or the key that it adds is one that was revoked.
	VendorKeyRevoked   Code = "vendor_key_revoked"
	VendorKeyNotFound  Code = "vendor_key_not_found"
	VendorKeyOutranked Code = "vendor_key_outranked"
	LastVendorKey      Code = "last_vendor_key"
	// VendorKeyLimited: the vendor lets the key sign less than that.
	VendorKeyLimited      Code = "vendor_key_limited"
	VendorKeyLimitReached Code = "vendor_key_limit_reached"

	SigningKeyNotFound     Code = "signing_key_not_found"
	SigningKeyInUse        Code = "signing_key_in_use"
	SigningKeyLimitReached Code = "signing_key_limit_reached"

	InstanceNotFound Code = "instance_not_found"
	InstanceRemoved  Code = "instance_removed"
	InstanceExists   Code = "instance_exists"
	KeyInvalid       Code = "key_invalid"
	KeyStale         Code = "key_stale"
	AreaFull         Code = "area_over_allocation"

	PoolNotFound      Code = "pool_not_found"
	PoolExists        Code = "pool_exists"
	PoolChanged       Code = "pool_changed"
	PoolInUse         Code = "pool_in_use"
	PoolInactive      Code = "pool_inactive"
	PoolEnded         Code = "pool_ended"
	ProductNotInPool  Code = "product_not_in_pool"
	ProductNotGranted Code = "product_not_granted"
	ReleaseNotCovered Code = "release_not_covered"
	UserBarred        Code = "user_barred"
	ProjectRequired   Code = "project_required"
	ProjectNotAllowed Code = "project_not_allowed"
	TokenIsOne        Code = "token_is_one"
	TTLOutOfBounds    Code = "ttl_out_of_bounds"
	CountAboveLimit   Code = "count_above_limit"

	PoolFull        Code = "pool_full"
	CapReached      Code = "cap_reached"
	SeatsReserved   Code = "seats_reserved"
	QuantityReached Code = "quantity_reached"
	QueueAhead      Code = "queue_ahead"
	QueueFull       Code = "queue_full"
	// UserQueueFull: a user has as many tickets as the pool lets one have.
	UserQueueFull Code = "user_queue_full"
	// ClientLimitReached: an API token has as many leases or tickets as it may.
	ClientLimitReached Code = "client_limit_reached"

	BorrowNotAllowed   Code = "borrow_not_allowed"
	BorrowTooLong      Code = "borrow_too_long"
	BorrowLowWater     Code = "borrow_low_water"
	BorrowNotRenewable Code = "borrow_not_renewable"
	BorrowTokenNeeded  Code = "borrow_token_needed"
	TokenInvalid       Code = "borrow_token_invalid"

	ProjectBusy       Code = "project_busy"
	ProjectOpenAsTeam Code = "project_open_as_team"
	ProjectOpenAsMono Code = "project_open_as_mono"
	ProjectShared     Code = "project_shared"

	LeaseNotFound   Code = "lease_not_found"
	LeaseEnded      Code = "lease_ended"
	NotHolder       Code = "not_holder"
	TicketNotFound  Code = "ticket_not_found"
	TicketGone      Code = "ticket_gone"
	NotTicketHolder Code = "not_ticket_holder"
	NotOffered      Code = "not_offered"

	// InstanceReports and InstanceKeepsAccounts: an instance either reports counts or has its accounts here.
	InstanceReports       Code = "instance_reports"
	InstanceKeepsAccounts Code = "instance_keeps_accounts"
	ReportMissing         Code = "report_missing"
	AreaNotFound          Code = "area_not_found"
	SeatLimitReached      Code = "seat_limit_reached"
	AccountNotFound       Code = "account_not_found"
	AccountExists         Code = "account_exists"
	AccountTwice          Code = "account_twice"
	TooManyMissing        Code = "too_many_missing"
	ImportRefused         Code = "import_refused"
	StagingNotFound       Code = "staging_not_found"
	StagingIncomplete     Code = "staging_incomplete"
	StagingMismatch       Code = "staging_mismatch"
	StagingLimitReached   Code = "staging_limit_reached"

	RequestNotFound     Code = "request_not_found"
	RequestClosed       Code = "request_closed"
	RequestTooSmall     Code = "request_too_small"
	RequestTooLarge     Code = "request_too_large"
	RequestLimitReached Code = "request_limit_reached"

	WebhookNotFound     Code = "webhook_not_found"
	WebhookLimitReached Code = "webhook_limit_reached"
	DeliveryNotFound    Code = "delivery_not_found"

	// Forbidden is what whoever asks may not do.
	Forbidden           Code = "forbidden"
	AlreadyBootstrapped Code = "already_bootstrapped"
	TokenNotFound       Code = "token_not_found"
	TokenExpired        Code = "token_expired"
	TokenLimitReached   Code = "token_limit_reached" //nolint:gosec // G101: it is no credential.
	LastOperator        Code = "last_operator_token"

	ShareExceeded  Code = "share_exceeded"
	PersonHasSeats Code = "person_has_seats"
)

// meaning is a refusal's HTTP status, from which its exit code follows, what it says, and what to do about it.
// {name} stands for the fact of that name.
type meaning struct {
	status       int
	detail, next string
}

// meanings has one row for each code. Add a new code here and to the constants, then run `make generate`.
var meanings = map[Code]meaning{
	NotInitialised:      {503, "The cluster has no identity yet.", "Wait until its nodes have found each other; `licet status` shows who is missing."},
	AlreadyInitialised:  {409, "The cluster already is {cluster}.", "You need to do nothing."},
	Invalid:             {422, "The request is malformed", "Correct the request and send it again."},
	IdempotencyMismatch: {422, "Request id {request_id} was used before for another request.", "Send this request with a new Idempotency-Key."},
	Superseded:          {503, "The leader of term {stamped} was replaced before it wrote the request, in term {landed}; nothing was done.", "Send the request again."},

	DocumentInvalid:   {422, "The document is refused ({reason})", "Check it with `licet vendor verify`, and ask the vendor for a document signed with a key that this cluster knows."},
	RevisionStale:     {409, "Contract {contract} is at revision {current}; revision {revision} is older.", "Ask the vendor for a revision above {current}."},
	RevisionConflict:  {409, "Contract {contract} already has a revision {revision} with other content.", "Ask the vendor to sign the change as revision {next}."},
	ContractNotFound:  {404, "There is no contract {contract}.", "`licet contract list` shows the contracts."},
	ContractExhausted: {409, "Contract {contract}, {of} {line}: {asked} asked, {free} free ({allocated} of {max} allocated).", "Ask for no more than is free, reduce what has been given out, or ask the vendor for more."},
	ContractPending:   {409, "Contract {contract} starts on {start}.", "Try again then."},
	ContractEnded:     {409, "Contract {contract} ended on {end} (expiry and grace).", "Ask the vendor for a revision with a later expiry."},
	ContractElsewhere: {409, "Contract {contract} is for the cluster with key {key}, which is not this one.", "Send the vendor this cluster's key, and ask for the contract with it: `licet keys` shows the key."},
	ContractUnbound:   {409, "Contract {contract} is for this cluster alone, but revision {revision} does not say so. The vendor's programs would refuse its seats.", "Ask the vendor to sign the revision with the same `cluster_key` as the one before."},

	VendorKeyRevoked:      {409, "The vendor key {key} was revoked.", "Ask the vendor for a document signed with a key that is in force: `licet vendor-key list` shows them. A revoked key never comes back."},
	VendorKeyNotFound:     {404, "There is no vendor key {key}.", "`licet vendor-key list` shows the keys."},
	VendorKeyOutranked:    {409, "The vendor key {signer} can't revoke or limit {key}, which comes before it.", "Ask the vendor for a statement signed with {key}, or with a key before it: `licet vendor-key list` shows their order."},
	LastVendorKey:         {409, "The vendor key {key} is the last one in force.", "Ask the vendor for a statement that puts another key in its place: `licet vendor endorse` with --adds and --revokes."},
	VendorKeyLimited:      {409, "The vendor key {key} ({name}) is limited: {what} is {asked}, and the vendor allows {allowed}.", "Ask the vendor to sign it, or whoever has the key for less."},
	VendorKeyLimitReached: {409, "There are {max} vendor keys, which is the maximum.", "Go on with the keys that are in force; `licet vendor-key list` shows them."},

	SigningKeyNotFound:     {404, "The cluster has no signing key {key}.", "`licet cluster signing-key show` shows the keys."},
	SigningKeyInUse:        {409, "The cluster signs with key {key}.", "Have it use another one first: `licet cluster signing-key rotate`."},
	SigningKeyLimitReached: {409, "The cluster has {max} signing keys, which is the maximum.", "Retire the oldest with `licet cluster signing-key retire`: what it signed ends."},

	InstanceNotFound: {404, "There is no instance {serial}.", "`licet instance list` shows the instances."},
	InstanceRemoved:  {410, "Instance {serial} was removed; its serial number is never used again.", "Create a new instance."},
	InstanceExists:   {409, "Contract {contract} already has an instance {name}: {serial}.", "Choose another name, or resize that instance."},
	KeyInvalid:       {422, "The license key is refused ({reason})", "Fetch the instance's key with `licet instance key`."},
	KeyStale:         {409, "The license key of instance {serial} has revision {revision}; {current} is in force.", "Fetch the instance's current key with `licet instance key {serial}`."},
	AreaFull:         {409, "Instance {serial}, area {area}: {active} active, {before} before, {allocation} allocated.", "Block or delete {excess} accounts; nothing becomes active while the area is over its allocation."},

	PoolNotFound:      {404, "There is no pool {pool}.", "`licet pool list` shows the pools."},
	PoolExists:        {409, "There is a pool {pool} already; it belongs to contract {contract}.", "Choose another name, or change that pool."},
	PoolChanged:       {412, "Pool {pool} is at revision {revision}, not at {expected}: it was changed meanwhile.", "Look at it again with `licet pool show {pool}` and repeat the change; `licet audit show {revision}` says who made the last one."},
	PoolInUse:         {409, "Pool {pool} has {used} seats in use, {offered} of them offered, and {waiting} tickets waiting.", "Deactivate it and wait until they are back, or delete it with force, which ends them."},
	PoolInactive:      {409, "Pool {pool} is not active.", "An operator activates it with `licet pool activate {pool}`."},
	PoolEnded:         {409, "Pool {pool} was valid until {end}.", "Ask the operator for a later date."},
	ProductNotInPool:  {404, "Pool {pool} has no product {product}.", "`licet pool show {pool}` shows its products."},
	ProductNotGranted: {409, "Contract {contract} grants no product {product}.", "Ask the vendor for a revision that does."},
	ReleaseNotCovered: {409, "Contract {contract} covers releases of {product} before {until}; this one is of {released}.", "Use an earlier release, or ask the vendor to renew the updates."},
	UserBarred:        {403, "User {user} is kept out of {of} {name} ({rule}).", "Ask the operator to change its restriction."},
	ProjectRequired:   {409, "Product {product} has {model} tokens, which only projects can take, and the request names no project.", "Name the project."},
	ProjectNotAllowed: {409, "Product {product} is {model}, so a project can't take its seats.", "Leave the project out."},
	TokenIsOne:        {409, "Product {product} has {model} tokens: a project takes one, and it can't be borrowed.", "Ask for a count of 1, without borrowing."},
	TTLOutOfBounds:    {409, "Pool {pool}: a TTL of {ttl} s is not in {min} to {max} s.", "Ask for one that is, or for none to have the default."},
	CountAboveLimit:   {409, "Pool {pool}, product {product}: {asked} seats asked, and there can never be more than {max}.", "Ask for at most {max}."},

	PoolFull:           {409, "Pool {pool}: {used} of {limit} in use, {offered} offered, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later."},
	CapReached:         {409, "Pool {pool}, product {product}: {used} of {limit} in use, {offered} offered in the pool, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later."},
	SeatsReserved:      {409, "Pool {pool}, product {product}: {used} of {limit} in use or reserved for others, {offered} offered in the pool, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later."},
	QuantityReached:    {409, "Pool {pool}, product {product}: {used} of the contract's {limit} in use, {offered} offered in the pool, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue), or try again later."},
	QueueAhead:         {409, "Pool {pool}, product {product}: {used} of {limit} in use, {offered} offered, {ahead} ahead of you; {asked} asked.", "Wait in the queue (`licet checkout` with --queue): seats go to those who came first."},
	QueueFull:          {409, "Pool {pool}: {ahead} tickets wait, and the maximum is {limit}.", "Try again later. An operator can let more wait: `licet pool change --name {pool} --queue-limit N`."},
	UserQueueFull:      {409, "{user} already waits with {tickets} requests in pool {pool}, and the maximum for one user is {limit}.", "Try again when one of them has its seat. An operator can let users wait with more: `licet pool change --name {pool} --queue-limit-each N`."},
	ClientLimitReached: {409, "API token {token} ({name}) has {held} {what}, and the maximum is {max}.", "Return some, or ask an operator to raise the limit: `licet token limit {token}` with --max-leases or --max-tickets."},

	BorrowNotAllowed:   {409, "Pool {pool}: product {product} can't be borrowed.", "Check it out without borrowing, or ask the operator to allow borrowing."},
	BorrowTooLong:      {409, "Pool {pool}, product {product}: {days} days asked, and the maximum is {max}.", "Ask for at most {max} days."},
	BorrowLowWater:     {409, "Pool {pool}, product {product}: {borrowed} of the {limit} seats that people may borrow are out; {asked} asked, {low_water} are kept back.", "Check it out without borrowing, or wait until a borrow is returned."},
	BorrowNotRenewable: {409, "Lease {lease} is a borrow: it ends on its day and can't be renewed.", "Return it early with its token, and borrow again."},
	BorrowTokenNeeded:  {409, "Lease {lease} is a borrow.", "Return it early with its token."},
	TokenInvalid:       {422, "The borrow token is refused ({reason})", "Send the token as it was given out with the borrow."},

	ProjectBusy:       {409, "Project {project} holds a mono token of {product} in pool {pool}, and somebody is connected.", "Try again when nobody is."},
	ProjectOpenAsTeam: {409, "Project {project} is open with a team token of {product} in pool {pool} ({connections} connected).", "Connect with {product}, or convert the project."},
	ProjectOpenAsMono: {409, "Project {project} is open with a mono token of {product} in pool {pool}.", "Connect when it is closed, or convert the project."},
	ProjectShared:     {409, "Project {project} has {connections} connections; a mono token has one.", "Have the others disconnect first."},

	LeaseNotFound:   {404, "Lease {lease} never existed.", "`licet lease list` shows the leases."},
	LeaseEnded:      {410, "Lease {lease} has ended.", "Check out again."},
	NotHolder:       {403, "The handle does not belong to lease {lease}.", "Use the handle that came with the lease; an operator can revoke the lease."},
	TicketNotFound:  {404, "Ticket {ticket} never existed.", "`licet queue list` shows the tickets of a pool."},
	TicketGone:      {410, "Ticket {ticket} is gone: it was claimed, left, or not asked for in time.", "Ask for seats again."},
	NotTicketHolder: {403, "The handle does not belong to ticket {ticket}, or the ticket has a newer one.", "Use the ticket's latest handle: asking again from the same client replaces it."},
	NotOffered:      {409, "Ticket {ticket} still waits, {ahead} ahead of it.", "Wait until seats are offered."},

	InstanceReports:       {409, "Instance {serial} keeps its own accounts and reports them.", "Change its accounts where they are. If the report was a mistake, `licet instance forget-report {serial}` undoes it."},
	InstanceKeepsAccounts: {409, "Instance {serial} has {accounts} accounts here, so it can't report its own.", "Activate it without a report, or delete its accounts first."},
	ReportMissing:         {409, "Instance {serial} has not reported accounts of its own.", "If it keeps its own accounts, report their numbers first. Otherwise create and block its accounts here."},
	AreaNotFound:          {404, "Instance {serial} has no allocation for area {area}.", "Use one of its areas, or allocate the area with `licet instance resize {serial}`."},
	SeatLimitReached:      {409, "Instance {serial}, area {area}: no seat is free ({active} active of {allocation} allocated, {blocked} blocked).", "Block or delete accounts, enlarge the instance, or ask the vendor for more (`licet request open`)."},
	AccountNotFound:       {404, "Instance {serial} has no account {account}.", "`licet account list {serial}` shows its accounts."},
	AccountExists:         {409, "Instance {serial} already has an account {account}.", "Choose another name: other capitals make none. If both are one person's, `licet account rename` makes them one with --merge."},
	AccountTwice:          {409, "Line {line} names an account that stands before it in the list.", "List each account once, however its name is typed."},
	TooManyMissing:        {409, "The list lacks {missing} active accounts of instance {serial}, and a sync may block at most {max}; nothing was changed.", "Check that the list is complete. If these people have left, allow {missing}."},
	ImportRefused:         {409, "{rejected} of {rows} rows can't be imported into instance {serial}; nothing was changed.", "Correct or leave out the rows that are named, and send all of them again."},
	StagingNotFound:       {404, "Nothing is staged as {staging} for this instance.", "Stage the parts again: they are kept for an hour, and until they are used."},
	StagingIncomplete:     {409, "Part {part} of {parts} of staging {staging} is missing.", "Send that part, then try again."},
	StagingMismatch:       {409, "The list that is staged as {staging}, {accounts} accounts in {parts} parts, is not the one that you mean.", "Stage its parts again, or drop it: it stays for an hour, and few lists can be staged at once."},
	StagingLimitReached:   {409, "{asked} staged {what} would be more than {max}.", "Split a list that is too long. If other lists are in the way, try again when they are used, or dropped after an hour."},

	RequestNotFound:     {404, "There is no license request {request}.", "`licet request list` shows the requests."},
	RequestClosed:       {409, "License request {request} is closed: {state}.", "Open another one with `licet request open`."},
	RequestTooSmall:     {409, "{seats} seats are fewer than {least}.", "Ask for at least {least} more seats at a time."},
	RequestTooLarge:     {409, "Contract {contract} has {max} seats in area {area}; {seats} can't be moved from there.", "Ask to move at most {max}."},
	RequestLimitReached: {409, "Contract {contract} has {open} open license requests.", "Withdraw one with `licet request withdraw`, or wait for the vendor."},

	WebhookNotFound:     {404, "There is no webhook {webhook}.", "`licet webhook list` shows the webhooks."},
	WebhookLimitReached: {409, "There are {max} webhooks, which is the maximum.", "Remove one with `licet webhook remove`, or have one receiver pass notices on."},
	DeliveryNotFound:    {404, "There is no delivery {delivery}.", "`licet notice deliveries` shows those of the notices that are kept."},

	Forbidden:           {403, "The role {role} may not do this ({reason}).", "Ask an operator for a token that may: `licet token create`. `licet token self` says what this one may do."},
	AlreadyBootstrapped: {409, "The first operator's token was made before: there are {operators} without an expiry.", "Make further ones with `licet token create`. If all are lost, do it with the token of a node's auth.operator_token_file."},
	TokenNotFound:       {404, "There is no token {token}; it may have been revoked.", "`licet token list` shows the tokens, and with --revoked those that are revoked."},
	TokenExpired:        {409, "A token that ends at {expiry} would have ended already.", "Give it a later expiry."},
	TokenLimitReached:   {409, "There are {max} tokens, which is the maximum.", "Revoke those that nobody uses any more: `licet token list` shows the last uses."},
	LastOperator:        {409, "Token {token} ({name}) is the last one of an operator that does not expire.", "Make another one first: `licet token create --role operator`."},

	ShareExceeded:  {409, "Site {site} would have {asked} of {line} in contract {contract}, and its share is {max}.", "Ask for less, reduce the site's other instances or pools, or ask an operator for a larger share (`licet share set`)."},
	PersonHasSeats: {409, "This person still has {leases} leases and {tickets} tickets; nothing was erased.", "`licet lease list` with --user shows the leases. Revoke them, or wait until they and the tickets end."},
}

// Codes reports every refusal code with what it says, {name} standing for facts.
func Codes() map[Code]string {
	all := make(map[Code]string, len(meanings))
	for _, code := range slices.Sorted(maps.Keys(meanings)) {
		all[code] = meanings[code].detail
	}
	return all
}

// Status is the HTTP status of a refusal, 0 if this version does not know the code.
func Status(code Code) int { return meanings[code].status }

// Detail is the refusal as a sentence with its numbers.
func Detail(r *fsmpb.Refusal) string {
	detail := fill(meanings[Code(r.Code)].detail, r)
	if r.Hint != "" {
		detail += ": " + signed.Explain(r.Hint)
	}
	return strings.TrimSuffix(detail, ".") + "."
}

// Next says what to do about the refusal.
func Next(r *fsmpb.Refusal) string {
	of := func(f *fsmpb.Fact) bool { return f.Name == "of" && f.GetText() == "product" }
	if Code(r.Code) == ContractExhausted && slices.ContainsFunc(r.Facts, of) {
		// Whoever creates a pool has named no such number (P1).
		return "A pool asks for its size of each product, or for the product's cap: cap it, make the pool smaller or shared, or ask the vendor for more."
	}
	return fill(meanings[Code(r.Code)].next, r)
}

func fill(template string, r *fsmpb.Refusal) string {
	if template == "" {
		// A newer node's code: its facts still help.
		template = r.Code
	}
	for _, f := range r.Facts {
		template = strings.ReplaceAll(template, "{"+f.Name+"}", factText(f))
	}
	return template
}

func factText(f *fsmpb.Fact) string {
	if n, ok := f.Value.(*fsmpb.Fact_Number); ok {
		return strconv.FormatInt(n.Number, 10)
	}
	return f.GetText()
}

// refuse builds a refusal. Pairs are fact names and their values, a string or an integer.
func refuse(code Code, pairs ...any) *fsmpb.Refusal {
	r := &fsmpb.Refusal{Code: string(code)}
	for i := 0; i+1 < len(pairs); i += 2 {
		f := &fsmpb.Fact{Name: pairs[i].(string)}
		switch v := pairs[i+1].(type) {
		case string:
			f.Value = &fsmpb.Fact_Text{Text: v}
		case uint64:
			f.Value = &fsmpb.Fact_Number{Number: int64(v)} //nolint:gosec // G115: only shown
		case int64:
			f.Value = &fsmpb.Fact_Number{Number: v}
		default:
			f.Value = &fsmpb.Fact_Text{Text: fmt.Sprint(v)}
		}
		r.Facts = append(r.Facts, f)
	}
	return r
}

func invalid(err error) *fsmpb.Refusal {
	return &fsmpb.Refusal{Code: string(Invalid), Hint: strings.ReplaceAll(err.Error(), "\n", "; ")}
}
