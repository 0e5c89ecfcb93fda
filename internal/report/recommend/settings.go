package recommend

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
)

// A recommendation holds under the pool's settings. Some settings keep seats from users, so licet replays the demand
// without each of them, and says how many seats it costs.

// maxTriedSettings bounds these replays. The settings that keep the most seats are tried.
const maxTriedSettings = 5

// costlySetting is a setting that may raise the number of seats that a pool needs.
type costlySetting struct {
	name string
	// seats is how many it sets aside, if that is a fixed number.
	seats   uint64
	turnOff func(*fsmpb.Pool)
}

func costlySettings(pool *fsmpb.Pool) (list []costlySetting) {
	for i, product := range pool.Products {
		for j, reservation := range product.Reservations {
			name := "the reservation " + reservation.Name
			list = append(list, costlySetting{name, reservation.Seats, func(p *fsmpb.Pool) {
				p.Products[i].Reservations = slices.Delete(p.Products[i].Reservations, j, j+1)
			}})
		}
		if product.LowWater > 0 {
			list = append(list, costlySetting{"the setting low_water", product.LowWater, func(p *fsmpb.Pool) {
				p.Products[i].LowWater = 0
			}})
		}
	}
	slices.SortStableFunc(list, func(a, b costlySetting) int { return cmp.Compare(b.seats, a.seats) })
	list = list[:min(len(list), maxTriedSettings)]

	if pool.Linger > 0 {
		list = append(list, costlySetting{"the linger time", 0, func(p *fsmpb.Pool) { p.Linger = 0 }})
	}
	return list
}

// priceSettings notes the settings without which fewer seats than bestChange would meet the target.
func (p *PoolUsage) priceSettings(search *seatSearch, target replay.Target, bestChange int64) {
	for _, setting := range costlySettings(search.Definition.Pool) {
		demand := *search.Demand
		demand.Definition = proto.CloneOf(demand.Definition)
		setting.turnOff(demand.Definition.Pool)

		without := newSeatSearch(&demand, search.until)
		without.useStateMachine = !demand.AllowsFastReplay()
		// The original minimum may be due to a large request that the replay has left out since.
		without.minChange = max(without.minChange, search.minChange-core.SignedDiff(setting.seats, 0))
		cost := bestChange - without.smallestChange(target.MetBy, bestChange)
		search.err = cmp.Or(search.err, without.err)
		// Whoever has set seats aside also wants to know that it costs nothing.
		if (cost > 0 || setting.seats > 0) && search.err == nil {
			p.settingCosts = append(p.settingCosts, settingCost{setting.name, uint64(max(cost, 0))})
		}
	}
}

// settingCost is how many more seats a pool needs because of a setting.
type settingCost struct {
	name  string
	seats uint64
}

// describeSettingCosts has a sentence for each setting that costs seats, or sets some aside.
func (b *builder) describeSettingCosts() (sentences []string) {
	// A hosted customer gets no hint to give up seats (rule M7).
	mayHint := func(p *PoolUsage) bool { return !p.VendorForbidsFewerSeats || p.Shortfall > 0 }
	for _, pool := range b.poolsWhere(mayHint) {
		for _, cost := range pool.settingCosts {
			effect := "costs " + humanize.Plural(cost.seats, b.SeatOrUnit)
			if cost.seats == 0 {
				effect = "needs no extra " + b.SeatOrUnit + "s"
			}
			sentences = append(sentences, fmt.Sprintf("In pool %s, %s %s.", pool.Pool, cost.name, effect))
		}
	}
	return sentences
}

// nameSetting describes a key of replay.Scenario.BlockedBySetting.
func (p *PoolUsage) nameSetting(setting string) string {
	var reservations []string
	for _, product := range p.Definition.GetPool().GetProducts() {
		for _, reservation := range product.Reservations {
			reservations = append(reservations, reservation.Name)
		}
	}

	switch {
	case setting == "":
		return "causes such as an expired license"
	case setting == "reservations" && len(reservations) == 1:
		return "the reservation " + reservations[0]
	}
	return fmt.Sprintf("the setting %q", setting)
}
