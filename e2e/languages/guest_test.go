//go:build suites

package languages

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// pipeClosed is how a library tells that its host has closed all descriptors.
const pipeClosed = "program_ended final|The application has closed its pipe"

// guestTrials are the rows of the table that show a library as a guest in its host. The runtimes of
// Java, C# and Node don't let a program close their descriptors.
var guestTrials = slices.Concat([]trial{
	{name: "descriptors-closed", only: "c cpp python", run: func(a *application) {
		a.take()
		child := a.child()
		a.do("reopen", "reopened", "lost "+pipeClosed)
		a.do("active")
		a.do("check", "error "+pipeClosed)
		a.leases(0, 0)
		a.do("close", "closed")
		a.gone(child)
		a.do("inspect", "intact")
		a.take()
	}},
	{name: "descriptors-closed-in-worker", forks: true, run: func(a *application) {
		a.take()
		a.do("server", "error "+pipeClosed, "intact")
		a.do("check", "held")
		a.leases(1, 0)
	}},
	{name: "descriptors-closed-beside-worker", forks: true, run: func(a *application) {
		a.take()
		a.do("worker", "working")
		a.do("reopen", "reopened", "lost "+pipeClosed)
		a.leases(1, 0)
		a.do("close", "closed", "worker ")
		a.leases(0, 0)
		a.do("inspect", "intact")
		// Python's worker may have taken over the callbacks.
		a.forget("lost closed")
	}},
	{name: "settings", run: trySettings},
	{name: "late-handler", only: "csharp", run: func(a *application) {
		a.seatProgram = a.t.TempDir() + "/licet-seat"
		a.o.shell(a.t, a.o.Dir, `printf %s "$SCRIPT" >"$FILE"; chmod +x "$FILE"`, "FILE="+a.seatProgram,
			`SCRIPT=#!/bin/sh`+"\n"+`printf 'held\tfor=999999\tuntil=99999999999999\nnotice\tmessage=It ends soon.\n'; cat >/dev/null`)
		a.do("deaf", "It ends soon.")
		a.do("listen", "notice It ends soon.")
	}},
	{name: "plug-in", run: func(a *application) { a.findsChild(a.asPlugIn("plug-in"), "plug-in", "host") }},
	{name: "plug-in-with-child-of-host", only: "c cpp csharp wine", run: func(a *application) {
		a.findsChild(a.asPlugIn("plug-in"), "host")
	}},
	{name: "plug-in-without-child", run: func(a *application) {
		a.asPlugIn("plug-in")
		a.do("take")
		if said := a.expect("error no_program"); !strings.Contains(said, "plug-in"+a.separator()) {
			a.t.Errorf("it doesn't say where licet-seat belongs: %s", said)
		}
	}},
	{name: "bundle", only: "c cpp python java csharp node", run: func(a *application) {
		a.findsChild(a.install("Cad.app/Contents/MacOS"), "Cad.app/Contents/Helpers")
	}},
	{name: "bundle-in-bundle", only: "c cpp python java csharp node", run: func(a *application) {
		a.findsChild(a.asPlugIn("Cad.app/Contents/PlugIns/Draw.bundle/Contents/MacOS"), "Cad.app/Contents/MacOS")
	}},
	{name: "cmake-version", only: "c", run: func(a *application) {
		for version, want := range map[string]string{"": "1", "1.1": "1", "1.2.3 EXACT": "1", "1.3": "0", "2": "0"} {
			said := a.o.shell(a.t, a.t.TempDir(), `
				printf '%s\n' 'cmake_minimum_required(VERSION 3.14)' 'project(cad NONE)' "find_package(licet $VERSION QUIET)" \
					'message(STATUS "found ${licet_FOUND}")' >CMakeLists.txt
				cmake . -DCMAKE_PREFIX_PATH="$DIST/../prefix"`, "VERSION="+version, "DIST="+a.dist)
			if !strings.Contains(said, "found "+want) {
				a.t.Errorf("find_package(licet %s) with 1.2.3 installed says %s", version, said)
			}
		}
	}},
	{name: "asyncio", only: "python", run: func(a *application) {
		withAsyncio(a)
		a.do("blocking", "refused licet.seat can't await a callback")
		a.do("borrow", "borrowed ")
		a.leases(1, 0)
		a.do("return", "returned")
		a.leases(0, 0)
		a.rival()
		a.do("quit", "waiting 1")
		if code := a.ExitCode(); code != 0 {
			a.t.Errorf("exit code %d", code)
		}
	}},
},
	retold("asyncio", "python", withAsyncio, "seat", "queue", "cancel", "missing-child", "idle", "cut-off",
		"activation", "move", "by-file"),
	retold("callbacks-of-c", "cpp", func(a *application) { a.runs(a.trial[0], "plainly") }, "queue", "cancel", "idle", "cut-off"),
)

// retold returns trials of the table for another form of one language's application.
func retold(form, kind string, prepare func(*application), names ...string) (rows []trial) {
	for _, name := range names {
		tr := trials[slices.IndexFunc(trials, func(tr trial) bool { return tr.name == name })]
		story := tr.run
		tr.name, tr.only, tr.run = form+"-"+name, kind, func(a *application) {
			prepare(a)
			story(a)
		}
		rows = append(rows, tr)
	}
	return rows
}

func withAsyncio(a *application) { a.runs(a.trial[0], a.apps+"/trial_asyncio.py") }

// runs changes the command that starts the application.
func (a *application) runs(command ...string) {
	own := *a.language
	own.trial, a.language = command, &own
}

func (l *language) separator() string {
	if l.windows {
		return `\`
	}
	return "/"
}

// trySettings: each setting reaches the server, whose connection file only the vendor's name finds.
func trySettings(a *application) {
	asks := make(chan apiv1.Checkout, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var ask apiv1.Checkout
		if json.NewDecoder(r.Body).Decode(&ask) == nil && len(asks) == 0 {
			asks <- ask
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"status": 403, "code": "user_barred", "detail": "Not you."}`)
	}))
	defer server.Close()
	dir := a.t.TempDir()
	if err := os.WriteFile(dir+"/acme.licet",
		fmt.Appendf(nil, `{"endpoints": [%q], "token": %q}`, server.URL, Token), 0o600); err != nil {
		a.t.Fatal(err)
	}
	a.connection, a.env = "", []string{"LICET_CONNECTION=" + a.path(dir)}
	a.do("settings")
	a.do("wait", "error user_barred")
	ask := <-asks
	got := fmt.Sprintln(ask.Pool, ask.User, ask.Client, ask.Project, ask.CostCentre, ask.Groups, ask.Released,
		ask.Count, ask.TTL, ask.Queue)
	if want := a.pool + " " + a.user + " ws-9 bridge 4711 [design lyon] 2026-09-01 00:00:00 +0000 UTC 2 77 true\n"; got != want {
		a.t.Errorf("the server got %s, and not %s", got, want)
	}
}

// install copies the application without licet-seat to a place in a new directory, which it returns.
func (a *application) install(place string) string {
	root := a.t.TempDir() + appsDir
	to := filepath.Join(root, place)
	a.o.shell(a.t, a.apps, `mkdir -p "$TO"; cp -al . "$TO"; find "$TO" -name 'licet-seat*' -delete`, "TO="+to)
	command := slices.Clone(a.trial)
	for i := range command {
		command[i] = strings.ReplaceAll(command[i], a.apps, to)
	}
	a.runs(command...)
	a.seatProgram = ""
	return root
}

// asPlugIn installs the application as the plug-in of a program in the directory "host". For Python,
// Java and Node, the interpreter is such a host.
func (a *application) asPlugIn(place string) string {
	root := a.install(place)
	host, to := root+"/host/host", filepath.Join(root, place)
	const unix = `cc "$TRIALS/host.c" -ldl -o "$HOST"; flags="-shared -fPIC $(pkg-config --cflags --libs licet) -o plug-in.so"; `
	script := map[string]string{
		"c":   unix + `cc "$TRIALS/trial.c" $flags`,
		"cpp": unix + `c++ "$TRIALS/trial.cpp" $flags`,
		"wine": `x86_64-w64-mingw32-gcc "$TRIALS/host.c" -o "$HOST.exe"
			x86_64-w64-mingw32-gcc -shared -I"$DIST/../licet-c-1.2.3/include" "$TRIALS/trial.c" "$DIST/../licet.obj" -o plug-in.dll`,
		"csharp": `mcs "$TRIALS/Host.cs" -out:"$HOST.exe"`,
	}[a.kind]
	a.o.shell(a.t, to, `mkdir "$(dirname "$HOST")"; `+script,
		"HOST="+host, "TRIALS="+a.source+"/e2e/testdata/languages", "DIST="+a.dist, "PKG_CONFIG_PATH="+a.dist+"/../prefix/lib/pkgconfig")
	switch a.kind {
	case "c", "cpp":
		a.runs("env", "-C", to, host, "./plug-in.so")
	case "wine":
		a.runs("env", "-C", to, wine, host+".exe", `.\plug-in.dll`)
	case "csharp":
		a.runs("mono", host+".exe", to+"/Trial.exe")
	}
	return root
}

// findsChild puts licet-seat into the first place, and a file that can't be run into the others.
// The libraries for Python and Node are directories, and have licet-seat within.
func (a *application) findsChild(root string, places ...string) {
	if places[0] == "plug-in" {
		places[0] += map[string]string{"python": "/licet", "node": "/node_modules/licet"}[a.kind]
	}
	for i, place := range places {
		file := filepath.Join(root, place, filepath.Base(a.program))
		err := os.MkdirAll(filepath.Dir(file), 0o700)
		if err == nil && i == 0 {
			err = os.Link(a.program, file)
		} else if err == nil {
			err = os.WriteFile(file, nil, 0o600)
		}
		if err != nil {
			a.t.Fatal(err)
		}
	}
	a.sha256 = a.digest(a.t)
	a.take()
	a.do("close", "closed")
}
