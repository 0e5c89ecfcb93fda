package health

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// Each thing that can be wrong with a cluster has a line of its own with what to do, and decides the exit code.
func TestDoctorOfACluster(t *testing.T) {
	well := `{"leader":"lyon","members":[{"id":"lyon","address":"a:1","voter":true,"leader":true,"healthy":true,"version":"1","clock_offset_ms":0},` +
		`{"id":"paris","address":"b:1","voter":true,"leader":false,"healthy":true,"version":"1","clock_offset_ms":4},` +
		`{"id":"nice","address":"c:1","voter":true,"leader":false,"healthy":true,"version":"1","clock_offset_ms":-3}]}`
	for _, tt := range []struct {
		name    string
		status  func(*apiv1.NodeStatus)
		members string
		code    int
		want    []string
	}{
		{"all is well", func(*apiv1.NodeStatus) {}, well, command.ExitOK, []string{
			"ok    cluster       1 of 3 nodes responded; lyon is the leader.\n",
			"ok    node          lyon is ready, leader\n", "ok    members       all 3 members are present\n",
			"ok    quorum        3 voters are healthy; the cluster can tolerate the failure of 1\n",
			"ok    clocks        3 members within 7 ms of each other\n", "ok    versions      all members run 1\n",
			"ok    sites         if site lyon or nice or paris is lost, the other sites keep granting seats\n",
			"8 checks: 8 ok, 0 warnings, 0 failed\n",
		}},
		{"one is missing", func(*apiv1.NodeStatus) {}, strings.Replace(well,
			`"healthy":true,"version":"1","clock_offset_ms":4`, `"healthy":false`, 1), command.ExitOK, []string{
			"warn  members       member paris is not responding to the leader\n      next: Start the node, or remove it with `licet cluster remove paris`",
			"warn  quorum        2 of 3 voters are healthy", "3 warnings, 0 failed",
		}},
		{
			"a clock is off", func(*apiv1.NodeStatus) {}, strings.Replace(well, `offset_ms":4`, `offset_ms":1400`, 1),
			command.ExitOK,
			[]string{"warn  clocks        paris's clock differs by +1.4 s"},
		},
		{
			"the time is ahead", func(s *apiv1.NodeStatus) { s.TimeAheadMs = 7_200_000 }, well, command.ExitInternal,
			[]string{"fail  time          the cluster's time is 2 hours ahead", "`licet cluster set-clock`"},
		},
		{
			"a jump is held back", func(s *apiv1.NodeStatus) { s.TimeAheadMs = -30 * 86_400_000 }, well,
			command.ExitInternal,
			[]string{"clocks have jumped 30 days ahead", "`licet cluster set-clock --forward`"},
		},
		{
			"versions differ", func(*apiv1.NodeStatus) {}, strings.Replace(well, `"version":"1"`, `"version":"2"`, 1),
			command.ExitOK,
			[]string{"warn  versions      the members run different versions: 1, 2\n"},
		},
		{"the disk is nearly full", func(s *apiv1.NodeStatus) {
			s.Disk = &apiv1.DiskSpace{FreeBytes: 1, SizeBytes: 1 << 40}
		}, well, command.ExitOK, []string{"warn  node          lyon has only 1 B of disk space left"}},
		{"history lasts a year", func(s *apiv1.NodeStatus) {
			s.History = &apiv1.HistoryReach{ReachDays: 365, WantedDays: 365}
		}, well, command.ExitOK, []string{
			"ok    history       at the current rate, the audit trail on lyon will cover 365 days\n",
		}},
		{"history is too short", func(s *apiv1.NodeStatus) {
			s.History = &apiv1.HistoryReach{ReachDays: 729, WantedDays: 730}
		}, well, command.ExitOK, []string{
			"warn  history ", "729 days, which is less than the target of 730 days\n      next: Raise audit.total_bytes",
		}},
		{"nobody leads", func(s *apiv1.NodeStatus) {
			s.Role, s.Leader, s.Ready = "candidate", "", false
		}, well, command.ExitInternal, []string{
			"fail  cluster       1 of 3 nodes responded; no leader is known.\n      next: Start more nodes",
			"warn  members", "licet: 1 of", "next: Follow the next step under each failed check",
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := statusOf("lyon", "leader", "lyon", 5000, "a")
			tt.status(&s)
			f := commandtest.NewFake(t, 200, "")
			f.Config.Handler = commandtest.JSONHandler(map[string]string{
				"/v1/status":          encoded(t, s),
				"/v1/cluster/members": tt.members,
			})
			got := run(t, commandtest.EnvironFor(f.Server), "doctor")
			if got.Code != tt.code {
				t.Errorf("exit %d, want %d: %s", got.Code, tt.code, got.Err)
			}
			for _, want := range tt.want {
				if !strings.Contains(got.Out+got.Err, want) {
					t.Errorf("%q is not in\n%s%s", want, got.Out, got.Err)
				}
			}
		})
	}
}

// A list that timed out must not pass for one without findings.
func TestDoctorSaysWhatItCouldNotRead(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	pages := commandtest.JSONHandler(map[string]string{
		"/v1/status":          encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")),
		"/v1/cluster/members": `{"leader":"lyon","members":[]}`,
	})
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status := map[string]int{"/v1/contracts": 500, "/v1/pools": 403}[r.URL.Path]
		if status == 0 {
			pages.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		code := map[int]string{500: "internal", 403: "forbidden"}[status]
		_, _ = fmt.Fprintf(w, `{"status":%d,"code":%q}`, status, code)
	})

	got := run(t, commandtest.EnvironFor(f.Server), "doctor")
	if !strings.Contains(got.Out, "the contracts were not checked") || strings.Contains(got.Out, "pools were not") {
		t.Errorf("the doctor must warn of the contracts, but not of the pools that it may not read:\n%s", got.Out)
	}
}

// Contracts that go on although their vendor key was revoked are warned of, each by its id; those that have ended are not.
func TestDoctorOfARevokedVendorKey(t *testing.T) {
	contract := func(id string, revoked, ended bool) apiv1.Contract {
		return apiv1.Contract{ID: id, VendorKey: "9f86d081884c7d65", VendorKeyRevoked: revoked, Ended: ended}
	}
	f := commandtest.NewFake(t, 200, "")
	pages := commandtest.JSONHandler(map[string]string{
		"/v1/status": encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")), "/v1/cluster/members": `{"leader":"lyon","members":[]}`,
		"/v1/contracts": encoded(t, apiv1.ContractList{
			Contracts: []apiv1.Contract{
				contract("acme", true, false), contract("globex", false, false), contract("initech", true, true),
			}, Next: "initech",
		}),
		"/v1/contracts?after=initech": encoded(t, apiv1.ContractList{Contracts: []apiv1.Contract{contract("umbrella", true, false)}}),
	})
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		query.Del("attention")
		r.URL.RawQuery = query.Encode()
		pages.ServeHTTP(w, r)
	})
	got := run(t, commandtest.EnvironFor(f.Server), "doctor")
	for _, id := range []string{"acme", "umbrella"} {
		want := "warn  contracts     contract " +
			id + " is signed by vendor key 9f86d081884c7d65, which was revoked\n      next: Ask the vendor whether the contract is genuine"
		if !strings.Contains(got.Out, want) {
			t.Errorf("%q is not in\n%s", want, got.Out)
		}
	}
	if strings.Count(got.Out, "warn  contracts") != 2 {
		t.Errorf("others are warned of:\n%s", got.Out)
	}
}

// Scripts keep the released name of a check, and people get a clearer one.
func TestDoctorNamesThePartitionCheck(t *testing.T) {
	d := new(doctor)
	d.OK("cuts", "fine")
	for short, want := range map[bool]string{false: "ok    cuts          fine\n", true: "ok    partitions    fine\n"} {
		p := command.Page{Short: short}
		d.show(&p)
		if !strings.HasPrefix(p.String(), want) {
			t.Errorf("got %q, want %q", p.String(), want)
		}
	}
	if got := encoded(t, d.Findings); !strings.Contains(got, `"check":"cuts"`) {
		t.Errorf("as JSON: %s", got)
	}
}

func TestDoctorWithoutACluster(t *testing.T) {
	got := run(t, []string{"LICET_ENDPOINTS=http://127.0.0.1:1"}, "doctor", "-o", "json")
	var out struct{ Checks []health.Finding }
	if err := json.Unmarshal([]byte(got.Out), &out); err != nil || got.Code != command.ExitInternal || len(out.Checks) < 2 {
		t.Fatalf("got %+v (%v), want exit code 1 and at least two checks as JSON", got, err)
	}
	c := out.Checks[0]
	if c.Result != health.Failed || c.Check != "cluster" || c.Detail != "No node responded." || c.Next == "" {
		t.Errorf("the first check is %+v, want a failure because no node responded, with a next step", c)
	}
	if !strings.Contains(got.Err, `"code":"unhealthy"`) {
		t.Errorf("the error is %s, want the code unhealthy", got.Err)
	}
}

// During a partition, no line says that partitions are fine.
func TestDoctorDuringAPartition(t *testing.T) {
	members := `{"leader":"lyon","members":[{"id":"lyon","voter":true,"healthy":true},` +
		`{"id":"paris","voter":true,"healthy":true},{"id":"nice","voter":true}]}`
	for want, riding := range map[string]*[]apiv1.RidingSite{
		"site nice is unreachable: 3 seats stay in use":                  {{Site: "nice", Seats: 3}},
		"these nodes are down, or isolated by a network partition: nice": nil,
	} {
		status := statusOf("lyon", "leader", "lyon", 5000, "a")
		status.Riding = riding
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status": encoded(t, status), "/v1/cluster/members": members,
			"/v1/cluster/exposure?consistency=stale": encoded(t, apiv1.Exposure{Safe: 3}),
		})
		got := run(t, commandtest.EnvironFor(f.Server), "doctor").Out
		if !strings.Contains(got, "warn  cuts          "+want) || strings.Contains(got, "ok    cuts") {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}

func TestDoctorWarnsNearLimits(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/status":          encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")),
		"/v1/cluster/members": `{"leader":"lyon","members":[{"id":"lyon","voter":true,"healthy":true}]}`,
		"/v1/cluster/limits": encoded(t, apiv1.ClusterLimits{Limits: []apiv1.ClusterLimit{
			{What: "groups", Used: 4000, Max: 5000, Next: "Delete some."},
			{What: "vendors", Used: 159, Max: 200},
		}}),
	})

	got := run(t, commandtest.EnvironFor(f.Server), "doctor").Out
	const want = "the cluster has reached 80 % of the limit on groups (4000 of 5000)"
	if !strings.Contains(got, want) || !strings.Contains(got, "Delete some.") || strings.Contains(got, "vendors") {
		t.Errorf("want only %q in\n%s", want, got)
	}
}

func TestDoctorSumsUpManyShortfalls(t *testing.T) {
	contract := apiv1.Contract{ID: "tools"}
	for product := range strings.SplitSeq("abcdefghijklmnopqrstuvwxyz", "") {
		shortfall := apiv1.Shortfall{Product: product, Bought: 1, Cause: "no_pool"}
		contract.Shortfalls = append(contract.Shortfalls, shortfall)
	}
	f := commandtest.NewFake(t, 200, "")
	others := commandtest.JSONHandler(map[string]string{
		"/v1/status":          encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")),
		"/v1/cluster/members": `{"leader":"lyon","members":[{"id":"lyon","voter":true,"healthy":true}]}`,
		"/v1/contracts":       `{"contracts":[` + encoded(t, contract) + `]}`,
	})
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.RawQuery, r.RequestURI = "", r.URL.Path
		others.ServeHTTP(w, r)
	})

	got := run(t, commandtest.EnvironFor(f.Server), "doctor").Out
	if strings.Count(got, "warn  seats") != 11 || !strings.Contains(got, "that no pool can grant: k, ") {
		t.Errorf("want ten warnings about seats, and one for the rest, in\n%s", got)
	}
}
