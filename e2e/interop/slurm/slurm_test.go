//go:build suites && linux

package slurm

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// slurmConfig has one node with room for all jobs, so that only licenses keep a job pending. Licenses in
// slurm.conf and reservations need no slurmdbd, and so no database.
const slurmConfig = `ClusterName=test
SlurmctldHost=localhost(127.0.0.1)
SlurmctldPort=%[2]d
SlurmdPort=%[3]d
CommunicationParameters=NoCtldInAddrAny,NoInAddrAny
AuthInfo=socket=%[1]s/munge.socket
StateSaveLocation=%[1]s/state
SlurmdSpoolDir=%[1]s/spool
SlurmctldPidFile=%[1]s/slurmctld.pid
SlurmdPidFile=%[1]s/slurmd.pid
MailProg=/bin/true
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=sched_interval=1,batch_sched_delay=0
SlurmdParameters=config_overrides
NodeName=localhost NodeAddr=127.0.0.1 CPUs=8
PartitionName=all Nodes=ALL Default=YES
`

// slurmJob runs until the test creates the file end-ID. With an argument, it first waits for the file go-ID.
const slurmJob = `#!/bin/sh
await() { until [ -e "$1-$SLURM_JOB_ID" ]; do sleep 0.1; done; }
if [ $# -gt 0 ]; then
	await go
	exec "$@"
fi
touch "working-$SLURM_JOB_ID"
await end
`

// slurmSite is a real Slurm on loopback, and an administrator's shell that is logged in to licet.
type slurmSite struct {
	t   *testing.T
	dir string
	env []string
}

func startSlurm(t *testing.T, c *Cluster) *slurmSite {
	t.Helper()
	if _, err := os.Stat("/usr/sbin/slurmctld"); err != nil || os.Getuid() != 0 {
		t.Fatal("this test needs root, and Debian's packages slurmctld, slurmd, slurm-client and munge")
	}
	s := &slurmSite{t: t, dir: t.TempDir()}
	s.env = []string{
		"SLURM_CONF=" + filepath.Join(s.dir, "slurm.conf"),
		"PATH=" + filepath.Dir(Program) + ":/usr/sbin:" + os.Getenv("PATH"),
		"LICET_ENDPOINTS=" + strings.Join(c.Endpoints(), ","), "LICET_TOKEN=" + Token,
	}
	ports, err := HoldPorts(2)
	if err != nil {
		t.Fatal(err)
	}
	if err := ports.Release(); err != nil {
		t.Fatal(err)
	}
	s.write("slurm.conf", fmt.Sprintf(slurmConfig, s.dir, ports.Ports[0], ports.Ports[1]))
	s.write("munge.key", rand.Text()+rand.Text())
	s.write("solve.sh", slurmJob)
	s.must("mkdir state spool")
	// --force accepts a directory that only root can enter.
	s.daemon("munged", "--foreground --force --socket=$PWD/munge.socket --key-file=$PWD/munge.key "+
		"--pid-file=$PWD/munged.pid --seed-file=$PWD/munged.seed")
	s.await("munge --socket=munge.socket --no-input >/dev/null", "")
	s.daemon("slurmctld", "-D")
	s.daemon("slurmd", "-D")
	s.await("sinfo --noheader --format %T", "idle")
	t.Cleanup(func() {
		s.must("scancel --user root")
		s.await("squeue --noheader", "")
	})
	return s
}

// daemon starts a server. Slurm listens on the address of the host's name, so each server gets a
// namespace in which that name is localhost.
func (s *slurmSite) daemon(name, args string) {
	s.t.Helper()
	line := fmt.Sprintf("hostname localhost && exec %s %s >%[1]s.log 2>&1", name, args)
	cmd := exec.Command("unshare", "--uts", "sh", "-c", line)
	cmd.Dir = s.dir
	p, err := StartProcess(name, cmd, s.env...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		p.KillAndWait()
		if s.t.Failed() {
			s.t.Logf("%s:\n%s", name, s.must("tail -n 20 "+name+".log"))
		}
	})
}

func (s *slurmSite) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o700); err != nil {
		s.t.Fatal(err)
	}
}

func (s *slurmSite) shell(commands string) (code int, out, errs string) {
	s.t.Helper()
	return RunBy(s.t, "bash", s.env, "-ec", `cd "$0"; `+commands, s.dir)
}

func (s *slurmSite) must(commands string) string {
	s.t.Helper()
	code, out, errs := s.shell(commands)
	if code != 0 {
		s.t.Fatalf("%s: status %d\n%s%s", commands, code, out, errs)
	}
	return out
}

// await repeats commands until they succeed with the wanted output.
func (s *slurmSite) await(commands, want string) {
	s.t.Helper()
	Eventually(s.t, commands, func() error {
		code, out, errs := s.shell(commands)
		if code != 0 || !LooksLike(want, out) {
			return fmt.Errorf("status %d, want the output %q\n%s%s", code, want, out, errs)
		}
		return nil
	})
}

// followGuide runs the guide's commands, and checks the output that it shows.
func (s *slurmSite) followGuide() {
	var last *Fence
	var out string
	for _, section := range MustReadPage(s.t, "docs/slurm.md") {
		for _, f := range section.Fences {
			switch {
			case strings.HasPrefix(f.Text, "Licenses="):
				s.write("slurm.conf", s.must("cat slurm.conf")+f.Text)
			case f.Language == "sh":
				last, out = f, s.must(f.Text)
			case f.Shown && last.Repeat:
				s.await(last.Text, f.Text)
			case f.Shown && !LooksLike(f.Text, out):
				s.t.Fatalf("%s: the output is\n%s", f, out)
			}
		}
	}
}

const slurmSync = "licet slurm sync rigs ansys.solver --token-file slurm.token"

// observe sends the status of a FlexNet server with four seats, of which each "USER HOST" has one.
func (s *slurmSite) observe(holders ...string) {
	s.t.Helper()
	status := fmt.Sprintf("Users of solver:  (Total of 4 licenses issued;  Total of %d licenses in use)\n\n",
		len(holders))
	for _, holder := range holders {
		status += "    " + holder + " /dev/tty (v2.0) (flex/27000 101), start Mon 3/2 9:05\n"
	}
	s.write("status.txt", status)
	s.must("licet observe ansys status.txt --valid-for 1h")
}

// submit fails the test if sbatch rejects the job, and returns the job's id.
func (s *slurmSite) submit(licenses, command string) string {
	s.t.Helper()
	return strings.TrimSpace(s.must(fmt.Sprintf("sbatch --parsable --licenses %s --wrap '%s'", licenses, command)))
}

// pending checks that a job waits for licenses. A job's reason can be left from an earlier pass of the
// scheduler, so a later job without licenses has to run first.
func (s *slurmSite) pending(id string) {
	s.t.Helper()
	later := strings.TrimSpace(s.must("sbatch --parsable --wrap ./solve.sh"))
	s.working(later)
	s.finish(later)
	if state := s.must("squeue --noheader --format '%T %r' --jobs " + id); state != "PENDING Licenses\n" {
		s.t.Fatalf("job %s is %q, but should be pending for licenses", id, state)
	}
}

// working waits until the jobs' programs run, which is after `licet run` has checked out their seats.
func (s *slurmSite) working(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.await("test -e working-"+id, "")
	}
}

func (s *slurmSite) finish(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		s.write("end-"+id, "")
		s.await("squeue --noheader --states all --format %T --jobs "+id, "COMPLETED")
	}
}

// shareTwoSeats takes a license from no free seat to two, and checks that exactly two jobs use them.
func (s *slurmSite) shareTwoSeats(license, run string, takeAll, freeTwo func()) {
	s.t.Helper()
	takeAll()
	s.must(slurmSync)
	first := s.submit(license, run)
	s.pending(first)

	freeTwo()
	s.must(slurmSync)
	s.working(first)

	// The first job's seat is not counted twice, so a second job starts. It doesn't check out yet.
	s.must(slurmSync)
	second := s.submit(license, "./solve.sh "+run)
	s.await("squeue --noheader --format %T --jobs "+second, "RUNNING")

	// The second job's seat is still free in licet, but not for a third job.
	s.must(slurmSync)
	third := s.submit(license, run)
	s.pending(third)
	s.write("go-"+second, "")
	s.working(second)
	s.must(slurmSync)
	s.pending(third)

	// A seat passes from one job to the next without a sync.
	s.finish(first)
	s.working(third)
	s.finish(second, third)
}

// TestSlurm follows docs/slurm.md with Debian's Slurm. Jobs stay pending while their seats are taken
// outside Slurm, and start when the seats are free.
func TestSlurm(t *testing.T) {
	c := StartCluster(t, Setup{Nodes: []string{"lyon"}})
	s := startSlurm(t, c)
	s.must("licet pool create rigs --resources rig-a,rig-b,rig-c")
	s.observe("ann ws-17")

	t.Log("the guide")
	s.followGuide()
	s.pending("1")
	s.observe()
	s.must(slurmSync)
	s.working("1")
	s.finish("1")

	t.Log("a resource pool")
	const onRig = "licet run rigs --wait 0 -- ./solve.sh"
	s.shareTwoSeats("rigs", onRig, func() {
		s.must("licet pool seat disable rigs rig-a --reason broken")
		s.must("licet checkout rigs --count 2 --user ann --ttl 3600")
	}, func() {
		s.must("licet lease revoke --pool rigs --user ann --force --reason done")
	})

	t.Log("a monitored pool")
	const solve = "licet run ansys.solver solver --wait 0 -- ./solve.sh"
	s.shareTwoSeats("ansys.solver", solve, func() {
		s.observe("ann ws-17", "bob ws-18", "cy ws-19", "di ws-20")
	}, func() {
		s.observe("ann ws-17", "bob ws-18")
	})

	t.Log("a job without licet run, on the monitored server")
	direct := s.submit("ansys.solver", "./solve.sh")
	s.working(direct)
	s.observe("ann ws-17", "bob ws-18", "root localhost")
	s.must(slurmSync)
	beside := s.submit("ansys.solver", solve)
	s.working(beside)
	s.finish(direct, beside)

	t.Log("a stale pool, beside a reservation of the administrator's")
	s.observe()
	s.must(slurmSync)
	s.must("scontrol create reservation ReservationName=course StartTime=now+7days Duration=60 Users=root " +
		"Flags=license_only Licenses=ansys.solver:1")
	s.must(CheckedEnds("licet observe ansys /dev/null # exits with status 3"))
	s.must(CheckedEnds(slurmSync + " # exits with status 3"))
	late := s.submit("ansys.solver", solve)
	s.pending(late)
	s.observe()
	s.must(slurmSync)
	s.working(late)
	s.finish(late)

	t.Log("an unreachable cluster, and then the loop")
	c.Node("lyon").Stop()
	s.must(CheckedEnds(slurmSync + " --timeout 1s # exits with status 6"))
	late = s.submit("rigs", onRig)
	s.pending(late)
	s.daemon("licet", strings.TrimPrefix(slurmSync, "licet ")+" --interval 1s")
	c.Node("lyon").Start()
	s.working(late)
	s.finish(late)
}
