package fsmtest

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// ForgetBody starts erasing a person.
func ForgetBody(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ForgetPerson{ForgetPerson: &fsmpb.ForgetPerson{
		Marks: trail.NameMarks([]string{name}),
	}}}
}

// RetentionBody sets the retention period.
func RetentionBody(days uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{
		RetentionDays: &days,
	}}}}
}

// BlockPersonBody wraps a BlockPerson command.
func BlockPersonBody(cmd *fsmpb.BlockPerson) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: cmd}}
}

// BlockFromBody schedules a person's block.
func BlockFromBody(user string, starts time.Time) *fsmpb.Body {
	return BlockPersonBody(&fsmpb.BlockPerson{User: user, StartsMs: starts.UnixMilli()})
}

// FinishErasure applies Expire commands until the erasure has finished, and returns how many it
// took.
func (r *Replica) FinishErasure() (steps int) {
	for ; r.State.View().LastErasureIndex() == 0; steps++ {
		r.Must(ExpireBody())
	}
	return steps
}

// RenamePersonBody wraps a RenamePerson command.
func RenamePersonBody(cmd *fsmpb.RenamePerson) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_RenamePerson{RenamePerson: cmd}}
}

// LoginDomainBody sets the cluster's login domain.
func LoginDomainBody(domain string) *fsmpb.Body {
	cmd := &fsmpb.PutSettings{Settings: &fsmpb.Settings{LoginDomain: &domain}}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: cmd}}
}
