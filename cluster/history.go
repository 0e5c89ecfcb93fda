package cluster

import (
	"context"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
)

// Trail returns up to limit audit rows that follow row number after.
func (n *Node) Trail(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*fsm.Write, error) {
	return n.archive.Keeper.Rows(ctx, v, after, limit)
}

// History waits until the audit files hold all rows of a view, and returns their directory.
func (n *Node) History(ctx context.Context, v *fsm.View) (string, error) {
	return n.archive.Keeper.Dir(ctx, v)
}

// TrailIndex returns the index that lets a search skip blocks of audit rows.
func (n *Node) TrailIndex() *audit.Index { return n.archive.Keeper.Index() }

// Figures returns the hourly figures that reports of usage are made of.
func (n *Node) Figures() *report.Figures { return n.archive.Keeper.Figures() }

// Erased returns the index of the last erasure completed on this node's disk, or 0.
func (n *Node) Erased() uint64 { return n.archive.Keeper.Erased() }
