package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/accounts"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/names"
	"github.com/licet/licet/noun"
)

// maxShownRows is how many refused rows of a list are named.
const maxShownRows = 20

func importAccounts(v *visit) (*form, error) {
	x, err := v.instance()
	if err != nil {
		return nil, err
	}
	var (
		file   []byte
		synced bool
	)
	f := &form{Title: "Import accounts into " + x.Name, Lead: "You see the result before anything changes.", Verb: "Import", Back: address("instances", x.Serial)}
	f.upload("File", &file).required().hint("An Excel or CSV file of at most 4 MB with the columns name and area, and perhaps state. The areas are " + noun.Some(sorted(x.Areas)) + ".")
	f.tick("sync", "Treat it like a directory", &synced).
		hint("Then the list may have people who have an account, and those who find no room are added as blocked. Otherwise all are imported or none.")
	f.try = func(ctx context.Context) ([]string, error) {
		list, err := accounts.ReadAny(file)
		if err != nil {
			return nil, wrong("file", "%s", sentence(err.Error()))
		}
		if synced {
			list.Accounts = slices.DeleteFunc(list.Accounts, func(a accounts.Account) bool { return a.Blocked })
		}
		if len(list.Accounts) == 0 {
			return nil, wrong("file", "The file has no accounts to add.")
		}
		result, err := v.sendList(ctx, list.Accounts, synced)
		return []string{noun.Joined(" ", result, sentence(list.Assumed))}, refusedRows(err, list.Accounts)
	}
	f.do = func(ctx context.Context) (string, error) {
		words, err := f.try(ctx)
		return "The list is imported. " + strings.Join(words, " "), err
	}
	return f, nil
}

// sendList stages a list, has it imported, and leaves nothing staged.
func (v *visit) sendList(ctx context.Context, list []accounts.Account, synced bool) (result string, err error) {
	rows := make([]apiv1.StagedAccount, len(list))
	for i, a := range list {
		rows[i] = apiv1.StagedAccount{Name: names.Person(a.Name), Area: a.Area, ExternalID: a.ExternalID, Line: uint32(a.Line)} //nolint:gosec // G115: the file is bounded
		if a.Blocked {
			rows[i].State = new(apiv1.AccountStateBlocked)
		}
	}
	staged, err := v.api.Stage(ctx, v.id(), rows)
	defer func() {
		// Where the outcome is unknown, the request may still be on its way to the list.
		if client.CodeOf(err) != apiv1.CodeOutcomeUnknown {
			_, _ = v.api.DropStaged(context.WithoutCancel(v.ctx), v.id(), staged.Staging) // otherwise the cluster forgets it in an hour
		}
	}()
	switch {
	case err != nil:
		return "", err
	case synced:
		return v.syncList(ctx, staged)
	}
	a, err := v.api.ImportStaged(ctx, v.id(), staged)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("New accounts: %d active, %d blocked.", a.Value.Active, a.Value.Blocked), nil
}

func (v *visit) syncList(ctx context.Context, staged apiv1.StagedList) (string, error) {
	a, err := v.api.SyncStaged(ctx, v.id(), staged)
	if err != nil {
		return "", err
	}
	results := map[string]int{}
	for _, result := range a.Value.Results {
		results[result]++
	}
	var parts []string
	for _, result := range sorted(results) {
		parts = append(parts, fmt.Sprint(results[result], " ", cmp.Or(syncResults[result], noun.Spoken(result))))
	}
	return "Accounts in the list: " + strings.Join(parts, ", ") + ".", nil
}

var syncResults = map[string]string{
	"created_active": "added", "created_blocked": "added as blocked for lack of room", "still_blocked": "still blocked for lack of room",
	"admin_blocked": "still blocked by an administrator", "not_moved": "not moved for lack of room",
}

var rowFaults = map[apiv1.Code]string{
	apiv1.CodeAreaNotFound:     "the instance has no such area",
	apiv1.CodeAccountExists:    "has an account already",
	apiv1.CodeAccountTwice:     "is further up in the list, too",
	apiv1.CodeSeatLimitReached: "the area is full",
}

// refusedRows adds to a refusal which rows of the list it is about.
func refusedRows(err error, list []accounts.Account) error {
	var e *client.Error
	if !errors.As(err, &e) || len(e.Rows) == 0 {
		return err
	}
	lines := []string{e.Detail}
	for _, row := range e.Rows[:min(len(e.Rows), maxShownRows)] {
		if i := slices.IndexFunc(list, func(a accounts.Account) bool { return a.Line == int(row.Line) }); i >= 0 {
			lines = append(lines, fmt.Sprintf("Line %d, %s in %s: %s.", row.Line, list[i].Name, list[i].Area, cmp.Or(rowFaults[row.Code], noun.Spoken(row.Code))))
		}
	}
	return wrong("file", "%s", strings.Join(lines, "\n"))
}
