package install

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/transport"
)

// install writes the node's configuration and secrets, either all or none. It writes and checks them in a staging
// directory, calls prepare, and moves them into place only if prepare succeeds.
func (inst *installer) install(shared config.Shared, prepare func(config.Config) error) (c config.Config, err error) {
	files, err := inst.renderFiles(shared)
	if err != nil {
		return c, err
	}
	if err := errors.Join(os.MkdirAll(inst.configDir, 0o700), os.MkdirAll(inst.dataDir(), 0o700)); err != nil {
		return c, inst.explainFileError(err)
	}
	stagingDir, err := os.MkdirTemp(inst.configDir, ".new-")
	if err != nil {
		return c, inst.explainFileError(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(stagingDir)) }()
	for name, contents := range files {
		if err := transport.WriteSecret(filepath.Join(stagingDir, name), contents); err != nil {
			return c, inst.explainFileError(err)
		}
	}
	if c, err = loadAndCheckConfig(filepath.Join(stagingDir, configFile)); err != nil {
		return c, inst.Usagef("%s", strings.ReplaceAll(err.Error(), stagingDir, inst.configDir))
	}
	if _, err := server.LoadCertificates(c, nil); err != nil {
		return c, err
	}
	if err := prepare(c); err != nil {
		return c, err
	}
	moveErr := inst.moveIntoPlace(stagingDir, files)
	chownErr := inst.chownToServiceUser(inst.configDir)
	if err := errors.Join(moveErr, chownErr); err != nil {
		return c, inst.explainFileError(err)
	}
	// An existing member already has its data directory, and may be using it.
	if !inst.isConverting {
		if err := inst.chownToServiceUser(inst.dataDir()); err != nil {
			return c, inst.explainFileError(err)
		}
	}
	return config.Load(inst.configPath(), nil, nil)
}

func loadAndCheckConfig(path string) (config.Config, error) {
	c, err := config.Load(path, nil, nil)
	if err == nil {
		err = c.CheckFiles()
	}
	if err == nil {
		_, err = server.ConsoleURL(c)
	}
	return c, err
}

// withDataDirRollback runs prepare. If that fails, it removes what was added to the data directory.
func (inst *installer) withDataDirRollback(prepare func() error) error {
	before, err := os.ReadDir(inst.dataDir())
	if err != nil {
		return inst.explainFileError(err)
	}
	if err = prepare(); err == nil {
		return nil
	}
	after, _ := os.ReadDir(inst.dataDir()) // it could be read a moment ago
	for _, e := range after {
		if !slices.ContainsFunc(before, func(old fs.DirEntry) bool { return old.Name() == e.Name() }) {
			_ = os.RemoveAll(filepath.Join(inst.dataDir(), e.Name())) // the first error is the one to report
		}
	}
	return err
}

// moveIntoPlace moves the files from the staging directory to the node's directory. The configuration comes last,
// because the service starts as soon as that file exists. An existing file with different contents is kept under
// another name, because it may be the only copy of a key. Only an old join token is overwritten.
func (inst *installer) moveIntoPlace(stagingDir string, files map[string][]byte) error {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return name == configFile })
	for _, name := range append(names, configFile) {
		path := filepath.Join(inst.configDir, name)
		old, err := os.ReadFile(path)
		differs := err == nil && !bytes.Equal(old, files[name])
		if differs && name != joinTokenFile {
			backup := path + time.Now().UTC().Format(".before-20060102T150405Z")
			if err := os.Rename(path, backup); err != nil {
				return err
			}
			inst.Note("the previous %s was saved as %s", name, command.Sanitise(backup))
		}
		if err := os.Rename(filepath.Join(stagingDir, name), path); err != nil {
			return err
		}
	}
	return nil
}

// chownToServiceUser gives files that root has written to the user who runs the node. That user owns the
// configuration's directory.
func (inst *installer) chownToServiceUser(path string) error { return chownLike(inst.configDir, path) }
