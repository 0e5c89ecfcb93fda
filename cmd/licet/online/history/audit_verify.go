package history

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/verify"
)

func auditVerifyVerb() command.Verb {
	return command.Verb{
		Name:  "verify",
		Usage: "check that nobody altered the audit trail",
		Run:   auditVerify,
		Flags: []cli.Flag{
			&cli.StringSliceFlag{
				Name: "dir",
				Usage: "data `DIRECTORY` of a node, or a copy of its audit directory; " +
					"repeat the flag to compare several",
			},
			&cli.StringSliceFlag{
				Name:  "file",
				Usage: "`FILE` with exported or copied entries; repeat the flag for consecutive files",
			},
			&cli.StringFlag{
				Name:  "public-key",
				Usage: "check the nodes' signatures, with the keys in `FILE` (`licet cluster keys --out FILE`)",
			},
			&cli.StringFlag{
				Name:  "checkpoints",
				Usage: "also check `FILE`, a copy of audit/checkpoints that you kept elsewhere",
			},
			&cli.BoolFlag{Name: "server", Usage: "also compare with the nodes in --endpoints"},
		},
		About: "Every audit entry contains a hash of all entries before it. The command follows this hash chain through the\n" +
			"files of nodes (--dir), which may keep running, or through exported files and continuous copies (--file).\n" +
			"It lists every entry that is altered, missing or out of order.\n" +
			"Somebody with write access to the files could also build a new chain, or remove the newest entries. To detect\n" +
			"this, each node signs its chain every hour and when it stops, and stores the signature in audit/checkpoints.\n" +
			"--public-key checks these signatures. Somebody who controls a node can sign too, so keep copies of the\n" +
			"checkpoints elsewhere. --server detects entries that were removed from the end.\n" +
			"To verify a copy from syslog, write only the text of each message into the file, without duplicates.\n" +
			"Exit codes:\n" +
			"  0  intact (in a pipe and in JSON: whole): the chain has no damage and no gaps\n" +
			"  3  damaged: an entry is altered, missing, repeated, out of order, or differs between nodes or from a checkpoint\n" +
			"  4  incomplete: no damage, but a node skipped entries by installing a snapshot, or the last entry is unfinished\n" +
			"  6  unverified: no damage, but a node in --endpoints did not respond\n" +
			"After a crash, a node rewrites an unfinished last entry automatically. If there is more damage, it first saves\n" +
			"a copy of the file with the suffix .damaged.",
	}
}

// verification is the result of `licet audit verify`, and also its JSON output.
type verification struct {
	State string `json:"state"`
	// Summary has the result for the files, with one report for each --dir or --file.
	*verify.Summary
	// Nodes has each node's newest entry. It is set only with --server.
	Nodes []nodeChain `json:"nodes,omitempty"`
	// checkpointsChecked is true if the files were compared with checkpoints.
	checkpointsChecked bool
}

func auditVerify(s *command.Session) error {
	if len(s.StringSlice("dir"))+len(s.StringSlice("file")) == 0 && !s.Bool("server") {
		return s.Usagef("--dir, --file or --server is missing")
	}
	paths, err := pathsToVerify(s)
	if err != nil {
		return err
	}
	anchors, err := readKeysAndCheckpoints(s)
	if err != nil {
		return err
	}
	summary, err := verify.All(paths, anchors)
	if err != nil {
		return command.Failf(command.ExitInternal, "", "the files can't be verified: %v", command.ShortenPathError(err))
	}
	result := verification{Summary: summary, checkpointsChecked: anchors != nil}
	if s.Bool("server") {
		if result.Nodes, err = readNodeChains(s); err != nil {
			return err
		}
		for i := range result.Nodes {
			defer result.Nodes[i].client.Close() //nolint:revive // the clients are needed until the function returns
		}
		if err := result.compareChains(s); err != nil {
			return err
		}
	}
	return reportVerification(s, &result)
}

// pathsToVerify returns the audit directories of --dir, followed by the files of --file.
func pathsToVerify(s *command.Session) ([]string, error) {
	var paths []string
	for _, dir := range s.StringSlice("dir") {
		found, err := findAuditDirectory(dir)
		if err != nil {
			return nil, s.Usagef("--dir: %v", command.ShortenPathError(err))
		}
		paths = append(paths, found)
	}
	for _, file := range s.StringSlice("file") {
		info, err := os.Stat(file)
		if err == nil && !info.Mode().IsRegular() {
			err = fmt.Errorf("%s is not a regular file", file)
		}
		if err != nil {
			return nil, s.Usagef("--file: %v", command.ShortenPathError(err))
		}
		paths = append(paths, file)
	}
	return paths, nil
}

// readKeysAndCheckpoints reads the public keys and the checkpoints to verify the files against. It returns nil without
// --public-key.
func readKeysAndCheckpoints(s *command.Session) (*verify.TrustAnchors, error) {
	keyFile := s.String("public-key")
	checkpointFile := s.String("checkpoints")
	switch {
	case keyFile == "" && checkpointFile != "":
		return nil, s.Usagef("--checkpoints requires --public-key")
	case keyFile == "":
		return nil, nil
	case len(s.StringSlice("dir"))+len(s.StringSlice("file")) == 0:
		return nil, s.Usagef("--public-key requires --dir or --file, because it checks files against checkpoints")
	}
	text, err := s.ReadPEM("--public-key", keyFile)
	if err != nil {
		return nil, err
	}
	anchors := new(verify.TrustAnchors)
	if anchors.Keys, err = client.ParsePublicKeys(text); err != nil {
		return nil, s.Usagef("--public-key: %s: %v", keyFile, err)
	}
	if checkpointFile == "" {
		return anchors, nil
	}
	text, err = s.ReadFile("--checkpoints", checkpointFile, auditdir.MaxExternalCheckpointBytes)
	if err != nil {
		return nil, err
	}
	anchors.ExternalCheckpoints = auditdir.SplitCheckpoints(string(text))
	if len(anchors.ExternalCheckpoints) == 0 {
		return nil, s.Usagef("--checkpoints: %s is empty", checkpointFile)
	}
	return anchors, nil
}

// findAuditDirectory returns the directory with the audit files. dir is a node's data directory, or the audit
// directory itself.
func findAuditDirectory(dir string) (string, error) {
	subdirectory := auditdir.Directory(dir)
	info, err := os.Stat(subdirectory)
	if err == nil && info.IsDir() {
		return subdirectory, nil
	}
	isAbsent := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrInvalid)
	if err != nil && !isAbsent {
		return "", err
	}
	// Check that dir is a readable directory, because HasFiles returns no clear error if it is a file.
	if _, err := os.ReadDir(dir); err != nil {
		return dir, err
	}
	found, err := auditdir.HasFiles(dir)
	if err != nil {
		return dir, err
	}
	if !found {
		return dir, fmt.Errorf("%s contains no audit trail files", dir)
	}
	return dir, nil
}
