//go:build suites && linux

package faults

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"
)

// faultPlan is what a run is to be, all of it drawn from its seed.
type faultPlan struct {
	founders int
	// disks are those of the founders, by turns of nodes; see faultDisks.
	disks          []string
	proxied, named bool
	// often has nodes take snapshots soon and keep little log.
	often  bool
	faults []plannedFault
}

type plannedFault struct {
	kind *faultKind
	// overlaps has it happen while the one before goes on.
	overlaps   bool
	hitsLeader bool
	lasts      time.Duration
	// draw decides the rest when its time has come.
	draw *rand.Rand
	// point is a failpoint, if the fault is at one.
	point string
	// second is set if the kind is paired.
	second *secondFault
}

func (p *faultPlan) String() string {
	var all []string
	for _, f := range p.faults {
		text := f.kind.name
		if f.point != "" {
			text += " " + f.point
		}
		if f.second != nil {
			text += " with " + f.second.name
		}
		if f.overlaps {
			text = "+ " + text
		}
		all = append(all, fmt.Sprintf("%s (%s)", text, f.lasts.Round(time.Millisecond)))
	}
	return fmt.Sprintf("%d nodes, disks %v, proxies %v, snapshots soon %v: %s", p.founders, p.disks, p.proxied, p.often,
		strings.Join(all, ", "))
}

// drawPlan makes the plan of a seed.
func drawPlan(seed uint64) *faultPlan {
	draw := rand.New(rand.NewPCG(seed, 0))
	p := &faultPlan{founders: 3, proxied: draw.IntN(4) == 0, often: draw.IntN(4) > 0}
	if draw.IntN(4) == 0 {
		p.founders = 5
	}
	p.disks = make([]string, p.founders)
	// By turns, so that each is in a run of so many.
	points := slices.DeleteFunc(slices.Sorted(maps.Keys(failpoints)), func(name string) bool { return name == clockFailpoint })
	point := points[seed%uint64(len(points))]
	count := 2 + draw.IntN(4)
	wanted := regexp.MustCompile(*faultKinds)
	for _, i := range draw.Perm(len(faultTable)) {
		if kind := &faultTable[i]; len(p.faults) < count && wanted.MatchString(kind.name) && p.fits(kind, draw) {
			p.faults = append(p.faults, plannedFault{kind: kind})
		}
	}
	if kind := failpointKind(point); wanted.MatchString(kind.name) {
		p.faults = slices.Insert(p.faults, draw.IntN(len(p.faults)+1), plannedFault{kind: kind, point: point})
		p.often = p.often || kind.alone || slices.Contains(snapshotPoints, point)
	}
	for i := range p.faults {
		f := &p.faults[i]
		f.overlaps = i > 0 && draw.IntN(5) < 2 && !f.kind.alone && !p.faults[i-1].kind.alone
		f.lasts = 300*time.Millisecond + time.Duration(draw.IntN(2200))*time.Millisecond
		f.draw = rand.New(rand.NewPCG(seed, uint64(i+1)))
		if f.kind.paired {
			f.second = &secondFaults[f.draw.IntN(len(secondFaults))]
		}
	}
	return p
}

// fits gives the plan the disks that a kind of fault needs, if it can have them.
func (p *faultPlan) fits(kind *faultKind, draw *rand.Rand) bool {
	replaced := 0
	for _, f := range p.faults {
		if f.kind.replaces {
			replaced++
		}
	}
	if kind.replaces && replaced == 2 {
		return false
	}
	p.proxied, p.often = p.proxied || kind.proxied, p.often || kind.often
	p.named = p.named || kind.named
	switch {
	case kind.disk == "", kind.disk == machineDisk:
		// Nodes that join later have that of the machine.
		return true
	case kind.everywhere:
		for _, disk := range p.disks {
			if disk != "" && disk != kind.disk {
				return false
			}
		}
		for i := range p.disks {
			p.disks[i] = kind.disk
		}
		return true
	case slices.Contains(p.disks, kind.disk):
		return true
	}
	var free []int
	for i, disk := range p.disks {
		if disk == "" {
			free = append(free, i)
		}
	}
	if len(free) == 0 {
		return false
	}
	p.disks[free[draw.IntN(len(free))]] = kind.disk
	return true
}
