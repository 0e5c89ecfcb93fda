package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"
)

// This file runs one round of the benchmark, which puts each system under each load and takes a sample of its speed and
// cost. The systems are licet, an earlier release of licet, and etcd. The report has ratios between pairs of samples.

// The loads that appear in the ratios. Each has a kind of operation, the node that gets it, and a number of callers.
var (
	checkouts        = loadSpec{checkout, leader, 256}
	uses             = loadSpec{use, leader, 256}
	companyCheckouts = loadSpec{companyCheckout, leader, 256}
	companyHandovers = loadSpec{companyHandover, leader, simulatorSeats}
	staleReads       = loadSpec{staleRead, follower, 64}
	roundTrips       = loadSpec{roundTrip, leader, 256}
	bulkRoundTrips   = loadSpec{bulkRoundTrip, leader, 64}
	heapLoad         = loadSpec{heapBulk, leader, 8}
	desktopMorning   = loadSpec{kind: arrival, target: everywhere}
	desktopDay       = loadSpec{kind: hold, target: everywhere}
)

// groups lists all loads except the desktops'. Each group runs on new nodes of each system in turn, so that compared
// samples start from the same state and are close in time.
var groups = [][]loadSpec{
	{companyCheckouts},
	{checkouts},
	{uses},
	{companyHandovers},
	{{handover, leader, 10}},
	{staleReads, heapLoad},
	{roundTrips},
	{bulkRoundTrips},
	{
		{checkout, leader, 1},
		{read, leader, 64},
		{read, follower, 64},
		{staleRead, leader, 64},
		{renewal, leader, 64},
		{checkout, leader, 64},
		{provenCheckout, leader, 64},
		{checkout, follower, 256},
		{bulk, leader, 64},
		{bulkRenewal, leader, 64},
		{accountSync, leader, 1},
	},
}

// runRound measures each load once.
func (s settings) runRound(ctx context.Context, round int, into *results) error {
	if s.far {
		return s.farRound(ctx, round, into)
	}
	for _, group := range groups {
		for _, name := range systems {
			loads := s.selectLoads(name, group...)
			if len(loads) == 0 {
				continue
			}
			const withoutTLS = false
			err := s.withSystem(ctx, name, withoutTLS, func(sys system) error {
				for _, spec := range loads {
					got, err := s.measure(ctx, sys, spec)
					if err != nil {
						return fmt.Errorf("%s: %w", spec, err)
					}
					into.add(name, round, spec, got)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return s.desktopsRound(ctx, round, into)
}

// measure takes one sample of a load.
func (s settings) measure(ctx context.Context, sys system, spec loadSpec) (sample, error) {
	switch spec.kind {
	case companyHandover:
		return measureHandovers(ctx, sys, spec, s.loadFor(spec), max(s.jobs, simulatorSeats+handoverJobs))
	case handover:
		return measureHandovers(ctx, sys, spec, s.loadFor(spec), handoverJobs)
	}
	return measure(ctx, sys, spec, s.loadFor(spec))
}

// withSystem starts a system in a directory of its own, calls do, and stops the system.
func (s settings) withSystem(ctx context.Context, name string, overTLS bool, do func(system) error) error {
	dir, err := os.MkdirTemp(s.dir, name)
	if err != nil {
		return err
	}
	var sys system
	if name == etcdName {
		sys, err = startEtcd(ctx, s.lines, dir, overTLS)
	} else {
		sys, err = s.startLicet(ctx, s.programs[name], dir, overTLS)
	}
	if err == nil {
		err = do(sys)
		sys.stop()
	}
	if err != nil {
		// Keep the directory for debugging.
		return fmt.Errorf("%s: %w", name, err)
	}
	return os.RemoveAll(dir)
}

// includes reports whether the flags select a system.
func (s settings) includes(system string) bool {
	exists := system != earlierName || s.programs[system] != ""
	return exists && (s.systemFilter == nil || s.systemFilter.MatchString(system))
}

// selectLoads returns the loads from list that the flags select for a system.
func (s settings) selectLoads(system string, list ...loadSpec) []loadSpec {
	if !s.includes(system) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(list), func(spec loadSpec) bool {
		if s.loadFilter == nil {
			return !isCompared(system, spec) // by default, run only the loads that a ratio needs
		}
		unsupported := system == etcdName && !slices.Contains(etcdKinds, spec.kind) ||
			system == earlierName && spec.kind == use
		return unsupported || !s.loadFilter.MatchString(spec.String())
	})
}

// loadFor returns the load generator for a spec.
func (s settings) loadFor(spec loadSpec) load {
	switch spec {
	case checkouts, companyCheckouts, uses:
		// A busy node postpones writing its audit trail. Run for long enough to include that work.
		return load{Callers: spec.callers, Duration: 4 * s.duration}
	case heapLoad:
		// This load ends at a number of leases, so its duration is only an upper bound.
		return load{Callers: spec.callers, Duration: time.Hour, MaxOperations: s.leases / bulkItems}
	}
	return load{Callers: spec.callers, Duration: s.duration}
}
