// Package live implements the views that refresh themselves: the --watch flag and `licet top`.
package live

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"time"

	"github.com/licet/licet/cmd/licet/command"
)

// The bounds and the default of --every.
const (
	minInterval     = time.Second
	defaultInterval = 2 * time.Second
	maxInterval     = time.Hour
)

// refreshInterval reads --every.
func refreshInterval(s *command.Session) (time.Duration, error) {
	if s.IsSet("every") && !s.Bool("watch") {
		return 0, s.Usagef("--every requires --watch")
	}
	return s.Duration("every", defaultInterval, minInterval, maxInterval)
}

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
	interval, err := refreshInterval(s)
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
	output := openDisplay(s, stop)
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
			command.PrintError(err, s.JSON(), s.Coloured, &notes)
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

// openDisplay chooses the display that suits the output. On a terminal, it calls stop when the user presses q.
func openDisplay(s *command.Session, stop context.CancelFunc) display {
	if file := s.Terminal(s.Out); file != nil {
		return openScreen(s.Streams, file, stop)
	}
	return &scrollingDisplay{Session: s}
}
