//go:build suites

package languages

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

const (
	wine       = "/usr/lib/wine/wine64"
	wineServer = "/usr/lib/wine/wineserver64"
	// appsDir is not ASCII, and has a space.
	appsDir = "/Büro 図面"
)

var onlyLanguages = flag.String("languages", "",
	"build and try only these `NAMES`, such as 'c wine c-R c-R-rebuilt c-child-R', "+
		"where R is the first 7 digits of the latest release's commit")

var withWine = flag.Bool("wine", true, "also build and try the applications for Windows")

func isChosen(name string) bool {
	if strings.HasPrefix(name, "wine") && !*withWine {
		return false
	}
	return *onlyLanguages == "" || slices.Contains(strings.Fields(*onlyLanguages), name)
}

// language is an application in one language, built from a package outside the checkout.
type language struct {
	// kind is its name without the release.
	name, kind string
	// trial runs the application of testdata/languages, and example the one that users get.
	trial, example []string
	// program is the licet-seat that the application finds by itself.
	program        string
	forks, windows bool
	// source is the tree that it was written for, dist has its library's packages, and apps its programs.
	source, dist, apps string
	// rebuilt is true for a release's application that was built again with today's library.
	rebuilt bool
	// olderChild is the licet-seat of the latest release, if it runs that one.
	olderChild string
}

// path writes a path as the application needs it.
func (l *language) path(name string) string {
	if l.windows && name != "" {
		return "Z:" + strings.ReplaceAll(name, "/", `\`)
	}
	return name
}

func (l *language) digest(t *testing.T) string {
	t.Helper()
	content, err := os.ReadFile(l.program)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%X", sha256.Sum256(content))
}

// workshop has the packages, and the applications that were built from them.
type workshop struct {
	// dist has today's packages, and apps their applications.
	dist, apps string
	env        []string
	languages  []*language
	// earlier has the applications of the latest release twice: with their own libraries, and rebuilt. These run
	// today's licet-seat. It also has today's applications with the licet-seat of that release.
	earlier []*language
	// wineProcess is the server that all Windows programs share.
	wineProcess *Process
}

// buildScript installs each package of LIBRARIES as its users would, and builds the programs of SOURCE
// with them. It takes warnings as errors.
const buildScript = `
TRIALS=$SOURCE/e2e/testdata/languages
python3 "$LIBRARIES/client/package" 1.2.3 "$PROGRAMS" dist
tar xf dist/licet-c-1.2.3.tar.gz
tar xf dist/licet-csharp-1.2.3.tar.gz
mkdir "$APPS"
cp "$PROGRAMS"/*/* "$APPS"
if [ "$SOURCE" != "$LIBRARIES" ]; then
	cp -r "$SOURCE/client/c/example" licet-c-1.2.3
	# Fill in the version, as client/package does.
	sed 's/licet 0.0.0/licet 1.2.3/' "$SOURCE/client/c/example/CMakeLists.txt" >licet-c-1.2.3/example/CMakeLists.txt
	cp -r "$SOURCE/client/csharp/example" licet-csharp-1.2.3
fi

export CFLAGS='-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror' CMAKE_PREFIX_PATH=$PWD/prefix
export CXXFLAGS="$CFLAGS -std=c++11" PKG_CONFIG_PATH=$PWD/prefix/lib/pkgconfig

build_library() {
	[ ! -d prefix ] || return 0
	cmake -S licet-c-1.2.3 -B build -DCMAKE_INSTALL_PREFIX="$PWD/prefix" -DCMAKE_INSTALL_LIBDIR=lib
	cmake --build build --target install
	cmake -S licet-c-1.2.3/example -B examples
}

build_c() {
	build_library
	cmake --build examples --target editor-c
	cp examples/editor-c "$APPS"
	cc $CFLAGS "$TRIALS/trial.c" $(pkg-config --cflags --libs 'licet = 1.2.3') -o "$APPS/trial-c"
}

build_cpp() {
	build_library
	cmake --build examples --target editor-cpp
	cp examples/editor-cpp "$APPS"
	c++ $CXXFLAGS "$TRIALS/trial.cpp" $(pkg-config --cflags --libs licet) -o "$APPS/trial-cpp"
}

build_wine() {
	mingw="x86_64-w64-mingw32-gcc $CFLAGS -Ilicet-c-1.2.3/include"
	$mingw -O2 -c licet-c-1.2.3/src/licet.c -o licet.obj
	$mingw "$TRIALS/trial.c" licet.obj -o "$APPS/trial-c.exe"
	$mingw licet-c-1.2.3/example/editor.c licet.obj -o "$APPS/editor-c.exe"
	$mingw "$TRIALS/launcher.c" -o "$APPS/launcher.exe"
}

build_python() {
	python3 -m pip install --quiet --no-index --find-links dist --target "$APPS" licet
	cp "$TRIALS"/*.py "$SOURCE/client/python/example/editor.py" "$APPS"
	ln -s "$(python3 -c 'import sys; print(sys.executable)')" python
}

build_java() {
	cp dist/licet-1.2.3.jar "$APPS/licet.jar"
	javac -J-XX:TieredStopAtLevel=1 --release 11 -Xlint:all -Werror -cp "$APPS/licet.jar" -d "$APPS" \
		"$TRIALS/Trial.java" "$SOURCE/client/java/example/Editor.java"
}

build_node() {
	npm install --offline --prefix "$APPS" "$PWD"/dist/licet-node-1.2.3.tgz
	cp "$TRIALS/trial.cjs" "$SOURCE/client/node/example/editor.mjs" "$APPS"
}

build_csharp() (
	mcs -warnaserror -target:library -out:"$APPS/Licet.dll" licet-csharp-1.2.3/Licet/*.cs
	cp "$TRIALS/Trial.cs" licet-csharp-1.2.3/example/Editor.cs "$APPS"
	cd "$APPS"
	mcs -warnaserror -r:Licet.dll Trial.cs
	mcs -warnaserror -r:Licet.dll Editor.cs
)

for language in $LANGUAGES; do "build_$language"; done
`

func newWorkshop(t *testing.T) *workshop {
	t.Helper()
	dir := t.TempDir()
	w := &workshop{dist: dir + "/dist", apps: dir + appsDir}
	w.env = []string{
		"LC_ALL=C.UTF-8", "XDG_CONFIG_HOME=" + dir + "/config", "WINEPREFIX=" + dir + "/wine", "WINEDEBUG=-all",
		"WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", "WINESERVER=" + wineServer, "DISPLAY=", "PROGRAMS=" + dir + "/programs",
		"npm_config_cache=" + dir + "/npm", "npm_config_update_notifier=false",
	}
	goConfig := "XDG_CONFIG_HOME=" + os.Getenv("XDG_CONFIG_HOME")
	w.shell(t, Root, `go build -o "$PROGRAMS/linux-$(go env GOARCH)/" ./cmd/licet-seat`, goConfig)
	if isChosen("wine") || strings.Contains(*onlyLanguages, "wine") {
		w.shell(t, Root, `GOOS=windows GOARCH=amd64 go build -o "$PROGRAMS/windows-amd64/" ./cmd/licet-seat`, goConfig)
		w.startWine(t, dir)
	}
	w.languages = w.build(t, dir, Root, Root, "")

	release := strings.TrimSpace(w.shell(t, Root, "RELEASES=latest .ci/releases"))
	old, suffix := t.TempDir(), "-"+release[:7]
	w.shell(t, Root, "git archive "+release+` | tar -x -C "$OLD"`, "OLD="+old)
	w.earlier = slices.Concat(w.build(t, t.TempDir(), old, old, suffix),
		w.build(t, t.TempDir(), old, Root, suffix+"-rebuilt"))
	// Wine's application has the same protocol as that of C, and would take another build.
	for _, l := range w.languages {
		mixed := *l
		mixed.name, mixed.program, mixed.olderChild = l.name+"-child"+suffix, old+"/licet-seat", old+"/licet-seat"
		if !l.windows && isChosen(mixed.name) {
			w.shell(t, old, "[ -f licet-seat ] || go build -buildvcs=false ./cmd/licet-seat", goConfig)
			w.earlier = append(w.earlier, &mixed)
		}
	}

	for name := range strings.FieldsSeq(*onlyLanguages) {
		if !slices.ContainsFunc(slices.Concat(w.languages, w.earlier), func(l *language) bool { return l.name == name }) {
			t.Fatalf("-languages: there is no %s; one with -child- also needs its plain name", name)
		}
	}
	return w
}

// build builds the applications of one source tree with the libraries of another, in dir.
func (w *workshop) build(t *testing.T, dir, source, libraries, suffix string) []*language {
	t.Helper()
	apps := dir + appsDir
	app := func(name string) string { return filepath.Join(apps, name) }
	java := func(class string) []string {
		return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", app("licet.jar") + ":" + apps, class}
	}
	python, seat := dir+"/python", app("licet-seat")
	nodeSystem := "linux-" + strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
	languages := slices.DeleteFunc([]*language{
		{name: "c", trial: []string{app("trial-c")}, example: []string{app("editor-c")}, program: seat, forks: true},
		{name: "cpp", trial: []string{app("trial-cpp")}, example: []string{app("editor-cpp")}, program: seat},
		{
			name: "python", trial: []string{python, app("trial.py")}, example: []string{python, app("editor.py")},
			program: app("licet/licet-seat"), forks: true,
		},
		{name: "java", trial: java("Trial"), example: java("Editor"), program: seat},
		{name: "csharp", trial: []string{"mono", app("Trial.exe")}, example: []string{"mono", app("Editor.exe")}, program: seat},
		{
			name: "node", trial: []string{"node", app("trial.cjs")}, example: []string{"node", app("editor.mjs")},
			program: app("node_modules/licet/programs/" + nodeSystem + "/licet-seat"),
		},
		{
			name: "wine", trial: []string{wine, app("trial-c.exe")}, example: []string{wine, app("editor-c.exe")},
			program: seat + ".exe", windows: true,
		},
	}, func(l *language) bool { return !isChosen(l.name + suffix) })
	var names []string
	for _, l := range languages {
		names = append(names, l.name)
		l.kind, l.name = l.name, l.name+suffix
		l.source, l.dist, l.apps = source, dir+"/dist", apps
		l.rebuilt = source != libraries
	}
	if len(names) > 0 {
		w.shell(t, dir, buildScript, "SOURCE="+source, "LIBRARIES="+libraries, "APPS="+apps, "LANGUAGES="+strings.Join(names, " "))
	}
	return languages
}

// shell runs a script to its end, and returns what it printed. That goes through a file, because
// Wine's services would keep a pipe open.
func (w *workshop) shell(t *testing.T, dir, script string, env ...string) string {
	t.Helper()
	logs := t.TempDir()
	cmd := exec.Command("bash", "-euc", `exec >"$0/out" 2>"$0/errors"`+"\n"+script, logs)
	cmd.Dir, cmd.Env = dir, append(append(CleanEnvironment(), w.env...), env...)
	err := cmd.Run()
	out, _ := os.ReadFile(logs + "/out")
	if err != nil {
		errs, _ := os.ReadFile(logs + "/errors")
		t.Fatalf("%v (.ci/install brings the compilers and Wine)\n%s%s", err, out, errs)
	}
	return string(out)
}

// startWine makes a Windows of the test's own, and keeps it running.
func (w *workshop) startWine(t *testing.T, dir string) {
	t.Helper()
	w.shell(t, dir, "mkdir wine")
	// On Debian, the first Wine program in a prefix picks a random directory for the server's socket. Have that done
	// now, or the server and its first probe may pick different ones. The command fails, because no server runs yet.
	w.shell(t, dir, wineServer+" --kill=0 || true")
	w.startWineServer(t, dir)
	t.Cleanup(func() { w.stopWineServer(t, dir) })
	w.shell(t, dir, wine+` wineboot --init
		x86_64-w64-mingw32-gcc -shared "$SOURCE/e2e/testdata/languages/random.c" \
			-o wine/drive_c/windows/system32/bcryptprimitives.dll`,
		"SOURCE="+Root)
}

// startWineServer starts Wine's server as a child of the test, with no idle timeout. If the server ended during the
// long builds, the next application would start another one. That server would count as one of the application's
// processes, and be killed with it while other applications are still using it.
func (w *workshop) startWineServer(t *testing.T, dir string) {
	t.Helper()
	cmd := exec.Command("sh", "-c", "exec "+wineServer+" --foreground --persistent 2>>wineserver.log")
	cmd.Dir = dir
	server, err := StartProcess("wineserver", cmd, w.env...)
	if err != nil {
		t.Fatal(err)
	}
	w.wineProcess = server
	Eventually(t, "Wine's server runs", func() error {
		probe := exec.Command(wineServer, "--kill=0") // signal 0 only checks that the server exists
		probe.Env = cmd.Env
		return probe.Run()
	})
}

// stopWineServer ends Wine's server and all Windows programs.
func (w *workshop) stopWineServer(t *testing.T, dir string) {
	t.Helper()
	if !w.wineProcess.Alive() {
		log := w.shell(t, dir, "cat wineserver.log")
		t.Errorf("Wine's server ended during the test (%v): %s", w.wineProcess.Cmd.ProcessState, log)
		return
	}
	w.shell(t, dir, wineServer+" --kill")
	<-w.wineProcess.Ended
}
