package accountlist

import (
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
)

// TestBounds: no small file takes much memory or work. It counts all that is allocated, which is
// more than the peak, and grows with the work too.
func TestBounds(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it reads the largest lists")
	}
	head := textRow("name", "area")
	// padding lets a workbook unpack to more, so that it meets the other bounds.
	padded := func(padding int, part, text string) []byte {
		noise := make([]byte, padding)
		_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
		return packed(t, map[string]string{"xl/workbook.xml": "<workbook/>", "noise": string(noise), part: text})
	}
	sheet := func(padding int, rows string) []byte { return padded(padding, "xl/worksheets/sheet1.xml", head+rows) }
	blank := "<a>" + strings.Repeat(" ", 200_000) + "</a>"
	for name, test := range map[string]struct {
		file []byte
		says string
		mib  uint64
	}{
		"wide rows":       {sheet(0, strings.Repeat(`<row><c r="ALL1"><v>1</v></c></row>`, 100_000)), "and at least 980 more", 10},
		"packed tightly":  {sheet(0, strings.Repeat(blank, 100)), "unpacks to more than", 10},
		"one long text":   {sheet(0, "<row>"+textCell(strings.Repeat("a", 3<<20))+"</row>"), "an XML tag or text is larger than 1 MiB", 10},
		"many attributes": {sheet(0, "<row "+strings.Repeat(`a="" `, 600_000)+"/>"), "an XML tag or text is larger than 1 MiB", 80},
		"many runs": {
			sheet(0, `<row><c t="inlineStr">`+strings.Repeat("<t>"+strings.Repeat("a", 100)+"</t>", 30_000)+
				"</c></row>"), "2048 bytes exceed", 20,
		},
		"deep":       {sheet(0, strings.Repeat("<a>", 500_000)), "damaged", 50},
		"empty rows": {sheet(50_000, strings.Repeat("<row/>", maxRowNumber)), "out of place", 200},
		"shared texts": {
			padded(300_000, "xl/sharedStrings.xml",
				strings.Repeat("<si><t>"+strings.Repeat("a", 2000)+"</t></si>", 34_000)), "64 MiB of text", 90,
		},
		"styles":       {padded(0, "xl/styles.xml", "<cellXfs>"+strings.Repeat("<xf/>", 100_000)), "formats", 20},
		"commas":       {[]byte("name,area\n" + strings.Repeat(",", 4<<20)), "line 2: the row has more than", 30},
		"commas above": {[]byte(strings.Repeat(",", 4<<20) + "\nname,area\n"), "no users", 30},
		"line ends":    {[]byte("name,area\n\xe9" + strings.Repeat("\n", 1<<20) + "x"), "area: the value is missing", 30},
		"wrong rows":   {[]byte("name,area\n" + strings.Repeat("x\n", 2<<20)), "and at least 980 more", 30},
		"open quotes":  {[]byte(strings.Repeat("\"\"\"\n", 50) + strings.Repeat("a", 4<<20)), "header", 60},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := ReadAny(test.file, Options{})
		runtime.ReadMemStats(&after)
		took := (after.TotalAlloc - before.TotalAlloc) >> 20
		if err == nil || !strings.Contains(err.Error(), test.says) || took > test.mib {
			t.Errorf("%s: %d bytes took %d MiB: %.300v", name, len(test.file), took, err)
		}
	}
}

// A workbook can repeat a long text at no cost to its own size.
func TestRepeatedText(t *testing.T) {
	noise := make([]byte, 100_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
	_, err := ReadAny(packed(t, map[string]string{
		"xl/workbook.xml": "<workbook/>", "noise": string(noise),
		"xl/sharedStrings.xml": "<si><t>" + strings.Repeat("a", 190) + "</t></si>",
		"xl/worksheets/sheet1.xml": textRow("name", "objectId", "area") +
			strings.Repeat(`<row><c t="s"><v>0</v></c><c t="s"><v>0</v></c></row>`, 90_000),
	}), Options{Area: "primary"})
	if err == nil || !strings.Contains(err.Error(), "more than the maximum of 32 MiB") {
		t.Errorf("got %.300v, want an error about the maximum of 32 MiB", err)
	}
}

func TestTooManyColumns(t *testing.T) {
	for more, want := range map[string]string{
		strings.Repeat(",c", maxColumns-2): "ann",
		strings.Repeat(",c", maxColumns-1): "line 2: the header has 1001 columns, but the maximum is 1000",

		strings.Repeat(",a title of some length", maxColumns*4): "line 2: a header may have 1000 columns and 64 KiB",
	} {
		got := brief(Read([]byte("Staff\nname,area"+more+"\nann,primary\n"), Options{}))
		if !strings.HasPrefix(got, want) {
			t.Errorf("got %.200s, want %s", got, want)
		}
	}
}
