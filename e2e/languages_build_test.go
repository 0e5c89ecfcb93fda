//go:build languages

package e2e

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	wine       = "/usr/lib/wine/wine64"
	wineServer = "/usr/lib/wine/wineserver64"
	// appsDir is not ASCII, and has a space.
	appsDir = "/Büro 図面"
)

// language is an application in one language, built from a package outside the checkout.
type language struct {
	name string
	// trial runs the application of testdata/languages, and example the one that users get.
	trial, example []string
	// program is the licet-seat that the application finds by itself.
	program        string
	forks, windows bool
	// rebuilt: it was written for a release, and has today's library.
	rebuilt bool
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
	// earlier has the applications of the releases twice: with their own libraries, and rebuilt. All run
	// today's licet-seat.
	earlier []*language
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
	cp -r "$SOURCE/client/csharp/example" licet-csharp-1.2.3
fi

export CFLAGS='-Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror' CMAKE_PREFIX_PATH=$PWD/prefix
export CXXFLAGS="$CFLAGS -std=c++11" PKG_CONFIG_PATH=$PWD/prefix/lib/pkgconfig
cmake -S licet-c-1.2.3 -B build -DCMAKE_INSTALL_PREFIX="$PWD/prefix" -DCMAKE_INSTALL_LIBDIR=lib
cmake --build build --target install
cmake -S licet-c-1.2.3/example -B examples
cmake --build examples
cp examples/editor-c examples/editor-cpp "$APPS"
cc $CFLAGS "$TRIALS/trial.c" $(pkg-config --cflags --libs 'licet = 1.2.3') -o "$APPS/trial-c"
c++ $CXXFLAGS "$TRIALS/trial.cpp" $(pkg-config --cflags --libs licet) -o "$APPS/trial-cpp"

mingw="x86_64-w64-mingw32-gcc $CFLAGS -Ilicet-c-1.2.3/include"
$mingw -O2 -c licet-c-1.2.3/src/licet.c -o licet.obj
$mingw "$TRIALS/trial.c" licet.obj -o "$APPS/trial-c.exe"
$mingw licet-c-1.2.3/example/editor.c licet.obj -o "$APPS/editor-c.exe"
$mingw "$TRIALS/launcher.c" -o "$APPS/launcher.exe"
$mingw -shared "$TRIALS/random.c" -o bcryptprimitives.dll

python3 -m pip install --quiet --no-index --find-links dist --target "$APPS" licet
cp "$TRIALS/trial.py" "$SOURCE/client/python/example/editor.py" "$APPS"
ln -s "$(python3 -c 'import sys; print(sys.executable)')" python

cp dist/licet-1.2.3.jar "$APPS/licet.jar"
javac -J-XX:TieredStopAtLevel=1 --release 11 -Xlint:all -Werror -cp "$APPS/licet.jar" -d "$APPS" \
	"$TRIALS/Trial.java" "$SOURCE/client/java/example/Editor.java"

mcs -warnaserror -target:library -out:"$APPS/Licet.dll" licet-csharp-1.2.3/Licet/*.cs
cp "$TRIALS/Trial.cs" licet-csharp-1.2.3/example/Editor.cs "$APPS"
cd "$APPS"
mcs -warnaserror -r:Licet.dll Trial.cs
mcs -warnaserror -r:Licet.dll Editor.cs
`

func newWorkshop(t *testing.T) *workshop {
	t.Helper()
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	w := &workshop{dist: dir + "/dist", apps: dir + appsDir}
	w.env = []string{
		"LC_ALL=C.UTF-8", "XDG_CONFIG_HOME=" + dir + "/config", "WINEPREFIX=" + dir + "/wine", "WINEDEBUG=-all",
		"WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", "WINESERVER=" + wineServer, "DISPLAY=",
	}
	w.shell(t, source, `
		go build -o "$OUT/linux-$(go env GOARCH)/" ./cmd/licet-seat
		GOOS=windows GOARCH=amd64 go build -o "$OUT/windows-amd64/" ./cmd/licet-seat`,
		"OUT="+dir+"/programs", "XDG_CONFIG_HOME="+os.Getenv("XDG_CONFIG_HOME"))
	w.env = append(w.env, "PROGRAMS="+dir+"/programs")
	w.languages = w.build(t, dir, source, source, "")
	w.startWine(t, dir)
	for release := range strings.FieldsSeq(w.shell(t, source, ".ci/releases")) {
		// The first releases had no libraries.
		if w.shell(t, source, "git ls-tree "+release+" client/package") == "" {
			continue
		}
		old := t.TempDir()
		w.shell(t, source, "git archive "+release+` LICENSE client e2e/testdata/languages | tar -x -C "$OLD"`, "OLD="+old)
		w.earlier = slices.Concat(w.earlier, w.build(t, t.TempDir(), old, old, "-"+release[:7]), w.build(t, t.TempDir(), old, source, "-"+release[:7]+"-rebuilt"))
	}
	return w
}

// build builds the applications of one source tree with the libraries of another, in dir.
func (w *workshop) build(t *testing.T, dir, source, libraries, suffix string) []*language {
	t.Helper()
	apps := dir + appsDir
	w.shell(t, dir, buildScript, "SOURCE="+source, "LIBRARIES="+libraries, "APPS="+apps)
	app := func(name string) string { return filepath.Join(apps, name) }
	java := func(class string) []string {
		return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", app("licet.jar") + ":" + apps, class}
	}
	python, seat := dir+"/python", app("licet-seat")
	languages := []*language{
		{name: "c", trial: []string{app("trial-c")}, example: []string{app("editor-c")}, program: seat, forks: true},
		{name: "cpp", trial: []string{app("trial-cpp")}, example: []string{app("editor-cpp")}, program: seat},
		{name: "python", trial: []string{python, app("trial.py")}, example: []string{python, app("editor.py")}, program: app("licet/licet-seat"), forks: true},
		{name: "java", trial: java("Trial"), example: java("Editor"), program: seat},
		{name: "csharp", trial: []string{"mono", app("Trial.exe")}, example: []string{"mono", app("Editor.exe")}, program: seat},
		{name: "wine", trial: []string{wine, app("trial-c.exe")}, example: []string{wine, app("editor-c.exe")}, program: seat + ".exe", windows: true},
	}
	for _, l := range languages {
		l.name, l.rebuilt = l.name+suffix, source != libraries
	}
	return languages
}

// shell runs a script to its end, and returns what it printed. That goes through a file, because
// Wine's services would keep a pipe open.
func (w *workshop) shell(t *testing.T, dir, script string, env ...string) string {
	t.Helper()
	logs := t.TempDir()
	cmd := exec.Command("bash", "-euc", `exec >"$0/out" 2>"$0/errors"`+"\n"+script, logs)
	cmd.Dir, cmd.Env = dir, append(append(cleanEnvironment(), w.env...), env...)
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
	w.shell(t, dir, "mkdir wine; "+wineServer+" --persistent=600")
	t.Cleanup(func() { w.shell(t, dir, wineServer+" --kill; "+wineServer+" --wait") })
	w.shell(t, dir, wine+" wineboot --init; cp bcryptprimitives.dll wine/drive_c/windows/system32")
}
