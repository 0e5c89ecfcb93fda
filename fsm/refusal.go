package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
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

// Codes returns every refusal code with its message template. In a template, {name} stands for a
// fact.
func Codes() map[Code]string {
	all := make(map[Code]string, len(meanings))
	for _, code := range slices.Sorted(maps.Keys(meanings)) {
		all[code] = meanings[code].detail
	}
	return all
}

// Status returns the HTTP status for a refusal code, or 0 if this build does not know the code.
func Status(code Code) int { return meanings[code].status }

// Detail returns the refusal as a sentence, with its facts filled in.
func Detail(r *fsmpb.Refusal) string {
	detail := fill(cmp.Or(endedDetail(r), meaningOf(r).detail), r)
	// In these two, the fact counts other pools than those that were tried.
	if code := Code(r.Code); fact(r, "pools") != nil && code != GroupInUse && code != TooManyWatched {
		detail += " No other pool can serve you either."
	}
	if fact(r, "own_lease") != nil {
		detail += fill(" You already have a borrow on another machine (lease {own_lease}, until {own_until}).", r)
	}
	if r.Hint != "" {
		detail = strings.TrimSuffix(detail, ".") + ": " + signed.Explain(r.Hint)
	}
	return strings.TrimSuffix(detail, ".") + "." + onlyDetail(r) + unitsDetail(r)
}

// Next returns advice on what to do about the refusal.
func Next(r *fsmpb.Refusal) string {
	if Code(r.Code) == ContractExhausted && fact(r, "of").GetText() == "product" {
		// The operator never typed the number in the message, so explain where it comes from (rule
		// P1).
		return "A pool asks for its size of each product, or for the product's cap: cap it, make the pool smaller or shared, or ask the vendor for more."
	}
	return fill(meaningOf(r).next, r)
}

// meaningOf returns the texts of a refusal. Some facts call for other words than the code's own.
func meaningOf(r *fsmpb.Refusal) meaning {
	m := meanings[Code(r.Code)].ofShare(r).ofBorrow(r)
	switch code, none := Code(r.Code), fact(r, "max") != nil && fact(r, "max").GetNumber() == 0; {
	case code == CountAboveLimit && none:
		return neverMeanings[NoneFree(fact(r, "why").GetText())]
	case code == QueueFull && fact(r, "limit") != nil && fact(r, "limit").GetNumber() == 0:
		m.detail = "Pool {pool} has no seat of {product} for you now, and no queue to wait in."
		m.next = "Try again later. An operator can give it a queue: `licet pool update {pool} --queue-limit N`."
	case fact(r, "server") != nil:
		m.next = cmp.Or(watchedAdvice[code], m.next)
	case endedWithLicense(r):
		m.next = "Ask the vendor to renew the contract, or prolong the pool if it has an end of its own."
	case code == RequestTooLarge && none:
		m.next = "Move seats from an area that has some, or ask for more."
	case code == NoPool && fact(r, "vendor") != nil:
		m.detail = "No pool that you may use has a product {product} of vendor {vendor}."
	case code == NoPool && fact(r, "vendor_keys") != nil:
		m.detail = "No pool that you may use has a product {product} of the vendor with the key {vendor_keys}."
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

func fill(template string, r *fsmpb.Refusal) string {
	if template == "" {
		// The code comes from a newer node. Show the code itself.
		template = r.Code
	}
	for _, f := range r.Facts {
		plural := "s"
		if f.GetNumber() == 1 {
			plural = ""
		}
		template = strings.ReplaceAll(template, "{"+f.Name+":s}", plural)
		template = strings.ReplaceAll(template, "{"+f.Name+"}", factText(f))
	}
	return template
}

func factText(f *fsmpb.Fact) string {
	if n, ok := f.Value.(*fsmpb.Fact_Number); ok {
		return strconv.FormatInt(n.Number, 10)
	}
	return f.GetText()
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
