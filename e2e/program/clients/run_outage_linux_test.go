package clients

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// awaitPaused waits until the program is paused, or until it runs.
func (h *holder) awaitPaused(want bool) {
	h.o.T.Helper()
	Eventually(h.o.T, fmt.Sprint("paused is ", want), func() error {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", h.pid()))
		if err == nil && strings.Contains(strings.ToLower(string(stat)), ") t ") != want {
			return fmt.Errorf("%s%s", stat, h.stderr())
		}
		return err
	})
}

func (h *holder) signal(sig syscall.Signal) {
	h.o.T.Helper()
	if err := h.Signal(sig); err != nil {
		h.o.T.Fatal(err)
	}
}

// K2: Ann's desktop loses the network. Her program is paused before Bob can get its seat, and continues after his.
// She has started it from an icon, so she gets desktop notifications.
func TestRunPausesInAnOutage(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	direct := *o
	setNetwork := o.reachThroughProxies()
	notifier := "#!/bin/sh\necho \"$*\" >> notifications\n"
	if err := os.WriteFile(filepath.Join(o.Dir, "notify-send"), []byte(notifier), 0o700); err != nil {
		t.Fatal(err)
	}
	ann := o.runIn([]string{"DISPLAY=:none", "PATH=" + o.Dir + ":" + os.Getenv("PATH")},
		[2]string{"office", "cad"}, "ann", "exec sleep 600", "--wait", "0")
	ann.pid()
	setNetwork(false)
	ann.awaitPaused(true)
	o.mustHold("when the program was paused")

	bob := direct.run("bob", "exec sleep 600")
	bob.pid()
	setNetwork(true)
	ann.notes("paused until it has a seat: none is free")
	ann.awaitPaused(true)
	bob.signal(syscall.SIGTERM)
	ann.awaitPaused(false)
	if leases := o.leases(); len(leases) != 1 || leases[0].User != "ann" {
		t.Errorf("got the leases %+v, want Ann's", leases)
	}
	Eventually(t, "Ann was notified of the pause and of its end", func() error {
		got := ann.said("notifications")
		if !strings.Contains(got, "not renewed in time") || !strings.Contains(got, "has a seat again") {
			return fmt.Errorf("%q", got)
		}
		return nil
	})
}

func TestRunEndsInAnOutage(t *testing.T) {
	t.Parallel()
	const cleansUp, staysOpen = "trap 'exit 5' TERM; sleep 600 & wait", "trap '' TERM; exec sleep 600"
	cad := [2]string{"office", "cad"}
	for name, tt := range map[string]struct {
		seat   [2]string
		script string
		act    func(h *holder, setNetwork func(bool))
		want   int
	}{
		"a job on a rig": {[2]string{"rig", "rig"}, cleansUp, func(*holder, func(bool)) {}, 9},
		"revoked": {cad, cleansUp, func(h *holder, setNetwork func(bool)) {
			if _, err := h.o.Client.Revoke(h.o.T.Context(), h.o.leases()[0].ID, "enough"); err != nil {
				h.o.T.Fatal(err)
			}
			h.awaitPaused(true)
			setNetwork(true)
		}, 9},
		"TERM": {cad, cleansUp, func(h *holder, _ func(bool)) {
			h.awaitPaused(true)
			h.signal(syscall.SIGTERM)
		}, 5},
		"TERM twice": {cad, staysOpen, func(h *holder, _ func(bool)) {
			h.awaitPaused(true)
			h.signal(syscall.SIGTERM)
			h.notes("Another Ctrl-C or TERM kills it")
			h.awaitPaused(true)
			h.signal(syscall.SIGTERM)
		}, 128 + 15},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := startOffice(t)
			if _, err := o.Client.CreatePool(t.Context(), shortRigs("rig", 1)); err != nil {
				t.Fatal(err)
			}
			setNetwork := o.reachThroughProxies()
			h := o.runWith(tt.seat, "ann", tt.script, "--timeout", "3s")
			pid := h.pid()
			setNetwork(false)
			tt.act(h, setNetwork)
			if got := h.ends(); got != tt.want || syscall.Kill(pid, 0) == nil {
				t.Errorf("exit code %d, want %d and no program left: %s", got, tt.want, h.stderr())
			}
		})
	}
}

// Ann's cluster is gone for good. She gets the connection file of a new one, whose pool is inactive at first.
func TestRunFollowsANewConnectionFile(t *testing.T) {
	t.Parallel()
	old, rebuilt := startOffice(t), startOffice(t)
	install := func(o *office) {
		text, err := json.Marshal(map[string]any{"endpoints": o.endpoints, "token": Token})
		if err != nil {
			t.Fatal(err)
		}
		old.Write("desk.licet", string(text))
	}
	install(old)
	desktop := *old
	desktop.endpoints = nil
	ann := desktop.runIn([]string{"LICET_CONNECTION=" + old.Path("desk.licet")},
		[2]string{"office", "cad"}, "ann", "exec sleep 600")
	ann.pid()
	old.Kill(old.Nodes...)
	ann.awaitPaused(true)

	rebuilt.Fails(0, "pool", "deactivate", "office")
	install(rebuilt)
	ann.notes("not active")
	ann.awaitPaused(true)
	rebuilt.Fails(0, "pool", "activate", "office")
	ann.awaitPaused(false)
	rebuilt.mustHold("after the rebuild")
}

// L2: Bob may have the seat of Ann's idle program, so it must not run on while its checkout hangs.
func TestRunPausesAnIdleProgramInAnOutage(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	o.Fails(0, "pool", "update", "office", "--idle-after", "10s", "--idle-always")
	script := "mkfifo go; read line <go; while :; do :; done"
	ann := o.run("ann", script, "--timeout", "10m")
	ann.notes("gets a seat again when you next use it")
	o.Kill(o.Nodes...)
	if err := os.WriteFile(filepath.Join(ann.dir, "go"), []byte("\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ann.awaitPaused(true)
}

// An operator replaces the token in Ann's connection file, and then revokes the old one.
func TestRunOutlivesItsToken(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	install := func(name string) {
		o.Fails(0, "token", "create", name, "--role", "client", "--pools", "office", "--connection", o.Path(name))
		if err := os.Rename(o.Path(name), o.Path("desk.licet")); err != nil {
			t.Fatal(err)
		}
	}
	install("old")
	environ := []string{"LICET_CONNECTION=" + o.Path("desk.licet"), "LICET_TOKEN_FILE="}
	ann := o.runIn(environ, [2]string{"office", "cad"}, "ann", "exec sleep 600")
	ann.pid()
	install("new")
	o.Fails(0, "token", "revoke", "old")
	ann.notes("has a seat again")
	ann.awaitPaused(false)
}
