package command

import (
	"context"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
)

const defaultEndpoints = "http://127.0.0.1:7001,http://127.0.0.1:7002,http://127.0.0.1:7003"

// globalFlags returns the flags of all commands. They have no EnvVars, because the Session has its own environment,
// which FlagOrEnv reads.
func globalFlags() []cli.Flag {
	return []cli.Flag{
		StringFlag("endpoints", "comma-separated `URLS` of nodes. Any node can handle any request; "+
			"if one fails, licet tries the next (LICET_ENDPOINTS; default: from your login or connection file, or else "+
			defaultEndpoints+")"),
		StringFlag("token-file", "`FILE` with your token (LICET_TOKEN_FILE, or the token itself in LICET_TOKEN)"),
		StringFlag("ca",
			"`FILE` with the certificate authorities (CAs) of https endpoints (LICET_CA; default: the system's)"),
		StringFlag("client-cert", "`FILE` with your client certificate, if the nodes require one (LICET_CLIENT_CERT)"),
		StringFlag("client-key", "`FILE` with the private key of that certificate (LICET_CLIENT_KEY)"),
		StringFlag("timeout",
			"maximum `DURATION` of a request, including retries, up to 1h (LICET_TIMEOUT; default 15s)"),
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "`FORM` of the output: short, wide, json, " +
			"or for lists and reports csv or FILE.xlsx (LICET_OUTPUT; default: table, which fits a terminal)"},
	}
}

// FlagOrEnv returns a flag's value if the flag is set, and otherwise the environment variable's. source names the one
// that was used, for error messages.
func (s *Session) FlagOrEnv(flag, variable string) (value, source string) {
	if s.IsSet(flag) {
		return s.String(flag), "--" + flag
	}
	return s.Getenv(variable), variable
}

func (s *Session) outputForm() string {
	form, _ := s.FlagOrEnv("output", "LICET_OUTPUT")
	return form
}

// OutputFormat returns the format in which the command prints: table, json, csv or yaml. The user's choices short and
// wide are both tables.
func (s *Session) OutputFormat() string {
	switch form := s.outputForm(); {
	case form == OutputJSON:
		return OutputJSON
	case IsWorkbook(form), form == outputCSV && (s.IsSet("output") || s.followsCSVVariable()):
		return outputCSV // an Excel workbook gets the same rows as CSV
	case form == OutputYAML && s.IsSet("output"): // LICET_OUTPUT can't select yaml
		return OutputYAML
	}
	return OutputTable
}

// Interactive reports whether a person reads the output at a terminal.
func (s *Session) Interactive() bool { return s.interactive && s.OutputFormat() == OutputTable }

// AtTerminal reports whether the output is laid out for a terminal. Unlike Interactive, it follows LICET_FORCE_TTY.
func (s *Session) AtTerminal() bool { return s.outScreen != nil && s.OutputFormat() == OutputTable }

// Short reports whether tables show only the columns that most people need.
func (s *Session) Short() bool { return s.outputForm() == outputShort || s.AtTerminal() && !s.Wide() }

// Wide reports whether tables show all columns.
func (s *Session) Wide() bool { return s.outputForm() == outputWide }

// Brief reports whether a change is confirmed in a sentence, instead of printing the whole object.
func (s *Session) Brief() bool { return s.OutputFormat() == OutputTable && !s.Wide() }

// PrintsList reports whether a command prints a list or a report, which -o can turn into CSV or a workbook. The help
// decides: a list is whatever its summary calls one. name is the command's whole name, such as "pool list".
func PrintsList(name string, c *cli.Command) bool {
	return strings.HasPrefix(c.Usage, "list ") || strings.HasPrefix(name, "report ")
}

// Spreadsheet reports whether the output is CSV or a workbook.
func (s *Session) Spreadsheet() bool { return s.OutputFormat() == outputCSV }

// followsCSVVariable reports whether LICET_OUTPUT=csv applies to the command. Other lists need -o csv.
func (s *Session) followsCSVVariable() bool {
	name := s.Name()
	return strings.HasSuffix(name, " list") || strings.HasPrefix(name, "report ") ||
		name == "cluster members" || name == "denials"
}

// Timeout is the time for a request with all its attempts.
func (s *Session) Timeout() (time.Duration, error) {
	text, source := s.FlagOrEnv("timeout", "LICET_TIMEOUT")
	if text == "" && !s.IsSet("timeout") {
		return client.DefaultTimeout, nil
	}
	d, err := noun.ParseDuration(text, time.Nanosecond, time.Hour)
	return d, s.labelError(source, err)
}

// checkOutputForm validates --output, or else LICET_OUTPUT. Only the flag can ask for yaml or a workbook.
func (s *Session) checkOutputForm() error {
	form, source := s.FlagOrEnv("output", "LICET_OUTPUT")
	fromFlag := s.IsSet("output")
	switch {
	case form == "" && !fromFlag, form == OutputTable, form == outputShort, form == outputWide, form == OutputJSON:
		// Every command supports these forms.
	case form == OutputYAML && fromFlag:
		if s.Name() != "pool show" {
			return s.Usagef("--output: only `licet pool show` prints yaml; use json")
		}
	case form == outputCSV, IsWorkbook(form) && fromFlag:
		// With LICET_OUTPUT=csv, a command that has no list prints a table instead.
		if fromFlag && !PrintsList(s.Name(), s.Command) {
			return s.Usagef("--output: only lists can be printed as csv")
		}
	case strings.HasSuffix(form, ".csv"):
		return s.Usagef("%s: to save CSV, use -o csv > %.40s", source, form)
	default:
		return s.Usagef("%s: %.40q is not table, short, wide, json, csv or a file that ends in "+workbookExtension,
			source, form)
	}
	return nil
}

// ReadFlags adds the flags of commands that read the cluster's state: --stale and --min-index.
func ReadFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.BoolFlag{
			Name:     "stale",
			Category: SharedFlags,
			Usage:    "accept data that may be out of date; this works without a leader",
		},
		TopicFlag(SharedFlags, "min-index", "wait until the node has applied Raft index `N`"),
	)
}

// ReadOptions converts --stale and --min-index to options of the client.
func (s *Session) ReadOptions() ([]client.ReadOption, error) {
	var options []client.ReadOption
	if s.Bool("stale") {
		options = append(options, client.Stale())
	}
	if s.IsSet("min-index") {
		n, err := s.IndexFlag("min-index")
		return append(options, client.MinIndex(n)), err
	}
	return options, nil
}

// WriteFlags adds the flags of commands that change the cluster's state: --dry-run and --request-id.
func WriteFlags(more ...cli.Flag) []cli.Flag {
	return append(more, DryRunFlag(), RequestIDFlag())
}

// DryRunFlag returns --dry-run. Use it alone for writes that are harmless to repeat, and so need no request id.
func DryRunFlag() cli.Flag {
	return BoolFlag("dry-run", "show what would happen, and change nothing")
}

// RequestIDFlag returns --request-id. Use it alone for writes that have no dry run.
func RequestIDFlag() cli.Flag {
	return TopicFlag(SharedFlags, "request-id",
		"retry the request `ID`, whose outcome is unknown; the cluster applies it only once")
}

// WriteContext returns a context that passes --request-id, --dry-run and --if-revision to the client.
func (s *Session) WriteContext() (context.Context, error) {
	ctx := s.Ctx()
	if s.IsSet("request-id") {
		if err := client.CheckRequestID(s.String("request-id")); err != nil {
			return nil, s.Usagef("--request-id: %v", err)
		}
		ctx = client.WithRequestID(ctx, s.String("request-id"))
	}
	if s.Bool("dry-run") {
		ctx = client.WithDryRun(ctx)
	}
	revision, err := s.IDFlag("if-revision")
	return client.WithRevision(ctx, revision), err
}

// WatchFlags adds --watch and --every, for commands whose output can refresh itself.
func WatchFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		BoolFlag("watch", "show every change, until you press q or Ctrl-C"),
		TopicFlag(SharedFlags, "every", "with --watch: refresh every `DURATION`, 1s to 1h (default 2s)"),
	)
}

// ViewFlags adds both ReadFlags and WatchFlags.
func ViewFlags(more ...cli.Flag) []cli.Flag { return ReadFlags(WatchFlags(more...)...) }
