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
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/internal/connection"
)

// desk is a user's login on a machine. Its programs run the real client, with real files and locks.
type desk struct {
	*company
	// profile names the user's directory on this host.
	user, host, profile string
	// signIn is the address of the user's company sign-in, or "" if they use the token that all desks share.
	signIn string
	site   *site
	// plain is true if the programs call Client.Hold. Otherwise they use the desktop's store, as licet-seat does.
	plain bool
	// queues is true if the programs wait for a seat.
	queues bool
	// hasVPN is true if borrowing and returning reach all nodes, even while the programs can't.
	hasVPN bool
	// borrows is true while the user may have a borrowed seat, and hasBorrow while they certainly have one.
	borrows, hasBorrow atomic.Bool
	// borrowEnds is never from an attempt to borrow until a return has succeeded, and then the time of that return.
	// returns is true from an attempt to return until the next borrow. The company's lock guards both.
	borrowEnds time.Time
	returns    bool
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
	// began is when the program asked for a seat. The company's lock guards released, which is when the program
	// ended, and left, which is true if it may have left a lease or a ticket behind.
	began, released time.Time
	left            bool
}

// spawn creates a process that has no seat yet.
func (d *desk) spawn() *program {
	p := &program{desk: d, home: filepath.Join(d.dir, fmt.Sprint("process-", d.processes.Add(1)))}
	d.must(os.MkdirAll(filepath.Join(d.dir, d.profile), 0o700))
	d.must(os.Symlink(d.profile, p.home))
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
		Endpoints: endpoints, Token: d.token(),
		ResumeDir: connection.UserDirectory(getenv), HTTPClient: &http.Client{Transport: p.wire},
	})
	d.must(err)
	return p
}

func (p *program) request() desktop.Request {
	ask := apiv1.Checkout{Pool: deskPool, Product: "f", User: p.desk.user, Client: p.desk.host}
	return desktop.Request{Checkout: ask, Cluster: p.store.Cluster(p.client), ForApplication: true}
}

// start starts a program. The user kills it if it has no seat within a time.
func (d *desk) start(within time.Duration) (*program, error) {
	p := d.spawn()
	d.launch(p)
	impatience := time.AfterFunc(within, p.exit)
	err := p.take()
	if !impatience.Stop() {
		err = fmt.Errorf("it was killed after %s", within)
	}
	if err != nil {
		d.note("%s gets no seat: %v", d.user, err)
		d.judgeDenial(p, err)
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
	p.desk.release(p, err != nil || p.isLost())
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

// spawnCommand creates a process that borrows or returns a seat.
func (d *desk) spawnCommand() *program {
	p := d.spawn()
	p.wire.viaVPN = d.hasVPN
	return p
}

// borrow does what `licet-seat borrow` does.
func (d *desk) borrow() error {
	p := d.spawnCommand()
	defer p.exit()
	r := p.request()
	r.Checkout.BorrowDays = 1
	d.borrows.Store(true)
	d.change(func() { d.borrowEnds, d.returns = never, false })
	lease, err := p.store.Borrow(p.wire.alive, p.client, r)
	d.note("%s borrows lease %d: %v", d.profile, lease.ID, err)
	if err != nil {
		return err
	}
	d.hasBorrow.Store(true)
	d.count("borrows")
	if len(d.programs()) > 1 {
		d.count("borrows beside other programs")
	}
	return nil
}

// returnBorrow closes the user's programs, and returns their borrowed seat.
func (d *desk) returnBorrow() error {
	d.closeAll()
	return d.returnWhileWorking()
}

// returnWhileWorking does what `licet-seat return` does.
func (d *desk) returnWhileWorking() error {
	p := d.spawnCommand()
	defer p.exit()
	d.hasBorrow.Store(false)
	d.change(func() { d.returns = true })
	_, err := p.store.Return(p.wire.alive, p.client, p.request())
	d.note("%s returns the borrowed seat: %v", d.profile, err)
	if err != nil && licet.CodeOf(err) != desktop.CodeNotBorrowed {
		return err
	}
	if err == nil {
		d.count("returns")
	}
	d.borrows.Store(false)
	d.change(func() { d.borrowEnds = time.Now() })
	d.wait(returnWithin)
	return nil
}

func (p *program) isLost() bool { return errors.Is(p.seat.Err(), licet.ErrLost) }

// loss returns why the program must stop, or nil.
func (p *program) loss() error {
	switch {
	case p.isLost():
		return p.seat.Err()
	case p.note != nil && p.note.WasReturned():
		return desktop.BorrowEndedError(desktop.ErrReturned)
	}
	return nil
}
