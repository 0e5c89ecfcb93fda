package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// TestPagesNameCommandsThatExist: commands of licet in the sentences and tables of all pages, and in fences that no test runs, exist with the
// flags that stand there.
func TestPagesNameCommandsThatExist(t *testing.T) {
	t.Parallel()
	named := 0
	for _, name := range pages(t) {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		prose := regexp.MustCompile("(?ms)^```.*?^```$").ReplaceAllString(string(text), "")
		var commands []string
		for _, m := range regexp.MustCompile("`licet ([a-z][^`]*)`").FindAllStringSubmatch(prose, -1) {
			commands = append(commands, m[1])
		}
		for _, s := range mustReadPage(t, name) {
			for _, f := range s.fences {
				if s.excuse+f.excuse == "" {
					continue
				}
				for _, m := range regexp.MustCompile(`(?m)^(?:\S*/)?licet ([a-z][^|;#\n]*)`).FindAllStringSubmatch(strings.ReplaceAll(f.text, "\\\n", " "), -1) {
					commands = append(commands, m[1])
				}
			}
		}
		for _, command := range commands {
			checkCommand(t, name, command)
		}
		named += len(commands)
	}
	if named < 150 {
		t.Errorf("%d commands found: the pattern no longer fits the text", named)
	}
}

// TestSourcesNameCommandsThatExist: so do those that errors, notices and help tell people to use.
func TestSourcesNameCommandsThatExist(t *testing.T) {
	t.Parallel()
	named := 0
	err := filepath.WalkDir("..", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && (e.Name() == "e2e" || strings.HasPrefix(e.Name(), ".") && e.Name() != ".."):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(name)
		for _, m := range regexp.MustCompile("`licet ([a-z][^`\"]*)").FindAllStringSubmatch(string(text), -1) {
			checkCommand(t, name, m[1])
			named++
		}
		return err
	})
	if err != nil || named < 100 {
		t.Errorf("%d commands found: %v", named, err)
	}
}

// helps are what the program says of its commands. Three tests read nearly all of them.
var helps = struct {
	sync.Mutex
	of map[string]string
}{of: map[string]string{}}

func helpOf(command string) string {
	helps.Lock()
	defer helps.Unlock()
	if helps.of[command] == "" {
		_, out, errs := runHere(nil, append(strings.Fields(command), "--help")...)
		helps.of[command] = out + errs
	}
	return helps.of[command]
}

// checkCommand follows a command down to the words that are no commands, and looks for its flags.
func checkCommand(t *testing.T, page, text string) {
	t.Helper()
	text = strings.NewReplacer("[", " ", "]", " ", `\|`, " ", ",", " ").Replace(text)
	words := strings.Fields(text)
	command := words[0]
	for _, word := range words[1:] {
		if !strings.Contains(helpOf(command), "Usage: licet "+command+" COMMAND") || !regexp.MustCompile(`^[a-z][a-z-]*$`).MatchString(word) {
			break
		}
		command += " " + word
	}
	help := helpOf(command)
	if !strings.Contains(help, "Usage: licet "+command) {
		t.Errorf("%s: `licet %s`: its help is\n%s", strings.TrimPrefix(page, "../"), text, help)
		return
	}
	for _, word := range words {
		if word == "--" {
			break
		}
		flag, _, _ := strings.Cut(word, "=")
		// `licet --help` has the flags of all commands.
		if strings.HasPrefix(flag, "--") && !regexp.MustCompile(regexp.QuoteMeta(flag)+`[ ,\n]`).MatchString(help+helpOf("")) {
			t.Errorf("%s: `licet %s`: there is no %s:\n%s", strings.TrimPrefix(page, "../"), text, flag, help)
		}
	}
}
