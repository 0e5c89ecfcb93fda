package identity

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/cluster/clusterpb"
)

// LogPosition is the end of a log.
type LogPosition struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Compare orders logs as Raft's elections do.
func (p LogPosition) Compare(other LogPosition) int {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index))
}

func (p LogPosition) String() string { return fmt.Sprintf("entry %d of term %d", p.Index, p.Term) }

// Recovery describes the last `licet cluster recover` in a node's history, or is zero. A recovery
// keeps the cluster's id but forks its history. When two forks meet, the later recovery wins.
type Recovery struct {
	// AtMs is the time of the recovery, in Unix milliseconds. PreviousAtMs is the time of the previous
	// one.
	AtMs         int64 `json:"at_ms"`
	PreviousAtMs int64 `json:"after_ms,omitempty"`
	// End is where the recovered log ended, or zero if that is unknown.
	End LogPosition `json:"end"`
}

// legacyRecovery stands for a recovery by an older version, which only recorded the dropped members.
// Its time is unknown, so it gets the earliest one that doesn't mean "no recovery".
var legacyRecovery = Recovery{AtMs: 1}

// Proto converts the recovery to its form between nodes. That is nil if there was none.
func (r Recovery) Proto() *clusterpb.Recovery {
	if r.AtMs == 0 {
		return nil
	}
	return &clusterpb.Recovery{AtMs: r.AtMs, AfterMs: r.PreviousAtMs, Term: r.End.Term, Index: r.End.Index}
}

// RecoveryFromProto is the reverse of Recovery.Proto.
func RecoveryFromProto(r *clusterpb.Recovery) Recovery {
	return Recovery{AtMs: r.GetAtMs(), PreviousAtMs: r.GetAfterMs(), End: LogPosition{r.GetTerm(), r.GetIndex()}}
}

// Recovery returns the last recovery that the node's data went through.
func (i *Identity) Recovery() Recovery {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.doc.Recovery
}

// AdoptRecovery saves a recovery that another node made.
func (i *Identity) AdoptRecovery(r Recovery) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if r == i.doc.Recovery {
		return nil
	}
	i.doc.Recovery = r
	return i.save()
}

// MarkSuperseded records that a later recovery has won over this node's history, so that the node can't start again.
// It returns reason, joined with any error from saving. Unlike a removed member's data directory, this one can still
// be recovered, in case the operator chose the wrong survivor.
func (i *Identity) MarkSuperseded(reason error) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.doc.Left = true
	i.doc.SupersededReason = reason.Error()
	return errors.Join(reason, i.save())
}

// WasDroppedByRecovery reports whether a recovery removed the node.
func (i *Identity) WasDroppedByRecovery(node string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Contains(i.doc.DroppedByRecovery, node)
}

// WasRemoved reports whether a node was removed normally, and not by a recovery.
func (i *Identity) WasRemoved(node string) bool {
	return i.IsFormerMember(node) && !i.WasDroppedByRecovery(node)
}

// DroppedAddresses returns the last addresses of the members that a recovery left behind.
func (i *Identity) DroppedAddresses() (list []string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, node := range i.doc.DroppedByRecovery {
		if address := i.doc.DroppedAddresses[node]; address != "" {
			list = append(list, address)
		}
	}
	return list
}

// SaveRecovery saves a recovery and the members that it leaves behind.
func (i *Identity) SaveRecovery(r Recovery, dropped []Member) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.doc.DroppedAddresses == nil {
		i.doc.DroppedAddresses = map[string]string{}
	}
	for _, m := range dropped {
		if !slices.Contains(i.doc.DroppedByRecovery, m.ID) {
			i.doc.DroppedByRecovery = append(i.doc.DroppedByRecovery, m.ID)
		}
		i.doc.DroppedAddresses[m.ID] = m.Address
	}
	i.doc.Recovery = r
	return i.save()
}
