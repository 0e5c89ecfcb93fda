package seats

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// HandleHashSize is the length of a checkout's Holder field, in bytes. A program proves that a lease is its own with a
// secret, the handle. Holder is the truncated SHA-256 of that handle (rule K6).
const HandleHashSize = 16

// normaliseCheckout validates a checkout and returns a normalised copy.
func normaliseCheckout(ask *fsmpb.Checkout) (*fsmpb.Checkout, error) {
	if ask == nil {
		return nil, fmt.Errorf("checkout: the value is missing")
	}
	// PublicAsk copies only the fields that results may show, so copy the private ones here.
	normal := PublicAsk(ask)
	normal.Holder = ask.Holder
	normal.Choice = ask.Choice
	normal.Replaces = ask.Replaces
	normal.User = plain.Lower(ask.User)
	normal.Count = max(ask.Count, 1)
	err := cmp.Or(
		checkPoolOrChoice(normal),
		signed.CheckName("product", normal.Product),
		plain.CheckLine("user", normal.User),
		plain.CheckLine("client", normal.Client),
		plain.CheckRange("count", normal.Count, 1, signed.MaxQuantity),
		plain.CheckRange("number of groups", uint64(len(normal.Groups)), 0, roles.MaxRequestGroups),
		plain.CheckRange("number of seat_numbers", uint64(len(normal.Replaces.GetSeatNumbers())), 0, MaxListedSeats),
		checkHandleHash(normal.Holder),
		plain.CheckOptional(plain.CheckLine, "project", normal.Project),
		plain.CheckOptional(plain.CheckLine, "machine", normal.Machine),
		plain.CheckOptional(signed.CheckName, "seat", normal.Seat),
		plain.ErrorIf(normal.Seat != "" && normal.Count > 1,
			"count: it must be 1 if the request names a seat, not %d", normal.Count),
		plain.CheckOptional(plain.CheckLine, "job", normal.Job),
		plain.CheckOptional(CheckCostCentre, "cost_centre", normal.CostCentre),
		plain.CheckEach("groups", normal.Groups, plain.CheckGroup),
		checkLocking(normal),
		plain.ErrorIf(normal.ReleasedMs < 0 || normal.ReleasedMs > base.MaxDateMs,
			"released: it is not between 1970 and 9900"))
	if err != nil {
		return nil, err
	}
	return normal, nil
}

// MaxCostCentre is the length of the longest cost centre, in characters.
const MaxCostCentre = 64

// CheckCostCentre accepts 1 to MaxCostCentre characters of text on one line.
func CheckCostCentre(field, text string) error { return signed.CheckText(field, text, MaxCostCentre) }

func checkHandleHash(holder []byte) error {
	if len(holder) != HandleHashSize {
		return fmt.Errorf("holder: it has %d bytes instead of %d", len(holder), HandleHashSize)
	}
	return nil
}
