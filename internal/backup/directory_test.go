package backup

import (
	"bytes"
	"crypto/ed25519"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Hourly backups for two months leave a few generations. Another node's file, and one that somebody
// renamed, stay.
func TestGenerations(t *testing.T) {
	v, dir := view(t, 0), t.TempDir()
	store := func(node, name string, at time.Time) {
		h := header
		h.Cluster, h.Node, h.Created = v.ClusterID(), node, at
		var text bytes.Buffer
		if err := Write(&text, v, h, testKey(2), false); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name+FileName(h)), text.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	store("paris", "", header.Created)
	store("lyon", "before-upgrade-", header.Created)
	const hours = 60*24 - 3
	for hour := 0; hour <= hours; hour += 3 {
		store("lyon", "", header.Created.Add(time.Duration(hour)*time.Hour))
		if err := Prune(dir, func(s Stored) bool { return s.Node == "lyon" }); err != nil {
			t.Fatal(err)
		}
	}
	list, err := List(dir)
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, s := range list {
		got += s.Created.Format("01-02T15 ")
	}
	const want = "07-30T21 07-30T18 07-30T15 07-30T00 07-29T00 07-28T00 07-27T00 07-26T00 07-25T00 07-24T00 07-20T00 07-13T00 07-06T00 06-29T00 06-01T00 06-01T00 "
	if got != want {
		t.Errorf("kept are\n%s, not\n%s", got, want)
	}
}

// Check finds damage whether it loads the state or not.
func TestCheck(t *testing.T) {
	v := view(t, 3)
	whole := write(t, v, testKey(2))
	for _, size := range []int64{int64(len(whole)), maxLoadedBytes + 1} {
		if err := Check(bytes.NewReader(whole), size, v.SigningKeys()); err != nil {
			t.Errorf("as %d bytes: %v", size, err)
		}
		altered := bytes.Clone(whole)
		altered[len(whole)/2] ^= 1
		for what, err := range map[string]error{
			"altered":     Check(bytes.NewReader(altered), size, v.SigningKeys()),
			"extra data":  Check(bytes.NewReader(append(bytes.Clone(whole), 0)), size, v.SigningKeys()),
			"cut off":     Check(bytes.NewReader(whole[:len(whole)-1]), size, v.SigningKeys()),
			"another key": Check(bytes.NewReader(whole), size, []ed25519.PublicKey{public(testKey(3))}),
		} {
			if err == nil {
				t.Errorf("as %d bytes, %s: it passes", size, what)
			}
		}
	}
}
