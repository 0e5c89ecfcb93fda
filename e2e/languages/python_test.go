//go:build suites

package languages

import (
	"flag"
	"slices"
	"syscall"
)

var withGunicorn = flag.Bool("gunicorn", true, "also try the Python library in gunicorn, with gevent and eventlet")

// pythonTrials returns the rows of the table for Python's warnings and servers.
func pythonTrials() []trial {
	rows := []trial{
		{name: "dropped", run: func(a *application) {
			a.take()
			a.do("close", "closed")
			a.do("drop", "dropped []")
			a.take()
			a.do("drop", "dropped ['ResourceWarning']")
			a.leases(1, 0)
		}},
		// Debian has no PyInstaller, so this finds and reads the hook as PyInstaller does.
		{name: "pyinstaller-hook", run: func(a *application) {
			a.launch([]string{a.trial[0], "-c", `import importlib.metadata, runpy
[entry] = importlib.metadata.distribution("licet").entry_points.select(group="pyinstaller40", name="hook-dirs")
print(runpy.run_path(entry.load()()[0] + "/hook-licet.py")["binaries"])`}, "PYTHONPATH="+a.apps)
			a.expect("[('" + a.program + "', 'licet')]")
		}},
	}
	rows = append(rows, retold("read-only", "python", func(a *application) { a.do("no-temp") }, "fork")...)
	if !*withGunicorn {
		return rows
	}

	const geventPatch = "from gevent import monkey; monkey.patch_all()"
	rows = append(rows, trial{name: "gevent-wait", run: func(a *application) {
		a.runsPatched(geventPatch, `import gevent
with licet.seat("cad") as seat:
    name = "parent" if os.fork() else "worker"
    gevent.wait()
    os.write(1, f"{name} {seat.held}\n".encode())
    select.select([0], [], [])`)
		a.expect("parent True")
		a.expect("worker True")
	}})
	rows = append(rows, trial{name: "gevent-close-stuck", run: func(a *application) {
		a.runsPatched(geventPatch, `import signal
with licet.seat("cad"):
    with open(f"/proc/self/task/{os.getpid()}/children") as children:
        os.kill(int(children.read()), signal.SIGSTOP)
print("closed")
select.select([0], [], [])`)
		a.expect("closed")
	}})
	for worker, patch := range map[string]string{
		"gevent":   geventPatch,
		"eventlet": "import eventlet; eventlet.monkey_patch()",
	} {
		const preload = "preload_app = True; workers = 2\n"
		// Unless the configuration patches the standard library, each worker does so after the fork.
		for name, config := range map[string]string{"": "", "-preload": preload, "-patched": preload + patch} {
			rows = append(rows, trial{name: worker + name, ttl: 15, run: func(a *application) {
				a.servesInGunicorn("--worker-class", worker, "--config", a.o.Write(a.pool+".py", config))
			}})
		}
		rows = append(rows, trial{name: worker + "-daemon", ttl: 15, run: func(a *application) {
			a.runsPatched(patch, `seat = licet.seat("cad", on_lost=lambda e: print("lost", e.code))
if os.fork(): os._exit(0)
select.select([0], [], [])`)
			a.revoke(a.leases(1, 2)[0])
			if code := a.expect("lost "); code != "lease_ended" {
				a.t.Errorf("the daemon lost its seat with %s", code)
			}
		}})
	}
	return rows
}

// runsPatched runs a script in the system's Python, which has gevent and eventlet.
func (a *application) runsPatched(patch, script string) {
	a.launch([]string{"/usr/bin/python3", "-uc", patch + "\nimport licet, os, select\n" + script},
		"PYTHONPATH="+a.apps, "LICET_CONNECTION="+a.connection)
}

// servesInGunicorn: the workers respond, keep the seat beyond its first lease time, and hear of its end.
func (a *application) servesInGunicorn(flags ...string) {
	socket := a.o.Path(a.pool)
	command := []string{"gunicorn", "--chdir", a.apps, "--bind", "unix:" + socket, "--log-level", "warning", "wsgi"}
	a.launch(slices.Concat(command, flags), "LICET_CONNECTION="+a.connection)
	responds := func(want string) {
		a.t.Helper()
		for range 4 {
			got := a.o.shell(a.t, a.o.Dir, `curl -sS -m 20 --noproxy '*' --unix-socket "$AT" localhost`, "AT="+socket)
			if got != want {
				a.t.Fatalf("a worker says %q, want %q", got, want)
			}
		}
	}
	a.leases(1, 1)
	a.releaseStartSlot()
	responds("held")
	lease := a.leases(1, 4)[0]
	responds("held")

	a.revoke(lease)
	a.expect("lost lease_ended")
	responds("lease_ended")
	child := a.child()
	a.send(syscall.SIGKILL, -a.Cmd.Process.Pid) // patched by eventlet, gunicorn ignores TERM even without licet
	a.gone(child)
}
