package feature

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// Gate holds back commands that some voter can't read. It lists the voters that lack features, and
// is nil if there are none.
type Gate map[string]Announcement

// Gate returns the gate for a list of voters.
func (m *Members) Gate(voters []string) Gate {
	var g Gate
	for _, id := range voters {
		if a := m.Of(id); len(a.lacks) > 0 {
			if g == nil {
				g = Gate{}
			}
			g[id] = a
		}
	}
	return g
}

// Refuse returns an error that names the voters to upgrade before the command can be proposed, or
// nil.
func (g Gate) Refuse(body *fsmpb.Body) error {
	var behind []string
	missing := ""
	for _, id := range slices.Sorted(maps.Keys(g)) {
		if name := unknownFeature(body, g[id].lacks); name != "" {
			missing = strings.TrimPrefix(name, "licet.fsm.v1.")
			behind = append(behind, fmt.Sprintf("%s (version %s)", id, g[id].Version))
		}
	}
	if behind == nil {
		return nil
	}
	return refusalf(
		"The command needs %s, which not all voting nodes support yet. Nodes to upgrade: %s. Nothing was done.",
		missing, strings.Join(behind, ", "))
}

// dropOptionalFields clears the fields that a command can do without, so that contracts can be
// loaded during an upgrade, too. It reports whether any was set.
func dropOptionalFields(body *fsmpb.Body) bool {
	put := body.GetPutContract()
	if !put.GetWaits() && !put.GetReplacesRevoked() {
		return false
	}
	put.Waits, put.ReplacesRevoked = false, false
	return true
}

// RefuseEncoded is like Refuse, for an encoded command that has already been validated. If the
// voters lack only optional fields, it removes those from the command instead.
func (g Gate) RefuseEncoded(c *fsmpb.Command) error {
	if g == nil {
		return nil
	}
	body, err := fsm.DecodeBody(c.GetBody())
	if err != nil {
		return refusalf("The command can't be read: %v.", err)
	}
	fault := g.Refuse(body)
	if fault == nil || !dropOptionalFields(body) || g.Refuse(body) != nil {
		return fault
	}
	reduced, err := fsm.NewCommand(c.Actor, c.RequestId, body)
	if err != nil {
		return refusalf("%v", err)
	}
	c.Body = reduced.Body
	return nil
}

// RefuseAll returns an error that names the voters that lack any feature of this build, or nil.
func (g Gate) RefuseAll() error {
	if g == nil {
		return nil
	}
	var behind []string
	for _, id := range slices.Sorted(maps.Keys(g)) {
		behind = append(behind, fmt.Sprintf("%s (version %s)", id, g[id].Version))
	}
	return refusalf(
		"Some voting nodes can't read everything that this node writes. Nodes to upgrade: %s. Nothing was done.",
		strings.Join(behind, ", "))
}

// refusal is the error of a Gate: whole sentences, for the user who sent the command.
type refusal string

func (r refusal) Error() string { return string(r) }

func refusalf(format string, args ...any) error { return refusal(fmt.Sprintf(format, args...)) }
