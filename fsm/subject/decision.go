package subject

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// Decision is a command with its outcome. A row of the audit trail (a trail.Write) holds one decision. If its command
// is a bulk, which is a batch of commands, the row holds a further decision for each item of the batch.
type Decision struct {
	// Body is nil if the row lacks it, or if this build doesn't know its kind.
	Body    *fsmpb.Body
	Outcome *fsmpb.Outcome
}

// Decisions decodes an audit row. The decision for the whole command comes first, followed by those for the items of a
// bulk.
func Decisions(w *trail.Write) ([]Decision, error) {
	o, err := w.DecodeOutcome()
	if err != nil {
		return nil, err
	}
	var body *fsmpb.Body
	if len(w.Body()) > 0 {
		body, _ = fsm.DecodeBody(w.Body()) // the outcome is useful even without the body
	}
	list := []Decision{{body, o}}
	items := body.GetBulk().GetItems()
	for i, outcome := range o.GetBulk().GetOutcomes() {
		d := Decision{Outcome: outcome}
		if i < len(items) {
			d.Body = items[i]
		}
		list = append(list, d)
	}
	return list, nil
}

// Renames returns the accounts that a decision renamed.
func Renames(d Decision) []*fsmpb.RenameAccount {
	if r := d.Body.GetRenameAccount(); r != nil && d.Outcome.Refusal == nil {
		return []*fsmpb.RenameAccount{r}
	}
	return d.Outcome.GetSynced().GetRenames()
}
