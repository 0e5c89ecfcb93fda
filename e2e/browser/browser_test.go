//go:build suites

package browser

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	. "github.com/licet/licet/e2e/harness"
)

// browser is a person at the console, who finds things by what they are called. Every page that it sees is examined.
type browser struct {
	t     *testing.T
	ctx   context.Context
	check string
	width int64
	// owner is the test that started Chromium.
	owner *testing.T
}

func newBrowser(t *testing.T) *browser {
	t.Helper()
	check, err := os.ReadFile("testdata/accessible.js")
	if err != nil {
		t.Fatal(err)
	}
	// CI runs as root, which the sandbox refuses. The issuer's certificate is the test's own, and no other host can be reached.
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.DisableGPU,
		chromedp.IgnoreCertErrors, chromedp.Env("TZ=Europe/Paris"),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("no-proxy-server", true), chromedp.WSURLReadTimeout(2*time.Minute))
	ctx, stop := chromedp.NewExecAllocator(context.WithoutCancel(t.Context()), options...)
	t.Cleanup(stop)
	return (&browser{t: t, owner: t, ctx: ctx, check: string(check)}).window()
}

// another is a second person's browser, with cookies of its own, in the same process.
func (b *browser) another() *browser { return b.window(chromedp.WithNewBrowserContext()) }

func (b *browser) window(options ...chromedp.ContextOption) *browser {
	opened := *b
	ctx, stop := chromedp.NewContext(b.ctx, options...)
	b.owner.Cleanup(stop)
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(laptop, 800)); err != nil {
		b.t.Fatalf("chromium: %v", err)
	}
	opened.ctx, opened.width = ctx, laptop
	b.must(chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}))
	return &opened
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
	b.examine()
	return b
}

// find is a script for the link or button of a name, and field for the field of a label.
func (b *browser) find(name string) string  { return b.await("a, button", name) }
func (b *browser) field(name string) string { return b.await("input, select, textarea", name) }

// await waits for an element, as pages follow the cluster.
func (b *browser) await(kinds, name string) string {
	b.t.Helper()
	script := fmt.Sprintf(`[...document.querySelectorAll(%q)].find(e => (e.ariaLabel ?? (e.labels?.[0] ?? e).textContent) === %q)`,
		kinds, name)
	b.wait(func() error {
		if b.eval(script+`?.tagName ?? ""`) == "" {
			return fmt.Errorf("the page has no %q: %s", name, b.words())
		}
		return nil
	})
	return script
}

// point moves the pointer to an element, after unfolding it and scrolling up or down to it, and
// returns the click. It fails if the element is beside the screen or behind something.
func (b *browser) point(element string) chromedp.Action[chromedp.Void] {
	b.t.Helper()
	fold := element + `.closest("details:not([open])")?.querySelector("summary")`
	if b.eval(fmt.Sprintf(`(s => s && s !== %s ? "folded" : "")(%s)`, element, fold)) != "" {
		inBrowser(b, b.point(fold))
	}
	var last [2]float64
	b.must(nil, Poll(10*time.Second, func() error {
		at := inBrowser(b, chromedp.Evaluate[[]float64](`(e => {
			const middle = () => (r => [r.left + r.width / 2, r.top + r.height / 2])(e.getClientRects()[0] ?? new DOMRect);
			if (middle()[1] < 20 || middle()[1] > innerHeight - 20) scrollBy(0, middle()[1] - innerHeight / 2);
			return e.contains(document.elementFromPoint(...middle())) ? middle() : [];
		})(`+element+`)`))
		if len(at) == 0 {
			return errors.New("the pointer can't reach " + element)
		}
		last = [2]float64(at)
		inBrowser(b, chromedp.MouseEvent(input.DispatchMouseEventType("mouseMoved"), at[0], at[1]))
		// A page that follows the cluster may have moved meanwhile. Under the pointer it holds still.
		if b.eval(fmt.Sprintf(`%s.contains(document.elementFromPoint(%f, %f)) + ""`, element, at[0], at[1])) != "true" {
			return errors.New("it keeps moving: " + element)
		}
		return nil
	}))
	return chromedp.MouseClickXY(last[0], last[1])
}

// click follows links and presses buttons with the pointer, one after the other.
func (b *browser) click(names ...string) *browser {
	b.t.Helper()
	for _, name := range names {
		b.load(b.point(b.find(name)))
	}
	return b
}

// hover rests the pointer on the first element that a CSS selector matches.
func (b *browser) hover(selector string) *browser {
	b.t.Helper()
	b.point(fmt.Sprintf("document.querySelector(%q)", selector))
	return b
}

// fill takes labels and what to enter there: for a file its name, for a box "on" or nothing.
func (b *browser) fill(pairs ...string) *browser {
	b.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		field := b.field(pair[0])
		click := b.point(field)
		switch b.eval(field + ".type") {
		case "file":
			inBrowser(b, chromedp.SetUploadFiles(chromedp.CSS("input[type=file]"), pair[1:]))
			continue
		case "checkbox":
			if b.eval(field+`.checked + ""`) != fmt.Sprint(pair[1] != "") {
				inBrowser(b, click)
			}
			continue
		case "select-one", "date", "datetime-local":
			// What these open is the browser's own, and no part of the page.
			b.eval(fmt.Sprintf(`%s.value = %q`, field, pair[1]))
		default:
			inBrowser(b, click)
			b.eval(field + `.value = ""`)
			b.must(chromedp.Call(b.ctx, input.InsertText, input.InsertTextParams{Text: pair[1]}))
		}
		if got := b.eval(field + ".value"); got != pair[1] {
			b.t.Fatalf("%s does not take %q", pair[0], pair[1])
		}
	}
	return b
}

func (b *browser) value(label string) string { return b.eval(b.field(label) + ".value") }

// types presses keys in a field.
func (b *browser) types(label, keys string) *browser {
	inBrowser(b, b.point(b.field(label)))
	inBrowser(b, chromedp.KeyEvent(keys))
	return b
}

// sees waits until the page has all texts, and none of those that begin with "not ".
func (b *browser) sees(texts ...string) *browser {
	b.t.Helper()
	b.wait(func() error {
		words := b.words()
		for _, want := range texts {
			if part, absent := strings.CutPrefix(want, "not "); strings.Contains(words, part) == absent {
				return fmt.Errorf("wanted %q on the page: %s", want, words)
			}
		}
		return nil
	})
	return b
}

// wait repeats a check while it fails, if the page can still change.
func (b *browser) wait(check func() error) {
	b.t.Helper()
	err := check()
	if err != nil && b.eval(`!!document.querySelector("[data-index], [data-typing]") + ""`) == "true" {
		err = PollEach(200*time.Millisecond, 30*time.Second, check)
	}
	b.must(nil, err)
}

// complains wants an error next to a field.
func (b *browser) complains(label, want string) *browser {
	b.t.Helper()
	if got := b.eval(b.field(label) + `.parentNode.querySelector(".error")?.textContent ?? ""`); !strings.Contains(got, want) {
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
