package e2e

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/catalog"
	"github.com/licet/licet/cmd/licet/command"
)

// initTLS makes an authority and the nodes' certificates in a directory.
func initTLS(t testing.TB, dir string, nodes ...string) {
	t.Helper()
	initTLSIn(t, dir, "--nodes", strings.Join(nodes, ","))
}

func initTLSIn(t testing.TB, dir string, flags ...string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	mustRun(t, append([]string{"tls", "init", "--dir", dir}, flags...)...)
}

// mustRun runs a command that needs no environment, and returns its output.
func mustRun(t testing.TB, args ...string) string {
	t.Helper()
	return mustRunBy(t, program, args...)
}

// mustRunBy starts a process only for another build than the one under test.
func mustRunBy(t testing.TB, build string, args ...string) string {
	t.Helper()
	var code int
	var out, errs string
	if build == program {
		code, out, errs = runHere(nil, args...)
	} else {
		code, out, errs = runBy(t, build, nil, args...)
	}
	if code != 0 {
		t.Fatalf("licet %s: exit code %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// runHere runs a command within the test's process, which costs a tenth of starting the binary. It is for commands that
// only prepare a test, and for tables with hundreds of them.
func runHere(env []string, args ...string) (code int, out, errs string) {
	var stdout, stderr strings.Builder
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	streams := command.Streams{In: strings.NewReader(""), Out: &stdout, Err: &stderr, Environ: append(cleanEnvironment(), env...)}
	code = catalog.Program("").Run(ctx, append([]string{"licet"}, args...), streams)
	return code, stdout.String(), stderr.String()
}

// briefGC spares a command the collection of garbage that it would make just before it ends. Tests run thousands.
const briefGC = "GOGC=400"

// runLicet runs the binary to its end.
func runLicet(t testing.TB, env []string, args ...string) (code int, out, errs string) {
	t.Helper()
	return runBy(t, program, env, args...)
}

func runBy(t testing.TB, program string, env []string, args ...string) (code int, out, errs string) {
	t.Helper()
	var stdout, stderr strings.Builder
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	p, err := start("licet "+strings.Join(args, " "), cmd, append([]string{briefGC}, env...)...)
	if err != nil {
		t.Fatal(err)
	}
	code = p.exitCode()
	return code, stdout.String(), stderr.String()
}
