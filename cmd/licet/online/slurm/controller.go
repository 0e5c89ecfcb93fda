package slurm

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/cmd/licet/command"
)

const (
	// commandTimeout stops a Slurm command that hangs. Slurm's own timeouts are shorter by default.
	commandTimeout = time.Minute
	// Every reservation in Slurm needs an end time. A sync extends licet's reservation when less than renewBefore
	// is left.
	reservationEnd = "EndTime=now+365days"
	renewBefore    = 300 * 24 * time.Hour
)

// controller talks to the controller of Slurm, a batch scheduler, through scontrol and squeue.
type controller struct {
	ctx     context.Context
	environ []string
	dryRun  bool
}

// run runs one of Slurm's commands, without a shell, and returns its output.
func (c controller) run(program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(c.ctx, commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...) //nolint:gosec // G204: the program is scontrol or squeue
	cmd.WaitDelay = time.Second
	cmd.Env = slices.DeleteFunc(append([]string{}, c.environ...), isHiddenFromSlurm)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return "", command.Failf(command.ExitInternal,
			"Run licet on a machine that has Slurm's commands, and add their directory to PATH.",
			"%s was not found", program)
	case err != nil:
		return "", command.Failf(command.ExitInternal,
			"Check that `scontrol ping` works, and run licet as root or as Slurm's user.",
			"`%s %s` failed (%v): %.300s", program, strings.Join(args, " "), err,
			strings.Join(strings.Fields(stderr.String()), " "))
	}
	return string(out), nil
}

// isHiddenFromSlurm reports whether an environment variable is kept from Slurm's commands. licet's variables may
// contain a token, and the others would filter or reformat the output.
func isHiddenFromSlurm(variable string) bool {
	prefix, _, _ := strings.Cut(variable, "_")
	return slices.Contains([]string{"LICET", "SQUEUE", "SCONTROL"}, prefix) ||
		strings.HasPrefix(variable, "SLURM_TIME_FORMAT=")
}

// record is one line of `scontrol show`, which consists of words of the form KEY=VALUE.
type record map[string]string

// show runs `scontrol show KIND`, and returns the records by name. nameKey is the key that has the name, such as
// "NodeName" for the kind "nodes".
func (c controller) show(kind, nameKey string) (map[string]record, error) {
	out, err := c.run("scontrol", "--oneliner", "show", kind)
	if err != nil {
		return nil, err
	}
	records := map[string]record{}
	for line := range strings.Lines(out) {
		r := record{}
		// Read backwards so that a key's first occurrence wins, because a comment at the end can contain anything.
		for _, word := range slices.Backward(strings.Fields(line)) {
			key, value, _ := strings.Cut(word, "=")
			r[key] = value
		}
		if r[nameKey] != "" {
			records[r[nameKey]] = r
		}
	}
	return records, nil
}

// totals returns the count of each license.
func (c controller) totals() (map[string]uint64, error) {
	licenses, err := c.show("licenses", "LicenseName")
	if err != nil {
		return nil, err
	}
	totals := map[string]uint64{}
	for name, r := range licenses {
		totals[name], err = strconv.ParseUint(r["Total"], 10, 32)
		if err != nil {
			return nil, outputError("scontrol", "Total="+r["Total"])
		}
	}
	return totals, nil
}

func outputError(program, text string) error {
	return command.Failf(command.ExitInternal, "Check that "+program+" in PATH is Slurm's own command, not a wrapper.",
		"%s printed %.100q, which licet doesn't understand", program, text)
}

// reserve sets the size of licet's reservation of a license. It changes only what differs, because
// Slurm logs each change and records it in its accounting.
func (c controller) reserve(license string, count uint64, existing map[string]record) error {
	name := "licet-" + license
	change := func(verb string, settings ...string) error {
		if c.dryRun {
			return nil
		}
		_, err := c.run("scontrol", slices.Concat([]string{verb, "ReservationName=" + name}, settings)...)
		return err
	}
	current, exists := existing[name]
	reserved := current["Licenses"]
	want := fmt.Sprintf("%s:%d", license, count)
	switch {
	case count == 0 && exists:
		return change("delete")
	case count == 0:
		return nil
	case !exists:
		// Slurm refuses to create a reservation that exceeds the total together with other reservations,
		// even future ones. It does let an existing reservation grow, so start with one license.
		reserved = license + ":1"
		err := change("create", "StartTime=now", reservationEnd, "Users=root", "Flags=license_only",
			"Licenses="+reserved)
		if err != nil {
			return err
		}
	case endsSoon(current):
		if err := change("update", reservationEnd); err != nil {
			return err
		}
	}
	if reserved == want {
		return nil
	}
	return change("update", "Licenses="+want)
}

// endsSoon reports whether a reservation needs to be extended. That is assumed if its end is unreadable.
func endsSoon(reservation record) bool {
	end, err := time.ParseInLocation("2006-01-02T15:04:05", reservation["EndTime"], time.Local)
	return err != nil || time.Until(end) < renewBefore
}

// job is a job that Slurm has started, with the count that it requested of one license.
type job struct {
	id, user string
	// nodes has both the names that Slurm gives its nodes, and their host names.
	nodes     []string
	requested uint64
}

// jobs returns the jobs that Slurm counts as using a license. A suspended job keeps its licenses.
func (c controller) jobs(license string) (jobs []job, err error) {
	out, err := c.run("squeue", "--all", "--noheader", "--states=RUNNING,SUSPENDED", "--format=%A|%u|%N|%W")
	if err != nil {
		return nil, err
	}
	showJobsOnce := sync.OnceValues(func() (map[string]record, error) { return c.show("jobs", "JobId") })
	for line := range strings.Lines(out) {
		const fieldCount = 4 // as in --format: the job's id, user, nodes and licenses
		fields := strings.SplitN(strings.TrimSpace(line), "|", fieldCount)
		if len(fields) != fieldCount {
			return nil, outputError("squeue", line)
		}
		licenseList := fields[3]
		j := job{id: fields[0], user: fields[1], requested: requestedCount(licenseList, license)}
		if j.requested > 0 && strings.Contains(licenseList, "|") {
			// The job named alternatives, as in a:2|b:2, and only scontrol shows which one Slurm has chosen.
			records, err := showJobsOnce()
			if err != nil {
				return nil, err
			}
			j.requested = requestedCount(records[j.id]["LicensesAlloc"], license)
		}
		if j.requested == 0 {
			continue
		}
		if j.nodes, err = c.expandNodeList(fields[2]); err != nil {
			return nil, err
		}
		jobs = append(jobs, j)
	}
	return jobs, c.addHostNames(jobs)
}

// addHostNames adds the names under which license servers know the jobs' nodes.
func (c controller) addHostNames(jobs []job) error {
	if len(jobs) == 0 {
		return nil
	}
	nodes, err := c.show("nodes", "NodeName")
	if err != nil {
		return err
	}
	for i, j := range jobs {
		for _, name := range j.nodes {
			if host := nodes[name]["NodeHostName"]; host != "" && host != name {
				jobs[i].nodes = append(jobs[i].nodes, host)
			}
		}
	}
	return nil
}

// expandNodeList expands a list of nodes such as node[1-3],gpu7.
func (c controller) expandNodeList(list string) ([]string, error) {
	if !strings.Contains(list, "[") {
		return strings.Split(list, ","), nil
	}
	out, err := c.run("scontrol", "show", "hostnames", list)
	return strings.Fields(out), err
}

// requestedCount returns the count of a license in a list such as "cad:2,solver". It skips an entry that it can't read.
// The job's seats then count as used outside Slurm, so licet reserves too many seats rather than too few.
func requestedCount(list, license string) (sum uint64) {
	for _, entry := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || r == '|' }) {
		name, text, hasCount := strings.Cut(entry, ":")
		if !hasCount {
			text = "1"
		}
		count, err := strconv.ParseUint(text, 10, 32)
		if err == nil && name == license {
			sum += count
		}
	}
	return sum
}
