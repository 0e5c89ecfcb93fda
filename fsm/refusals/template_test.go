package refusals

import (
	"regexp"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

func equal(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func TestFill(t *testing.T) {
	r := New("", "none", uint64(0), "one", uint64(1), "two", uint64(2), "note", "[one?{two}]")
	for template, want := range map[string]string{
		"{one} seat{one:s}, {two} seat{two:s}": "1 seat, 2 seats",
		"{absent} seat{absent:s}":              "{absent} seats",
		"[absent?a][none?b][one?c][note?d]":    "cd",
		"[one>1?are|is] [two>1?are|is]":        "is are",
		"[none?a|[two>1?{two}|c]]!":            "2!",
		"{note}":                               "[one?{two}]",
	} {
		equal(t, template, fill(template, r), want)
	}
}

// A denial mentions offers, the queue and the requested count only where they apply.
func TestDenialMentionsWhatApplies(t *testing.T) {
	full := func(asked, used, offered, ahead uint64, more ...any) string {
		return Detail(New(PoolFull, append([]any{
			"pool", "desk", "product", "cad", "limit", uint64(4),
			"asked", asked, "used", used, "offered", offered, "ahead", ahead,
		}, more...)...))
	}
	equal(t, "plain", full(1, 4, 0, 0), "No seat is free in pool desk (4 of 4 in use).")
	equal(t, "several", full(2, 3, 0, 0),
		"Not enough seats are free in pool desk (3 of 4 in use). You asked for 2 seats.")
	equal(t, "queue", full(1, 4, 1, 2),
		"No seat is free in pool desk (4 of 4 in use, 1 of them offered to queued requests). "+
			"2 requests are waiting in the queue.")
	equal(t, "units", full(3, 2, 0, 0, "cost", uint64(3)),
		"Not enough units are free in pool desk (2 of 4 in use). You asked for 3 units (a seat of cad costs 3).")
	equal(t, "out of service", full(1, 4, 0, 0, "out_of_service", uint64(1)),
		"No seat is free in pool desk (4 of 4 in use). 1 more seat is out of service.")
}

func TestStoredFactsAreReworded(t *testing.T) {
	r := New(UserBarred, "user", "not_included", "of", "pool", "name", "desk", "rule", "exclude_machines")
	equal(t, "code", Detail(r), "User not_included is not allowed to use pool desk: this machine is excluded.")
	r = &fsmpb.Refusal{Code: r.Code, Facts: r.Facts, Hint: "machine lab-9 is excluded"}
	equal(t, "hint", Detail(r), "User not_included is not allowed to use pool desk: machine lab-9 is excluded.")
	equal(t, "prefix", shownText("what", "the share of site lyon"), "the quota of site lyon")
	equal(t, "no prefix", shownText("what", "accounts of others"), "accounts of others")
}

// The texts for the reference have placeholders, but no other template syntax.
func TestTextsArePlain(t *testing.T) {
	plainText := regexp.MustCompile(`^([^][{}|?]|\{[a-z_]+\})+\.$`)
	for code, listed := range Codes() {
		message, next := Texts(code)
		if message != listed || !plainText.MatchString(message) || !plainText.MatchString(next) {
			t.Errorf("Texts(%s) = %q, %q, want plain text and the message %q", code, message, next, listed)
		}
	}
	message, _ := Texts(PoolFull)
	equal(t, "pool_full", message, "No seat is free in pool {pool} ({used} of {limit} in use).")
}
