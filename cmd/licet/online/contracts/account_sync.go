package contracts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/directory"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
)

func accountSyncVerb() command.Verb {
	flags := slices.Concat(directory.Flags(), []cli.Flag{syncAreaFlag()}, columnFlags())
	flags = append(flags, &cli.StringFlag{
		Name: "block-missing",
		Usage: "block active users who are missing from the list, in the areas that it covers; " +
			"fail without changes if there are more than `N`",
	})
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
			"Users who are not listed stay unchanged, unless you pass --block-missing.",
	}
}

// accountSync makes the named users of an instance match a file or an LDAP directory. An instance is one installation
// of an application, and is identified by its serial number. Each of its users belongs to an area, such as "extranet".
func accountSync(s *command.Session) error {
	hasFile := len(s.Args) > 1 && s.Args[1] != ""
	if !hasFile && !s.IsSet("ldap") {
		return s.Usagef("FILE or --ldap URL is missing")
	}
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	maxMissing := uint64(0)
	if s.IsSet("block-missing") {
		if maxMissing, err = humanize.ParseUint(s.String("block-missing"), 1, signed.MaxQuantity); err != nil {
			return s.Usagef("--block-missing: %v", err)
		}
	}
	file, err := readSyncFile(s, serial)
	if err != nil {
		return err
	}
	list, emptiedAreas, err := readActiveUsers(s, serial, file)
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Synced], error) {
		options := []client.SyncOption{
			client.BlockMissing(uint32(maxMissing)), //nolint:gosec // G115: ParseUint has checked the range
			client.EmptiedAreas(emptiedAreas...),
		}
		return sendSyncToAnyVersion(ctx, s, c, serial, list, options)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	answer.Raw = withColumns(answer.Raw, file) // the JSON output also says which of the file's columns were read
	return command.PrintAnswer(s, answer, func(p *command.Page, result apiv1.Synced) {
		showSync(p, list, result, answer.DryRun)
	})
}

// sendSyncToAnyVersion is like sendSync, but also works with earlier versions of licet. Those reject the permanent
// ids by which renamed users are recognised, so it then clears the ids in list and tries again.
func sendSyncToAnyVersion(
	ctx context.Context, s *command.Session, c *client.Client, serial uint64,
	list []apiv1.StagedAccount, options []client.SyncOption,
) (*client.Answer[apiv1.Synced], error) {
	answer, err := sendSync(ctx, s, c, serial, list, options)
	rejectsIDs := client.CodeOf(err) == apiv1.CodeBadRequest && strings.Contains(err.Error(), "external_id")
	if !rejectsIDs {
		return answer, err
	}
	s.Note("the node runs an earlier version of licet, which does not recognise renamed users")
	for i := range list {
		list[i].ExternalID = ""
	}
	return sendSync(ctx, s, c, serial, list, options)
}

// sendSync sends a list at once, or in parts if it is long.
func sendSync(
	ctx context.Context, s *command.Session, c *client.Client, serial uint64,
	list []apiv1.StagedAccount, options []client.SyncOption,
) (*client.Answer[apiv1.Synced], error) {
	if estimateRequestSize(list) <= maxUnstagedBytes {
		return c.SyncAccounts(ctx, serial, toListedAccounts(list), options...)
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
	progress := s.NewProgress("users sent", int64(len(list)), formatCount)
	upload, err := c.Stage(ctx, serial, list, func(accounts int) { progress.Add(int64(accounts)) })
	progress.Done()
	if err == nil {
		answer, err = apply(upload)
	}
	var e *client.Error
	rejected := errors.As(err, &e) && e.Status >= http.StatusBadRequest && e.Status < http.StatusInternalServerError
	dryRunDone := err == nil && answer.DryRun
	// Keep the upload if the outcome is unknown, because the cluster may still apply the request.
	if rejected || dryRunDone {
		_, _ = c.DropStaged(ctx, serial, upload.Staging) // otherwise the cluster forgets it in an hour
	}
	return answer, err
}

func formatCount(n int64) string { return strconv.FormatInt(n, 10) }

// readSyncFile reads FILE, or returns nil if the sync asks a directory.
func readSyncFile(s *command.Session, serial uint64) (*accountlist.List, error) {
	if s.IsSet("ldap") {
		if len(s.Args) > 1 {
			return nil, s.Usagef("pass either FILE or --ldap, not both")
		}
		for _, f := range columnFlags() {
			if name := f.Names()[0]; s.IsSet(name) {
				return nil, s.Usagef("--%s applies only to a FILE, and can't be used with --ldap", name)
			}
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

// readActiveUsers returns the active users of the file, or else of the directory, and the areas in which all
// listed users are inactive.
func readActiveUsers(
	s *command.Session, serial uint64, file *accountlist.List,
) (list []apiv1.StagedAccount, emptied []string, err error) {
	if file != nil {
		return selectActiveUsers(s, file.Accounts)
	}
	return readDirectoryUsers(s, serial)
}

// selectActiveUsers returns the people that a file lists as active. The others have left, and count as
// missing from the file (rule A3). emptiedAreas are the areas with only inactive people. The cluster must be told about
// them, because --block-missing otherwise covers only the areas that occur in the list.
func selectActiveUsers(
	s *command.Session, all []accountlist.Account,
) (list []apiv1.StagedAccount, emptiedAreas []string, err error) {
	if err := checkUniqueUserNames(s.Args[1], all); err != nil {
		return nil, nil, err
	}
	hasActiveUser := map[string]bool{}
	var active []accountlist.Account
	for _, account := range all {
		if !account.Blocked {
			active = append(active, account)
		}
		hasActiveUser[account.Area] = hasActiveUser[account.Area] || !account.Blocked
	}
	if err := checkIDs(s.Args[1], active); err != nil {
		return nil, nil, err
	}
	for _, area := range slices.Sorted(maps.Keys(hasActiveUser)) {
		if !hasActiveUser[area] {
			emptiedAreas = append(emptiedAreas, area)
		}
	}
	if inactive := len(all) - len(active); inactive > 0 && !s.IsSet("block-missing") {
		s.Note("%d of %d people in the list are not active, so licet treats them as missing from the list. "+
			"Use --block-missing N to block them", inactive, len(all))
		// Without --block-missing, the areas are needed only for an empty list, which the API would otherwise reject.
		if len(active) > 0 {
			emptiedAreas = nil
		}
	}
	return toStagedAccounts(active), emptiedAreas, nil
}

// checkUniqueUserNames refuses a file that lists a user twice.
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
				Detail: fmt.Sprintf(
					"%s: lines %d and %d have the same permanent id: %s",
					file,
					first,
					account.Line,
					account.ExternalID,
				),
				Next: "List each person once. If these are different people, " +
					"choose other ids with --id-column COLUMN, or --id-column none.",
			}
		}
		lineByID[account.ExternalID] = account.Line
	}
	return nil
}

// estimateRequestSize returns the approximate size of a list as JSON, in bytes.
func estimateRequestSize(list []apiv1.StagedAccount) (n int) {
	for _, a := range list {
		n += len(a.Name) + len(a.Area) + len(a.ExternalID) + len(`{"name":"","area":""},`)
	}
	return n
}

// showSync counts the results, and lists the users who got no seat. In a dry run, it lists those who would change.
func showSync(p *command.Page, list []apiv1.StagedAccount, x apiv1.Synced, dryRun bool) {
	heading := "WITHOUT A SEAT"
	listedResults := []string{"created_blocked", "still_blocked", "not_moved"}
	if dryRun {
		heading = "WOULD CHANGE"
		listedResults = []string{"created_active", "created_blocked", "activated", "moved", "renamed"}
	}
	counts := map[string]int{}
	var rows [][]string
	for i, result := range noun.SyncResults(x) {
		// The results are in the order of the list, and Renamed holds sorted indexes into the list.
		if _, renamed := slices.BinarySearch(x.Renamed, uint32(i)); renamed && result == "unchanged" {
			result = "renamed"
		}
		counts[result]++
		if i < len(list) && slices.Contains(listedResults, result) {
			rows = append(rows, []string{list[i].Name, list[i].Area, result})
		}
	}
	var fields []string
	for _, result := range slices.Sorted(maps.Keys(counts)) {
		fields = append(fields, result, fmt.Sprint(counts[result]))
	}
	if x.MissingTotal > 0 {
		fields = append(fields, "blocked, not listed", humanize.FormatUint(x.MissingTotal))
	}
	for _, name := range x.Missing {
		rows = append(rows, []string{name, "", "not_listed"})
	}
	p.Fields(fields...)
	if len(rows) > 0 {
		p.Line("")
		p.Table([]string{heading, "AREA", "RESULT"}, rows)
	}
}

func syncAreaFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name: "area",
		Usage: "`AREA[=FILTER]`: assign the users who match FILTER, or all users in FILE, to the area; " +
			"if you repeat the flag, the first match wins",
	}
}
