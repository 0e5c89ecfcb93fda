package recommend

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// Advice is the action that a Recommendation proposes.
type Advice string

// The kinds of advice.
const (
	// TooEarly means that there is too little history.
	TooEarly Advice = "too_little_history"
	// Buy means that the product needs more seats. Some may also be moved.
	Buy Advice = "buy"
	// Move means that free seats elsewhere cover the shortage.
	Move Advice = "move"
	// Check means that people got no seat, but a rule is the cause or the report can't name a number.
	Check Advice = "check"
	// Keep means that there are enough seats.
	Keep Advice = "enough"
	// Drop means that fewer seats would meet the target.
	Drop Advice = "drop"
	// HardlyUsed means that most seats were never needed.
	HardlyUsed Advice = "hardly_used"
)

// Recommendation says how many seats of a product to buy, move or drop, over all its pools.
type Recommendation struct {
	Product string `json:"product"`
	// Vendor is set if several vendors have a product of this name.
	Vendor      string `json:"vendor,omitempty"`
	CountsUnits bool   `json:"units,omitempty"`

	Advice   Advice `json:"advice"`
	Sentence string `json:"sentence"`
	// Certainty is high, medium or low. Why gives the reasons.
	Certainty string `json:"sure"`
	Why       string `json:"why"`
	Caveats
	// Seats is how many the pools have at the end. Peak is the most that were in use at once.
	Seats uint64 `json:"seats"`
	Peak  uint64 `json:"peak"`
	// Days is how many days of history the recommendation is based on.
	Days       int          `json:"days"`
	SeatsToBuy uint64       `json:"buy"`
	Moves      []Transfer   `json:"moves"`
	Pools      []PoolResult `json:"pools"`
	// OwnedSeats is how many seats the contracts grant, or Seats if that is unknown. SeatsToDrop is how many can be
	// given up after the moves. UnusedSeats counts the seats that no pool has used or needs.
	OwnedSeats  uint64        `json:"owned"`
	SeatsToDrop uint64        `json:"drop"`
	UnusedSeats uint64        `json:"unused"`
	Target      replay.Target `json:"target"`
	// Price is the price of a seat for a year, or 0. Cost, Saving and UnusedCost are the yearly amounts for the seats
	// to buy, the seats to drop and the unused seats.
	Price      float64 `json:"price,omitempty"`
	Cost       float64 `json:"cost,omitempty"`
	Saving     float64 `json:"saving,omitempty"`
	UnusedCost float64 `json:"unused_cost,omitempty"`
	Currency   string  `json:"currency,omitempty"`
}

// Caveats say what else to know about a recommended number. The recommendation's sentences say the same.
type Caveats struct {
	// Range is nil unless the data is ambiguous.
	Range *Range `json:"range,omitempty"`
	// BusyDays has an entry for each pool whose number depends on a few days.
	BusyDays []BusyDays `json:"busy_days,omitempty"`
}

// Transfer is a number of seats to move between two pools of a contract.
type Transfer struct {
	// From is empty for seats that are in no pool.
	From  string `json:"from"`
	To    string `json:"to"`
	Seats uint64 `json:"seats"`
}

// PoolResult is one pool's part of a Recommendation.
type PoolResult struct {
	Pool string `json:"pool"`
	Site string `json:"site,omitempty"`
	Size uint64 `json:"size"`
	Peak uint64 `json:"peak"`
	// FullDays counts the days of UTC on which all seats of the pool, or all of the product, were in use.
	FullDays int `json:"full_days"`
	// Monitored is true for a monitored pool, and FullHours is for how long its server had no free seat.
	Monitored bool    `json:"watched,omitempty"`
	FullHours float64 `json:"full_hours,omitempty"`
	// ShortageDenials counts the requests that were denied or queued for lack of seats.
	ShortageDenials uint64 `json:"refusals"`
	// SpareSeats is how many seats the pool can do without, and Shortfall how many more it needs, to meet the target.
	SpareSeats uint64 `json:"spare"`
	Shortfall  uint64 `json:"more"`
	// BlockedBySetting counts the requests that a rule of the pool blocked, by the name of the setting.
	BlockedBySetting map[string]uint64 `json:"held,omitempty"`
	// Why explains the results with today's seats and with the recommended number.
	Why string `json:"why,omitempty"`
	// Simulation is nil unless the pool's demand was replayed.
	Simulation *Simulation `json:"what_if,omitempty"`
}

// SeatChange is the recommended change to the pool's seats. It is negative if the pool can give some up.
func (p PoolResult) SeatChange() int64 { return calc.SignedDiff(p.Shortfall, p.SpareSeats) }

// NeedsDecision reports whether somebody should act on the recommendation.
func (r *Recommendation) NeedsDecision() bool { return r.Advice != Keep && r.Advice != TooEarly }

// ByUrgency orders recommendations for display: shortages first, then savings, each with the largest first, then the
// rest.
func ByUrgency(a, b *Recommendation) int {
	order := []Advice{Buy, Move, Check, Drop, HardlyUsed, Keep, TooEarly}
	return cmp.Or(cmp.Compare(slices.Index(order, a.Advice), slices.Index(order, b.Advice)),
		cmp.Compare(b.Cost+b.Saving, a.Cost+a.Saving),
		cmp.Compare(b.SeatsToBuy+b.SeatsToDrop, a.SeatsToBuy+a.SeatsToDrop))
}

// Money writes an amount such as "12,400 EUR", with cents only if it has some.
func Money(amount float64, currency string) string {
	digits, cents, _ := strings.Cut(strconv.FormatFloat(amount, 'f', 2, 64), ".")
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return strings.TrimSuffix(digits+"."+cents, ".00") + " " + currency
}

// SeatsNeeded is how many seats the recommendation leaves the pool with.
func (p PoolResult) SeatsNeeded() uint64 { return p.Size + p.Shortfall - p.SpareSeats }

// SeatsNeeded is how many seats the recommendation leaves the product with.
func (r *Recommendation) SeatsNeeded() uint64 {
	return calc.SubOrZero(cmp.Or(r.OwnedSeats, r.Seats)+r.SeatsToBuy, r.SeatsToDrop)
}

// Polled reports whether the pool is monitored, and the recommendation is not based on its server's log.
func (p PoolResult) Polled() bool { return p.Monitored && p.Simulation == nil }
