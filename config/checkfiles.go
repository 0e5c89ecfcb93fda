package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// CheckFiles checks that every file that the configuration names exists, is a regular file and is readable. A
// secret (a private key, a token, the gossip key) must also be readable only by its owner, or be mounted by
// Kubernetes. A directory may be missing. CheckFiles reads no contents. Its error has one line for each problem,
// with the key.
func (c Config) CheckFiles() error {
	var errs []error
	for i := range allKeys {
		k := &allKeys[i]
		if k.fileKind == notAFile {
			continue
		}
		for _, name := range k.getTexts(&c) {
			if name == "" && !k.isRequired(&c) {
				continue
			}
			if err := checkFile(k.fileKind, name); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", k.name, err))
			}
		}
	}
	return errors.Join(errs...)
}

func checkFile(kind fileKind, name string) error {
	info, err := os.Stat(name)
	switch {
	case err != nil && kind == directory && errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil && kind == secretFile:
		// If the file doesn't exist, its name may be the secret itself, pasted into the wrong place.
		return fmt.Errorf("%w (the value is not shown, in case it is the secret itself; "+
			"this setting takes a file name, relative to the configuration file)", withoutPath(err))
	case err != nil:
		return fmt.Errorf("%s: %w", name, withoutPath(err))
	case kind == directory && !info.IsDir():
		return fmt.Errorf("%s: not a directory", name)
	case kind == directory:
		return nil
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s: not a regular file", name)
	case kind == secretFile && info.Mode().Perm()&0o077 != 0 && !isKubernetesSecret(info):
		return fmt.Errorf("%s: mode %04o lets other users access the secret; allowed: "+
			"0600 or stricter (chmod 600), or 0440 if the file belongs to root and to one of this process's groups",
			name, info.Mode().Perm())
	}
	f, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, withoutPath(err))
	}
	return f.Close()
}

// withoutPath is the system's error without the file's name.
func withoutPath(err error) error {
	var pathErr *fs.PathError
	if errors.As(err, &pathErr) {
		return pathErr.Err
	}
	return err
}
