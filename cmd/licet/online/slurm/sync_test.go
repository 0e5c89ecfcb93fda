package slurm

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// The fake commands print what the test has put into their environment, and record all changes.
const (
	fakeScontrol = `#!/bin/sh
[ -z "$LICET_TOKEN" ] || exit 9
case "$*" in
"--oneliner show licenses") echo "$LICENSES" ;;
"--oneliner show reservations") echo "${RESERVATIONS:-No reservations in the system}" ;;
"--oneliner show nodes") echo "NodeName=node1 NodeHostName=cn01.acme.example" ;;
"--oneliner show jobs") echo "JobId=7 LicensesAlloc=cad:2"; echo "JobId=8 LicensesAlloc=cam:3" ;;
"show hostnames node[1-2]") echo node1; echo node2 ;;
*) [ -z "$REFUSE" ] || { echo "$REFUSE" >&2; exit 1; }; echo "$*" >>"$CHANGES" ;;
esac
`
	fakeSqueue = `#!/bin/sh
[ -z "$SQUEUE_USERS" ] || exit 0
printf %s "$JOBS"
`
	create = "create ReservationName=licet-cad StartTime=now EndTime=now+365days Users=root Flags=license_only " +
		"Licenses=cad:1\n"
)

func resize(n int) string {
	return fmt.Sprintf("update ReservationName=licet-cad Licenses=cad:%d\n", n)
}

func reservation(n, days int) string {
	end := time.Now().AddDate(0, 0, days).Format("2006-01-02T15:04:05")
	return fmt.Sprintf("RESERVATIONS=ReservationName=licet-cad EndTime=%s Licenses=cad:%d", end, n)
}

// pool is an active pool of 10 seats. more replaces its fields.
func pool(free int, more string) string {
	return fmt.Sprintf(`{"state":"active","use":{"products":{"cad":{"free":%d,"capacity":10}}}%s}`, free, more)
}

func lease(count int, more string) string {
	return fmt.Sprintf(`{"product":"cad","count":%d,"user":"ann","client":"desk"%s}`, count, more)
}

// node serves the pool cad. Each request for the pool gets the next of its states, and then the last one.
func node(states, leases []string) http.HandlerFunc {
	var reads atomic.Int64
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/v1/pools/cad":
			fmt.Fprint(w, states[min(int(reads.Add(1)), len(states))-1])
		case "/v1/leases":
			fmt.Fprintf(w, `{"leases":[%s]}`, strings.Join(leases, ","))
		default:
			problem(http.StatusNotFound, "pool_not_found")(w, r)
		}
	}
}

func problem(status int, code string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"status":%d,"code":%q,"detail":%[2]q}`, status, code)
	}
}

// fakes starts a node, and puts the fake commands into PATH. Slurm has 10 of the license cad, and the
// reservation has 5 of them.
func fakes(t *testing.T, handler http.Handler) (environ []string, changes func() string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"scontrol": fakeScontrol, "squeue": fakeSqueue, "changes": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	log := filepath.Join(dir, "changes")
	environ = append(commandtest.EnvironFor(server), "CHANGES="+log, "SQUEUE_USERS=nobody", reservation(5, 365),
		"LICENSES=LicenseName=cad Total=10 Used=0\nLicenseName=cam@db Total=1 Used=0")
	return environ, func() string {
		text, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
}

var licet = commandtest.CommandRunner(Command)

func TestSync(t *testing.T) {
	type list = []string
	job7 := `,"job":"Slurm job 7"`
	running := list{"JOBS=7|ann|node1|other:4,cad:2\n8|bob|node3|(null)\n"}
	for name, c := range map[string]struct {
		pool, leases, environ, args list
		handler                     http.Handler
		exit                        int
		changes, says               string
	}{
		"seats are used outside Slurm": {pool: list{pool(3, "")}, leases: list{lease(7, "")}, changes: resize(7)},
		"nothing has changed":          {pool: list{pool(5, "")}},
		"all seats are free":           {pool: list{pool(10, "")}, changes: "delete ReservationName=licet-cad\n"},
		"all seats stay free":          {pool: list{pool(10, "")}, environ: list{"RESERVATIONS="}},
		"the first sync": {
			pool: list{pool(3, "")}, environ: list{"RESERVATIONS="}, changes: create + resize(7),
		},
		"a dry run": {pool: list{pool(3, "")}, args: list{"cad", "--dry-run"}, says: "dry run"},
		"JSON": {
			pool: list{pool(5, "")}, args: list{"cad", "-o", "json"}, says: `"reserved":5`,
		},
		"the reservation ends soon": {
			pool: list{pool(5, "")}, environ: list{reservation(5, 30)},
			changes: "update ReservationName=licet-cad EndTime=now+365days\n",
		},
		"the pool has outgrown the license": {
			pool: list{pool(12, "")}, changes: "delete ReservationName=licet-cad\n", says: "all 12 seats",
		},

		"a job has not checked out yet": {pool: list{pool(4, "")}, environ: running, changes: resize(6)},
		"a job has checked out": {
			pool: list{pool(2, "")}, leases: list{lease(2, job7)}, environ: running, changes: resize(6),
		},
		"a job checks out during the sync": {
			pool: list{pool(4, ""), pool(2, "")}, leases: list{lease(2, job7)}, environ: running, changes: resize(6),
		},
		"a job checks in during the sync": {
			pool: list{pool(2, ""), pool(4, "")}, leases: list{lease(2, job7)}, environ: running, changes: resize(6),
		},
		"a job holds more than it requested": {
			pool: list{pool(1, "")}, leases: list{lease(3, job7)}, environ: running, changes: resize(7),
		},
		"leases that no running job holds": {
			pool: list{pool(1, "")}, environ: running, changes: resize(9),
			leases: list{
				lease(1, `,"job":"Slurm job 6","client":"node1"`), lease(1, job7+`,"lingering":true`),
				lease(1, job7+`,"product":"cam"`), lease(1, `,"user":"bob","client":"node1"`),
			},
		},
		"jobs without licet run hold each seat once": {
			pool: list{pool(1, "")}, leases: list{lease(3, `,"user":"Ann","client":"NODE2.acme.example"`)},
			environ: list{"JOBS=7|ann|node[1-2]|cad,cad\n8|ann|node2|cad:2\n"}, changes: resize(6),
		},
		"a node has another host name": {
			pool: list{pool(2, "")}, leases: list{lease(2, `,"client":"cn01"`)}, environ: running, changes: resize(6),
		},
		"only the alternative that Slurm has chosen counts": {
			pool: list{pool(1, "")}, leases: list{lease(9, `,"client":"node1"`)}, changes: resize(7),
			environ: list{"JOBS=7|ann|node1|cam:1|cad:2\n8|ann|node1|cad:3|cam:3\n9|ann|node1|cad|cam\n"},
		},
		"a full pool passes a seat to the next job": {
			pool: list{pool(0, "")}, leases: list{lease(2, job7)}, environ: running, changes: resize(8),
		},
		"earlier requests wait": {
			pool: list{pool(0, `,"use":{"waiting":1}`)}, leases: list{lease(2, job7)}, environ: running,
			changes: resize(10), says: "waiting",
		},
		"the pool has shrunk": {
			pool: list{pool(0, `,"use":{"used":2,"capacity":1}`)}, leases: list{lease(2, job7)}, environ: running,
			changes: resize(10), says: "more seats are in use",
		},
		"the pool is inactive": {
			pool: list{pool(0, `,"state":"inactive"`)}, leases: list{lease(2, job7)}, environ: running,
			changes: resize(10), says: "not active",
		},

		"the pool is stale": {
			pool: list{pool(0, `,"watch":{"server":"flex","stale":true}`)},
			exit: 3, changes: resize(10), says: "is stale",
		},
		"licet is unreachable": {
			handler: problem(503, "no_leader"), args: list{"cad", "--timeout", "100ms"}, exit: 6,
			changes: resize(10), says: "can't tell what is free",
		},
		"the token is rejected": {
			handler: problem(401, "unauthorized"), exit: 2, changes: resize(10), says: "can't tell what is free",
		},
		"the token has the wrong role": {
			handler: problem(403, "forbidden"), exit: 3, changes: resize(10), says: "--only slurm",
		},
		"the free seats are missing": {
			pool: list{`{"use":{"products":{"cad":{}}}}`}, exit: 1, changes: resize(10), says: "lacks the free seats",
		},
		"the product is ambiguous": {
			pool: list{pool(3, `,"use":{"products":{"cam":{}}}`)}, exit: 2, changes: resize(10), says: "cad/PRODUCT",
		},
		"the product is named": {
			pool: list{pool(3, `,"use":{"products":{"cam":{"free":1}}}`)}, args: list{"cad=cad/cam"},
			changes: resize(9),
		},
		"another license has no pool": {
			pool: list{pool(3, "")}, args: list{"cam@db", "cad"}, exit: 4, says: "license cam@db: can't tell",
			changes: strings.ReplaceAll(create, "cad", "cam@db") + resize(7),
		},
		"Slurm lacks another license": {
			pool: list{pool(3, "")}, args: list{"fem", "cad"}, exit: 4, changes: resize(7), says: "Add fem:COUNT",
		},
		"Slurm refuses": {
			pool: list{pool(3, "")}, environ: list{"REFUSE=Access denied"}, exit: 1, says: "Access denied",
		},
		"squeue prints nonsense": {
			pool: list{pool(3, "")}, environ: list{"JOBS=hello\n"}, exit: 1, changes: resize(10), says: "hello",
		},
		"scontrol prints nonsense": {environ: list{"LICENSES=LicenseName=cad Total=many"}, exit: 1, says: "many"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.handler == nil {
				c.handler = node(c.pool, c.leases)
			}
			if c.args == nil {
				c.args = list{"cad"}
			}
			environ, changes := fakes(t, c.handler)
			got := licet(t, slices.Concat(environ, c.environ), slices.Concat(list{"slurm", "sync"}, c.args)...)
			if got.Code != c.exit || !strings.Contains(got.Out+got.Err, c.says) {
				t.Errorf("got %+v, want status %d and %q", got, c.exit, c.says)
			}
			if changes() != c.changes {
				t.Errorf("changes in Slurm: %q, want %q", changes(), c.changes)
			}
		})
	}
}

func TestBadArgumentsChangeNothing(t *testing.T) {
	environ, changes := fakes(t, node([]string{pool(3, "")}, nil))
	for _, bad := range []string{
		"", "cad", "a,b", "a:2", "a b", "a\nb", "$(a)", "a@", "a@b,c", "=cad", "a=", "a=b/", "a=b/c/d", "a=../b",
		"--interval=0", "--interval=soon",
	} {
		got := licet(t, environ, "slurm", "sync", "cad", bad)
		if got.Code != command.ExitUsage || changes() != "" {
			t.Errorf("%q: %+v, with the changes %q", bad, got, changes())
		}
	}
}

func TestSyncWithoutATokenDoesNotStart(t *testing.T) {
	environ, changes := fakes(t, problem(http.StatusUnauthorized, "unauthorized"))
	environ = slices.DeleteFunc(environ, func(v string) bool { return strings.HasPrefix(v, "LICET_TOKEN=") })
	for flags, want := range map[string]string{
		"":                           "has no token",
		"--token-file missing":       "missing",
		"--token-file " + os.DevNull: "is empty",
	} {
		for _, mode := range []string{"", "--interval 1s"} {
			args := strings.Fields("slurm sync cad " + flags + " " + mode)
			got := licet(t, environ, args...)
			if got.Code != command.ExitUsage || !strings.Contains(got.Err, want) || changes() != "" {
				t.Fatalf("%v: got %+v and the changes %q, want status 2, %q and no changes", args, got, changes(), want)
			}
		}
	}
}

func TestSlurmIsNotInstalled(t *testing.T) {
	environ, _ := fakes(t, node(nil, nil))
	t.Setenv("PATH", t.TempDir())
	got := licet(t, environ, "slurm", "sync", "cad")
	if got.Code != command.ExitInternal || !strings.Contains(got.Err, "scontrol was not found") {
		t.Errorf("without Slurm: got %+v, want status 1 and a message that scontrol was not found", got)
	}
}

// The loop reports a failure once, and carries on until the pool is back.
func TestIntervalOutlastsFailures(t *testing.T) {
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	stale := pool(0, `,"watch":{"stale":true}`)
	environ, changes := fakes(t, node([]string{stale, stale, pool(3, "")}, nil))
	var errs strings.Builder
	out := writerFunc(func(table []byte) {
		if !strings.Contains(string(table), "unknown") {
			stop()
		}
	})
	program := command.Program{Commands: []func() *cli.Command{Command}}
	streams := command.Streams{In: strings.NewReader(""), Out: out, Err: &errs, Environ: environ}
	code := program.Run(ctx, []string{"licet", "slurm", "sync", "cad", "--interval", "1s"}, streams)
	if code != 0 || strings.Count(errs.String(), "is stale") != 1 || changes() != resize(10)+resize(10)+resize(7) {
		t.Errorf("status %d, errors %q, changes %q", code, errs.String(), changes())
	}
}

func TestIntervalOutlastsTheReaderOfItsOutput(t *testing.T) {
	if testing.Short() {
		t.Skip("long: waits for a second sync")
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	environ, changes := fakes(t, node([]string{pool(0, ""), pool(3, "")}, nil))
	reader, out := io.Pipe()
	_ = reader.Close() // this can't fail
	errs := writerFunc(func([]byte) {
		if strings.Contains(changes(), resize(7)) {
			stop()
		}
	})

	program := command.Program{Commands: []func() *cli.Command{Command}}
	streams := command.Streams{In: strings.NewReader(""), Out: out, Err: errs, Environ: environ}
	code := program.Run(ctx, []string{"licet", "slurm", "sync", "cad", "--interval", "1s"}, streams)
	if code != 0 || changes() != resize(10)+resize(7) {
		t.Errorf("status %d, changes %q", code, changes())
	}
}

type writerFunc func([]byte)

func (f writerFunc) Write(text []byte) (int, error) {
	f(text)
	return len(text), nil
}
