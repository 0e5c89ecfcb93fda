package api

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) importAccounts(c *call) (*answer, error) {
	n, err := serial(c)
	if err != nil {
		return nil, err
	}
	list, err := readAccounts(c.text)
	if err != nil {
		return nil, err
	}
	return s.decideImport(c, &fsmpb.ImportAccounts{Serial: n, Accounts: list})
}

func (s *service) importStaged(c *call) (*answer, error) {
	n, staged, err := stagedList(c)
	if err != nil {
		return nil, err
	}
	return s.decideImport(c, &fsmpb.ImportAccounts{Serial: n, Staged: staged})
}

func (s *service) decideImport(c *call, command *fsmpb.ImportAccounts) (*answer, error) {
	o, err := s.decideList(c, command.Serial, &command.Staged, &fsmpb.Body{Kind: &fsmpb.Body_ImportAccounts{ImportAccounts: command}})
	if err != nil {
		return nil, err
	}
	return ok(apiv1.Imported{Active: o.GetImported().GetActive(), Blocked: o.GetImported().GetBlocked()}), nil
}

func (s *service) syncAccounts(c *call) (*answer, error) {
	n, err := serial(c)
	if err != nil {
		return nil, err
	}
	least := 1
	if c.query.values.Has("areas") {
		least = 0 // the last ones there may have left
	}
	list := c.form.accountList(false, least)
	if err := c.form.done(); err != nil {
		return nil, err
	}
	return s.decideSync(c, &fsmpb.SyncAccounts{Serial: n, Accounts: list})
}

func (s *service) syncStaged(c *call) (*answer, error) {
	n, staged, err := stagedList(c)
	if err != nil {
		return nil, err
	}
	return s.decideSync(c, &fsmpb.SyncAccounts{Serial: n, Staged: staged})
}

func (s *service) decideSync(c *call, command *fsmpb.SyncAccounts) (*answer, error) {
	command.BlockMissing = uint32(c.query.number("block_missing", 1, signed.MaxQuantity, 0)) //nolint:gosec // G115: it was held to its bounds when it was read
	if areas := c.query.name("areas", checkAreas); areas != "" {
		command.Areas = strings.Split(areas, ",")
	}
	if err := c.query.done(); err != nil {
		return nil, err
	}
	o, err := s.decideList(c, command.Serial, &command.Staged, &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: command}})
	if err != nil {
		return nil, err
	}
	x := o.GetSynced()
	out := apiv1.Synced{
		Results: make([]string, len(x.GetResults())),
		Active:  fsm.QuantitiesFromProto(x.GetActive()).Map(), Blocked: fsm.QuantitiesFromProto(x.GetBlocked()).Map(),
		Missing: append([]string{}, x.GetMissing()...), MissingTotal: x.GetMissingTotal(), Renamed: x.GetRenamed(),
	}
	for i, b := range x.GetResults() {
		out.Results[i] = strings.ToLower(strings.TrimPrefix(fsmpb.SyncResult(b).String(), "SYNC_RESULT_"))
	}
	return ok(out), nil
}

// decideList decides an import or a sync. A staged list stays only for the real request after a dry run, for its
// missing parts, for a sync that asks to be confirmed, and while the outcome is unknown: few lists can be staged at once.
func (s *service) decideList(c *call, serial uint64, staged **fsmpb.StagedList, body *fsmpb.Body) (o *fsmpb.Outcome, err error) {
	sent := *staged
	if *staged, err = s.respelled(c, serial, sent); err == nil {
		o, err = s.decide(c, body)
	}
	if sent == nil {
		return o, err
	}
	keep := c.dryRun
	if err != nil {
		p := problemOf(err)
		if p.status() >= http.StatusInternalServerError || p.code == apiv1.CodeForbidden {
			return nil, err
		}
		keep = keep || slices.Contains([]apiv1.Code{apiv1.CodeStagingIncomplete, apiv1.CodeStagingMismatch, apiv1.CodeTooManyMissing, apiv1.CodeIdempotencyMismatch}, p.code)
	}
	if keep {
		s.dropLists(c, serial, respelledAs(sent))
	} else {
		s.dropLists(c, serial, respelledAs(sent), sent.Staging)
	}
	return o, err
}

// dropLists drops the staged lists that are there. If that fails, they go after an hour.
func (s *service) dropLists(c *call, serial uint64, lists ...string) {
	v, _, err := s.Node.Read(c.ctx, Read{})
	for _, name := range lists {
		if err == nil && len(v.Staged(serial, name)) > 0 {
			beside := *c
			beside.dryRun, beside.requestKey, beside.header = false, ulid.Make().String(), http.Header{}
			_, err = s.decide(&beside, &fsmpb.Body{Kind: &fsmpb.Body_DropStaged{DropStaged: &fsmpb.DropStaged{Serial: serial, Staging: name}}})
		}
	}
}

// checkAreas refuses what is no list of areas, separated by commas.
func checkAreas(field, text string) error {
	areas := strings.Split(text, ",")
	if len(areas) > signed.MaxAreas {
		return fmt.Errorf("%s: %d are more than %d", field, len(areas), signed.MaxAreas)
	}
	for _, area := range areas {
		if err := signed.CheckName(field, area); err != nil {
			return err
		}
	}
	return nil
}

// staging reads which staged list of which instance a path names.
func staging(c *call) (uint64, string, error) {
	n, err := serial(c)
	if err != nil {
		return 0, "", err
	}
	name := c.PathValue("staging")
	if err := signed.CheckName("staging", name); err != nil {
		return 0, "", malformed([]fault{{"staging", clipped(err)}})
	}
	return n, name, nil
}

func (s *service) dropStaged(c *call) (*answer, error) {
	n, name, err := staging(c)
	if err != nil {
		return nil, err
	}
	_, err = s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_DropStaged{DropStaged: &fsmpb.DropStaged{Serial: n, Staging: name}}})
	return &answer{status: http.StatusNoContent}, err
}

func (s *service) stageAccounts(c *call) (*answer, error) {
	n, name, err := staging(c)
	if err != nil {
		return nil, err
	}
	part, err := parseWhole(c.PathValue("part"), 1, fsm.MaxParts)
	if err != nil {
		return nil, malformed([]fault{{"part", "part: " + err.Error()}})
	}
	list := c.form.accountList(true, 1)
	if err := c.form.done(); err != nil {
		return nil, err
	}
	command := &fsmpb.StageAccounts{Serial: n, Staging: name, Part: uint32(part), Accounts: list} //nolint:gosec // G115: it was held to its bounds when it was read
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_StageAccounts{StageAccounts: command}})
	if err != nil {
		if p := problemOf(err); p.code == apiv1.CodeStagingLimitReached && !c.dryRun {
			s.dropLists(c, n, name)
		}
		return nil, err
	}
	x := o.GetStaged()
	return ok(apiv1.Staged{Staging: x.GetStaging(), Parts: x.GetParts(), Accounts: x.GetAccounts(), Expires: time.UnixMilli(x.GetExpiresMs()).UTC()}), nil
}

// stagedList reads what names a staged list.
func stagedList(c *call) (uint64, *fsmpb.StagedList, error) {
	n, err := serial(c)
	if err != nil {
		return 0, nil, err
	}
	staged := &fsmpb.StagedList{Staging: c.form.checked("staging", signed.CheckName)}
	if !c.form.has("parts") {
		c.form.fault("parts", "parts: it is missing")
	}
	staged.Parts = c.form.small("parts", fsm.MaxParts)
	sum := c.form.text("sha256", 64)
	staged.Sha256, err = hex.DecodeString(sum)
	if err != nil || len(sum) != 64 || strings.ToLower(sum) != sum {
		c.form.fault("sha256", "sha256: %.70q is not 64 digits of hex in lower case", sum)
	}
	return n, staged, c.form.done()
}

// accountList reads the field accounts. Accounts that are to be staged may have a state and a line.
func (f *form) accountList(staged bool, least int) []*fsmpb.ListedAccount {
	value, _ := f.take("accounts")
	items, isList := value.([]any)
	if !isList || len(items) < least || len(items) > fsm.MaxInline {
		f.fault("accounts", "accounts: %d to %d are wanted in a list", least, fsm.MaxInline)
		return nil
	}
	list := make([]*fsmpb.ListedAccount, 0, len(items))
	for i, item := range items {
		fields, isObject := item.(object)
		if !isObject {
			f.fault("accounts", "accounts, number %d: it is %s instead of an object", i+1, typeName(item))
			continue
		}
		inner := newForm(fields)
		check := typed(fsm.CheckAccountName)
		if staged {
			// It is kept as it was sent.
			check = fsm.CheckAccountName
		}
		a := &fsmpb.ListedAccount{Name: inner.checked("name", check), Area: inner.checked("area", signed.CheckName)}
		a.ExternalId = inner.optional("external_id", fsm.CheckLine)
		if staged && inner.has("state") {
			a.Blocked = inner.word("state", string(apiv1.AccountStateActive), string(apiv1.AccountStateBlocked)) == string(apiv1.AccountStateBlocked)
		}
		if staged {
			a.Line = inner.small("line", signed.MaxQuantity)
		}
		_ = inner.done() // it adds what is unknown to the faults
		where := fmt.Sprintf("accounts, number %d", i+1)
		if a.Line != 0 {
			where = fmt.Sprintf("line %d", a.Line)
		}
		for _, x := range inner.faults {
			f.fault("accounts", "%s: %s", where, x.text)
		}
		list = append(list, a)
	}
	return list
}

// word reads one of a few words.
func (f *form) word(name string, words ...string) string {
	text := f.text(name, signed.MaxName)
	for _, word := range words {
		if text == word {
			return word
		}
	}
	if text != "" {
		f.fault(name, "%s: %.40q is none of %s", name, text, strings.Join(words, ", "))
	}
	return ""
}

// clipped is an error about what a caller sent, however long that was.
func clipped(err error) string {
	text := err.Error()
	return strings.ToValidUTF8(text[:min(len(text), 200)], "")
}
