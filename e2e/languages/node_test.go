//go:build suites

package languages

import (
	"os"
	"strings"
	"syscall"
)

// nodeTrials are the rows of the table for Node's event loop and for Electron's files.
var nodeTrials = []trial{
	{name: "event-loop-blocked", ttl: 10, run: func(a *application) {
		a.take()
		a.do("block\n"+a.o.Path(a.pool+".go-on"), "blocked")
		a.leases(1, 4) // more than a lease time
		a.o.Write(a.pool+".go-on", "")
		a.expect("unblocked false")
		a.expect("held")
		// A slow machine may have missed a renewal.
		a.forget("lost unreachable", "regained")
	}},
	{name: "checking-in-a-loop", run: func(a *application) {
		a.take()
		a.do("loop", "working")
		a.send(syscall.SIGKILL, a.child())
		a.expect("error program_ended final")
		a.expect("lost program_ended final")
	}},
	{name: "ends-without-closing", run: func(a *application) {
		a.take()
		a.do("quit")
		if code := a.ExitCode(); code != 0 {
			a.t.Errorf("exit code %d", code)
		}
		a.leases(0, 0)
	}},
	{name: "mistyped-key", run: func(a *application) {
		a.do("mistype")
		a.do("take", "error bad_request")
	}},
	{name: "esbuild-esm", current: true, run: func(a *application) { a.runsBundled("esm", "mjs") }},
	{name: "esbuild-cjs", current: true, run: func(a *application) { a.runsBundled("cjs", "cjs") }},
	// Electron shows an archive as a directory.
	{name: "asar", run: func(a *application) {
		root := a.install("resources/app.asar")
		inPackage := strings.TrimSuffix(strings.TrimPrefix(a.program, a.apps), "/licet-seat")
		a.findsChild(root, "resources/app.asar.unpacked"+inPackage, "resources/app.asar"+inPackage)
	}},
	{name: "electron-resources", run: func(a *application) {
		root := a.install("resources/app.asar")
		err := os.WriteFile(root+"/electron.cjs", []byte(`process.resourcesPath = __dirname + "/resources";`), 0o600)
		if err != nil {
			a.t.Fatal(err)
		}
		a.runs(a.trial[0], "--require", root+"/electron.cjs", a.trial[1])
		a.findsChild(root, "resources")
	}},
}

// runsBundled runs a program that esbuild has bundled, with nothing but licet-seat beside it. Before that file is
// there, the error must name it.
func (a *application) runsBundled(format, extension string) {
	const source = `import { seat } from "licet";
		seat("cad", { sha256: process.argv[2] }).then((s) => s.check().then(s.close)).then(() => console.log("done"));`
	bundle := a.t.TempDir() + "/cad." + extension
	a.o.shell(a.t, a.apps, `esbuild --bundle --platform=node --format="$FORMAT" --outfile="$OUT" <<<"$SOURCE"
		grep -F "$(dirname "$OUT")/licet-seat can't be used" <(node "$OUT" 2>&1) &&
		ln licet-seat "$(dirname "$OUT")"`, "FORMAT="+format, "OUT="+bundle, "SOURCE="+source)
	a.launch([]string{"node", bundle, a.digest(a.t)}, "LICET_CONNECTION="+a.connection)
	a.expect("done")
}
