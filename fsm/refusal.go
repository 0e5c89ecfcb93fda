package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Code says which rule refused a command. Codes are stable: scripts rely on them.
type Code string

// Class is a set of flags that say how licet treats a denial, the refusal of a checkout.
type Class uint16

// The state machine decides by the flags that are not exported. Changing those of a released code
// needs a new revision of the rules.
const (
	// Denial marks every code that a checkout can get for what it asks.
	Denial Class = 1 << iota
	// Scarce means that more seats would have helped. Reports count these.
	Scarce
	// Bursts means that many get it at once, because seats run out, or a rule or a date keeps people
	// out. Its metric starts at zero.
	Bursts
	// SeeAccess and SeeHolders make the console lead to who may use the pool, or to who has its seats.
	SeeAccess
	SeeHolders
	// queues lets the request wait (rule Q1).
	queues
	// weighed restates the seats that were asked for in units (rule U2).
	weighed
	// The other flags rank a pool's answer when licet chooses one (rule K8), and a code has at most one.
	// Without any, another request would avoid the denial.
	heldByProject
	notNow
	notYet
	notForYou
	notAnyMore
)

// Is reports whether a code is in any of the classes. A code that this build does not know is in none.
func (c Code) Is(class Class) bool { return meanings[c].class&class != 0 }

type meaning struct {
	status       int
	class        Class
	detail, next string
}

// meanings holds the status and texts of every code in refusal_codes.go.
var meanings = map[Code]meaning{}

func newCode(code Code, status int, detail, next string) Code {
	if _, twice := meanings[code]; twice {
		panic("fsm: two refusals have the code " + code)
	}
	meanings[code] = meaning{status: status, detail: detail, next: next}
	return code
}

func newDenial(code Code, status int, class Class, detail, next string) Code {
	m := meanings[newCode(code, status, detail, next)]
	m.class = Denial | class
	meanings[code] = m
	return code
}

// Codes returns every error code with its message, as Texts gives it.
func Codes() map[Code]string {
	all := make(map[Code]string, len(meanings))
	for _, code := range slices.Sorted(maps.Keys(meanings)) {
		all[code], _ = Texts(code)
	}
	return all
}

// Texts returns the message and the next step of an error code, for a reference. They are plain text
// in which {name} stands for a fact, without the clauses that appear only in some cases. Both are
// empty if this build does not know the code.
func Texts(code Code) (message, next string) {
	m, noFacts := meanings[code], new(fsmpb.Refusal)
	return fill(m.detail, noFacts), fill(m.next, noFacts)
}

// Status returns the HTTP status for a refusal code, or 0 if this build does not know the code.
func Status(code Code) int { return meanings[code].status }

// addedSentences holds the sentences that can follow the message of any code.
const addedSentences = "[only? Of the pool's contracts, only {only} can grant this request.]" +
	"[out_of_service? {out_of_service} more [out_of_service>1?seats are|seat is] out of service.]" +
	"[own_lease? You have already borrowed a seat on another machine (lease {own_lease}, until {own_until}).]"

// Detail returns the message of a refusal, with its facts filled in.
func Detail(r *fsmpb.Refusal) string {
	// A code without a message comes from a newer node. Show the code itself.
	template := cmp.Or(endedDetail(r), meaningOf(r).detail, r.Code)
	detail := fill(template, r)
	if r.Hint != "" {
		// A hint is more specific than the reason that a message gives after its colon.
		summary, _, _ := strings.Cut(strings.TrimSuffix(template, "."), ": ")
		detail = fill(summary, r) + ": " + signed.Explain(r.Hint)
	}
	detail = strings.TrimSuffix(detail, ".") + "." + fill(addedSentences, r)
	// In these two, the fact "pools" does not count the pools that were tried.
	if code := Code(r.Code); fact(r, "pools") != nil && code != GroupInUse && code != TooManyWatched {
		detail += " No other pool can grant the request either."
	}
	return detail
}

// Next returns the next step for whoever got the refusal.
func Next(r *fsmpb.Refusal) string { return fill(cmp.Or(meaningOf(r).next, r.Code), r) }

// meaningOf returns the templates for a refusal. Some facts call for other texts than the code's own.
func meaningOf(r *fsmpb.Refusal) meaning {
	m := meanings[Code(r.Code)].ofShare(r).ofBorrow(r)
	switch code, none := Code(r.Code), fact(r, "max") != nil && fact(r, "max").GetNumber() == 0; {
	case code == CountAboveLimit && none:
		m = cmp.Or(neverMeanings[NoneFree(fact(r, "why").GetText())], neverMeanings[""])
		m.detail += seatCost
	case code == ContractExhausted && fact(r, "of").GetText() == "product":
		// The operator may never have typed the number that the pool needs (rule P1).
		m.detail = "Contract {contract} has {max} seat{max:s} of {line}, of which this pool can have at most {free}. " +
			"The pool would need {asked}."
		m.next = "Make this pool or another one smaller, cap the product, make the pool shared, " +
			"or ask the vendor for more seats."
	case code == QueueFull && fact(r, "limit") != nil && fact(r, "limit").GetNumber() == 0:
		m.detail = "No seat is free for product {product} in pool {pool}, and the pool has no queue."
		m.next = "Try again later. An operator can enable the queue with `licet pool update {pool} --queue-limit N`."
	case fact(r, "server") != nil:
		m.next = cmp.Or(watchedAdvice[code], m.next)
	case endedWithLicense(r):
		m.next = "Ask the vendor to renew the contract, or extend the pool if it has its own expiry."
	case code == RequestTooLarge && none:
		m.next = "Move seats from an area that has some, or request additional seats."
	case code == VendorKeyLimited && fact(r, "what").GetText() == "the document":
		m.detail = "Vendor key {key} ({name}) is limited to signing contracts, so it can't sign a key rotation record."
	}
	return m
}

// fact returns a refusal's fact of that name, or nil.
func fact(r *fsmpb.Refusal, name string) *fsmpb.Fact {
	if i := slices.IndexFunc(r.GetFacts(), func(f *fsmpb.Fact) bool { return f.Name == name }); i >= 0 {
		return r.Facts[i]
	}
	return nil
}

// refuse builds a refusal. pairs alternates fact names and values. Each value is a string or an
// integer.
func refuse(code Code, pairs ...any) *fsmpb.Refusal {
	r := &fsmpb.Refusal{Code: string(code)}
	for i := 0; i+1 < len(pairs); i += 2 {
		f := &fsmpb.Fact{Name: pairs[i].(string)}
		switch v := pairs[i+1].(type) {
		case string:
			f.Value = &fsmpb.Fact_Text{Text: v}
		case uint64:
			f.Value = &fsmpb.Fact_Number{Number: int64(v)} //nolint:gosec // G115: only shown
		case int64:
			f.Value = &fsmpb.Fact_Number{Number: v}
		default:
			f.Value = &fsmpb.Fact_Text{Text: fmt.Sprint(v)}
		}
		r.Facts = append(r.Facts, f)
	}
	return r
}

func invalid(err error) *fsmpb.Refusal {
	return &fsmpb.Refusal{Code: string(Invalid), Hint: strings.ReplaceAll(err.Error(), "\n", "; ")}
}
