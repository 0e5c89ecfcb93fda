package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// findOrBuildProgram returns the path of a licet executable. version is an existing executable, a commit to build, or
// empty to build the working tree. A build is written to file.
func findOrBuildProgram(ctx context.Context, version, file string) (string, error) {
	if info, err := os.Stat(version); err == nil && !info.IsDir() {
		return filepath.Abs(version)
	}
	return buildLicetAt(ctx, version, file)
}

// buildLicetAt builds a commit, or the working tree if commit is empty. It writes the executable to file, and returns
// that path.
func buildLicetAt(ctx context.Context, commit, file string) (_ string, err error) {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/licet/licet").Output()
	if err != nil {
		return "", fmt.Errorf("go list: %w", err)
	}
	tree := strings.TrimSpace(string(out))
	var steps [][]string
	if commit != "" {
		// Unpack the commit into a temporary directory, and build there.
		source := file + ".source"
		steps = [][]string{
			{"git", "-C", tree, "archive", "-o", source + ".tar", commit},
			{"mkdir", source},
			{"tar", "-xf", source + ".tar", "-C", source},
		}
		tree = source
		defer func() { err = errors.Join(err, os.RemoveAll(source), os.RemoveAll(source+".tar")) }()
	}
	steps = append(steps, []string{
		"go", "build", "-C", tree, "-trimpath", "-buildvcs=false", "-tags=hashicorpmetrics", "-o", file, "./cmd/licet",
	})
	for _, argv := range steps {
		c := exec.CommandContext(ctx, argv[0], argv[1:]...)
		c.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := c.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%s: %w\n%s", strings.Join(argv, " "), err, out)
		}
	}
	return file, nil
}
