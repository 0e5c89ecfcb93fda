package refusals

// NoneFree says why a pool can grant no seat of a product (rule P9). The values are part of the API.
type NoneFree string

// The reasons why no seat is free. Read NoneReserved as "none is free, because the seats are reserved".
const (
	NoneInactive   NoneFree = "inactive"
	NoneNotStarted NoneFree = "not_started"
	NoneEnded      NoneFree = "ended"
	NoneNotGranted NoneFree = "not_granted"
	NonePromised   NoneFree = "promised" // the contract's seats are allocated to other pools
	NoneTooSmall   NoneFree = "too_small"
	NoneReserved   NoneFree = "reserved"
	NoneOffered    NoneFree = "offered" // the seats are offered to queued requests
	NoneInUse      NoneFree = "in_use"
	NoneOtherPools NoneFree = "other_pools" // other pools are using the contract's seats
	NoneQueue      NoneFree = "queue"       // queued requests come first
	NoneOverdrawn  NoneFree = "overdrawn"
	NoneShare      NoneFree = "share" // the site's quota leaves no seats
	NoneStale      NoneFree = "stale" // the status of a monitored server is out of date
	NoneSuspended  NoneFree = "suspended"
	// NoneStandby means that a node keeps the seats in reserve for a network partition, and they can't be recalled
	// (rule S9).
	NoneStandby NoneFree = "standby"
	// NoneInService means that shared resources are out of service (rule V7).
	NoneInService NoneFree = "out_of_service"
	// NoneCaps means that the caps of a pool's products add up to less than its size. It is given only as the reason
	// for a reduced capacity.
	NoneCaps NoneFree = "caps"
)

// emptyPoolTexts replaces the texts of the error count_above_limit if the pool can grant the caller no seats at all.
// The key is the refusal's fact "why". Refusals from earlier releases lack that fact, and get the entry for "".
var emptyPoolTexts = map[NoneFree]definition{
	NonePromised: {
		Detail: "Pool {pool} is shared, and all of the contract's seats of {product} are allocated to other pools.",
		Next:   "Use one of those pools, or ask an operator to make one of them smaller or shared.",
	},
	NoneShare: {
		Detail: "Pool {pool} has no seats of {product}, because its site's quota leaves none for it.",
		Next:   "Ask an operator to raise the site's quota.",
	},
	NoneTooSmall: {
		Detail: "The size or cap of pool {pool} is too small for one seat of {product}.",
		Next:   "Ask an operator to add units to this pool.",
	},
	NoneReserved: {
		Detail: "All seats of {product} in pool {pool} are reserved for others.",
		Next:   "Ask an operator for a reservation, or for a larger pool.",
	},
	NoneNotGranted: {
		Detail: "The contract of pool {pool} does not grant enough for one seat of {product}.",
		Next:   "Ask the vendor for more.",
	},
	"": {
		Detail: "Pool {pool} has no seats of {product} for you: " +
			"they are reserved for others, allocated to other pools, or not granted by the contract.",
		Next: "Ask an operator for seats. `licet pool show {pool}` shows why there are none.",
	},
}
