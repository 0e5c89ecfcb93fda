package harness

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/catalog"
	"github.com/licet/licet/cmd/licet/command"
)

// InitTLS makes an authority and the nodes' certificates in a directory.
func InitTLS(t testing.TB, dir string, nodes ...string) {
	t.Helper()
	InitTLSIn(t, dir, "--nodes", strings.Join(nodes, ","))
}

// InitTLSIn runs `licet cluster tls init` for a directory, which it creates.
func InitTLSIn(t testing.TB, dir string, flags ...string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	MustRun(t, append([]string{"cluster", "tls", "init", "--dir", dir}, flags...)...)
}

// MustRun runs a command that needs no environment, and returns its output.
func MustRun(t testing.TB, args ...string) string {
	t.Helper()
	return MustRunBy(t, Program, args...)
}

// MustRunBy starts a process only for another build than the one under test.
func MustRunBy(t testing.TB, build string, args ...string) string {
	t.Helper()
	var code int
	var out, errs string
	if build == Program {
		code, out, errs = RunHere(nil, args...)
	} else {
		code, out, errs = RunBy(t, build, nil, args...)
	}
	if code != 0 {
		t.Fatalf("licet %s: exit code %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// RunHere runs a command within the test's process, which costs a tenth of starting the binary. It is for commands that
// only prepare a test, and for tables with hundreds of them.
func RunHere(env []string, args ...string) (code int, out, errs string) {
	var stdout, stderr strings.Builder
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	streams := command.Streams{
		In: strings.NewReader(""), Out: &stdout, Err: &stderr, Environ: append(CleanEnvironment(), env...),
	}
	code = catalog.Program("").Run(ctx, append([]string{"licet"}, args...), streams)
	return code, stdout.String(), stderr.String()
}

// BriefGC spares a command the collection of garbage that it would make just before it ends. Tests run thousands.
const BriefGC = "GOGC=400"

// RunLicet runs the binary to its end.
func RunLicet(t testing.TB, env []string, args ...string) (code int, out, errs string) {
	t.Helper()
	return RunBy(t, Program, env, args...)
}

// RunBy runs any program to its end.
func RunBy(t testing.TB, program string, env []string, args ...string) (code int, out, errs string) {
	t.Helper()
	var stdout, stderr strings.Builder
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	p, err := StartProcess("licet "+strings.Join(args, " "), cmd, append([]string{BriefGC}, env...)...)
	if err != nil {
		t.Fatal(err)
	}
	code = p.ExitCode()
	return code, stdout.String(), stderr.String()
}
