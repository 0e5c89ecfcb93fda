package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// situation is something that people do with a command.
type situation struct {
	name string
	// script is for bash. The command `with` is env in one run, and licet run in the other.
	script string
	// dialogue has the script run in a terminal. It holds in turns what a person reads there, and then types.
	dialogue []string
	// want is what the script writes to its log, followed by the processes that it leaves.
	want string
}

// situationTools are the files that each situation finds.
var situationTools = map[string]string{
	// tool logs each signal until it gets USR2. licet passes signals on in order, so a double would come before that.
	"tool": `#!/bin/bash
for s in HUP INT QUIT TERM USR1 ALRM WINCH; do trap "echo $s >> log; : > got; echo got > /dev/tty" $s; done 2> /dev/null
trap 'end=1' USR2
mkfifo never; exec 2> /dev/null; echo $$ > ready; echo ready > /dev/tty
until [ "$end" ]; do read -r -t 0.05 <> never; done
exit 7
`,
	"plain": "echo plain \"$@\"\n",
}

// situationPrelude has what the scripts share. start gives a command a session of its own, as a CI runner does.
// masks leaves out signals 32 and 33. They are the C library's own, and it ignores them in whatever make starts.
const situationPrelude = `PATH=$PATH:$PWD
await() { until "$@"; do sleep 0.02; done; }
start() { setsid env --default-signal "$@" & job=$!; await test -s ready; }
finish() { await test -e got; kill -USR2 $job; wait $job; echo "status $?"; }
masks() { perl -pe 's/\b([0-9a-f]{16})$/sprintf "%016x", hex($1) & ~(3 << 31)/e'; }
how() { perl -e 'system @ARGV; printf "code %d, signal %d\n", $? >> 8, $? & 127' "$@"; }
`

var situations = []situation{
	{
		name: "exit codes", script: `how with true; how with sh -c 'exit 3'; how with sh -c 'exit 130'`,
		want: "code 0, signal 0\ncode 3, signal 0\ncode 130, signal 0\n",
	},
	{
		name: "death by a signal", script: `ulimit -c 0; for s in INT KILL SEGV PIPE TERM; do how with sh -c "kill -$s \$\$"; done`,
		want: "code 0, signal 2\ncode 0, signal 9\ncode 0, signal 11\ncode 0, signal 13\ncode 0, signal 15\n",
	},
	{name: "input and output", script: `echo in | with sh -c 'cat; echo err >&2' 2> err | tr a-z A-Z; cat err`, want: "IN\nerr\n"},
	{name: "a closed pipe", script: `with yes | head -n 1; echo "${PIPESTATUS[0]}"`, want: "y\n141\n"},
	{name: "arguments", script: `with printf '[%s]' '' 'a b' $'\xff' --wait -- '*'`, want: "[][a b][\xff][--wait][--][*]"},
	{
		name: "descriptors", want: "3\n7\nthree\n",
		script: `for n in {3..50}; do eval "exec $n>&-"; done
			with bash -c 'for n in {3..50}; do [ ! -e /proc/$$/fd/$n ] || echo $n; done; echo three >&3' 3>&1 7< /dev/null`,
	},
	{name: "limits", script: `ulimit -Sn 300; umask 027; nice -n 19 with sh -c 'ulimit -Sn; umask; nice'`, want: "300\n0027\n19\n"},
	{name: "a script without #!, in a directory of PATH", script: `with ./plain a; PATH=.:$PATH with plain b`, want: "plain a\nplain b\n"},
	{
		name: "programs that don't start", want: "127\n126\n127\n",
		script: `printf '#!/no/such\n' > odd; chmod +x odd; for p in no-such ./log ./odd; do with $p 2> /dev/null; echo $?; done`,
	},
	{
		name: "nothing is ignored or blocked", script: `with grep -E 'SigIgn|SigBlk' /proc/self/status | masks`,
		want: "SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000\n",
	},
	{
		name: "nohup in the background", script: `nohup with grep SigIgn /proc/self/status | masks & wait`,
		want: "SigIgn:\t0000000000000007\n",
	},
	{
		name: "a logout under nohup", script: `start nohup with tool; kill -HUP $job -$job; kill -USR1 $job; finish`,
		want: "USR1\nstatus 7\n",
	},
	{
		name:   "an ignored signal that the program catches",
		script: `start nohup with env --default-signal tool; kill -HUP $job; finish`, want: "HUP\nstatus 7\n",
	},
	{name: "TERM to the process", script: `start with tool; kill -TERM $job; finish`, want: "TERM\nstatus 7\n"},
	{name: "ALRM to the process", script: `start with tool; kill -ALRM $job; finish`, want: "ALRM\nstatus 7\n"},
	{name: "TERM to the group", script: `start with tool; kill -TERM -$job; finish`, want: "TERM\nstatus 7\n"},
	{name: "USR1 to the group", script: `start with tool; kill -USR1 -$job; finish`, want: "USR1\nstatus 7\n"},
	{
		name: "TERM to the group, and then to the process", want: "TERM\nUSR1\nTERM\nstatus 7\n",
		script: `start with tool; kill -TERM -$job; await test -e got; rm got; kill -USR1 $job; await test -e got; rm got; kill -TERM $job; finish`,
	},
	{name: "TERM to each process", script: `start with tool; kill -TERM $(ps -o pid= -s $job); finish`, want: "TERM\nstatus 7\n"},
	{
		name:   "TERM to the group of a program that leads its own",
		script: `start with perl -e 'setpgrp; exec "tool"'; kill -TERM -$job; finish`, want: "TERM\nstatus 7\n",
	},
	{
		name: "KILL to the group", want: "status 137\n",
		script: `start with sh -c 'sleep 600 & echo $$ > ready; wait'; { kill -KILL -$job; wait $job; } 2> /dev/null; echo "status $?"`,
	},
	{
		name: "a server that is stopped", want: "gone\n",
		script: `with bash -c 'p=$(sleep 600 > /dev/null & echo $!); kill $p; while [ -e /proc/$p ] && [ $(ps -o ppid= $p || echo 1) != 1 ]; do sleep 0.02; done; echo gone'`,
	},
	{
		name: "a helper that stays", script: `FLAGS='--leftovers leave' with sh -c 'setsid sleep 600 & echo started'`,
		want: "started\nleft: sleep 600\n",
	},
	{name: "a child of the shell that was replaced", script: `(sleep 600 & exec with echo done)`, want: "done\nleft: sleep 600\n"},
	{
		name: "typing", script: `with sh -c 'test -t 0 && test -t 1 && echo name? && read -r name < /dev/tty && echo "$name" $(stty size) >> log'`,
		dialogue: []string{`name\?`, "ann\n"}, want: "ann 24 80\n",
	},
	{
		name:     "a pager beside it",
		script:   `with sh -c 'echo page; until [ -e read ]; do sleep 0.02; done' | { read -r; echo more?; read -r key < /dev/tty; echo "$key" >> log; : > read; }`,
		dialogue: []string{`more\?`, "q\n"}, want: "q\n",
	},
	{
		// If bash 5.2 gets SIGINT just as it begins to wait for a child, it sends itself that signal for ever,
		// even with the signal trapped or ignored. So the shell runs only a builtin until the tool has had Ctrl-C.
		name: "Ctrl-C", script: `trap '' INT; env --default-signal with tool & job=$!; read -r; finish >> log`,
		dialogue: []string{"ready", "\x03", "got", "\n"}, want: "INT\nstatus 7\n",
	},
	{
		// Because of the same bug in bash, the program is ready only once the shell is asleep in its wait.
		name: "Ctrl-C in a loop",
		script: `for i in 1 2; do with sh -c "echo $i >> log
			until grep -q '^State:.S' /proc/$$/status; do sleep 0.02; done
			exec perl -e 'print qq(ready\n); sleep 60'"; done`,
		dialogue: []string{"ready", "\x03"}, want: "1\n",
	},
	{
		name: "Ctrl-Z and fg", script: `set -m; with sh -c 'echo ready; read -r line; echo "$line" >> log'; echo "stopped $?" >> log; echo prompt; fg; echo "status $?" >> log`,
		dialogue: []string{"ready", "\x1a", "prompt", "on\n"}, want: "stopped 148\non\nstatus 0\n",
	},
	{
		name: "Ctrl-Z without a shell", script: `exec with sh -c 'echo ready; read -r line; echo "$line" >> log'`,
		dialogue: []string{"ready", "\x1a", `\^Z`, "on\n"}, want: "on\n",
	},
}

// TestRunIsTransparent: in each situation, a command does the same under licet run as under env.
func TestRunIsTransparent(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	if _, err := c.Client.CreatePool(t.Context(), client.OwnPool("rigs", uint64(len(situations)))); err != nil {
		t.Fatal(err)
	}
	env := []string{
		"LICET=" + Program, "LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","),
		"LICET_TOKEN_FILE=" + c.Path("token"),
	}
	for _, x := range situations {
		t.Run(x.name, func(t *testing.T) {
			for name, with := range map[string]string{"env": `env "$@"`, "licet run": `"$LICET" run rigs $FLAGS -- "$@"`} {
				if got := x.play(t, with, env); got != x.want {
					t.Errorf("under %s:\n%q, want\n%q", name, got, x.want)
				}
			}
		})
	}
}

func (x situation) play(t *testing.T, with string, env []string) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name, text string) {
		// Not by this process: a fork beside it could hold the file open, and nobody could run it then.
		out, err := exec.Command("sh", "-c", `printf %s "$1" > "$0"; chmod +x "$0"`, filepath.Join(dir, name), text).CombinedOutput()
		if err != nil {
			t.Fatalf("the command failed: %v\n%s", err, string(out))
		}
	}
	write("with", "#!/bin/sh\nexec "+with+"\n")
	for name, text := range situationTools {
		write(name, text)
	}
	t.Cleanup(func() {
		for pid := range workingIn(dir) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
	select {
	case <-x.begin(t, dir, env).Ended:
	case <-time.After(Patience):
		t.Errorf("it has not ended: %v", workingIn(dir))
	}
	log, err := os.ReadFile(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	// What was killed may take a moment to go.
	got := ""
	_ = Poll(Patience/10, func() error {
		var left []string
		for _, command := range workingIn(dir) {
			left = append(left, "left: "+command+"\n")
		}
		slices.Sort(left)
		got = string(log) + strings.Join(left, "")
		if got != x.want {
			return os.ErrExist
		}
		return nil
	})
	return got
}

func (x situation) begin(t *testing.T, dir string, env []string) *Process {
	t.Helper()
	bash := []string{"env", "--default-signal", "-C", dir, "bash", "-c"}
	if x.dialogue != nil {
		screen := StartTerminal(t, 24, 80, env, append(bash, situationPrelude+x.script)...)
		for turn := range slices.Chunk(x.dialogue, 2) {
			screen.Reads(turn[0])
			screen.Press(turn[1])
		}
		return screen.Process
	}
	command := exec.Command(bash[0], append(bash[1:], situationPrelude+"exec >> log 2>&1\n"+x.script)...)
	command.SysProcAttr = WithParent()
	command.SysProcAttr.Setpgid, command.SysProcAttr.Setsid = false, true
	p, err := StartProcess(x.name, command, env...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.KillAndWait)
	return p
}

// workingIn returns the commands of the processes whose directory this is.
func workingIn(dir string) map[int]string {
	found := map[int]string{}
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, link := range links {
		var pid int
		if target, _ := os.Readlink(link); target == dir {
			_, _ = fmt.Sscanf(link, "/proc/%d/cwd", &pid)
			line, _ := os.ReadFile(filepath.Join(filepath.Dir(link), "cmdline"))
			found[pid] = strings.TrimSpace(strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	return found
}
