package accounts

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// This file gets and validates the list of accounts (named users) for an import or sync. A short list is inline in the
// command. A long one was staged, which means uploaded in parts, and the command has only its name and checksum.

// accountList returns the accounts of an import or sync. They are either inline in the command or staged.
func (s *State) accountList(
	serial uint64, inline []*fsmpb.ListedAccount, staged *fsmpb.StagedList,
) ([]*fsmpb.ListedAccount, *fsmpb.Refusal) {
	if staged == nil {
		if err := checkAccountList(inline); err != nil {
			return nil, refusals.BadInput(err)
		}
		return inline, nil
	}
	err := errors.Join(
		signed.CheckName("staging", staged.Staging),
		plain.ErrorIf(len(inline) > 0, "accounts: leave this out when you use a staged list"),
		plain.CheckRange("parts", uint64(staged.Parts), 1, MaxParts),
		plain.ErrorIf(len(staged.Sha256) != sha256.Size,
			"sha256: it has %d bytes instead of %d", len(staged.Sha256), sha256.Size),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	return s.stagedList(stagingKey(serial, staged.Staging), staged)
}

// stagedList assembles a staged list. It refuses the list if a part is missing or the checksum differs.
func (s *State) stagedList(key string, staged *fsmpb.StagedList) ([]*fsmpb.ListedAccount, *fsmpb.Refusal) {
	parts := s.stagedParts(key)
	if len(parts) == 0 {
		return nil, NotStagedRefusal(staged.Staging)
	}
	var list []*fsmpb.ListedAccount
	for n := range staged.Parts {
		number := n + 1 // parts are numbered from 1
		isMissing := int(n) >= len(parts) || parts[n].Part != number
		if isMissing {
			return nil, refusals.New(refusals.StagingIncomplete,
				"staging", staged.Staging, "part", uint64(number), "parts", uint64(staged.Parts))
		}
		list = append(list, parts[n].Accounts...)
	}
	hasExtraParts := len(parts) > int(staged.Parts)
	if hasExtraParts || AccountListChecksum(list) != [sha256.Size]byte(staged.Sha256) {
		return nil, refusals.New(refusals.StagingMismatch,
			"staging", staged.Staging, "accounts", uint64(len(list)), "parts", uint64(len(parts)))
	}
	return list, nil
}

// AccountListChecksum returns the SHA-256 checksum of a staged list; see fsmpb.StagedList for the format.
func AccountListChecksum(list []*fsmpb.ListedAccount) [sha256.Size]byte {
	hash := sha256.New()
	for _, a := range list {
		active := "Yes"
		if a.Blocked {
			active = "No"
		}
		// Writing to a hash never fails.
		_, _ = io.WriteString(hash, a.Name+"\t"+a.Area+"\t"+active+"\n")
	}
	return [sha256.Size]byte(hash.Sum(nil))
}

// checkAccountList validates a list of accounts. An error for an entry includes its line number.
func checkAccountList(list []*fsmpb.ListedAccount) error {
	if len(list) == 0 || len(list) > MaxInline {
		return fmt.Errorf("accounts: the list has %d entries, but must have 1 to %d", len(list), MaxInline)
	}
	for n, a := range list {
		err := errors.Join(
			CheckAccountName("name", a.Name),
			signed.CheckName("area", a.Area),
			CheckExternalID("external id", a.ExternalId),
		)
		if err != nil {
			return fmt.Errorf("line %d: %w", lineOf(n, a), err)
		}
	}
	return nil
}

// lineOf returns the line number to report for entry n: its line in the source file, or else n+1.
func lineOf(n int, a *fsmpb.ListedAccount) uint32 {
	if a.Line != 0 {
		return a.Line
	}
	return uint32(n) + 1 //nolint:gosec // G115: n is below MaxListed
}
