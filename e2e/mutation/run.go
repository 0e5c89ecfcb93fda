package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/e2e/mutation/mutant"
)

const (
	scriptPackage = "e2e/rules"
	scriptFiles   = "e2e/testdata/rules/*.txtar"
)

// test is a test function or a rule script. Each runs in a process of its own, because -failfast doesn't stop parallel
// tests.
type test struct {
	pkg, program, name string
	// cost is the processor time that the test takes without a mutant.
	cost time.Duration
	// reaches has the ids of the mutations that could change the test's course.
	reaches map[int]bool
}

// judges reports whether a failure of the test counts for a mutation. The tests of a mutated package count only for
// that package.
func (t *test) judges(m mutation) bool {
	pkg := filepath.Dir(m.file)
	isOwn := t.pkg == pkg || t.pkg == "fsm/seats" && slices.Contains(partsOfSeats, pkg)
	return t.reaches[m.id] && (isOwn || !slices.Contains(mutated, t.pkg))
}

// compile builds the test program of a package with all mutations, and lists its tests.
func compile(ctx context.Context, pkg, overlay string) ([]*test, error) {
	program := filepath.Join(filepath.Dir(overlay), strings.ReplaceAll(pkg, "/", "-")+".test")
	build := exec.CommandContext(ctx, "go", "test", "-c", "-overlay", overlay, "-o", program, "./"+pkg)
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compile %s: %w\n%s", pkg, err, out)
	}

	var tests []*test
	if pkg == scriptPackage {
		files, err := filepath.Glob(scriptFiles)
		for _, file := range files {
			name := "TestRules/" + strings.TrimSuffix(filepath.Base(file), ".txtar")
			tests = append(tests, &test{pkg: pkg, program: program, name: name})
		}
		return tests, err
	}

	list := exec.CommandContext(ctx, program, "-test.list", "^Test")
	list.Dir = pkg
	names, err := list.Output()
	for name := range strings.FieldsSeq(string(names)) {
		tests = append(tests, &test{pkg: pkg, program: program, name: name})
	}
	return tests, err
}

// command returns the test's process. A mutant may loop or allocate without end, so the process has limits. They are on
// processor time, because a busy machine must not make a mutant look caught.
func (t *test) command(ctx context.Context, limit time.Duration, setting string) *exec.Cmd {
	limits := fmt.Sprintf(`ulimit -t %.0f; ulimit -d 2000000; exec "$@"`, limit.Seconds())
	pattern := "^" + strings.ReplaceAll(t.name, "/", "$/^") + "$"
	cmd := exec.CommandContext(ctx, "sh", "-c", limits, "sh",
		t.program, "-test.run", pattern, "-test.failfast", "-test.timeout", "20m", fmt.Sprint("-test.short=", *short))
	cmd.Dir = t.pkg
	cmd.Env = append(os.Environ(), setting, "GOMAXPROCS=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=0s")
	return cmd
}

// inParallel does some work for each element of a list, on all processors, and returns the first error.
func inParallel[T any](list []T, work func(T) error) error {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for _, x := range list {
		group.Go(func() error { return work(x) })
	}
	return group.Wait()
}

// measure runs each test without a mutant, to learn what it costs and reaches. It sorts the cheapest first.
func measure(ctx context.Context, tests []*test, dir string) error {
	err := inParallel(tests, func(t *test) error { return t.measure(ctx, dir) })
	slices.SortStableFunc(tests, func(a, b *test) int { return cmp.Compare(a.cost, b.cost) })
	return err
}

func (t *test) measure(ctx context.Context, dir string) error {
	logFile := filepath.Join(dir, strings.ReplaceAll(t.pkg+"-"+t.name, "/", "-")+".reached")
	defer func() { _ = os.Remove(logFile) }() // missing if the test reaches no mutant
	cmd := t.command(ctx, 10*time.Minute, mutant.LogVariable+"="+logFile)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s of %s fails without a mutant: %w\n%s", t.name, t.pkg, err, out)
	}
	t.cost = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()

	ids, err := os.ReadFile(logFile)
	if err != nil {
		return err
	}
	t.reaches = map[int]bool{}
	for field := range strings.FieldsSeq(string(ids)) {
		id, err := strconv.Atoi(field)
		if err != nil {
			return err
		}
		t.reaches[id] = true
	}
	return nil
}

// try runs the tests that reach a mutation until one fails, and returns that test, or nil if the mutant survives.
func try(ctx context.Context, m mutation, tests []*test) (*test, error) {
	for _, t := range tests {
		if !t.judges(m) {
			continue
		}
		err := t.command(ctx, 3*time.Second+4*t.cost, fmt.Sprint(mutant.Variable, "=", m.id)).Run()
		if _, failed := errors.AsType[*exec.ExitError](err); failed {
			return t, ctx.Err()
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}
