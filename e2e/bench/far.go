package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"
)

// farTargets are the sites of each of farLayouts, in the order of their nodes.
var farTargets = []target{
	"leader's site", "site at 20 ms", "site at 160 ms",
	"leader's site of three equal", "second of three equal", "third of three equal",
}

var (
	idleLines   = loadSpec{kind: "idle lines", target: everywhere}
	farFailover = loadSpec{"failover", farTargets[1], 1}
	farCrowd    = loadSpec{checkout, farTargets[1], 256}
	// farLoads are the loads of each of farLayouts.
	farLoads = [len(farLayouts)][]loadSpec{{
		{checkout, farTargets[0], 1}, {checkout, farTargets[1], 1}, {checkout, farTargets[2], 1},
		farCrowd, {checkout, farTargets[2], 256}, idleLines, farFailover,
	}, {
		{checkout, farTargets[3], 1}, {checkout, farTargets[4], 1}, {checkout, farTargets[5], 1},
		{checkout, farTargets[4], 256},
	}}
)

func kilobitsPerSecond(s sample) float64 { return float64(s.Sent) * 8 / 1000 / s.Elapsed.Seconds() }

// farRatios returns the targets for far sites: one round trip for a checkout, and otherwise no worse than etcd.
func farRatios() (list []ratio) {
	const noise, slackMs = 0.1, 10
	for i, site := range farTargets {
		// The leader needs the nearest follower, which is the first.
		roundTripMs, spec := float64(farLayouts[i/nodes][0][max(i%nodes, 1)]), loadSpec{checkout, site, 1}
		beyond := func(s sample) float64 { return s.P50.Seconds()*1000 - roundTripMs }
		crowd, least := loadSpec{checkout, site, 256}, 1-noise
		if crowd == farCrowd {
			least = 1.3
		}
		list = append(list, ratio{
			title:     fmt.Sprintf("milliseconds of a checkout beyond one round trip, %s", site),
			numerator: series{licetName, spec, beyond}, atMost: slackMs,
		},
			compareWith(etcdName, "its whole time, against etcd", spec, micros(p50), noMinimum, 1+noise),
			compareWith(etcdName, "checkouts of 256 callers there, against etcd", crowd, sample.rate, least, noMaximum),
			compareWith(etcdName, "their p99, against etcd's", crowd, micros(p99), noMinimum, 1+noise))
	}
	return append(list, compareWith(etcdName, "idle traffic, against etcd", idleLines, kilobitsPerSecond, noMinimum, 1))
}

// farRound measures each system once in each layout.
func (s settings) farRound(ctx context.Context, round int, into *results) error {
	for layout, loads := range farLoads {
		s.lines.layout.Store(int64(layout))
		if err := s.measureSystemsFar(ctx, round, loads, into); err != nil {
			return err
		}
	}
	if round > 1 || !s.includes(licetName) {
		return nil
	}
	// The desktops show the bandwidth that licet needs, which hardly varies between rounds.
	s.lines.layout.Store(0)
	s.systemFilter = regexp.MustCompile(licetName)
	return s.desktopsRound(ctx, round, into)
}

func (s settings) measureSystemsFar(ctx context.Context, round int, loads []loadSpec, into *results) error {
	loads = slices.DeleteFunc(slices.Clone(loads), func(spec loadSpec) bool {
		return s.loadFilter != nil && !s.loadFilter.MatchString(spec.String())
	})
	for _, name := range systems {
		if !s.includes(name) || len(loads) == 0 {
			continue
		}
		err := s.withSystem(ctx, name, false, func(sys system) error {
			for _, spec := range loads {
				got, err := s.measureFar(ctx, sys, spec)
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
	return nil
}

func (s settings) measureFar(ctx context.Context, sys system, spec loadSpec) (sample, error) {
	if spec == idleLines {
		return measureIdle(ctx, sys, 2*s.duration)
	}
	if spec == farFailover {
		return measureFailover(ctx, sys)
	}
	if spec.callers > 1 {
		// Otherwise the p99 would only show how TCP's windows open for the first requests.
		warmUp := loadSpec{spec.kind, spec.target, spec.callers + 1}
		if _, err := measure(ctx, sys, warmUp, load{Callers: warmUp.callers, Duration: s.duration / 5}); err != nil {
			return sample{}, err
		}
	}
	return measure(ctx, sys, spec, s.loadFor(spec))
}

// measureFailover freezes the leader, which is then as silent as after a power cut, and times the next checkout. It
// starts one every 50 ms, because etcd forgets those that it has forwarded to the old leader.
func measureFailover(ctx context.Context, sys system) (sample, error) {
	attempts := load{Callers: 500, Rate: 20, Duration: time.Minute}
	do, err := sys.operation(loadSpec{checkout, farFailover.target, attempts.Callers})
	if err != nil {
		return sample{}, err
	}
	if err := syscall.Kill(sys.pids()[0], syscall.SIGSTOP); err != nil {
		return sample{}, err
	}
	began := time.Now()
	firstSuccess := sync.OnceValue(func() time.Duration { return time.Since(began) })
	errGranted := errors.New("granted")
	_, err = attempts.run(ctx, func(ctx context.Context, caller, n int) error {
		if granted := do(ctx, caller, n) == nil; !granted {
			return nil
		}
		firstSuccess()
		return errGranted
	})
	if !errors.Is(err, errGranted) {
		return sample{}, cmp.Or(err, errors.New("no checkout succeeded for a minute"))
	}
	return summarise([]time.Duration{firstSuccess()}, firstSuccess()), nil
}
