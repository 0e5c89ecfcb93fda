package client

import (
	"os"
	"path/filepath"
	"sync"

	"github.com/licet/licet/internal/input/text"
)

// maxTokenFileBytes is the size of the largest token file that is read again, in bytes.
const maxTokenFileBytes = 16 << 10

// FollowTokenFile says that Token was read from a file. The client then reads that file again before
// each request, so that another program can replace the token before it expires. While the file is
// missing or empty, the client keeps the token that it has.
//
// FromEnvironment calls it for LICET_TOKEN_FILE. It has no effect if you change Token afterwards.
func (o *Options) FollowTokenFile(path string) {
	// The program may change its working directory.
	path, err := filepath.Abs(path)
	if err == nil && o.Token != "" {
		o.tokenFile = &tokenFile{path: path, initialToken: o.Token, lastToken: o.Token}
	}
}

// tokens returns the client's fixed token, and the function that it calls if there is none.
func (o *Options) tokens() (fixed string, current func() string) {
	if o.tokenFile != nil && o.tokenFile.initialToken == o.Token {
		return "", o.tokenFile.current
	}
	return o.Token, o.CurrentToken
}

// tokenFile is a file whose token may be replaced. It is safe for concurrent use.
type tokenFile struct {
	path, initialToken string

	mu        sync.Mutex
	lastToken string
}

func (f *tokenFile) current() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	// A pipe can be read only once, and opening it again would block.
	info, err := os.Stat(f.path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxTokenFileBytes {
		return f.lastToken
	}
	saved, err := os.ReadFile(f.path)
	token := text.Word(saved)
	if err == nil && token != "" && checkToken(token) == nil {
		f.lastToken = token
	}
	return f.lastToken
}
