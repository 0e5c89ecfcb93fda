//go:build suites

package browser

import (
	"bytes"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

var readmePicture = flag.String("readme", "", "simulate a whole year, and save a screenshot for the README in this `FILE`")

// historyBegins is when the week's company began to work.
func historyBegins(now time.Time) time.Time {
	if *readmePicture != "" {
		return now.AddDate(-1, 0, -1)
	}
	return now.AddDate(0, 0, -25)
}

// productsAndTheirVerdicts has dana read the verdicts and their charts, and move seats while omar
// changes a pool.
func productsAndTheirVerdicts(t *testing.T, w *week) {
	b := w.dana().click("Products").sees("to Lyon", "You could drop", "saves")
	b.click("cad").sees("You don't need more seats", "Weekly pattern in cad-lyon", "cc-4100", "pool full")
	// The tips are the style sheet's work.
	tips := func() string {
		return b.eval(`[...document.querySelectorAll(".spot > svg")].filter(e => getComputedStyle(e).display !== "none").map(e => {
			const box = e.querySelector("rect").getBoundingClientRect();
			return box.left < 0 || box.right > innerWidth ? "off the screen" : e.textContent;
		}).join("|")`)
	}
	for _, spot := range []string{
		".timeline .spot:nth-of-type(2)", ".timeline .spot:nth-of-type(14)", ".timeline .spot:last-child",
		".week .spot:nth-of-type(14)",
	} {
		b.at(phone).hover(spot)
		if strings.Count(tips(), "on average") != 1 {
			t.Errorf("the pointer on %s shows %q", spot, tips())
		}
	}
	b.at(laptop).hover("h1").eval(`document.querySelector(".chart .skip").focus(), ""`)
	inBrowser(b, chromedp.KeyEvent(kb.Tab))
	if strings.Count(tips(), "peak") != 1 {
		t.Errorf("the keyboard shows %q", tips())
	}
	b.downloads("Download as a spreadsheet: Seat hours in the last 12 months", "cc-4100")
	person := b.eval(`[...document.querySelectorAll("td a")].find(e => e.textContent.startsWith("user-")).textContent`)
	b.click(person).sees(person, "cad-lyon")

	sizes := func() (lyon, all uint64) {
		for _, site := range []string{"bordeaux", "paris", "lyon"} {
			a, err := w.Client.Pool(t.Context(), "cad-"+site)
			b.must(nil, err)
			lyon, all = a.Value.Definition.Size, all+a.Value.Definition.Size
		}
		return lyon, all
	}
	before, total := sizes()
	button := b.click("Products", "cad").eval(`document.querySelector(".verdict .first").textContent`)
	b.click(button).sees("Pool cad-lyon will have", fmt.Sprint("instead of ", before))
	w.omar().open(w.url("/pools/cad-lyon/change")).fill("Note", "for the design office").click("Save", "Confirm: Save")
	b.click("Confirm: Move the seats").sees("Somebody has changed pool cad-lyon", "nothing was moved")
	if lyon, all := sizes(); lyon != before || all != total {
		t.Fatalf("a refused move left Lyon %d of %d seats", lyon, all)
	}
	b.click("Cancel", button, "Confirm: Move the seats").
		sees("The seats were moved", "You could drop", "not to Lyon")
	if lyon, all := sizes(); button != fmt.Sprintf("Move %d seats to Lyon", lyon-before) || all != total {
		t.Errorf("after %q, Lyon has %d of %d seats instead of %d of %d", button, lyon, all, before, total)
	}
	const price = "Price per seat or unit per year, in EUR"
	b.click("Edit the price").fill(price, "4,300").
		click("Save").sees("is not a price").fill(price, "4300").click("Save").sees("A seat costs 4,300 EUR a year")
	b.click("Products", "Prepare the renewal").fill("Contract", "beta").click("Show").
		sees("Renewal of contract beta", "4,300 EUR", "not render").click("Products", "cad")
	b.fill("Period", "today", "Pool", "cad-paris", "Seat hours by", "site").
		click("Show").sees("Usage of cad-paris today", "per hour")
}

// productPicture saves a product's page down to its heat map, with the pointer on a week.
func (b *browser) saveScreen(file string) {
	shot, err := png.Decode(bytes.NewReader(inBrowser(b, chromedp.CaptureScreenshot())))
	b.must(nil, err)
	// With its most frequent colours alone, the file is less than half as long.
	counts := map[color.Color]int{}
	for y := range shot.Bounds().Dy() {
		for x := range shot.Bounds().Dx() {
			counts[shot.At(x, y)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(counts), func(a, b color.Color) int { return counts[b] - counts[a] })
	small := image.NewPaletted(shot.Bounds(), colours[:min(len(colours), 256)])
	draw.Draw(small, small.Rect, shot, image.Point{}, draw.Src)
	var out bytes.Buffer
	b.must(nil, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small))
	b.must(nil, os.WriteFile(file, out.Bytes(), 0o644))
}
