package cluster

// dropUnreadable refuses the proposals that some voter can't read, and returns the others.
func (n *Node) dropUnreadable(batch []*proposal) []*proposal {
	g := n.upgrade.Gate()
	if g == nil {
		return batch
	}
	kept := batch[:0]
	for _, p := range batch {
		if fault := g.RefuseEncoded(p.command); fault != nil {
			p.done <- answer{err: fault}
		} else {
			kept = append(kept, p)
		}
	}
	return kept
}
