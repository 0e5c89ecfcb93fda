package api

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/names"
)

// respelledPart is how many accounts one part of a list has that is staged anew: however long their names are, a command holds them.
const respelledPart = 1000

// respelledAs is what a list is called that is staged anew, after the sum of what was sent.
func respelledAs(sent *fsmpb.StagedList) string {
	return "names-" + hex.EncodeToString(sent.Sha256[:min(16, len(sent.Sha256))])
}

// respelled stages a list anew if the state has some of its names in another spelling (rule N1). What is staged can't be changed in its
// place: whoever sent it names it by a sum over what he sent.
func (s *service) respelled(c *call, serial uint64, sent *fsmpb.StagedList) (*fsmpb.StagedList, error) {
	if sent == nil {
		return nil, nil //nolint:nilnil // a list that stands in the command itself is not staged
	}
	whole := func(list []*fsmpb.ListedAccount) bool {
		sum := fsm.ListedSum(list)
		return bytes.Equal(sum[:], sent.Sha256)
	}
	v := s.Node.View()
	list := v.Staged(serial, sent.Staging)
	if !whole(list) {
		// Other nodes may have got parts that this one has not applied yet.
		newest, _, err := s.Node.Read(c.ctx, Read{})
		if err != nil {
			return nil, err
		}
		v, list = newest, newest.Staged(serial, sent.Staging)
	}
	if !whole(list) {
		return sent, nil // the state says what is wrong, or remembers that it was done
	}
	changed, find := false, areasOf(v, "", serial)
	for i, a := range list {
		if name, area := stored(v, serial, a.Name), find(a.Area); name != a.Name || area != a.Area {
			list[i] = proto.CloneOf(a)
			list[i].Name, list[i].Area, changed = name, area, true
		}
	}
	if !changed {
		return sent, nil
	}
	sum := fsm.ListedSum(list)
	staged := &fsmpb.StagedList{Staging: respelledAs(sent), Sha256: sum[:]}
	real := *c
	real.dryRun = false // it does nothing to accounts
	for part := range slices.Chunk(list, respelledPart) {
		staged.Parts++
		if _, err := s.decideExtra(&real, ulid.Make().String(), &fsmpb.Body{Kind: &fsmpb.Body_StageAccounts{StageAccounts: &fsmpb.StageAccounts{
			Serial: serial, Staging: staged.Staging, Part: staged.Parts, Accounts: part,
		}}}); err != nil {
			return nil, err
		}
	}
	return staged, nil
}

// answeredAs is the command of a request that was answered before and differs from this one by the spelling of names alone, or by what
// of the state the spelling depended on; nil if there is none. They are one request (rule E1).
func (s *service) answeredAs(c *call, index uint64, body *fsmpb.Body) []byte {
	v, _, err := s.Node.Read(c.ctx, Read{Stale: true, MinIndex: index})
	if err != nil {
		return nil
	}
	w := v.Answered(c.actor, c.requestKey)
	if w == nil || len(w.Body()) == 0 {
		return nil
	}
	before, err := fsm.DecodeBody(w.Body())
	if err != nil {
		return nil
	}
	now := proto.CloneOf(body)
	for _, x := range []*fsmpb.Body{before, now} {
		alike.write(x)
		if put := x.GetPutPool(); put != nil {
			put.Rules = 0
		}
	}
	sameList(before.GetSyncAccounts().GetStaged(), now.GetSyncAccounts().GetStaged())
	sameList(before.GetImportAccounts().GetStaged(), now.GetImportAccounts().GetStaged())
	if !proto.Equal(before, now) {
		return nil
	}
	return w.Body()
}

// sameList has a list that is named as it was sent be named like the one that was staged anew for it.
func sameList(before, now *fsmpb.StagedList) {
	if before != nil && now != nil && before.Staging == respelledAs(now) {
		now.Staging, now.Parts, now.Sha256 = before.Staging, before.Parts, before.Sha256
	}
}

// alike writes all names of one person, and of one machine, in the same way.
var alike = speller{
	names.Key,
	func(_ uint64, name string) string { return names.Key(name) },
	func(string, uint64) func(string) string { return strings.ToLower },
	func(ask *fsmpb.Checkout) {
		ask.User, ask.Client, ask.ReleasedMs = names.Key(ask.User), names.Machine(ask.Client), 0
	},
}
