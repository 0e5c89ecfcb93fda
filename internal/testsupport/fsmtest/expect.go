package fsmtest

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// Expect is like Equal, but the test goes on. It suits a table of independent answers.
func Expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	Equal(goesOn{t}, what, got, want)
}

type goesOn struct{ *testing.T }

func (t goesOn) Fatalf(format string, args ...any) {
	t.Helper()
	t.Errorf(format, args...)
}

// ExpectRefusal checks a refusal's code, and the facts that follow it as pairs of a name and a value. An empty code
// expects no refusal.
func ExpectRefusal(t *testing.T, what string, got *fsmpb.Refusal, code refusals.Code, facts ...any) {
	t.Helper()
	if got.GetCode() != string(code) {
		t.Errorf("%s: got the refusal %v, want %q", what, got, code)
		return
	}
	for i := 0; i < len(facts); i += 2 {
		fact := refusals.Fact(got, fmt.Sprint(facts[i]))
		value := fact.GetText()
		if _, isNumber := fact.GetValue().(*fsmpb.Fact_Number); isNumber {
			value = fmt.Sprint(fact.GetNumber())
		}
		Expect(t, fmt.Sprint(what, ": ", facts[i]), value, fmt.Sprint(facts[i+1]))
	}
}

// DoFrom is like Do, for a command that carries what a node knows about its sender, such as a customer or a site.
func (r *Replica) DoFrom(sender *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	r.T.Helper()
	r.Requests++
	c := MustCommand(r.T, fmt.Sprint("r", r.Requests), body)
	c.Customer, c.Site, c.Ip, c.Groups = sender.Customer, sender.Site, sender.Ip, sender.Groups
	c.Anchor, c.Away, c.ActorName = sender.Anchor, sender.Away, sender.ActorName
	outcomes, err := r.State.Apply(r.State.LastIndex+1, replicaTerm, MustEntry(r.T, replicaTerm, r.Now, c))
	if err != nil {
		r.T.Fatal(err)
	}
	CheckRefusalText(r.T, outcomes[0].Refusal)
	CheckDerived(r.T, r.State)
	return outcomes[0]
}

// ChangeGroupBody wraps a ChangeGroup command.
func ChangeGroupBody(cmd *fsmpb.ChangeGroup) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: cmd}}
}

// SiteQuotaBody gives a site a quota of a contract.
func SiteQuotaBody(quota *fsmpb.ShareRecord) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: &fsmpb.PutShare{Share: quota}}}
}

// Pluck returns one property of each element.
func Pluck[T, P any](list []T, property func(T) P) (properties []P) {
	for _, x := range list {
		properties = append(properties, property(x))
	}
	return properties
}
