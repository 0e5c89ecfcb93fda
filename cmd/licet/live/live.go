// Package live implements the views that refresh themselves: the --watch flag and `licet top`. It is not a stable API.
package live

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/threshold"
)

// The bounds and the default of --every.
const (
	minInterval     = time.Second
	defaultInterval = 2 * time.Second
	maxInterval     = time.Hour
)

// display shows a command's output (the view) and its notes after each refresh. If the refresh failed, view is the
// last output, and notes has the error.
type display interface {
	draw(view, notes string, failed bool) error
	close()
}

// scrollingDisplay is the display for pipes and files. It prints each view below the previous one, if they differ.
type scrollingDisplay struct {
	*command.Session
	last string
	// lastFailure holds the notes of the previous view if it failed, so that the same error is printed only once.
	lastFailure string
}

func (d *scrollingDisplay) draw(view, notes string, failed bool) error {
	changed := view != d.last
	newFailure := failed && notes != d.lastFailure
	if notes != "" && (changed || newFailure) {
		_, _ = io.WriteString(d.Err, notes) // a lost note is no reason to stop
	}
	d.lastFailure = ""
	if failed {
		d.lastFailure = notes
	}
	if !changed {
		return nil
	}
	separator := ""
	if d.last != "" && d.OutputFormat() == command.OutputTable {
		separator = "\n"
	}
	d.last = view
	return d.Write([]byte(separator + view))
}

func (d *scrollingDisplay) close() {}

// RunOrWatch runs a command once, or repeatedly with --watch. On a terminal, the last view stays visible afterwards.
func RunOrWatch(s *command.Session, run func(*command.Session) error) error {
	if s.IsSet("every") && !s.Bool("watch") {
		return s.Usagef("--every requires --watch")
	}
	interval, err := s.Duration("every", defaultInterval, minInterval, maxInterval)
	switch {
	case err != nil:
		return err
	case !s.Bool("watch"):
		return run(s)
	}
	last, err := watch(s, interval, run)
	if err == nil && s.Terminal(s.Out) != nil {
		return s.Write([]byte(last))
	}
	return err
}

// watch runs a command repeatedly, until the context ends or somebody presses q, and returns the last view. If the
// cluster stops responding, watch reports the error and keeps trying.
//
// watch polls instead of using the API's blocking reads, because a node counts a blocking read that times out as a
// failure (504), which can alert its operators.
func watch(s *command.Session, interval time.Duration, run func(*command.Session) error) (last string, err error) {
	ctx, stop := context.WithCancel(s.Ctx())
	defer stop()
	c, err := s.Connect(nil) // no notes about waiting: the view shows errors
	if err != nil {
		return "", err
	}
	var output display = &scrollingDisplay{Session: s}
	if file := s.Terminal(s.Out); file != nil {
		output = openScreen(s.Streams, file, stop)
	}
	defer output.close()
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		var view, notes bytes.Buffer
		err := run(s.ForRefresh(ctx, c, &view, &notes))
		if ctx.Err() != nil {
			return last, nil
		}
		if err != nil {
			failure, _ := command.AsFailure(err)
			// An error without any output ends the watch, unless the cluster has responded before and is now
			// unreachable.
			lostContact := last != "" && failure.Exit == command.ExitUnreachable
			if view.Len() == 0 && !lostContact {
				return last, err
			}
			s.PrintError(err, &notes)
		}
		last = cmp.Or(view.String(), last)
		if err := output.draw(last, notes.String(), err != nil); err != nil {
			return last, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return last, nil
		}
	}
}

// Escape sequences that all modern terminals understand.
const (
	// screenOpen switches to the alternate screen, hides the cursor and turns line wrapping off. screenClose undoes
	// that.
	screenOpen     = "\x1b[?1049h\x1b[?25l\x1b[?7l"
	screenClose    = "\x1b[?7h\x1b[?25h\x1b[?1049l"
	screenHome     = "\x1b[H"
	clearLineEnd   = "\x1b[K"
	clearScreenEnd = "\x1b[J"
)

// screen is a full-screen display on a terminal, where each view replaces the previous one.
type screen struct {
	command.Streams
	file *os.File
	// restoreKeyboard ends the input's raw mode.
	restoreKeyboard func()
}

// openScreen switches the terminal to its alternate screen. It calls stop when the user presses q or Ctrl-C.
func openScreen(streams command.Streams, file *os.File, stop context.CancelFunc) *screen {
	s := &screen{Streams: streams, file: file, restoreKeyboard: func() {}}
	if keyboard, ok := streams.In.(*os.File); ok && term.IsTerminal(int(keyboard.Fd())) {
		if oldState, err := term.MakeRaw(int(keyboard.Fd())); err == nil {
			// It fails only if the terminal is gone.
			s.restoreKeyboard = func() { _ = term.Restore(int(keyboard.Fd()), oldState) }
			go stopAtQuitKey(keyboard, stop)
		}
	}
	fmt.Fprint(file, screenOpen+screenHome+"Connecting to the cluster ...")
	return s
}

// stopAtQuitKey may block until the process exits, because the read can't be cancelled.
func stopAtQuitKey(keyboard *os.File, stop context.CancelFunc) {
	defer stop()
	const ctrlC = 3
	key := make([]byte, 1)
	for key[0] != 'q' && key[0] != ctrlC {
		if _, err := keyboard.Read(key); err != nil {
			return
		}
	}
}

func (s *screen) close() {
	fmt.Fprint(s.file, screenClose)
	s.restoreKeyboard()
}

// draw shows as many lines as there is room for, notes first. After a failure, notes already has the error.
func (s *screen) draw(view, notes string, _ bool) error {
	lines := strings.Split(strings.TrimRight(notes+view, "\n"), "\n")
	rows := s.TerminalHeight()
	if len(lines) > rows {
		shown := rows - 1 // the last row says how many lines are missing
		notice := fmt.Sprintf("... and %d more lines: the window is too small", len(lines)-shown)
		lines = append(lines[:shown], notice)
	}
	_, err := s.file.WriteString(screenHome + strings.Join(lines, clearLineEnd+"\r\n") + clearLineEnd + clearScreenEnd)
	return err
}

const (
	// maxRows limits the overview's height, also without a terminal, because each pool shown costs a request.
	maxRows = 50
	// minRowsForAllTables is the height below which the overview shows only pools.
	minRowsForAllTables = 16
	// headlineRows is the summary at the top. tableOverhead is a table's header and the empty line before it.
	headlineRows  = 1
	tableOverhead = 2
)

// Top is `licet top`.
func Top() *cli.Command {
	return command.Verb{
		Name: "top", Usage: "watch pools, queues and nodes on one screen", Run: runTop,
		About: "The fullest pools come first. PEAK and DENIED cover the last 24 hours. The screen refreshes\n" +
			"every 2 seconds, until you press q or Ctrl-C. Rows that don't fit are left out.\n" +
			"Without a terminal, or with -o json, the command prints one screen of up to 50 rows;\n" +
			"`licet pool list` has all pools. The command also works while the cluster has no leader, and\n" +
			"then shows how old the data is.",
	}.Command()
}

// overview is the data of one screen of `licet top`. It has only the pools and tickets that fit.
type overview struct {
	Members []apiv1.Member `json:"members"`
	Pools   []apiv1.Pool   `json:"pools"`
	Usage   []apiv1.Usage  `json:"usage"`
	Tickets []apiv1.Ticket `json:"tickets"`

	// totalPools and totalWaiting also count the pools and tickets that don't fit.
	totalPools   int
	totalWaiting uint64
	// shownNodes is how many members there is room for.
	shownNodes int
	meta       client.Meta
}

func runTop(s *command.Session) error {
	if s.Terminal(s.Out) != nil && !s.JSON() {
		_, err := watch(s, defaultInterval, showOverview)
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	return showOverview(s.ForRefresh(s.Ctx(), c, s.Out, s.Err))
}

// showOverview prints one screen. It leaves the client open for the next refresh.
func showOverview(s *command.Session) error {
	o, err := readOverview(s, s.SharedClient, min(s.ScreenRows, maxRows))
	if err != nil {
		return err
	}
	return s.PrintValue(o, o.show)
}

// readOverview fetches as much as fits into the given rows. Nodes and tickets get up to a quarter each, and pools get
// the rest.
func readOverview(s *command.Session, c *client.Client, rows int) (*overview, error) {
	answer, err := command.FetchAllPages(func(after string) (*client.Answer[apiv1.PoolList], error) {
		return c.Pools(s.Ctx(), client.PoolPage{After: after, Limit: 1000}, client.Stale())
	}, func(l *apiv1.PoolList) string { return l.Next })
	if err != nil {
		return nil, err
	}
	o := &overview{
		Members:    []apiv1.Member{},
		Pools:      answer.Value.Pools,
		Tickets:    []apiv1.Ticket{},
		totalPools: len(answer.Value.Pools),
		meta:       answer.Meta,
	}
	slices.SortStableFunc(o.Pools, func(a, b apiv1.Pool) int {
		return cmp.Or(
			cmp.Compare(percentUsed(b), percentUsed(a)),
			cmp.Compare(b.Use.Waiting, a.Use.Waiting),
			cmp.Compare(a.Definition.Name, b.Definition.Name),
		)
	})
	// A token that may not read the members still sees the rest.
	if members, err := c.Members(s.Ctx()); err == nil {
		o.Members = members.Value.Members
	}
	smallTableRows := rows / 4
	if rows < minRowsForAllTables {
		smallTableRows = 0
	}
	o.fetchTickets(s, c, smallTableRows)
	o.shownNodes = min(len(o.Members), smallTableRows)
	poolRows := rows - headlineRows - tableOverhead
	for _, n := range []int{o.shownNodes, len(o.Tickets)} {
		if n > 0 {
			poolRows -= n + tableOverhead
		}
	}
	o.Pools = o.Pools[:min(len(o.Pools), max(poolRows, 1))]
	o.Usage = fetchUsage(s, c, o.Pools)
	return o, nil
}

// fetchTickets counts the tickets of all pools, and fetches up to limit of them.
func (o *overview) fetchTickets(s *command.Session, c *client.Client, limit int) {
	for _, pool := range o.Pools {
		o.totalWaiting += pool.Use.Waiting
		room := limit - len(o.Tickets)
		if pool.Use.Waiting == 0 || room <= 0 {
			continue
		}
		answer, err := c.Tickets(s.Ctx(), pool.Definition.Name, 0, room, client.Stale(), client.FrontOfQueue())
		if err != nil {
			continue
		}
		for _, t := range answer.Value.Tickets {
			if !slices.ContainsFunc(o.Tickets, func(shown apiv1.Ticket) bool { return shown.ID == t.ID }) {
				o.Tickets = append(o.Tickets, t)
			} else if o.totalWaiting > 0 {
				o.totalWaiting-- // a request that named no pool waits in several
			}
		}
	}
}

// percentUsed includes the seats that are offered to a ticket.
func percentUsed(pool apiv1.Pool) uint64 {
	return pool.Use.Used * 100 / max(noun.PoolCapacity(pool), 1)
}

// fetchUsage reads the last day's usage of the pools in parallel. A pool's entry stays empty if its request fails.
func fetchUsage(s *command.Session, c *client.Client, pools []apiv1.Pool) []apiv1.Usage {
	list := make([]apiv1.Usage, len(pools))
	var requests sync.WaitGroup
	for i, pool := range pools {
		requests.Go(func() {
			if a, err := c.Usage(s.Ctx(), client.UsageOf{Pool: pool.Definition.Name}, client.Stale()); err == nil {
				list[i] = a.Value
			}
		})
	}
	requests.Wait()
	return list
}

func (o *overview) show(p *command.Page) {
	p.NoFooter = true
	p.Line("%s", o.headline())
	if o.shownNodes > 0 {
		p.Line("")
		o.showMembers(p)
	}
	if len(o.Pools) > 0 {
		p.Line("")
		o.showPools(p)
	}
	if len(o.Tickets) > 0 {
		p.Line("")
		o.showTickets(p)
	}
}

func (o *overview) showPools(p *command.Page) {
	var rows [][]any
	var dataFrom *time.Time // set if the usage covers less than the whole day
	for i, pool := range o.Pools {
		var peak, denied any
		if usage := o.Usage[i]; usage.Hours != nil {
			peak, denied = peakAndDenials(usage)
			dataFrom = cmp.Or(dataFrom, usage.KeptFrom)
		}
		rows = append(rows, []any{
			pool.Definition.Name,
			fmt.Sprintf("%d %%", percentUsed(pool)),
			pool.Use.Used,
			noun.FormatAmount(pool, noun.PoolCapacity(pool)),
			peak,
			pool.Use.Waiting,
			denied,
			pool.State,
			noun.FormatFreeSeats(pool),
			noun.DescribeFreeSeats(pool),
			noun.PoolNoneFreeReason(pool),
		})
	}
	// If a heading has a "|", scripts see its left side and people its right.
	p.Table([]string{
		"POOL", "FULL", "USED", "SIZE", "PEAK", "WAITING", "DENIED", "STATE", "FREE|", "|FREE",
		"WHY NONE|WHY NONE FREE?",
	}, rows)
	if dataFrom != nil {
		p.Line("PEAK and DENIED start at %s: the cluster no longer has data for earlier hours.",
			humanize.FormatTime(*dataFrom))
	}
}

// peakAndDenials returns the most seats in use and the total denials, over all hours of a pool's usage.
func peakAndDenials(usage apiv1.Usage) (peak, denials uint64) {
	for _, hour := range usage.Hours {
		peak = max(peak, hour.HighWater)
		for _, n := range hour.Denials {
			denials += n
		}
	}
	return peak, denials
}

func (o *overview) headline() string {
	leader := "no leader is known"
	healthy := 0
	for _, m := range o.Members {
		if m.Leader {
			leader = m.ID + " is the leader"
		}
		if m.Healthy {
			healthy++
		}
	}
	text := fmt.Sprintf("%s, %d waiting; ", humanize.Plural(o.totalPools, "pool"), o.totalWaiting)
	if len(o.Members) > 0 {
		text += fmt.Sprintf("%d of %d nodes are healthy, %s; ", healthy, len(o.Members), leader)
	}
	text += fmt.Sprintf("index %d", o.meta.Index)
	if o.meta.Age >= threshold.Silence {
		text += fmt.Sprintf(", as seen by node %s %s ago", o.meta.Node, humanize.FormatDuration(o.meta.Age))
	}
	return command.Sanitise(text)
}

// showMembers prints the nodes. BEHIND counts Raft log entries, and is empty if a node's log index is unknown.
func (o *overview) showMembers(p *command.Page) {
	newest := uint64(0)
	for _, m := range o.Members {
		if m.Index != nil {
			newest = max(newest, *m.Index)
		}
	}
	var rows [][]any
	for _, m := range o.Members[:o.shownNodes] {
		behind := ""
		if m.Index != nil {
			behind = humanize.FormatUint(newest - *m.Index)
		}
		lastContact := noun.FormatLastContact(m.LastContactMs)
		rows = append(rows, []any{m.ID, noun.MemberRole(m), m.Healthy, behind, lastContact})
	}
	p.Table([]string{"NODE", "ROLE", "HEALTHY", "BEHIND", "LAST CONTACT"}, rows)
}

func (o *overview) showTickets(p *command.Page) {
	var rows [][]any
	for _, ticket := range o.Tickets {
		rows = append(rows, []any{
			ticket.User,
			ticket.Client,
			ticket.Pool,
			ticket.Product,
			noun.SeatCount(ticket.Count),
			cmp.Or(noun.FormatPosition(ticket, p.Short || p.Wide), string(ticket.State)),
			noun.EstimatedWait(ticket),
			ticket.Since,
		})
	}
	p.Table([]string{
		"WHO WAITS", "CLIENT|HOST?", "POOL", "PRODUCT?", "COUNT", "POSITION", "ESTIMATED WAIT", "SINCE",
	}, rows)
}
