//go:build browser

package e2e

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"html"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// pictures is a directory for a picture of each page that the tests see.
var pictures = flag.String("pictures", "", "save a picture of each page in this directory")

// browser is a person at the console, who finds things by what they are called. Every page that it sees is checked for accessibility.
type browser struct {
	t     *testing.T
	ctx   context.Context
	check string
	seen  map[string]bool
}

func newBrowser(t *testing.T) *browser {
	t.Helper()
	check, err := os.ReadFile("testdata/accessible.js")
	if err != nil {
		t.Fatal(err)
	}
	// CI runs as root, which the sandbox refuses. The issuer's certificate is the test's own, and no other host can be reached.
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.DisableGPU, chromedp.IgnoreCertErrors, chromedp.Env("TZ=Europe/Paris"),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), chromedp.Flag("no-proxy-server", true), chromedp.WSURLReadTimeout(2*time.Minute))
	ctx, stop := chromedp.NewExecAllocator(context.WithoutCancel(t.Context()), options...)
	t.Cleanup(stop)
	ctx, stop = chromedp.NewContext(ctx)
	t.Cleanup(stop)
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(1200, 700)); err != nil {
		t.Fatalf("chromium: %v", err)
	}
	b := &browser{t, ctx, string(check), map[string]bool{}}
	b.must(chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}))
	return b
}

func inBrowser[T any](b *browser, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	value, err := chromedp.Run(ctx, action)
	b.must(nil, err)
	return value
}

func (b *browser) must(_ any, err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *browser) eval(script string) string {
	b.t.Helper()
	return inBrowser(b, chromedp.Evaluate[string](script))
}

func (b *browser) withoutScripts() *browser {
	b.must(chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}))
	return b
}

func (b *browser) words() string {
	return strings.Join(strings.Fields(b.eval("document.body.innerText")), " ")
}

func (b *browser) open(address string) *browser {
	b.t.Helper()
	return b.load(chromedp.Navigate(address))
}

func (b *browser) signIn(n *Node, token string) *browser {
	b.t.Helper()
	return b.open(n.URL()).fill("Token", token).click("Sign in")
}

func (b *browser) load(action chromedp.Action[chromedp.Void]) *browser {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	b.must(chromedp.RunResponse(ctx, action))
	if kind := b.eval(`location.pathname + !!document.querySelector(".error") + !!document.querySelector(".notes")`); !b.seen[kind] {
		b.seen[kind] = true
		b.examine()
	}
	return b
}

func (b *browser) examine() {
	b.t.Helper()
	for _, look := range []struct {
		scheme string
		width  int64
	}{{"dark", 360}, {"light", 1200}} {
		b.must(chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: look.scheme}}}))
		inBrowser(b, chromedp.EmulateViewport(look.width, 700))
		path := b.eval("location.pathname")
		if faults := b.eval(b.check); faults != "" {
			b.t.Errorf("%s, %v: %s", path, look, faults)
		}
		if *pictures != "" {
			b.picture(filepath.Join(*pictures, b.t.Name()+strings.ReplaceAll(path, "/", "-")+"-"+look.scheme+".png"))
		}
	}
}

func (b *browser) picture(file string) {
	b.must(nil, os.WriteFile(file, inBrowser(b, chromedp.FullScreenshot(100)), 0o644))
}

// find is a script for the link, button or field of a name. It waits for it, as pages follow the cluster.
func (b *browser) find(name string) string {
	b.t.Helper()
	script := fmt.Sprintf(`[...document.querySelectorAll("a, button, input, select, textarea")].find(e => (e.ariaLabel ?? (e.labels?.[0] ?? e).textContent) === %q)`, name)
	eventually(b.t, "the page has "+name, func() error {
		if b.eval(script+`?.tagName ?? ""`) == "" {
			return errors.New(b.words())
		}
		return nil
	})
	return script
}

// click follows links and presses buttons, one after the other.
func (b *browser) click(names ...string) *browser {
	b.t.Helper()
	for _, name := range names {
		// In one step, so that a page that redraws itself can't move it from under the pointer.
		script := b.find(name) + `.click(), ""`
		b.load(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
			_, err := chromedp.Evaluate[string](script)(ctx, t)
			return err
		}))
	}
	return b
}

// fill takes labels and what to enter there: for a file its name, for a box any text that ticks it.
func (b *browser) fill(pairs ...string) *browser {
	b.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		field := b.find(pair[0])
		if pair[0] == "File" {
			inBrowser(b, chromedp.SetUploadFiles(chromedp.CSS("input[type=file]"), pair[1:]))
		} else if got := b.eval(fmt.Sprintf(`(e => (e.checked = true, e.value = %q, e.value))(%s)`, pair[1], field)); got != pair[1] {
			b.t.Fatalf("%s does not take %q", pair[0], pair[1])
		}
	}
	return b
}

func (b *browser) value(label string) string { return b.eval(b.find(label) + ".value") }

// types presses keys in a field.
func (b *browser) types(label, keys string) *browser {
	b.eval(b.find(label) + `.focus(), ""`)
	inBrowser(b, chromedp.KeyEvent(keys))
	return b
}

// sees waits until the page has all texts, and none of those that begin with "not ".
func (b *browser) sees(texts ...string) *browser {
	b.t.Helper()
	b.must(nil, poll(time.Minute, func() error {
		words := b.words()
		for _, want := range texts {
			if part, absent := strings.CutPrefix(want, "not "); strings.Contains(words, part) == absent {
				return fmt.Errorf("wanted %q on the page: %s", want, words)
			}
		}
		return nil
	}))
	return b
}

// complains wants an error next to a field.
func (b *browser) complains(label, want string) *browser {
	b.t.Helper()
	if got := b.eval(b.find(label) + `.parentNode.querySelector(".error")?.textContent ?? ""`); !strings.Contains(got, want) {
		b.t.Fatalf("%s has the error %q instead of %q: %s", label, got, want, b.words())
	}
	b.t.Log(b.eval(`document.querySelector(".error").textContent`))
	return b
}

// download is what a link leads to.
func (b *browser) download(name string) []byte {
	b.t.Helper()
	script := `fetch(` + b.find(name) + `.href).then(r => r.arrayBuffer()).then(x => btoa(String.fromCharCode(...new Uint8Array(x))))`
	content, err := base64.StdEncoding.DecodeString(inBrowser(b, chromedp.Evaluate[string](script, chromedp.EvalAwaitPromise)))
	b.must(nil, err)
	return content
}

// downloads wants a workbook with cells, and without formulas.
func (b *browser) downloads(name string, cells ...string) *browser {
	b.t.Helper()
	content := b.download(name)
	archive, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	b.must(nil, err)
	file, err := archive.Open("xl/worksheets/sheet1.xml")
	b.must(nil, err)
	all, err := io.ReadAll(file)
	b.must(nil, err)
	for _, cell := range cells {
		if !bytes.Contains(all, []byte(">"+html.EscapeString(cell)+"<")) || bytes.Contains(all, []byte("<f>")) {
			b.t.Errorf("no cell %q in %s", cell, all)
		}
	}
	return b
}
