package clients

import (
	"os"
	"slices"
	"testing"

	"github.com/licet/licet/client"
)

// backUpAndForget is like BackUp, but its restore loses a pool's later borrows, as a recovery would. It first restores
// a backup that lacks the pool.
func (s *shop) backUpAndForget(pool string) (restore func()) {
	s.T.Helper()
	right := s.BackUp()
	s.Fails(0, "pool", "delete", pool)
	if pool == "rigs" {
		s.nameLicensesRigs()
	}
	wrong := s.BackUp()
	right()
	return func() {
		wrong()
		right()
	}
}

// nameLicensesRigs calls the pool of licenses rigs. Only then does a backup lose the leases of a resource pool with
// that name, which a restore would otherwise keep as a deleted pool (rule V12).
func (s *shop) nameLicensesRigs() {
	s.T.Helper()
	s.Fails(0, "pool", "delete", "desk")
	s.Fails(0, "pool", "apply", s.Write("other.yaml", "{name: rigs, contract: acme, size: 1, products: {cad: {}}}"))
}

func (s *shop) wantsLeases(want ...uint64) {
	s.T.Helper()
	page, err := s.Client.Leases(s.T.Context(), client.LeasePage{})
	if err != nil {
		s.T.Fatal(err)
	}
	var got []uint64
	for _, l := range page.Value.Leases {
		got = append(got, l.ID)
	}
	if !slices.Equal(got, want) {
		s.T.Fatalf("the cluster has the leases %v, want %v", got, want)
	}
}

// K15: a forgotten borrow counts again if its seat is free, and works in any case.
func TestActivationSurvivesARestore(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 2}")
	ann, bob := s.online("ann"), s.online("bob")
	restore := s.backUpAndForget("desk")
	s.wants(ann, 0, "has borrowed", "borrow cad --days 30")
	restore()
	s.wants(ann, 0, "has borrowed", "borrow cad --days 1")
	s.wantsLeases(1)
	restore()
	s.wants(ann, 3, "30", "borrow cad --days 31")
	s.wantsLeases(1)

	restore()
	s.wants(bob, 0, "has borrowed", "borrow cad --days 30 --user bob")
	s.wants(ann, 3, "still works until", "borrow cad --days longest")
	s.wants(ann, 0, "has no record", "mine")
	s.wants(s.offline("ann"), 0, "", "run cad --wait 0 -- true")
	s.wants(bob, 0, "You have returned", "return cad --user bob")
	s.wants(ann, 0, "cad", "mine")
	s.wantsLeases(1)

	// Only the two returns have used a move.
	restore()
	s.wants(ann, 0, "You have returned", "return cad")
	s.wants(bob, 0, "", "run cad --user bob --wait 0 -- true") // otherwise Ann would get her move back
	s.wants(ann, 0, "has borrowed", "borrow cad --days 30")
	s.wants(ann, 3, "2 already used", "return cad")
}

// K15: a move stays in force across a restore, for every token that the old machine had.
func TestActivationStaysMovedAfterARestore(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 2}")
	before, after := s.online("before"), s.online("after")
	s.wants(before, 0, "has borrowed", "borrow cad --days 1 --client old")
	restore := s.BackUp()
	s.wants(before, 0, "has borrowed", "borrow cad --days 2 --client old")
	restore()
	s.wants(before, 0, "cad", "mine")
	s.wantsLeases(2)
	if err := os.CopyFS(s.Path("copy"), os.DirFS(s.Path("before"))); err != nil {
		t.Fatal(err)
	}
	s.wants(before, 0, "has borrowed", "borrow cad --days 3 --client old")
	s.wants(after, 3, "move a seat from: old", "borrow cad --days 30 --move-from odd")
	s.wants(after, 0, "old has given up its seat", "borrow cad --days 30 --move-from old")

	restore()
	s.wants(s.online("copy"), 0, "was moved or ended", "mine")
	s.wants(before, 3, "no longer works", "borrow cad --days 1 --client old")
	s.wants(after, 0, "has borrowed", "borrow cad --days 1")
	s.wantsLeases(4)
	s.wants(after, 0, "You have returned", "return cad")
}

// K11, K12: a machine's logins share its seat and its sessions.
func TestActivationServesAllLogins(t *testing.T) {
	s := openShop(t, "{days: 30, moves: 1}, seat: machine, sessions: 1")
	ann, bob := s.online("ann"), s.online("bob")
	s.wants(ann, 0, "has borrowed", "borrow cad --days 30")
	s.wants(bob, 0, "", "run cad --user bob --wait 0 -- true")
	s.wants(ann, 3, "still works until", "borrow cad --days 31")
	s.wants(ann, 3, "covers 1 program",
		"run cad -- /usr/bin/env XDG_CONFIG_HOME=@bob SEAT run cad --user bob --wait 0 -- true")
	s.wants(ann, 0, "", "mine --return 1")
	s.wantsLeases()
	s.wants(bob, 3, "no longer works", "borrow cad --days 31 --user bob")
}

// H4, K12: a job that shares a borrowed seat online counts among that seat's programs.
func TestBorrowCountsTheJobThatSharesIt(t *testing.T) {
	s := openShop(t, "{days: 30}, seat: person_machine, sessions: 2")
	ann := s.online("ann")
	// The job has its own home directory, so it never switches to the borrow.
	job := s.pipe(s.online("job"), "take")
	job.hears("held")
	editor := s.pipe(ann, "take")
	editor.hears("held")
	s.wants(ann, 0, "has borrowed", "borrow cad --days 1")
	s.wantsLeases(1, 3)
	s.wants(ann, 3, "covers 2 programs", "run cad --wait 0 -- true")
	job.end()
	s.wants(ann, 0, "", "run cad --wait 0 -- true")
}

// K15: a forgotten borrow gets its own rig back, and isn't used while somebody else has that rig.
func TestBorrowedRigAfterARestore(t *testing.T) {
	s := openShop(t, "{days: 30}")
	pool := s.Write("rigs.yaml", "{name: rigs, contract: 'own:rigs', size: 2, products: {rig: {max_checkout_days: 3}}}")
	s.Fails(0, "pool", "apply", "-f", pool)
	ann := s.online("ann")
	restore := s.backUpAndForget("rigs")
	s.Fails(0, "checkout", "rigs", "rig", "--user", "bob")
	s.wants(ann, 0, "has borrowed", "borrow rig --days 1")
	restore()
	s.wants(ann, 0, "", "run rig --wait 0 -- true")
	s.wantsLeases(2)
	s.Fails(0, "checkout", "rigs", "rig", "--user", "bob", "--seat", "1")

	restore()
	s.Fails(0, "checkout", "rigs", "rig", "--user", "bob", "--seat", "2")
	s.wants(ann, 3, "has no record", "run rig --seat 2 --wait 0 -- true")
}
