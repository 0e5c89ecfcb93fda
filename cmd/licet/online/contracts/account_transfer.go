package contracts

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/input/accountlist"
)

// This file has `licet account import` and `licet account export`. An account is a named user of an instance: one
// installation of an application, identified by its serial number. Each user belongs to an area, which is a category of
// users.

func accountImportVerb() command.Verb {
	return command.Verb{
		Name: "import", Usage: "import named users from a CSV or Excel file, all or none",
		Args: []string{"INSTANCE", "FILE"}, Run: accountImport,
		Flags: command.WriteFlags(append(columnFlags(),
			&cli.StringFlag{
				Name:  "area",
				Usage: "`AREA` for all users (default: the file's area column, or the instance's only area)",
			})...),
		About: "FILE is an unmodified user export from Entra ID, Microsoft 365, Google Workspace, Okta or\n" +
			"Active Directory, or your own file with the columns \"name\", \"area\" and optionally\n" +
			"\"account state\" (Yes for active, No for blocked). If FILE is -, licet reads standard input.\n" +
			"licet reports which columns it used. If it can't tell, it says which flag to add. A file can\n" +
			"list up to 250,000 users.",
	}
}

func accountExportVerb() command.Verb {
	return command.Verb{
		Name: "export", Usage: "export all named users as CSV", Args: []string{"INSTANCE"}, Run: accountExport,
		Flags: command.ReadFlags(&cli.StringFlag{Name: "out", Usage: "write to `FILE`, which only you can read"}),
		About: "The output is always CSV, regardless of --output. With --out, the file is ready to open in\n" +
			"Excel: it is a workbook if its name ends in .xlsx, and otherwise CSV, with a byte-order mark if\n" +
			"it contains non-ASCII characters.",
	}
}

func accountExport(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	answer, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[[]byte], error) {
		return c.ExportAccounts(s.Ctx(), serial, o...)
	})
	if err != nil {
		return err
	}
	file := s.String("out")
	if file == "" {
		return s.Write(answer.Value)
	}
	sheet, err := formatExport(file, answer.Value)
	if err != nil {
		return err
	}
	if err := s.Save(file, sheet, command.SecretMode); err != nil {
		return err
	}
	s.Note("wrote %d bytes to %s", len(sheet), file)
	if answer.Revision != 0 {
		s.Note("the list is at revision %d, which you can pass to `licet account sync --if-revision`", answer.Revision)
	}
	return nil
}

func accountImport(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	file, err := readAccounts(s, serial, s.String("area"))
	if err != nil {
		return err
	}
	answer, err := importAccounts(s, serial, file.Accounts)
	if err != nil {
		return withRejectedRows(err, file.Accounts)
	}
	answer.Raw = withColumns(answer.Raw, file) // the JSON output also says which of the file's columns were read
	return command.PrintAnswer(s, answer, showImported)
}

// importAccounts creates all users of a list, or none. A long list is staged: uploaded in parts, and then applied at
// once.
func importAccounts(
	s *command.Session, serial uint64, list []accountlist.Account,
) (*client.Answer[apiv1.Imported], error) {
	// The cluster's errors name lines, so the CSV must have each user on the same line as the original file. Write
	// returns nil if that is impossible. Such a list is staged too, because staged users carry their line numbers.
	text := accountlist.Write(list)
	return command.SendChange(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Imported], error) {
		if text != nil && len(text) <= maxUnstagedBytes {
			return c.ImportAccounts(ctx, serial, text)
		}
		apply := func(l apiv1.StagedList) (*client.Answer[apiv1.Imported], error) {
			return c.ImportStaged(ctx, serial, l)
		}
		return stageAndApply(ctx, s, c, serial, toStagedAccounts(list), apply)
	})
}

func showImported(p *command.Page, x apiv1.Imported) {
	p.Confirm("create", "%d active and %d blocked users", x.Active, x.Blocked)
}
