package harness

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Contents is all that requests can change but the memory of requests, which grows
// with every one that a rule refused. It wants all nodes up and in one state.
func (c *Cluster) Contents() string {
	c.T.Helper()
	for _, n := range c.Nodes {
		if !n.Running() {
			c.T.Fatalf("%s ended with exit code %d", n.ID, n.ExitCode())
		}
	}
	c.Settled()
	// The digests agree, so one node speaks for all.
	var text strings.Builder
	for _, path := range []string{"/v1/contracts", "/v1/contracts/load", "/v1/instances", "/v1/settings", "/v1/keys"} {
		Eventually(c.T, path+" is answered", func() error {
			r, err := Ask("GET", c.Nodes[0].URL()+path, "")
			if err != nil || r.Status != http.StatusOK {
				return fmt.Errorf("%s, %w", r, err)
			}
			text.WriteString(r.Body + "\n")
			return nil
		})
	}
	a, err := c.Client.Members(c.T.Context())
	if err != nil {
		c.T.Fatal(err)
	}
	for _, m := range a.Value.Members {
		fmt.Fprintf(&text, "member %s %s %v\n", m.ID, m.Address, m.Voter)
	}
	return text.String()
}

// HostileBytes are what no client of ours would send.
func HostileBytes() map[string][]byte {
	header := "GET /healthz HTTP/1.1\r\nHost: x\r\n"
	return map[string][]byte{
		"nothing":             {},
		"zeros":               make([]byte, 64<<10),
		"noise":               bytes.Repeat([]byte{0xde, 0xad, 0xbe, 0xef, '\r', '\n'}, 5000),
		"half a TLS record":   {0x16, 0x03, 0x01, 0x40, 0x00, 0x01},
		"TLS of great length": append([]byte{0x16, 0x03, 0x01, 0xff, 0xff}, make([]byte, 70_000)...),
		"SSH":                 []byte("SSH-2.0-OpenSSH_9.9\r\n"),
		"HTTP/2 in the clear": []byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + strings.Repeat("\x00\x00\x04\x01", 1000)),
		"no version":          []byte("GET /healthz\r\n\r\n"),
		"endless header":      []byte(header + "X: " + strings.Repeat("x", 3<<20)),
		"many headers":        []byte(header + strings.Repeat("X-A: b\r\n", 200_000)),
		"two lengths":         []byte("POST /v1/instances HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n{}"),
		"length and chunks":   []byte("POST /v1/instances HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
		"negative length":     []byte("POST /v1/instances HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n"),
		"bad chunk": []byte("POST /v1/instances HTTP/1.1\r\nHost: x\r\n" +
			"Transfer-Encoding: chunked\r\n\r\nzzzz\r\n"),
		"pipelined junk":      []byte(strings.Repeat(header+"\r\n", 100) + strings.Repeat("\xff\x00junk\r\n", 1000)),
		"path that climbs":    []byte("GET /v1/../../../etc/passwd HTTP/1.1\r\nHost: x\r\n\r\n"),
		"NUL in the path":     []byte("GET /v1/contracts/a%00b HTTP/1.1\r\nHost: x\r\n\r\n"),
		"name of a raft peer": append([]byte{0x02}, bytes.Repeat([]byte{0x81, 0xa1}, 3000)...),
	}
}

// FilesWith lists the files below a path that have a text: plain, in base64 at any offset, or packed.
func FilesWith(t testing.TB, root, text string) (files []string) {
	t.Helper()
	forms := []string{text}
	for skip := range 3 {
		whole := []byte(text[skip:][:(len(text)-skip)/3*3])
		forms = append(forms, base64.StdEncoding.EncodeToString(whole), base64.URLEncoding.EncodeToString(whole))
	}
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(path) // directories have none, and a node's temporary files go
		if packed, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
			content, _ = io.ReadAll(packed)
		}
		if slices.ContainsFunc(forms, func(form string) bool { return bytes.Contains(content, []byte(form)) }) {
			files = append(files, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// Forgotten waits until no file of the cluster has a text, logs included, and verifies each node's trail.
func (c *Cluster) Forgotten(text string) {
	c.T.Helper()
	Eventually(c.T, "no file has the name", func() error {
		// Backups keep names, and a node writes its first one a minute after its start.
		scheduled := func(path string) bool { return filepath.Base(filepath.Dir(path)) == "backups" }
		if files := slices.DeleteFunc(FilesWith(c.T, c.Dir, text), scheduled); len(files) > 0 {
			return fmt.Errorf("%v", files)
		}
		return nil
	})
	c.On(c.Leader(), "cluster", "keys", "--out", c.Path("cluster.pem"))
	c.Settled()
	verify := []string{"audit", "verify", "--public-key", c.Path("cluster.pem")}
	for _, n := range c.Nodes {
		verify = append(verify, "--dir", n.DataDir())
	}
	if out := c.On(c.Leader(), verify...); !strings.Contains(out, "names were erased") {
		c.T.Errorf("audit verify printed %q, want a note that names were erased", out)
	}
}
