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

// farTargets are the far sites, in the order of their nodes.
var farTargets = []target{"leader's site", "site at 20 ms", "site at 160 ms"}

var (
	idleLines    = loadSpec{kind: "idle lines", target: everywhere}
	farFailover  = loadSpec{"failover", farTargets[1], 1}
	farCheckouts = []loadSpec{
		{checkout, farTargets[0], 1},
		{checkout, farTargets[1], 1},
		{checkout, farTargets[2], 1},
		{checkout, farTargets[1], 256},
		{checkout, farTargets[2], 256},
	}
)

func kilobitsPerSecond(s sample) float64 { return float64(s.Sent) * 8 / 1000 / s.Elapsed.Seconds() }

// farRatios returns the targets for far sites: no worse than etcd, within the noise.
func farRatios() (list []ratio) {
	const noise = 0.1
	for _, spec := range farCheckouts {
		if spec.callers == 1 {
			title := fmt.Sprintf("a checkout's time, %s, against etcd", spec.target)
			list = append(list, compareWith(etcdName, title, spec, micros(p50), noMinimum, 1+noise))
			continue
		}
		title := fmt.Sprintf("checkouts of 256 callers, %s, against etcd", spec.target)
		list = append(list,
			compareWith(etcdName, title, spec, sample.rate, 1-noise, noMaximum),
			compareWith(etcdName, "their p99, against etcd's", spec, micros(p99), noMinimum, 1+noise))
	}
	return append(list, compareWith(etcdName, "idle traffic, against etcd", idleLines, kilobitsPerSecond, noMinimum, 1))
}

// farRound measures each system once on the long lines.
func (s settings) farRound(ctx context.Context, round int, into *results) error {
	loads := append(slices.Clone(farCheckouts), idleLines, farFailover)
	if s.loadFilter != nil {
		loads = slices.DeleteFunc(loads, func(spec loadSpec) bool { return !s.loadFilter.MatchString(spec.String()) })
	}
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
	if round > 1 || !s.includes(licetName) {
		return nil
	}
	// The desktops show the bandwidth that licet needs, which hardly varies between rounds.
	s.systemFilter = regexp.MustCompile(licetName)
	return s.desktopsRound(ctx, round, into)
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
