package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// What a name stands for is written, and stays what it is.
func TestSave(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		// prepare makes what is there before, below dir, and the file that is to have the text.
		prepare func(dir string) error
		file    string
		mode    os.FileMode
		// after is the mode of file afterwards.
		after os.FileMode
	}{
		"nothing is there":            {file: "out", mode: command.SecretMode, after: 0o600},
		"nothing is there, public":    {file: "out", mode: command.PublicMode, after: 0o644},
		"a secret that all can read":  {prepare: older("out", 0o666), file: "out", mode: command.SecretMode, after: 0o600},
		"a public file that few read": {prepare: older("out", 0o640), file: "out", mode: command.PublicMode, after: 0o640},
		"a link": {prepare: func(dir string) error {
			return errors.Join(os.Mkdir(dir+"/disk", 0o700), older("disk/file", 0o644)(dir), os.Symlink("disk/file", dir+"/out"))
		}, file: "disk/file", mode: command.SecretMode, after: 0o600},
		"a link to a link to nothing": {prepare: func(dir string) error {
			return errors.Join(os.Mkdir(dir+"/disk", 0o700), os.Symlink("../file", dir+"/disk/next"),
				os.Symlink(dir+"/disk/next", dir+"/out"))
		}, file: "file", mode: command.PublicMode, after: 0o644},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if c.prepare != nil {
				if err := c.prepare(dir); err != nil {
					t.Fatal(err)
				}
			}
			before, _ := os.Lstat(filepath.Join(dir, "out"))
			if err := command.Save(t.Context(), filepath.Join(dir, "out"), []byte("new"), c.mode); err != nil {
				t.Fatal(err)
			}
			if text, err := os.ReadFile(filepath.Join(dir, c.file)); err != nil || string(text) != "new" {
				t.Errorf("%s has %q, %v", c.file, text, err)
			}
			if got := commandtest.FileMode(t, filepath.Join(dir, c.file)); got != c.after {
				t.Errorf("its mode is %o", got)
			}
			after, err := os.Lstat(filepath.Join(dir, "out"))
			if err != nil || before != nil && after.Mode().Type() != before.Mode().Type() {
				t.Errorf("it has become %v, %v", after, err)
			}
			if left, _ := filepath.Glob(filepath.Join(dir, ".*")); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

func older(name string, mode os.FileMode) func(dir string) error {
	return func(dir string) error {
		name := filepath.Join(dir, name)
		return errors.Join(os.WriteFile(name, []byte("something older and longer"), mode), os.Chmod(name, mode))
	}
}

func TestSaveKeepsPrivateKeys(t *testing.T) {
	t.Parallel()
	const key = "-----BEGIN PRIVATE KEY-----\nMC4CAQAw\n-----END PRIVATE KEY-----\n"
	for content, isKept := range map[string]bool{
		key: true,
		strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"):            true,
		strings.ReplaceAll(key, "PRIVATE KEY", "CERTIFICATE") + key:        true,
		"\xff\xfe" + strings.Join(strings.Split(key, ""), "\x00") + "\x00": true, // UTF-16
		strings.ReplaceAll(key, "PRIVATE", "PUBLIC"):                       false,
		"a backup\x00\x00\x00w" + key:                                      false,
	} {
		dir := t.TempDir()
		file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
		if err := errors.Join(os.WriteFile(file, []byte(content), 0o600), os.Symlink(file, link)); err != nil {
			t.Fatal(err)
		}

		err := command.Save(t.Context(), link, []byte("new"), command.SecretMode)
		if after, _ := os.ReadFile(file); (err != nil) != isKept || (string(after) == content) != isKept {
			t.Errorf("%q has become %q, with the error %v", content, after, err)
		}
	}
}

func TestSaveIntoADevice(t *testing.T) {
	t.Parallel()
	device := filepath.Join(t.TempDir(), "null")
	if err := unix.Mknod(device, unix.S_IFCHR|0o666, int(unix.Mkdev(1, 3))); err != nil {
		t.Skipf("only root makes devices: %v", err)
	}
	if err := command.Save(t.Context(), device, []byte("new"), command.SecretMode); err != nil {
		t.Error(err)
	}
	if info, err := os.Lstat(device); err != nil || info.Mode().Type() != os.ModeDevice|os.ModeCharDevice {
		t.Errorf("it has become %v, %v", info, err)
	}
}

// A pipe gives its reader the text, and nobody waits for a reader longer than he wants to.
func TestSaveIntoAPipe(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := command.Save(ctx, pipe, []byte("new"), command.SecretMode); err == nil || !strings.Contains(err.Error(), "deadline") {
		t.Errorf("without a reader: %v", err)
	}
	// Another pipe: the attempt that was given up still waits at the first, and would end its reader's input.
	pipe += "-with-reader"
	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	got := make(chan string, 1)
	go func() {
		text, err := os.ReadFile(pipe)
		got <- fmt.Sprint(string(text), err)
	}()
	if err := command.Save(t.Context(), pipe, []byte("new"), command.SecretMode); err != nil {
		t.Error(err)
	}
	if text := <-got; text != "new<nil>" {
		t.Errorf("the reader got %s", text)
	}
}

// /dev/stdout and its like may be a log that others write to, too.
func TestSaveIntoAnOpenFile(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		t.Skip("this system has no /proc/self/fd")
	}
	log, err := os.OpenFile(filepath.Join(t.TempDir(), "log"), os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	fmt.Fprintln(log, "before")
	if err := command.Save(t.Context(), fmt.Sprintf("/dev/fd/%d", log.Fd()), []byte("new\n"), command.SecretMode); err != nil {
		t.Error(err)
	}
	fmt.Fprintln(log, "after")
	if text, err := io.ReadAll(io.NewSectionReader(log, 0, 100)); string(text) != "before\nnew\nafter\n" {
		t.Errorf("it has %q, %v", text, err)
	}
}

func TestWhatIsNotSaved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Symlink("loop", dir+"/loop"); err != nil {
		t.Fatal(err)
	}
	for name, says := range map[string]string{
		dir: "is a directory", dir + "/": "is a directory", dir + "/none/out": "no such file",
		dir + "/loop": "too many levels",
	} {
		if err := command.Save(t.Context(), name, nil, command.SecretMode); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("Save(%s) = %v, want an error with %q", name, err, says)
		}
	}
}

// "-" is the output, and has only what was asked for.
func TestSaveToTheOutput(t *testing.T) {
	t.Parallel()
	f := commandtest.NewFake(t, 201, `{"id":7,"name":"ci","role":"auditor","token":"licet_secret"}`)
	got := run(t, commandtest.EnvironFor(f.Server), "token", "create", "ci", "--role", "auditor", "--out", "-")
	if got.Code != command.ExitOK || got.Out != "licet_secret\n" {
		t.Errorf("token create --out -: got %+v, want only the token", got)
	}
}
