package fsm

import (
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

type meaning struct {
	status       int
	detail, next string
}

// meanings has the rows of refusal_codes.go.
var meanings = map[Code]meaning{}

func newCode(code Code, status int, detail, next string) Code {
	if _, twice := meanings[code]; twice {
		panic("fsm: two refusals have the code " + code)
	}
	meanings[code] = meaning{status, detail, next}
	return code
}

// Codes reports every refusal code with what it says, {name} standing for facts.
func Codes() map[Code]string {
	all := make(map[Code]string, len(meanings))
	for _, code := range slices.Sorted(maps.Keys(meanings)) {
		all[code] = meanings[code].detail
	}
	return all
}

// Status is the HTTP status of a refusal, 0 if this version does not know the code.
func Status(code Code) int { return meanings[code].status }

// Detail is the refusal as a sentence with its numbers.
func Detail(r *fsmpb.Refusal) string {
	detail := fill(meanings[Code(r.Code)].detail, r)
	if r.Hint != "" {
		detail += ": " + signed.Explain(r.Hint)
	}
	return strings.TrimSuffix(detail, ".") + "."
}

// Next says what to do about the refusal.
func Next(r *fsmpb.Refusal) string {
	of := func(f *fsmpb.Fact) bool { return f.Name == "of" && f.GetText() == "product" }
	if Code(r.Code) == ContractExhausted && slices.ContainsFunc(r.Facts, of) {
		// Whoever creates a pool has named no such number (P1).
		return "A pool asks for its size of each product, or for the product's cap: cap it, make the pool smaller or shared, or ask the vendor for more."
	}
	return fill(meanings[Code(r.Code)].next, r)
}

func fill(template string, r *fsmpb.Refusal) string {
	if template == "" {
		// A newer node's code: its facts still help.
		template = r.Code
	}
	for _, f := range r.Facts {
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

// refuse builds a refusal. Pairs are fact names and their values, a string or an integer.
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
