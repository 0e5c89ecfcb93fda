package refusals

import (
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// fill renders a template with the facts of a refusal, which are named numbers or texts. A template is text with these
// elements:
//
//	{name}         the fact of that name; the placeholder stays if there is no such fact
//	{name:s}       a plural "s", unless the fact is 1
//	[name?text]    text, if the fact is present and not 0
//	[name>1?text]  text, if the fact is above 1
//	[name?a|b]     a if the condition holds, and otherwise b
//
// Clauses in brackets can be nested. The text of a fact is never read as a template.
func fill(template string, r *fsmpb.Refusal) string {
	var text strings.Builder
	for rest := resolveClauses(template, r); rest != ""; {
		literal, tail, found := strings.Cut(rest, "{")
		text.WriteString(literal)
		if !found {
			break
		}
		var placeholder string
		placeholder, rest, _ = strings.Cut(tail, "}")
		text.WriteString(placeholderText(placeholder, r))
	}
	return text.String()
}

// resolveClauses replaces each clause in brackets with the text that applies, innermost first.
func resolveClauses(template string, r *fsmpb.Refusal) string {
	for {
		// The clause that opens last can't contain another one.
		start := strings.LastIndexByte(template, '[')
		if start < 0 {
			return template
		}
		clause, rest, _ := strings.Cut(template[start+1:], "]")
		test, choices, _ := strings.Cut(clause, "?")
		text, otherwise, _ := strings.Cut(choices, "|")
		if !clauseApplies(test, r) {
			text = otherwise
		}
		template = template[:start] + text + rest
	}
}

// clauseApplies evaluates the test of a clause, which is either "name" or "name>1".
func clauseApplies(test string, r *fsmpb.Refusal) bool {
	name, needsMoreThanOne := strings.CutSuffix(test, ">1")
	f := Fact(r, name)
	if needsMoreThanOne {
		return f.GetNumber() > 1
	}
	return f.GetNumber() != 0 || f.GetText() != ""
}

// placeholderText returns the text for a placeholder, given without its braces.
func placeholderText(placeholder string, r *fsmpb.Refusal) string {
	name, plural := strings.CutSuffix(placeholder, ":s")
	f := Fact(r, name)
	switch {
	case plural && f.GetNumber() == 1:
		return ""
	case plural:
		return "s"
	case f == nil:
		return "{" + name + "}"
	}
	if n, ok := f.Value.(*fsmpb.Fact_Number); ok {
		return strconv.FormatInt(n.Number, 10)
	}
	return shownText(name, f.GetText())
}

// rewordings lists the facts whose stored text is a code or uses older terms, with the text to show instead. The stored
// texts can't be changed, because they are part of the audit trail. A stored text that ends with a space is a prefix:
// "the share of site berlin" is shown as "the quota of site berlin".
var rewordings = []struct{ fact, stored, shown string }{
	{"reason", "malformed", "it is malformed"},
	{"reason", "unknown_key", "it is signed by an unknown key"},
	{"reason", "signature", "its signature does not match"},
	{"reason", "other_cluster", "it was issued for a different cluster"},
	{"reason", "expired", "it has expired"},

	{"rule", "not_included", "the user is not on the list of allowed users"},
	{"rule", "exclude_users", "the user name is excluded"},
	{"rule", "exclude_emails", "the user's e-mail address is excluded"},
	{"rule", "exclude_domains", "the user's e-mail domain is excluded"},
	{"rule", "exclude_groups", "one of the user's groups is excluded"},
	{"rule", "exclude_machines", "this machine is excluded"},
	{"rule", "exclude_networks", "this machine's network is excluded"},

	{"what", "accounts", "users"},
	{"what", "tickets", "queued requests"},
	{"what", "end", "the contract's end date"},
	{"what", "names forgotten in five weeks", "names erased in five weeks"},
	{"what", "the account", "the user"},
	{"what", "the accounts of instance ", "the users of instance "},
	{"what", "the responsible address of contract ", "the contact address of contract "},
	{"what", "the share of site ", "the quota of site "},
	{"whose", "all whom it names", "everyone who shares the limit"},

	{"why", "the handle is not that lease's", "the handle does not belong to that lease"},
	{"why", "only a borrow can replace a borrow", "a borrowed seat can only be replaced by borrowing again"},
	{"why", "it has more seats", "it has more seats than you asked for"},
	{
		"why", "the other server counts its seats, so the new lease needs as many in the same pool",
		"a monitored server counts its seats, so the new lease needs at least as many seats in the same pool",
	},
}

// shownText returns the wording in which a stored fact is shown.
func shownText(name, stored string) string {
	for _, rewording := range rewordings {
		if rewording.fact != name {
			continue
		}
		if stored == rewording.stored {
			return rewording.shown
		}
		isPrefix := strings.HasSuffix(rewording.stored, " ")
		if rest, found := strings.CutPrefix(stored, rewording.stored); found && isPrefix {
			return rewording.shown + rest
		}
	}
	return stored
}
