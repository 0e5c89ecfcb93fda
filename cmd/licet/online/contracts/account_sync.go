package contracts

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/directory"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/sheet"
)

func accountSyncVerb() command.Verb {
	flags := append(directory.Flags(), command.RepeatedFlag("area",
		"`AREA[=FILTER]`: assign the users who match FILTER, or all users in FILE, to the area; "+
			"if you repeat the flag, the first match wins"))
	flags = append(flags, columnFlags()...)
	flags = append(flags, command.StringFlag("block-missing",
		"block active users who are missing from the list, in the areas that it covers; "+
			"fail without changes if there are more than `N`"),
		command.StringFlag("block-disabled", "block up to `N` users whom the list marks as disabled; "+
			"by default, fail without changes if they are most of the active users"),
		command.AllowEmptyFlag())
	return command.Verb{
		Name: "sync", Usage: "synchronise the named users of an instance with a directory or a file",
		Args: []string{"INSTANCE", "[FILE]"}, Run: accountSync,
		Flags: command.ReplaceFlags(flags...),
		About: "FILE is a user list in any format that `licet account import` accepts (- reads standard input).\n" +
			"With --ldap, licet reads the directory itself:\n\n" +
			"  licet account sync INSTANCE --ldap ldaps://dc.acme.example --base DC=acme,DC=example \\\n" +
			"    --area primary --bind-dn DN --bind-password-file FILE\n\n" +
			"If no seat is free for a listed user, the user is created as blocked. Later syncs activate such\n" +
			"users as seats become free, starting with the one who has waited longest.\n" +
			"Users whom the list marks as disabled are blocked. Users who are not listed stay unchanged, unless\n" +
			"you pass --block-missing. No sync lifts an administrator's block.",
	}
}

func accountSync(s *command.Session) error {
	if (len(s.Args) == 1 || s.Args[1] == "") && !s.IsSet("ldap") {
		return s.Usagef("FILE or --ldap URL is missing")
	}
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	limits, err := readBlockLimits(s)
	if err != nil {
		return err
	}
	file, err := readSyncFile(s, serial)
	if err != nil {
		return err
	}
	var users []accountlist.Account
	var emptiedAreas []string
	if file != nil {
		users, emptiedAreas, err = selectUsers(s, serial, file)
	} else {
		users, emptiedAreas, err = readDirectoryUsers(s, serial)
	}
	if err != nil {
		return err
	}

	list := accountlist.Staged(users)
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Synced], error) {
		options := append([]client.SyncOption{client.EmptiedAreas(emptiedAreas...)}, limits...)
		return sendSync(ctx, s, c, serial, list, options)
	}
	answer, err := s.ChangeFunc(send).Send()
	if err != nil {
		return err
	}
	defer s.PrintWarnings(answer.Value.Warnings)
	answer.Raw = withColumns(answer.Raw, file) // the JSON output also says which of the file's columns were read
	return s.PrintAnswer(answer, func(p *command.Page, result apiv1.Synced) {
		showSync(p, file, list, result, s.IsSet("block-missing"))
	})
}

// readBlockLimits reads how many users a sync may block.
func readBlockLimits(s *command.Session) ([]client.SyncOption, error) {
	maxMissing, err := s.Number("block-missing", 1, signed.MaxQuantity)
	if err != nil {
		return nil, err
	}
	maxDisabled, err := s.Number("block-disabled", 1, signed.MaxQuantity)
	if err != nil {
		return nil, err
	}
	if maxMissing > 0 && maxDisabled > 0 {
		return nil, s.Usagef("leave out --block-disabled, because --block-missing counts the disabled users too")
	}
	return []client.SyncOption{
		client.BlockMissing(uint32(maxMissing)),   //nolint:gosec // G115: Number has checked the range
		client.BlockDisabled(uint32(maxDisabled)), //nolint:gosec // G115: Number has checked the range
	}, nil
}

// sendSync sends a list at once, or in parts if it is long.
func sendSync(
	ctx context.Context, s *command.Session, c *client.Client, serial uint64,
	list []apiv1.StagedAccount, options []client.SyncOption,
) (*client.Answer[apiv1.Synced], error) {
	listed := make([]apiv1.ListedAccount, len(list))
	size := 0 // an estimate for the list as JSON
	for i, a := range list {
		listed[i] = apiv1.ListedAccount{Name: a.Name, Area: a.Area, State: a.State, ExternalID: a.ExternalID}
		size += len(a.Name) + len(a.Area) + len(a.ExternalID) + len(`{"name":"","area":""},`)
	}
	if size <= maxUnstagedBytes {
		return c.SyncAccounts(ctx, serial, listed, options...)
	}
	return stageAndApply(ctx, s, c, serial, list, func(l apiv1.StagedList) (*client.Answer[apiv1.Synced], error) {
		return c.SyncStaged(ctx, serial, l, options...)
	})
}

// stageAndApply uploads a long list in parts, and then calls apply with it. After a dry run or a rejection, it
// deletes the upload.
func stageAndApply[T any](
	ctx context.Context, s *command.Session, c *client.Client, serial uint64, list []apiv1.StagedAccount,
	apply func(apiv1.StagedList) (*client.Answer[T], error),
) (answer *client.Answer[T], err error) {
	progress := s.NewProgress("users sent", int64(len(list)), func(n int64) string { return fmt.Sprint(n) })
	upload, err := c.Stage(ctx, serial, list, func(accounts int) { progress.Add(int64(accounts)) })
	progress.Done()
	if err == nil {
		answer, err = apply(upload)
	}
	e, ok := errors.AsType[*client.Error](err)
	rejected := ok && e.Status >= http.StatusBadRequest && e.Status < http.StatusInternalServerError
	// Keep the upload if the outcome is unknown, because the cluster may still apply the request.
	if rejected || err == nil && answer.DryRun {
		_, _ = c.DropStaged(ctx, serial, upload.Staging) // otherwise the cluster forgets it in an hour
	}
	return answer, err
}

// readSyncFile reads FILE, or returns nil if the sync asks a directory.
func readSyncFile(s *command.Session, serial uint64) (*accountlist.List, error) {
	if s.IsSet("ldap") {
		if len(s.Args) > 1 {
			return nil, s.Usagef("pass either FILE or --ldap, not both")
		}
		if name := s.FirstSet(columnFlags()); name != "" {
			return nil, s.Usagef("--%s applies only to a FILE, and can't be used with --ldap", name)
		}
		return nil, nil
	}
	if err := directory.CheckUnused(s); err != nil {
		return nil, err
	}
	area := strings.Join(s.StringSlice("area"), ",")
	if strings.ContainsAny(area, ",=") {
		return nil, s.Usagef("with a FILE, --area takes a single area; several areas or a filter require --ldap")
	}
	return readAccounts(s, serial, area)
}

// selectUsers returns the entries of a file that a sync sends (rule A3). emptiedAreas are the areas with only inactive
// people. The cluster must be told about them, because --block-missing otherwise covers only the areas that it is sent.
func selectUsers(
	s *command.Session, serial uint64, file *accountlist.List,
) (list []accountlist.Account, emptiedAreas []string, err error) {
	all := file.Accounts
	if err := checkUniqueUserNames(s.Args[1], all); err != nil {
		return nil, nil, err
	}
	if file.EmptyArea != "" {
		return nil, []string{file.EmptyArea}, nil
	}
	active, emptiedAreas := activeUsers(all)
	if err := checkIDs(s.Args[1], active); err != nil {
		return nil, nil, err
	}
	blocksMissing := s.IsSet("block-missing")
	if !blocksMissing && len(active) > 0 {
		emptiedAreas = nil // they are needed only for an empty list, which the API would otherwise reject
	}
	if len(active) == len(all) && (len(file.Skipped) == 0 || !blocksMissing) {
		return all, emptiedAreas, nil
	}

	c, err := s.Client()
	if err != nil {
		return nil, nil, err
	}
	var roster accountlist.Roster
	if err := roster.AddAll(c.AllAccounts(s.Ctx(), serial)); err != nil {
		return nil, nil, err
	}
	kept, err := directory.Keep(s, &roster, all, file.Skipped, blocksMissing)
	return roster.ForSync(slices.Concat(all, kept), blocksMissing), emptiedAreas, err
}

// activeUsers returns the active users of a list, and its areas without any.
func activeUsers(all []accountlist.Account) (active []accountlist.Account, emptiedAreas []string) {
	hasActiveUser := map[string]bool{}
	for _, account := range all {
		if !account.Blocked {
			active = append(active, account)
		}
		hasActiveUser[account.Area] = hasActiveUser[account.Area] || !account.Blocked
	}
	for _, area := range slices.Sorted(maps.Keys(hasActiveUser)) {
		if !hasActiveUser[area] {
			emptiedAreas = append(emptiedAreas, area)
		}
	}
	return active, emptiedAreas
}

// disabledNames returns the names that a file or a sync's list marks as disabled. A sync that blocks missing users
// doesn't send most of the file's.
func disabledNames(file *accountlist.List, list []apiv1.StagedAccount, results []string) map[string]bool {
	disabled := map[string]bool{}
	if file != nil {
		for _, a := range file.Accounts {
			disabled[names.Key(a.Name)] = a.Blocked
		}
	}
	for i, result := range results {
		if i < len(list) && result == "disabled" {
			disabled[names.Key(list[i].Name)] = true
		}
	}
	return disabled
}

func checkUniqueUserNames(file string, list []accountlist.Account) error {
	lineByName := map[string]int{}
	for _, account := range list {
		key := strings.ToLower(account.Name)
		if first, duplicate := lineByName[key]; duplicate {
			return &client.Error{
				Code: apiv1.CodeAccountTwice, Status: http.StatusConflict,
				Next: "List each user only once. Names that differ only in case count as the same user.",
				Detail: fmt.Sprintf("%s: line %d repeats the user from line %d: %s",
					file, account.Line, first, account.Name),
			}
		}
		lineByName[key] = account.Line
	}
	return nil
}

// checkIDs refuses a file in which two people have one permanent id (rule A3). The cluster would
// refuse it too, but does not know the lines of the file.
func checkIDs(file string, list []accountlist.Account) error {
	lineByID := map[string]int{}
	for _, account := range list {
		if first, duplicate := lineByID[account.ExternalID]; duplicate && account.ExternalID != "" {
			return &client.Error{
				Code:   apiv1.CodeAccountTwice,
				Status: http.StatusConflict,
				Detail: fmt.Sprintf("%s: lines %d and %d have the same permanent id: %s",
					file, first, account.Line, account.ExternalID),
				Next: "List each person once. If these are different people, " +
					"choose other ids with --id-column COLUMN, or --id-column none.",
			}
		}
		lineByID[account.ExternalID] = account.Line
	}
	return nil
}

// showSync counts the results, and lists the users who got no seat. In a dry run, it lists those who would change.
// file is nil for a directory.
func showSync(p *command.Page, file *accountlist.List, list []apiv1.StagedAccount, x apiv1.Synced, blocksMissing bool) {
	heading := "WITHOUT A SEAT"
	listedResults := []string{"created_blocked", "still_blocked", "not_moved"}
	if p.DryRun {
		heading = "WOULD CHANGE"
		listedResults = []string{"created_active", "created_blocked", "activated", "moved", "renamed"}
	}
	counts, disabled := map[string]int{}, disabledNames(file, list, x.Results)
	var rows [][]any
	for i, result := range noun.SyncResults(x) {
		// The results are in the order of the list, and Renamed holds sorted indexes into the list.
		if _, renamed := slices.BinarySearch(x.Renamed, uint32(i)); renamed && result == "unchanged" {
			result = "renamed"
		}
		counts[result]++
		if i < len(list) && slices.Contains(listedResults, result) {
			rows = append(rows, []any{list[i].Name, list[i].Area, noun.Words(result)})
		}
	}
	var fields []any
	for _, result := range slices.Sorted(maps.Keys(counts)) {
		fields = append(fields, result+"|"+result+"|"+noun.Words(result).Words, counts[result])
	}
	label := "blocked, not listed"
	for _, name := range x.Missing {
		reason := "not_listed"
		if !blocksMissing || disabled[names.Key(name)] {
			label, reason = "newly blocked", "disabled"
		}
		rows = append(rows, []any{name, "", noun.Words(reason)})
	}
	if x.MissingTotal > 0 {
		fields = append(fields, label, x.MissingTotal)
	}
	p.Fields(fields...)
	if len(rows) > 0 {
		p.Line("")
		p.Table([]string{heading, "AREA", "RESULT"}, rows)
	}
}

const (
	// maxUnstagedBytes is the size of the largest list that is sent in one request. A longer list is staged: it is
	// uploaded in parts, and then applied at once.
	maxUnstagedBytes = 128 << 10
	maxShownRows     = 20
)

func columnFlags() []cli.Flag {
	return []cli.Flag{
		command.StringFlag("name-column",
			"`COLUMN` of FILE with the user names: its heading, or its number starting at 1"),
		command.StringFlag("id-column", "`COLUMN` of FILE with permanent user ids, or \"none\""),
		command.StringFlag("state-column", "`COLUMN[=VALUES]` of FILE with each user's state, or \"none\"; "+
			"VALUES is a comma-separated list of the values that mean active"),
		command.StringFlag("sheet", "`SHEET` of the workbook that contains the list"),
	}
}

// readAccounts reads the user list in FILE. An error names the invalid lines. If area is not empty, all users are
// assigned to it.
func readAccounts(s *command.Session, serial uint64, area string) (*accountlist.List, error) {
	if err := signed.CheckName("--area", area); err != nil && s.IsSet("area") {
		return nil, s.Usagef("%v", err)
	}
	fileName := s.Args[1]
	content, err := s.ReadList("FILE", fileName, accountlist.MaxFile)
	if err != nil {
		return nil, err
	}
	listAreas := func() ([]string, error) {
		totals, err := s.Query1((*client.Client).InstanceTotals, serial).Send()
		if err != nil {
			return nil, err
		}
		return slices.Sorted(maps.Keys(totals.Value.Areas)), nil
	}
	options := accountlist.Options{
		Area:        area,
		NameColumn:  s.String("name-column"),
		IDColumn:    s.String("id-column"),
		StateColumn: s.String("state-column"),
		Sheet:       s.String("sheet"),
		ListAreas:   listAreas,
		DisplayName: accountlist.Option.Flag,
	}
	list, err := accountlist.ReadAny(content, options)
	if faults, ok := errors.AsType[accountlist.Faults](err); ok && accountlist.IsEmpty(err) {
		if refusal := s.GuardEmpty(malformedFileError(fileName, faults)); refusal != nil {
			return nil, refusal
		}
		list = &accountlist.List{ColumnSummary: "no users are listed"}
		list.EmptyArea, err = options.DefaultArea()
	}
	if faults, ok := errors.AsType[accountlist.Faults](err); ok {
		return nil, malformedFileError(fileName, faults)
	} else if err != nil {
		return nil, err
	}
	s.Note("%s: %s", displayFileName(fileName), list.ColumnSummary) // says which columns were read
	for _, note := range list.Notes {
		s.Note("%s: %s", displayFileName(fileName), note)
	}
	for i := range list.Accounts {
		list.Accounts[i].Name = names.Person(list.Accounts[i].Name) // normalises the name
	}
	return list, nil
}

// withColumns adds the columns that were read, and any notes, to a JSON response. The node can't report them,
// because it receives the users and not the file.
func withColumns(answer []byte, list *accountlist.List) []byte {
	var fields map[string]json.RawMessage
	if list == nil || json.Unmarshal(answer, &fields) != nil || fields == nil {
		return answer
	}
	fields["columns"], _ = json.Marshal(list.ColumnSummary) // a string can't fail
	if len(list.Notes) > 0 {
		fields["note"], _ = json.Marshal(strings.Join(list.Notes, "; "))
	}
	encoded, _ := json.Marshal(fields) // every field is valid JSON
	return encoded
}

func displayFileName(file string) string {
	if file == "-" {
		return "the input"
	}
	return file
}

// malformedFileError reports the faults of a file in the same form as a node would, and adds the file's name.
func malformedFileError(name string, faults accountlist.Faults) error {
	e := &client.Error{
		Code: apiv1.CodeBadRequest, Status: http.StatusBadRequest,
		Detail: fmt.Sprintf("%s: %v", displayFileName(name), faults),
		Next: "Fix the file, or add the flag that the message names. " +
			"docs/reference/user-lists.md describes the supported formats.",
	}
	for _, x := range faults {
		if x.Line > 0 { // a fault of the whole file has no line
			e.Rows = append(e.Rows, apiv1.RejectedRow{
				Line: uint32(x.Line), //nolint:gosec // G115: the file's size limits line numbers
				Code: apiv1.CodeInvalid,
			})
		}
	}
	return e
}

// withRejectedRows adds a line for each rejected row to the cluster's error.
func withRejectedRows(err error, list []accountlist.Account) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok || len(e.Rows) == 0 {
		return err
	}
	detailed := *e
	lines := []string{e.Detail}
	for _, row := range e.Rows[:min(len(e.Rows), maxShownRows)] {
		lines = append(lines, fmt.Sprintf("line %d: %s", row.Line, explainRejectedRow(row, list)))
	}
	if more := len(e.Rows) - maxShownRows; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more; use -o json to see them all", more))
	}
	detailed.Detail = strings.Join(lines, "\n")
	return &detailed
}

func explainRejectedRow(row apiv1.RejectedRow, list []accountlist.Account) string {
	account, found := accountlist.FindByLine(list, int(row.Line))
	if !found {
		return string(row.Code)
	}
	byID := ""
	if account.ExternalID != "" {
		byID = ", by this name or by the permanent id " + account.ExternalID
	}
	switch row.Code {
	case apiv1.CodeAreaNotFound:
		return fmt.Sprintf("%s: the instance has no area %s", account.Name, account.Area)
	case apiv1.CodeAccountExists:
		return account.Name + " already exists" + byID
	case apiv1.CodeAccountTwice:
		return account.Name + " also appears earlier in the list" + byID
	case apiv1.CodeSeatLimitReached:
		return fmt.Sprintf("%s: no seat is free in area %s", account.Name, account.Area)
	}
	return fmt.Sprintf("%s: %s", account.Name, row.Code)
}

// formatExport prepares exported CSV for saving in a file that Excel can open. The result is a workbook if the file's
// name asks for one. Otherwise, non-ASCII text gets a byte-order mark, so that Excel reads it as UTF-8.
func formatExport(file string, text []byte) ([]byte, error) {
	if command.IsWorkbook(file) {
		rows, err := sheet.ReadCSV(text)
		if err != nil {
			return nil, err
		}
		return sheet.Workbook(nil, sheet.TextTable("Named users", rows))
	}
	if bytes.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return append([]byte("\ufeff"), text...), nil
	}
	return text, nil
}
