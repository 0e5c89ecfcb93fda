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
		if a := m.Announcement(id); len(a.missingFeatures) > 0 {
			if g == nil {
				g = Gate{}
			}
			g[id] = a
		}
	}
	return g
}

// Check returns an error that names the voters to upgrade before the command can be proposed, or
// nil.
func (g Gate) Check(body *fsmpb.Body) error {
	var outdated []string
	missing := ""
	for _, id := range slices.Sorted(maps.Keys(g)) {
		if name := findMissingFeature(body, g[id].missingFeatures); name != "" {
			missing = strings.TrimPrefix(name, "licet.fsm.v1.")
			outdated = append(outdated, fmt.Sprintf("%s (version %s)", id, g[id].Version))
		}
	}
	if outdated == nil {
		return nil
	}
	return gateErrorf(
		"The command needs %s, which not all voting nodes support yet. Nodes to upgrade: %s. Nothing was done.",
		missing, strings.Join(outdated, ", "))
}

// dropOptionalFields clears the fields that a command can do without, so that contracts can be
// loaded during an upgrade, too. It reports whether any was set.
func dropOptionalFields(body *fsmpb.Body) bool {
	put := body.GetPutContract()
	if !put.GetWaits() && !put.GetReplacesRevoked() {
		return false
	}
	put.Waits = false
	put.ReplacesRevoked = false
	return true
}

// AdaptOrReject is like Check, for an encoded command that has already been validated. If the voters lack only
// optional fields, it removes those from the command instead.
func (g Gate) AdaptOrReject(c *fsmpb.Command) error {
	if g == nil {
		return nil
	}
	body, err := fsm.DecodeBody(c.GetBody())
	if err != nil {
		return gateErrorf("The command can't be read: %v.", err)
	}
	fault := g.Check(body)
	if fault == nil {
		return nil
	}
	dropped := dropOptionalFields(body)
	if !dropped || g.Check(body) != nil {
		return fault
	}
	reduced, err := fsm.NewCommand(c.Actor, c.RequestId, body)
	if err != nil {
		return gateErrorf("%v", err)
	}
	c.Body = reduced.Body
	return nil
}

// CheckAllFeatures returns an error that names the voters that lack any feature of this build, or nil.
func (g Gate) CheckAllFeatures() error {
	if g == nil {
		return nil
	}
	var outdated []string
	for _, id := range slices.Sorted(maps.Keys(g)) {
		outdated = append(outdated, fmt.Sprintf("%s (version %s)", id, g[id].Version))
	}
	return gateErrorf(
		"Some voting nodes can't read everything that this node writes. Nodes to upgrade: %s. Nothing was done.",
		strings.Join(outdated, ", "))
}

// gateError is the error of a Gate: whole sentences, for the user who sent the command.
type gateError string

func (r gateError) Error() string { return string(r) }

func gateErrorf(format string, args ...any) error { return gateError(fmt.Sprintf(format, args...)) }
