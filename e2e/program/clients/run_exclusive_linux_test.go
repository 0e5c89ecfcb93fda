package clients

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/e2e/seed"
)

// rigJob notes its name in its rig's file for as long as it runs. Its tool has a session of its own and
// ignores TERM, so nothing but licet's care ends it. The tool stops five notes after its file "end" is there.
const rigJob = `setsid bash -c 'trap "" TERM HUP
note() { echo $0 >> rig-$LICET_SEAT; read -r -t 0.02 <> never; }
note; echo $LICET_SEAT > $0.rig
until [ -e $0.end ]; do note; done
for i in 1 2 3 4 5; do note; done; exit 0' "$0" & wait`

// mishap is what happens to a job once it runs.
type mishap struct {
	name string
	// times is for how many of the jobs. The long ones cost a rig a whole TTL.
	times int
	do    func(*roomJob) error
	// resumes is true if the job may go on after others have had its rig.
	resumes bool
	// want is the exit code, or -1 if licet is killed.
	want int
}

var mishaps = []mishap{
	{name: "licet is killed", times: 2, want: -1, do: func(j *roomJob) error { return j.Signal(syscall.SIGKILL) }},
	{name: "its group is killed", times: 2, want: -1, do: func(j *roomJob) error {
		return syscall.Kill(-j.Cmd.Process.Pid, syscall.SIGKILL)
	}},
	{name: "it is revoked", times: 3, want: 9, do: (*roomJob).revoke},
	{name: "licet is suspended", times: 2, resumes: true, do: func(j *roomJob) error {
		return j.suspend(j.Cmd.Process.Pid)
	}},
	{name: "its group is suspended", times: 2, resumes: true, do: func(j *roomJob) error {
		return j.suspend(-j.Cmd.Process.Pid)
	}},
	{name: "it is suspended for a moment", times: 20, do: func(j *roomJob) error {
		return errors.Join(syscall.Kill(-j.Cmd.Process.Pid, syscall.SIGSTOP), j.end(),
			syscall.Kill(-j.Cmd.Process.Pid, syscall.SIGCONT))
	}},
}

// shortRigs is a pool of rigs with the shortest TTL.
func shortRigs(name string, rigs uint64) apiv1.PoolDefinition {
	pool := client.OwnPool(name, rigs)
	pool.TTLMin, pool.TTLDefault = uint32(RunTTL/time.Second), uint32(RunTTL/time.Second)
	return pool
}

// rigRoom has three rigs.
type rigRoom struct {
	*Cluster
	// dir has the files of the rigs and of the jobs.
	dir string
	// unstarted counts the jobs that have yet to get a rig.
	unstarted atomic.Int64
}

type roomJob struct {
	*Process
	*rigRoom
	name, rig string
}

// TestRunIsExclusive: no two of 200 jobs on three rigs overlap, whatever happens to them.
func TestRunIsExclusive(t *testing.T) {
	t.Parallel()
	const jobs, runners = 200, 10
	l := &rigRoom{Cluster: StartCluster(t, Setup{}), dir: t.TempDir()}
	_, err := l.Client.CreatePool(t.Context(), shortRigs("rigs", 3))
	if err = errors.Join(err, syscall.Mkfifo(filepath.Join(l.dir, "never"), 0o600)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for pid := range workingIn(l.dir) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
	var fates []mishap
	for _, m := range mishaps {
		fates = append(fates, slices.Repeat([]mishap{m}, m.times)...)
	}
	fates = append(fates, make([]mishap, jobs-len(fates))...)
	seed.Rand(t.Name()).Shuffle(jobs, func(a, b int) { fates[a], fates[b] = fates[b], fates[a] })
	l.unstarted.Store(jobs)
	var next atomic.Int64
	var all sync.WaitGroup
	for range runners {
		all.Go(func() {
			for n := next.Add(1) - 1; n < jobs && !t.Failed(); n = next.Add(1) - 1 {
				if err := l.run(strconv.FormatInt(n, 10), fates[n]); err != nil {
					t.Errorf("job %d (%s): %v", n, fates[n].name, err)
				}
			}
		})
	}
	all.Wait()
	Eventually(t, "nothing is left", func() error {
		if left := workingIn(l.dir); len(left) > 0 {
			return fmt.Errorf("%v", slices.Collect(maps.Values(left)))
		}
		return nil
	})
	// A turn is a row of notes of one job. Who is interrupted by another has two.
	turns := map[int]int{}
	for _, rig := range []string{"1", "2", "3"} {
		order := slices.Compact(l.notes(rig))
		for i, name := range order {
			n, _ := strconv.Atoi(name)
			turns[n]++
			if turns[n] == 2 && !fates[n].resumes || turns[n] == 3 {
				other, _ := strconv.Atoi(order[max(i-1, 0)])
				t.Errorf("on rig %s, job %d (%s) overlaps with job %d (%s)", rig, n, fates[n].name, other, fates[other].name)
			}
		}
	}
	if len(turns) != jobs {
		t.Errorf("%d of %d jobs have run", len(turns), jobs)
	}
}

func (l *rigRoom) notes(rig string) []string {
	text, _ := os.ReadFile(filepath.Join(l.dir, "rig-"+rig))
	return strings.Fields(string(text))
}

// run runs a job to its end.
func (l *rigRoom) run(name string, m mishap) (err error) {
	j := &roomJob{rigRoom: l, name: name}
	said, err := os.Create(filepath.Join(l.dir, name+".log"))
	if err != nil {
		return err
	}
	defer func() {
		said.Close()
		if err != nil {
			text, _ := os.ReadFile(said.Name())
			err = fmt.Errorf("%w\n%s", err, text)
		}
	}()
	if m.do == nil {
		if err := j.end(); err != nil {
			return err
		}
	}
	command := exec.Command(Program, "run", "rigs", "--user", name, "--", "sh", "-c", rigJob, name)
	command.Dir, command.Stderr = l.dir, said
	j.Process, err = StartProcess("job "+name, command, "LICET_ENDPOINTS="+strings.Join(l.Endpoints(), ","),
		"LICET_TOKEN_FILE="+l.Path("token"))
	if err != nil {
		return err
	}
	defer j.KillAndWait()
	err = Poll(Patience, func() error {
		rig, _ := os.ReadFile(filepath.Join(l.dir, name+".rig"))
		j.rig = strings.TrimSpace(string(rig))
		if j.rig == "" {
			return errors.New("it has not started")
		}
		return nil
	})
	l.unstarted.Add(-1)
	if err == nil && m.do != nil {
		err = m.do(j)
	}
	if err != nil {
		return err
	}
	select {
	case <-j.Ended:
	case <-time.After(Patience):
		return errors.New("it has not ended")
	}
	if j.ExitCode() != m.want {
		return fmt.Errorf("exit code %d, want %d", j.ExitCode(), m.want)
	}
	return nil
}

func (j *roomJob) end() error {
	return os.WriteFile(filepath.Join(j.rigRoom.dir, j.name+".end"), nil, 0o600)
}

// lease returns the id of the job's lease, or 0.
func (j *roomJob) lease() (uint64, error) {
	a, err := j.Client.Leases(j.T.Context(), client.LeasePage{Pool: "rigs"})
	if err != nil {
		return 0, err
	}
	if i := slices.IndexFunc(a.Value.Leases, func(l apiv1.Lease) bool { return l.User == j.name }); i >= 0 {
		return a.Value.Leases[i].ID, nil
	}
	return 0, nil
}

func (j *roomJob) revoke() error {
	id, err := j.lease()
	if err == nil {
		_, err = j.Client.Revoke(j.T.Context(), id, "it hangs")
	}
	return err
}

// suspend stops a process or a group until another job has the rig, if any is still to come.
func (j *roomJob) suspend(target int) error {
	if err := syscall.Kill(target, syscall.SIGSTOP); err != nil {
		return err
	}
	err := Poll(Patience, func() error {
		if notes := j.notes(j.rig); notes[len(notes)-1] != j.name {
			return nil
		}
		if id, err := j.lease(); id != 0 || err != nil || j.unstarted.Load() > 0 && !j.T.Failed() {
			return errors.Join(errors.New("nobody else has its rig"), err)
		}
		return nil
	})
	return errors.Join(err, j.end(), syscall.Kill(target, syscall.SIGCONT))
}

// TestRunWaitsAfterASuspension (K2): a job whose seat went to another is paused until that has ended. If it is
// cancelled meanwhile, a vendor's program may clean up, but a job on a rig may not.
func TestRunWaitsAfterASuspension(t *testing.T) {
	t.Parallel()
	for seat, want := range map[[2]string]int{{"office", "cad"}: 5, {"rig", "rig"}: 128 + 15} {
		t.Run(seat[0], func(t *testing.T) {
			t.Parallel()
			o := startOffice(t)
			if _, err := o.Client.CreatePool(t.Context(), shortRigs("rig", 1)); err != nil {
				t.Fatal(err)
			}
			h := o.runWith(seat, "ann", "trap 'exit 5' TERM; : > ready; sleep 600 & wait")
			h.said("ready")
			err := h.Signal(syscall.SIGSTOP)
			o.runWith(seat, "bob", "exec sleep 600").pid()
			if err = errors.Join(err, h.Signal(syscall.SIGCONT)); err != nil {
				t.Fatal(err)
			}
			h.awaitPaused(true)
			h.notes("paused until it has a seat")
			if err := h.Signal(syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			if got := h.ends(); got != want {
				t.Errorf("exit code %d, want %d: %s", got, want, h.stderr())
			}
		})
	}
}
