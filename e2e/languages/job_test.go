//go:build suites

package languages

import (
	"strings"
	"testing"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// TestWindowsJob: what works without `licet-seat run` works under it. It has a Wine of its own, which
// can open windows without a screen. An administrator then works with licet.exe in the same Wine.
func TestWindowsJob(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, busyMachine)
	dir := t.TempDir()
	if _, err := c.Client.CreatePool(t.Context(), client.OwnPool("rigs", 1)); err != nil {
		t.Fatal(err)
	}
	w := &workshop{}
	w.shell(t, Root, `GOOS=windows GOARCH=amd64 go build -o "$DIR/" ./cmd/licet-seat ./cmd/licet
		GOOS=windows GOARCH=amd64 go test -c -o "$DIR/" ./client/desktop
		x86_64-w64-mingw32-gcc -Wall -Wextra -Werror e2e/testdata/languages/job.c -o "$DIR/job.exe"`, "DIR="+dir)
	w.env = []string{
		"WINEPREFIX=" + dir + "/wine", "WINEDEBUG=-all", "WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=", "WINESERVER=" + wineServer,
		"DISPLAY=", "LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","),
		"TOKEN_FILE=" + c.Path("token"), "WINE=" + wine,
	}
	w.startWine(t, dir)
	w.shell(t, dir, `$WINE reg add 'HKCU\Software\Wine\Drivers' /v Graphics /d null /f`)
	w.stopWineServer(t, dir)
	w.startWineServer(t, dir)
	w.shell(t, dir, `$WINE wineboot
		printf '@echo off\r\necho opens "%%~1" "%%~2"\r\nexit /b 4\r\n' > 'R&D start.bat'; cp 'R&D start.bat' start.bat`)
	const run = "$WINE licet-seat.exe run rigs -- "
	for _, tt := range []struct{ name, command, want string }{
		{"an ampersand", run + `'.\start.bat' 'R&D.dwg' 'a|b>(c)^.dwg'`, `opens "R&D.dwg" "a|b>(c)^.dwg" 4`},
		{"an empty argument, and spaces", run + `'.\R&D start.bat' '' 'my plan.dwg'`, `opens "" "my plan.dwg" 4`},
		{"a line break", run + `'.\start.bat' $'a\necho b' 2>&1 | grep -o 'line break'`, "line break 0"},
		{"a helper that breaks away", run + `'.\job.exe' breakaway`, "0"},
		{"a helper that stays behind", run + `'.\job.exe' escape 2>/dev/null; ls -d lingered`, "lingered 0"},
		{"a logoff", run + `'.\job.exe' logoff`, "0"},
		{
			"the observer", `printf 'Users of fem:  (Total of 4 licenses issued;  Total of 0 licenses in use)\r\n' | $WINE licet.exe observe cae`,
			"server cae pools 1 in use 0 of 4 seats 0",
		},
		{
			"a server's log", `printf '9:00:00 (d) OUT: "fem" ann@ws\r\n' > d.log; $WINE licet.exe report logs 'd*.log' --html d.html -o csv 2>/dev/null | ` +
				`grep -c '^fem,1,0,0,1,'; grep -c '<svg height' d.html`,
			"1 2 0",
		},
		{
			"programs side by side",
			`$WINE desktop.test.exe -test.v -test.run TestProgramsShareTheStore | sed '/^=== RUN/d; s/ (.*s)//'`,
			"--- PASS: TestProgramsShareTheStore PASS 0",
		},
		{"the fingerprint", `$WINE desktop.test.exe -test.v -test.run FirmwareID | grep -c '^--- PASS'`, "1 0"},
		{"a window", `$WINE job.exe console 'licet-seat.exe run rigs -- .\job.exe window'`, "0"},
	} {
		got := w.shell(t, dir, `export LICET_TOKEN=$(cat "$TOKEN_FILE"); set +e; `+tt.command+"; echo $?")
		got = strings.Join(strings.Fields(got), " ")
		if got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
	t.Run("administration", func(t *testing.T) {
		w.shell(t, dir, `bash "$SOURCE/e2e/testdata/languages/administration.sh"`, "SOURCE="+Root)
	})
}
