package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	licet "github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// desk is a user's machine. Its programs run the real client, with real files and locks.
type desk struct {
	*company
	user string
	site *site
	// plain is true if the programs call Client.Hold. Otherwise they use the desktop's store, as licet-seat does.
	plain bool
	// queues is true if the programs wait for a seat.
	queues bool
	// borrows is true while the user may have a borrowed seat, which serves all their programs.
	borrows atomic.Bool
}

// program is a process at a desk.
type program struct {
	desk *desk
	// home is the process's own symbolic link to the user's directory.
	home   string
	wire   *wire
	die    context.CancelFunc
	client *licet.Client
	store  desktop.Store

	seat *desktop.Seat
	// note is nil at a plain desk.
	note *desktop.Tracker
}

// spawn creates a process that has no seat yet.
func (d *desk) spawn() *program {
	p := &program{desk: d, home: filepath.Join(d.dir, fmt.Sprint("process-", d.processes.Add(1)))}
	d.must(os.MkdirAll(filepath.Join(d.dir, d.user), 0o700))
	d.must(os.Symlink(d.user, p.home))
	getenv := func(string) string { return p.home }
	alive, die := context.WithCancel(d.ctx)
	p.wire, p.die, p.store = newWire(alive, d), die, desktop.Open(getenv)
	endpoints := []string{"http://" + d.site.id}
	for _, s := range d.members() {
		if s != d.site {
			endpoints = append(endpoints, "http://"+s.id)
		}
	}
	var err error
	p.client, err = licet.New(licet.Options{
		Endpoints: endpoints, Token: deskToken,
		ResumeDir: p.home, HTTPClient: &http.Client{Transport: p.wire},
	})
	d.must(err)
	return p
}

func (p *program) request() desktop.Request {
	ask := apiv1.Checkout{Pool: deskPool, Product: "f", User: p.desk.user, Client: p.desk.user + "-pc"}
	return desktop.Request{Checkout: ask, Endpoints: p.client.Endpoints(), ForApplication: true}
}

// start starts a program. The user kills it if it has no seat within a time.
func (d *desk) start(within time.Duration) (*program, error) {
	p := d.spawn()
	impatience := time.AfterFunc(within, p.exit)
	err := p.take()
	if !impatience.Stop() {
		err = fmt.Errorf("it was killed after %s", within)
	}
	if err != nil {
		d.note("%s gets no seat: %v", d.user, err)
		p.kill()
		return nil, err
	}
	p.seat.Events() // or the client would log them
	d.started(p)
	return p, nil
}

func (p *program) take() (err error) {
	ctx := licet.WithOutageHandler(p.wire.alive, func(error) bool { return true })
	r := p.request()
	r.Checkout.Queue = p.desk.queues
	if p.desk.plain {
		seat, err := p.client.Hold(ctx, r.Checkout)
		if err == nil {
			p.seat = &desktop.Seat{Seat: seat}
		}
		return err
	}
	if p.seat, err = p.store.Take(ctx, p.client, r); err == nil {
		p.note = p.store.Track(p.seat, r)
	}
	return err
}

// exit takes the network and the user's directory away from the process. Its goroutines then release their locks, but
// can't check in or change a file, which is all that others see of SIGKILL.
func (p *program) exit() {
	_ = os.Remove(p.home)
	_ = os.WriteFile(p.home, nil, 0o600)
	p.die()
}

// close ends the program in order, and returns the error of its check-in.
func (p *program) close() error {
	defer p.exit()
	if p.seat == nil {
		return nil
	}
	p.desk.stopped(p)
	err := p.seat.Close()
	if p.note != nil {
		p.note.Stop(err)
	}
	return err
}

func (p *program) kill() {
	p.desk.stopped(p)
	p.exit()
	_ = p.close() // it only releases the locks
}

// closeUnheard closes the program, which gets no response if its check-in succeeds. It is killed after a time.
func (p *program) closeUnheard(within time.Duration) {
	p.wire.deaf.Store(true)
	defer time.AfterFunc(within, p.exit).Stop()
	_ = p.close() // the check-in fails or is in doubt
}

// programs returns the user's running programs, oldest first.
func (d *desk) programs() []*program {
	return slices.DeleteFunc(d.allPrograms(), func(p *program) bool { return p.desk != d })
}

func (d *desk) closeAll() {
	for _, p := range d.programs() {
		_ = p.close() // an isolated site can't check in
	}
}

// borrow does what `licet-seat borrow` does.
func (d *desk) borrow() error {
	p := d.spawn()
	defer p.exit()
	r := p.request()
	r.Checkout.BorrowDays = 1
	d.borrows.Store(true)
	lease, err := p.store.Borrow(p.wire.alive, p.client, r)
	d.note("%s borrows lease %d: %v", d.user, lease.ID, err)
	if err == nil {
		d.count("borrows")
	}
	return err
}

// returnBorrow closes the user's programs, and does what `licet-seat return` does.
func (d *desk) returnBorrow() error {
	d.closeAll()
	p := d.spawn()
	defer p.exit()
	_, err := p.store.Return(p.wire.alive, p.client, p.request())
	d.note("%s returns the borrowed seat: %v", d.user, err)
	if err != nil && licet.CodeOf(err) != desktop.CodeNotBorrowed {
		return err
	}
	d.borrows.Store(false)
	return nil
}

func (p *program) isLost() bool { return errors.Is(p.seat.Err(), licet.ErrLost) }
