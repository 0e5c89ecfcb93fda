package api

import (
	"bytes"
	"encoding/hex"
	"slices"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file handles two consequences of normalising names: an uploaded (staged) list of users may need a corrected
// copy, and a retry may be spelled differently from the recorded command.

// restagedPartSize is the number of accounts in each part of a restaged list. That many fit into a
// command even with the longest names.
const restagedPartSize = 1000

// restagedName returns the name for the restaged copy of a list. It is derived from the original's checksum.
func restagedName(sent *fsmpb.StagedList) string {
	const checksumBytes = 16
	return "names-" + hex.EncodeToString(sent.Sha256[:min(checksumBytes, len(sent.Sha256))])
}

// restageIfRespelled stages a corrected copy of a list if the state spells some of its names differently (rule N1). The
// original can't be edited in place, because the client refers to it by its checksum.
func (s *service) restageIfRespelled(c *call, serial uint64, uploaded *fsmpb.StagedList) (*fsmpb.StagedList, error) {
	isComplete := func(list []*fsmpb.ListedAccount) bool {
		sum := accounts.AccountListChecksum(list)
		return bytes.Equal(sum[:], uploaded.Sha256)
	}
	v := s.Node.View()
	list := v.StagedAccounts(serial, uploaded.Staging)
	if !isComplete(list) {
		// Some parts may have gone to other nodes and not be applied here yet.
		var err error
		if v, err = s.leaderView(c); err != nil {
			return nil, err
		}
		list = v.StagedAccounts(serial, uploaded.Staging)
	}
	if !isComplete(list) {
		// Either the upload is faulty, or this is a retry and the list has been used up. The state machine then
		// responds with the error, or with the outcome of the first attempt.
		return uploaded, nil
	}
	if !respellListedAccounts(v, serial, list) {
		return uploaded, nil
	}
	sum := accounts.AccountListChecksum(list)
	staged := &fsmpb.StagedList{Staging: restagedName(uploaded), Sha256: sum[:]}
	for part := range slices.Chunk(list, restagedPartSize) {
		staged.Parts++
		command := &fsmpb.StageAccounts{Serial: serial, Staging: staged.Staging, Part: staged.Parts, Accounts: part}
		if err := s.runPrerequisite(c, ulid.Make().String(), bodyOf(command)); err != nil {
			return nil, err
		}
	}
	return staged, nil
}

// respellListedAccounts gives the names and areas in list the spelling that the instance uses, and reports whether any
// changed. It replaces entries with copies, because the originals belong to the state.
func respellListedAccounts(v *fsm.View, serial uint64, list []*fsmpb.ListedAccount) bool {
	changed := false
	matchArea := spelling.AreaSpeller(v, "", serial)
	for i, account := range list {
		name := spelling.StoredAccountName(v, serial, account.Name)
		area := matchArea(account.Area)
		if name != account.Name || area != account.Area {
			list[i] = proto.CloneOf(account)
			list[i].Name = name
			list[i].Area = area
			changed = true
		}
	}
	return changed
}

// bodyOfFirstAttempt returns the command recorded for this request id if it is the same request as body (rule E1), or
// else nil. The two may differ in the spelling of names, and in fields that the API derives from the state.
func (s *service) bodyOfFirstAttempt(c *call, index uint64, body *fsmpb.Body) []byte {
	v, err := s.viewAt(c.ctx, index)
	if err != nil {
		return nil
	}
	entry := v.WriteForRequest(c.actor, c.requestID)
	if entry == nil || len(entry.Body()) == 0 {
		return nil
	}
	recorded, err := fsm.DecodeBody(entry.Body())
	if err != nil {
		return nil
	}
	current := proto.CloneOf(body)
	for _, command := range []*fsmpb.Body{recorded, current} {
		spelling.Canonicalise(command)
		for _, put := range request.PutPoolCommands(command) {
			put.Rules = 0 // the revision of the rules comes from the API, not from the request
		}
	}
	matchRestagedList(recorded.GetSyncAccounts().GetStaged(), current.GetSyncAccounts().GetStaged())
	matchRestagedList(recorded.GetImportAccounts().GetStaged(), current.GetImportAccounts().GetStaged())
	if !proto.Equal(recorded, current) {
		return nil
	}
	return entry.Body()
}

// matchRestagedList makes current equal to recorded if recorded refers to the restaged copy of the same list.
func matchRestagedList(recorded, current *fsmpb.StagedList) {
	if recorded != nil && current != nil && recorded.Staging == restagedName(current) {
		current.Staging = recorded.Staging
		current.Parts = recorded.Parts
		current.Sha256 = recorded.Sha256
	}
}
