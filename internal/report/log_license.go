package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/monitor/serverlog"
)

// A company orders packages, while a log names their components. A checkout from a suite takes a seat of the suite
// and is logged under both names, so the suite's own lines decide. In any other package, each component has separate
// seats, so the busiest component decides.

// ownedIn lists the seats that some licenses give to features, either directly or through a package. The last entry
// of a feature counts.
func ownedIn(licenses []*serverlog.License) (list []Owned) {
	seats := map[serverlog.Feature]uint64{}
	add := func(daemon, name string, more uint64) {
		key := serverlog.Feature{Daemon: daemon, Name: name}.Folded()
		seats[key] = min(seats[key]+more, signed.MaxQuantity)
		if more > 0 {
			list = append(list, Owned{Daemons: []string{daemon}, Name: name, Seats: seats[key], fromLicense: true})
		}
	}
	for _, x := range licenses {
		add(x.Daemon, x.Name, x.Seats)
		for _, name := range slices.Sorted(maps.Keys(x.Components)) {
			add(x.Daemon, name, x.Seats*x.Components[name]*one(!x.Suite))
		}
	}
	return list
}

// applyLicenses gives the features their licenses, and links packages with their components.
func applyLicenses(features []*loggedFeature, licenses []*serverlog.License) {
	byName := map[serverlog.Feature]*loggedFeature{}
	for _, f := range features {
		byName[serverlog.Feature{Daemon: f.daemon.name, Name: f.name}.Folded()] = f
	}
	for _, x := range licenses {
		p := byName[x.Folded()]
		if p == nil {
			continue
		}
		p.license = *x
		p.daemon.licensed = p.daemon.licensed || x.Seats > 0
		p.license.Suite = x.Suite || len(p.entries) > 0
		for _, name := range slices.Sorted(maps.Keys(x.Components)) {
			if f := byName[serverlog.Feature{Daemon: x.Folded().Daemon, Name: name}]; f != nil && f != p {
				f.packages = append(f.packages, p)
				p.components = append(p.components, f)
			}
		}
	}
	moved := map[*loggedFeature][]uint32{}
	for _, f := range features {
		if len(f.packages) > 0 && len(f.components) == 0 {
			f.joinPackage(moved)
		}
	}
	for suite, entries := range moved {
		suite.entries = slices.Sorted(slices.Values(append(entries, suite.entries...)))
	}
}

// joinPackage decides whether a component's packages cover all its use. It adds to moved the requests that count for
// a suite although the log has them only under the component's name.
func (f *loggedFeature) joinPackage(moved map[*loggedFeature][]uint32) {
	p := slices.MaxFunc(f.packages, func(a, b *loggedFeature) int { return len(a.entries) - len(b.entries) })
	f.license.Sharing = cmp.Or(f.license.Sharing, p.license.Sharing)
	if !p.license.Suite {
		f.inheritSeats(p)
		return
	}
	alone := slices.DeleteFunc(slices.Clone(f.entries), f.loggedWithSuite)
	isOut := func(i uint32) bool { return f.log.Entries[i].Kind == serverlog.Out }
	if f.license.Seats > 0 || p.license.Seats == 0 && slices.ContainsFunc(alone, isOut) {
		// The component has also been bought by itself.
		f.entries = alone
		return
	}
	f.Package = p.Feature
	for _, i := range alone {
		if len(p.entries) == 0 || f.log.Entries[i].Kind >= serverlog.Queued {
			moved[p] = append(moved[p], i)
		}
	}
}

// inheritSeats gives a component the seats of a package, which the user may have overridden.
func (f *loggedFeature) inheritSeats(p *loggedFeature) {
	if f.seatsGiven {
		return
	}
	each := p.license.Components[strings.ToLower(f.name)]
	f.Seats = min(less(f.Seats+p.Seats*each, p.license.Seats*each), signed.MaxQuantity)
	f.seatsGiven = p.seatsGiven
	if f.Seats == p.Seats*each {
		f.license.PerFile = map[string]uint64{}
		for name, licenses := range p.license.PerFile {
			f.license.PerFile[name] = licenses * each
		}
	}
}

// loggedWithSuite reports whether one of a component's suites has a line for the same request as an entry.
func (f *loggedFeature) loggedWithSuite(index uint32) bool {
	const searchLimit, withinSeconds = 64, 5
	e := f.log.Entries[index]
	same := func(i uint32) bool {
		x := f.log.Entries[i]
		return x.Holder == e.Holder && max(x.At-e.At, e.At-x.At) <= withinSeconds &&
			(x.Kind == e.Kind || x.Kind.IsDenial() && e.Kind.IsDenial())
	}
	return slices.ContainsFunc(f.packages, func(p *loggedFeature) bool {
		i, _ := slices.BinarySearch(p.entries, index)
		return slices.ContainsFunc(p.entries[max(i-searchLimit, 0):min(i+searchLimit, len(p.entries))], same)
	})
}

// followBusiestComponent gives a package that isn't a suite its recommendation, once its components have theirs.
func (f *loggedFeature) followBusiestComponent() {
	if f.license.Suite || len(f.components) == 0 {
		return
	}
	hasOtherSeats := func(c *loggedFeature) bool { return len(c.packages) > 1 || c.license.Seats > 0 }
	if slices.ContainsFunc(f.components, hasOtherSeats) {
		f.withoutRecommendation("Its components also have seats from other licenses, so see their recommendations.")
		return
	}
	each := func(c *loggedFeature) uint64 { return f.license.Components[strings.ToLower(c.name)] }
	licenses := func(c *loggedFeature, seats uint64) uint64 { return (seats + each(c) - 1) / each(c) }
	need := func(c *loggedFeature) uint64 { return licenses(c, *cmp.Or(c.Needed, &c.Peak)) }
	busiest := slices.MaxFunc(f.components, func(a, b *loggedFeature) int {
		return cmp.Or(cmp.Compare(need(a), need(b)), cmp.Compare(a.Checkouts, b.Checkouts))
	})
	x := busiest.FeatureUsage
	x.Feature = f.Feature
	x.Seats = licenses(busiest, x.Seats)
	x.Peak = licenses(busiest, x.Peak)
	x.Sentence = fmt.Sprintf("Each license of this package has %s of %s, its busiest component. For that component: %s",
		counted(each(busiest), "seat"), busiest.name, x.Sentence)
	if x.Needed != nil {
		x.Needed = new(need(busiest))
		if *x.Needed == x.Seats && x.Advice != Check {
			x.Advice = Keep
		}
	}
	if r := x.Range; r != nil {
		r.Lowest = licenses(busiest, r.Lowest)
		r.Highest = licenses(busiest, r.Highest)
	}
	f.FeatureUsage = x
	for _, c := range f.components {
		c.Package = f.Feature
	}
}

func (f *loggedFeature) withoutRecommendation(sentence string) {
	f.Needed = nil
	f.Caveats = Caveats{}
	f.Pool = PoolVerdict{}
	f.Advice = ""
	f.Sentence = sentence
	f.Sure = ""
	f.Why = ""
}

// describeLicense adds the package and the next expiry to the feature's recommendation.
func (f *loggedFeature) describeLicense() {
	const layout = "2 Jan 2006"
	switch x := f.license; {
	case f.Package != "":
		f.Seats = 0
		f.withoutRecommendation("This feature is part of the package " + f.Package + ".")
	case len(x.Expiries) > 0:
		next := slices.MinFunc(slices.Collect(maps.Keys(x.Expiries)), time.Time.Compare)
		f.Expires = next.Format(time.DateOnly)
		f.Sentence += fmt.Sprintf(" The license for %s expires on %s.",
			counted(x.Expiries[next], "seat"), next.Format(layout))
	case x.Seats == 0 && !x.Expired.IsZero():
		f.Expires = x.Expired.Format(time.DateOnly)
		f.Sentence += " Its license expired on " + x.Expired.Format(layout) + ", so check the license file."
	}
	if n := min(f.license.Permanent, f.Seats); n > 0 {
		f.Sentence += " The license for " + counted(n, "seat") + " is permanent, and needs no renewal."
	}
}
