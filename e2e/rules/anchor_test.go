package rules_test

import (
	"context"
	"fmt"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

type rideOutKey struct{}

func (m *machine) HomeNodeName() string { return leases.HomeNodeName("", m.ID(), 0) }

func (p *player) cmdRideOut(_ *testscript.TestScript, args []string) {
	p.ctx = context.WithValue(p.ctx, rideOutKey{}, args[0] == "yes")
}

// cmdConfirm has the anchors confirm what is due. Those of a cluster do so by themselves.
func (p *player) cmdConfirm(ts *testscript.TestScript, _ []string) {
	if n, ok := p.target.(*nodes); ok {
		n.eventually("the anchors confirm", func() error {
			if v := n.view(ts); len(v.DueHomeNodes(v.Clock().LeaseMs())) > 0 {
				return fmt.Errorf("%q have not", v.DueHomeNodes(v.Clock().LeaseMs()))
			}
			return nil
		})
		return
	}
	m := p.machine(ts)
	confirmed := &fsmpb.Confirmation{
		Node:    m.HomeNodeName(),
		EndedMs: m.View().Clock().LeaseMs(),
		Index:   m.View().Index(),
	}
	_, err := m.proposeOwn(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmed}}})
	ts.Check(err)
}
