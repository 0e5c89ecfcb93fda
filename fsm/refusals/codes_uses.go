package refusals

// The error codes of counted products. codes.go explains their texts.
var (
	UsesExhausted = newCode("uses_exhausted", 409,
		"[left?Only {left} use{left:s} of {product} [left>1?are|is] left|No uses of {product} are left]"+
			"[overdraft?, including {overdraft} of the overdraft][asked>1?, and you asked for {asked}]."+
			"[reserved? Another {reserved} [reserved>1?are|is] reserved for work in progress.]"+
			"[returns? More arrive on {returns}.]",
		"[reserved?Try again when that work has ended. ]"+
			"[left?Ask for fewer, or buy|Buy] more from the vendor[returns?, or wait until then].")
	UseLimitReached = newCode("use_limit_reached", 409,
		"Pool {pool} allows {max} use{max:s} of {product} a month[user? for {user}] (limit \"{name}\"), "+
			"and {left} of them [left>1?are|[left?is|are]] left[asked>1?, but you asked for {asked}]. "+
			"The count starts again on {returns}.",
		"[left?Ask for fewer, wait|Wait] until then, or ask your license administrator to raise the limit.")
	UseCapacityReached = newCode("use_capacity_reached", 409,
		"The cluster can keep no more than {max} {what}.",
		"Settle the reservations that you no longer need, or ask your license administrator to remove a monthly limit.")
	ProductNotCounted = newCode("product_not_counted", 409,
		"Product {product} has seats, and is not sold by the number of uses.",
		"Check out a seat instead (`licet checkout {product}`).")
	ProofUnavailable = newCode("proof_unavailable", 409,
		"Nothing was counted, because contract {contract} isn't signed for this cluster with a key that the program trusts.",
		"Ask the vendor to sign the contract for this cluster. `licet cluster keys` shows the key that the vendor needs.")
	ReservationEnded = newCode("reservation_ended", 410,
		"The reservation was already settled, its lease time is over, or it never existed. Nothing more was counted.",
		"The balance shows what was charged (`licet explain`). "+
			"If the work has outlasted its reservation, spend its uses now, and reserve with a longer --ttl next time.")
	RequestTooOld = newCode("request_too_old", 422,
		"Request id {request_id} is from {issued}, which is too long ago to tell whether it was already counted. "+
			"This attempt has counted nothing.",
		"If it is a retry, check the balance before you send it with a new id. Otherwise, check this computer's clock.")
	RequestTooNew = newCode("request_too_new", 422,
		"Request id {request_id} is from {issued}, which is ahead of the cluster's clock. Nothing was counted.",
		"Check this computer's clock, and send the request with a new id.")
)
