package refusals

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A refusal says why a command was not carried out. It has a code, and named values called facts. Each code has
// templates for a message and a next step. In a template, {pool} stands for the fact "pool", [pool?text] appears only
// if the refusal has that fact, and [n>1?a|b] chooses between two texts (see fill).

// Code says which rule refused a command. Codes are stable: scripts rely on them.
type Code string

// Class is a set of flags that say how licet treats a denial, the refusal of a checkout.
type Class uint16

// The classes. Those before Queues affect only reports, metrics and the console. The others affect the state
// machine's decisions, so changing them for a released code needs a new revision of the rules.
const (
	// Denial marks every code with which licet can deny a checkout.
	Denial Class = 1 << iota
	// Scarce means that more seats would have helped. Reports count these.
	Scarce
	// Bursts means that many callers may get the denial at once, because seats run out, or a rule or a date excludes
	// them. The metric that counts such denials is published with a value of zero before the first one occurs.
	Bursts
	// SeeAccess makes the console link to the pool's access rules.
	SeeAccess
	// SeeHolders makes the console link to the holders of the pool's seats.
	SeeHolders
	// Queues lets the request wait in the queue (rule Q1).
	Queues
	// CountsUnits means that the denial's numbers are units instead of seats, if the product is priced in units (rule
	// U2).
	CountsUnits

	// If a checkout names no pool and every pool denies it, the remaining classes decide which denial the caller gets
	// (rule K8). A code has at most one of them. If it has none, the caller could avoid the denial by changing the
	// request.

	// HeldByProject means that the project is already open in a way that excludes the request.
	HeldByProject
	// NotNow means that the request may succeed when seats become available.
	NotNow
	// NotYet means that the pool, contract or customer is not active at present.
	NotYet
	// NotForYou means that an access rule excludes the caller.
	NotForYou
	// NotAnyMore means that the pool, the contract, its product or the customer is gone.
	NotAnyMore
)

// Is reports whether a code is in any of the classes. A code that this build does not know is in none.
func (c Code) Is(class Class) bool { return Definitions[c].class&class != 0 }

// definition holds the HTTP status and the classes of a code, and the templates for its message and next step.
type definition struct {
	Status       int
	class        Class
	Detail, Next string
}

// Definitions holds the definition of every code in codes.go.
var Definitions = map[Code]definition{}

// newCode registers a code. detail and next are the templates for its message and next step.
func newCode(code Code, status int, detail, next string) Code {
	if _, exists := Definitions[code]; exists {
		panic("fsm: two refusals have the code " + code)
	}
	Definitions[code] = definition{Status: status, Detail: detail, Next: next}
	return code
}

// newDenial is like newCode, for a code with which licet can deny a checkout.
func newDenial(code Code, status int, class Class, detail, next string) Code {
	newCode(code, status, detail, next)
	def := Definitions[code]
	def.class = Denial | class
	Definitions[code] = def
	return code
}

// Codes returns every error code with its message, as Texts gives it.
func Codes() map[Code]string {
	all := make(map[Code]string, len(Definitions))
	for _, code := range slices.Sorted(maps.Keys(Definitions)) {
		all[code], _ = Texts(code)
	}
	return all
}

// Texts returns the message and the next step of an error code, for a reference. They are plain text
// in which {name} stands for a fact, without the clauses that appear only in some cases. Both are
// empty if this build does not know the code.
func Texts(code Code) (message, next string) {
	def := Definitions[code]
	noFacts := new(fsmpb.Refusal)
	return fill(def.Detail, noFacts), fill(def.Next, noFacts)
}

// Status returns the HTTP status for a refusal code, or 0 if this build does not know the code.
func Status(code Code) int { return Definitions[code].Status }

// New builds a refusal. pairs alternates fact names and values. Each value is a string or an
// integer.
func New(code Code, pairs ...any) *fsmpb.Refusal {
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

// BadInput builds a refusal with the code Invalid. Its hint is the text of err, on one line.
func BadInput(err error) *fsmpb.Refusal {
	return &fsmpb.Refusal{Code: string(Invalid), Hint: strings.ReplaceAll(err.Error(), "\n", "; ")}
}

// Fact returns a refusal's fact of that name, or nil.
func Fact(r *fsmpb.Refusal, name string) *fsmpb.Fact {
	if i := slices.IndexFunc(r.GetFacts(), func(f *fsmpb.Fact) bool { return f.Name == name }); i >= 0 {
		return r.Facts[i]
	}
	return nil
}

// addedSentences holds the sentences that can follow the message of any code.
const addedSentences = "[only? Of the pool's contracts, only {only} can grant this request.]" +
	"[out_of_service? {out_of_service} more [out_of_service>1?seats are|seat is] out of service.]" +
	"[own_lease? You have already borrowed a seat on another machine (lease {own_lease}, until {own_until}).]"

// Detail returns the message of a refusal, with its facts filled in.
func Detail(r *fsmpb.Refusal) string {
	template := detailTemplate(r)
	detail := fill(template, r)
	if r.Hint != "" {
		// In a message of the form "summary: reason", the hint replaces the reason, because it is more specific.
		summary, _, _ := strings.Cut(strings.TrimSuffix(template, "."), ": ")
		detail = fill(summary, r) + ": " + signed.Explain(r.Hint)
	}
	detail = strings.TrimSuffix(detail, ".") + "." + fill(addedSentences, r)
	if triedOtherPools(r) {
		detail += " No other pool can grant the request either."
	}
	return detail
}

// detailTemplate returns the template for a refusal's message.
func detailTemplate(r *fsmpb.Refusal) string {
	whyLeaseEnded := endedDetail(r) // empty unless the refusal is about an ended lease
	usualMessage := definitionFor(r).Detail
	// A code without a message comes from a newer node. Show the code itself.
	return cmp.Or(whyLeaseEnded, usualMessage, r.Code)
}

// triedOtherPools reports whether licet has tried several pools for the request. The fact "pools" then counts them.
func triedOtherPools(r *fsmpb.Refusal) bool {
	if code := Code(r.Code); code == GroupInUse || code == TooManyWatched {
		return false // these codes have an unrelated fact of the same name
	}
	return Fact(r, "pools") != nil
}

// Next returns the next step for whoever got the refusal.
func Next(r *fsmpb.Refusal) string { return fill(cmp.Or(definitionFor(r).Next, r.Code), r) }
