package text

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/licet/licet/internal/atomicfile"
)

// MaxFile bounds a file of keys, certificates or a secret. A system's whole list of CAs has about 250 KB.
const MaxFile = 4 << 20

// ReadFile reads a file that a configuration names. A wrong name may lead to a log or a device, so
// it refuses more than MaxFile bytes.
func ReadFile(name string) ([]byte, error) {
	f, err := atomicfile.Open(name)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(f, MaxFile+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	if len(content) > MaxFile {
		tooLarge := fmt.Errorf("the file is larger than %d MiB; check that it is the right file", MaxFile>>20)
		return nil, &fs.PathError{Op: "read", Path: name, Err: tooLarge}
	}
	return content, nil
}
