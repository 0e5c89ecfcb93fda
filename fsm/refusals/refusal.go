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
	// Bursts means that many callers get the denial at once, because seats run out, or a rule or a date excludes
	// them. Its metric is published from the start, with a value of zero.
	Bursts
	// SeeAccess makes the console link to the pool's access rules.
	SeeAccess
	// SeeHolders makes the console link to the holders of the pool's seats.
	SeeHolders
	// Queues lets the request wait in the queue (rule Q1).
	Queues
	// CountsUnits means that the denial counts in units if the product costs units (rule U2).
	CountsUnits

	// The remaining classes rank the pools' denials when licet chooses the pool (rule K8). A code has at most one
	// of them. If it has none, the caller could avoid the denial by changing the request.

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
	if _, twice := Definitions[code]; twice {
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
	// A code without a message comes from a newer node. Show the code itself.
	template := cmp.Or(endedDetail(r), definitionFor(r).Detail, r.Code)
	detail := fill(template, r)
	if r.Hint != "" {
		// A hint is more specific than the reason that a message gives after its colon.
		summary, _, _ := strings.Cut(strings.TrimSuffix(template, "."), ": ")
		detail = fill(summary, r) + ": " + signed.Explain(r.Hint)
	}
	detail = strings.TrimSuffix(detail, ".") + "." + fill(addedSentences, r)
	// The fact "pools" counts the pools that were tried, except in these two codes.
	code := Code(r.Code)
	if Fact(r, "pools") != nil && code != GroupInUse && code != TooManyWatched {
		detail += " No other pool can grant the request either."
	}
	return detail
}

// Next returns the next step for whoever got the refusal.
func Next(r *fsmpb.Refusal) string { return fill(cmp.Or(definitionFor(r).Next, r.Code), r) }
