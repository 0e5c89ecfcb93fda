package licet_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeSteps logs each step with its seed. The step "second" fails until the file "works" exists.
const fakeSteps = `#!/usr/bin/env bash
if [ "$1" = list ]; then
	printf '%s\n' 'install gate setup' 'first gate main' 'second all main'
	exit
fi
echo "$1 $TEST_SEED" >>.bin/ran
[ "$1" != second ] || [ -f .bin/works ]
`

func TestFullRunContinuesOnTheSameCommit(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs CI several times")
	}
	dir := t.TempDir()
	run := func(script string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
		cmd.Dir = dir
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "GOTOOLCHAIN=local", "STEPS=" + fakeSteps}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	source, _ := filepath.Abs(".ci/run")
	if out, err := run(`((BASH_VERSINFO[0] >= 5)) && command -v git flock timeout`); err != nil {
		t.Skipf("this machine can't run CI: %s", out)
	}
	const commit = "git add .ci; git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m a"
	if out, err := run(`git init -q; mkdir .ci .bin; printf '%s\n' .bin .config >.git/info/exclude
		cp '` + source + `' .ci; echo "$STEPS" >.ci/steps; chmod +x .ci/*; ` + commit); err != nil {
		t.Fatal(out, err)
	}

	var lastSeed string
	for _, part := range []struct {
		what, before, steps string
		passes, sameSeed    bool
	}{
		{what: "the first part", before: "true", steps: "install first second"},
		{what: "the same commit", before: "true", steps: "install second", sameSeed: true},
		{what: "another commit", before: commit, steps: "install first second"},
		{what: "the last part", before: "touch .bin/works", steps: "install second", passes: true, sameSeed: true},
		{what: "the next full run", before: "true", steps: "install first second", passes: true},
	} {
		out, err := run(part.before + "; rm -f .bin/ran; .ci/run all")
		steps, _ := run("cut -d ' ' -f 1 .bin/ran | xargs")
		seed, _ := run("cut -d ' ' -f 2 .bin/ran | uniq")
		_, unrecorded := run(`grep "$(git rev-parse HEAD)" .bin/full-run`)
		if strings.TrimSpace(steps) != part.steps || (seed == lastSeed) != part.sameSeed ||
			(err == nil) != part.passes || (unrecorded == nil) != part.passes {
			t.Fatalf("%s ran %q with the seed %q after %q: %v, %v\n%s",
				part.what, steps, seed, lastSeed, err, unrecorded, out)
		}
		if warns := strings.Contains(out, "second failed in an earlier part"); warns != (part.passes && part.sameSeed) {
			t.Errorf("%s warns of an earlier failure: %t", part.what, warns)
		}
		lastSeed = seed
	}
}
