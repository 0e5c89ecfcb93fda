// Mutation measures what the tests find. It draws a sample from all small mistakes that it can make in the licensing
// rules, and lists those that fail neither their package's tests nor a rule script. Run it in the repository's root.
//
// Compiling for each mutant would take minutes. So an overlay has all of them at once, and an environment variable
// switches one on (package mutant).
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/tools/go/packages"

	"github.com/licet/licet/e2e/mutation/mutant"
)

// partsOfSeats are tested through package seats, too.
var partsOfSeats = []string{"fsm/groups", "fsm/pools", "fsm/usage", "fsm/leases", "fsm/queue"}

var mutated = append([]string{"fsm/contracts", "fsm/accounts", "fsm/seats"}, partsOfSeats...)

const tested = "fsm/contracts,fsm/accounts,fsm/seats,fsm/pools,fsm/leases,fsm/queue," + scriptPackage

var (
	workDir = flag.String("dir", ".bin/mutation", "the `directory` for the test programs and unreached.txt")
	seed    = flag.Uint64("seed", 1, "the `number` that determines the sample")
	size    = flag.Int("size", 120, "the `number` of mutants in the sample")
	only    = flag.String("only", "", "draw only mutants whose names match this `regexp`, such as fit.go:120:")
	run     = flag.String("run", "", "run only the tests whose names match this `regexp`")
	skip    = flag.String("skip", "^$", "leave out the tests whose names match this `regexp`")
	short   = flag.Bool("short", false, "skip or shorten the long tests, as make test does")
	suites  = flag.String("packages", tested, "whose tests to run")
)

func main() {
	flag.Parse()
	log.SetFlags(0)
	if err := mutateAndTest(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func mutateAndTest(ctx context.Context) error {
	dir, dirErr := filepath.Abs(*workDir)
	wantedMutants, onlyErr := regexp.Compile(*only)
	wantedTests, runErr := regexp.Compile(*run)
	skippedTests, skipErr := regexp.Compile(*skip)
	if err := errors.Join(dirErr, onlyErr, runErr, skipErr, os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}

	overlay := filepath.Join(dir, "overlay.json")
	all, err := writeOverlay(overlay)
	if err != nil {
		return err
	}
	var tests []*test
	for pkg := range strings.SplitSeq(*suites, ",") {
		list, err := compile(ctx, pkg, overlay)
		if err != nil {
			return err
		}
		tests = append(tests, list...)
	}

	tests = slices.DeleteFunc(tests, func(t *test) bool {
		return !wantedTests.MatchString(t.name) || skippedTests.MatchString(t.name)
	})
	if err := measure(ctx, tests, dir); err != nil {
		return err
	}
	if err := reportReach(all, tests, filepath.Join(dir, "unreached.txt")); err != nil {
		return err
	}

	all = slices.DeleteFunc(all, func(m mutation) bool { return !wantedMutants.MatchString(m.name()) })
	rand.New(rand.NewPCG(*seed, 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return reportSample(ctx, all[:min(*size, len(all))], tests)
}

// writeOverlay writes the mutated files and the overlay that names them, and returns all mutations.
func writeOverlay(overlay string) ([]mutation, error) {
	var all []mutation
	copies := map[string]string{}
	for _, dir := range mutated {
		loaded, err := packages.Load(&packages.Config{Mode: packages.LoadSyntax}, "./"+dir)
		if err != nil {
			return nil, err
		}
		if packages.PrintErrors(loaded) > 0 {
			return nil, fmt.Errorf("%s doesn't compile", dir)
		}

		pkg := loaded[0]
		for _, file := range slices.DeleteFunc(pkg.Syntax, ast.IsGenerated) {
			name := dir + "/" + filepath.Base(pkg.Fset.File(file.Pos()).Name())
			source, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			source, all = rewrite(pkg, file, name, source, all)
			copies[name] = filepath.Join(filepath.Dir(overlay), strings.ReplaceAll(name, "/", "-")+".txt")
			if err := os.WriteFile(copies[name], source, 0o644); err != nil {
				return nil, err
			}
		}
	}
	if len(all) >= mutant.Limit {
		return nil, fmt.Errorf("there are %d mutants: raise mutant.Limit", len(all))
	}

	text, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return nil, err
	}
	return all, os.WriteFile(overlay, text, 0o644)
}

// reportReach prints what the tests cost, and writes all mutations that no test reaches into a file.
func reportReach(all []mutation, tests []*test, file string) error {
	costs := map[string]time.Duration{}
	for _, t := range tests {
		if t.cost > time.Second {
			fmt.Printf("slow\t%s %s\t%v\n", t.pkg, t.name, t.cost.Round(100*time.Millisecond))
		}
		costs[t.pkg] += t.cost.Round(10 * time.Millisecond)
	}
	fmt.Printf("%d tests pass without a mutant. Their processor time: %v\n", len(tests), costs)

	var unreached []string
	for _, m := range all {
		if !isReached(m, tests) {
			unreached = append(unreached, m.String()+"\n")
		}
	}
	fmt.Printf("No test reaches %d of all %d mutants: see %s\n", len(unreached), len(all), file)
	return os.WriteFile(file, []byte(strings.Join(unreached, "")), 0o644)
}

func isReached(m mutation, tests []*test) bool {
	return slices.ContainsFunc(tests, func(t *test) bool { return t.judges(m) })
}

func reportSample(ctx context.Context, sample []mutation, tests []*test) error {
	var caught atomic.Int64
	err := inParallel(sample, func(m mutation) error {
		failed, err := try(ctx, m, tests)
		switch {
		case err != nil:
			return err
		case failed != nil:
			caught.Add(1)
			fmt.Printf("caught\t%s\t%s\n", m.name(), failed.name)
		case isReached(m, tests):
			fmt.Printf("SURVIVED\t%s\n", m)
		default:
			fmt.Printf("UNREACHED\t%s\n", m)
		}
		return nil
	})
	if err != nil {
		return err
	}

	fmt.Printf("Seed %d: the tests caught %d of %d mutants.\n", *seed, caught.Load(), len(sample))
	return nil
}
