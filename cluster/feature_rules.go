package cluster

import (
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// adoptAfter is how long all members must support newer rules before the cluster adopts them. Until
// then the upgrade can be rolled back.
const adoptAfter = 24 * time.Hour

// adoptRules proposes the newest rules once all members have supported them for adoptAfter.
func (n *Node) adoptRules(term uint64, known time.Duration) {
	if known < adoptAfter || !n.upgrade.AwaitsRules(n.core.View()) {
		return
	}
	if _, err := n.proposeOwn(term, &fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: fsm.Rules}}}); err != nil {
		n.core.Log.Warn("the newest rules could not be adopted yet", "reason", err)
		return
	}
	n.core.Log.Info("newest rules adopted: no older version can join from here on", "rules", fsm.Rules)
}
