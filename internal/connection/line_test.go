package connection

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestConnectionString(t *testing.T) {
	want := File{Endpoints: []string{"https://a:1", "https://b:1"}, Token: "licet_secret"}
	line := want.ConnectionString()
	for name, pasted := range map[string]string{
		"as it is":        line,
		"quoted":          " “" + line + "”\r\n",
		"ending a phrase": line + ".",
		"in a reply":      "> " + line[:30] + "\r\n> " + line[30:60] + "\u200b" + line[60:],
		"saved in a file": write(t, filepath.Join(t.TempDir(), DefaultName), "\ufeff"+line+"\r\n"),
	} {
		f, err := Find(func(string) string { return pasted }, "acme", false)
		if err != nil || f.Token != want.Token || !slices.Equal(f.Endpoints, want.Endpoints) ||
			IsConnectionString(f.Path) {
			t.Errorf("%s: Find = %+v, %v; want %+v, without the string as its path", name, f, err, want)
		}
	}
	for _, damaged := range []string{
		line[:len(line)-1], line[:60], line[:40] + line[44:], line + line,
		File{}.ConnectionString(),
	} {
		_, err := Read(damaged)
		if err == nil || !strings.Contains(err.Error(), "copy all of it") || strings.Contains(err.Error(), damaged[:30]) {
			t.Errorf("Read(%q) returned %v, want advice to copy it again that doesn't quote it", damaged, err)
		}
	}
}
