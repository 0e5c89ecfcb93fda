package layout_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/cmd/licet/command/layout"
)

func column(heading string, rank layout.Rank, texts ...string) *layout.Column {
	c := &layout.Column{Heading: layout.Cell{Text: heading}, Rank: rank}
	for _, text := range texts {
		c.Cells = append(c.Cells, layout.Cell{Text: text})
	}
	return c
}

func TestTableGivesUpTheLeastUsefulFirst(t *testing.T) {
	for width, want := range map[int]string{
		60: "USER      HOST   WHY                           POOL\n" +
			"山田太郎  ws-1   all seats of cad were in use  lab\n" +
			"ann       ws-22  none                          lab\n",
		45: "USER      WHY                           POOL\n" +
			"山田太郎  all seats of cad were in use  lab\n" +
			"ann       none                          lab\nHOST",
		33: "USER      WHY                POOL\n" +
			"山田太郎  all seats of cad   lab\n" +
			"          were in use\n" +
			"ann       none               lab\nHOST",
		20: "user  山田太郎\nhost  ws-1\nwhy   all seats of\n      cad were in\n      use\npool  lab\n\n" +
			"user  ann\nhost  ws-22\nwhy   none\npool  lab\n",
	} {
		text, omitted := layout.Table([]*layout.Column{
			column("USER", layout.Key, "山田太郎", "ann"),
			column("HOST", layout.Minor, "ws-1", "ws-22"),
			column("WHY", layout.Key, "all seats of cad were in use", "none"),
			column("POOL", layout.Ordinary, "lab", "lab"),
		}, width)
		if got := text + strings.Join(omitted, ","); got != want {
			t.Errorf("%d columns:\n%s\nwant\n%s", width, got, want)
		}
	}
}

func TestOneLongNameKeepsTheTable(t *testing.T) {
	long := strings.Repeat("n", 30)
	text, omitted := layout.Table([]*layout.Column{
		column("ID", layout.Key, "1", "2"), column("USER", layout.Key, "ann", long),
		column("HOST", layout.Ordinary, "a", "b"),
	}, 36)
	if want := "ID  USER  HOST\n1   ann   a\n2   " + long + "\n          b\n"; text != want || omitted != nil {
		t.Errorf("got\n%swithout %q, want\n%s", text, omitted, want)
	}
}

// A table is never too wide, and has every word of each column that it doesn't report as left out.
func TestTableFitsAndShortensNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		width := rapid.IntRange(40, 120).Draw(t, "width")
		word := rapid.StringMatching(`[a-z]{1,40}|[山田]{1,12}`)
		rows := rapid.IntRange(1, 4).Draw(t, "rows")
		var columns []*layout.Column
		for i := range rapid.IntRange(1, 9).Draw(t, "columns") {
			c := column(fmt.Sprint("H", i), layout.Rank(rapid.IntRange(-1, min(i-1, 1)).Draw(t, "rank")))
			for range rows {
				words := rapid.SliceOfN(word, 1, 5).Draw(t, "cell")
				c.Cells = append(c.Cells, layout.Cell{Text: strings.Join(words, " ")})
			}
			columns = append(columns, c)
		}

		text, omitted := layout.Table(columns, width)
		for line := range strings.SplitSeq(text, "\n") {
			if used := len([]rune(line)) + strings.Count(line, "山") + strings.Count(line, "田"); used > width {
				t.Fatalf("a line has %d columns:\n%s", used, text)
			}
		}
		for _, c := range columns {
			if slices.Contains(omitted, c.Heading.Text) && c.Rank != layout.Key {
				continue
			}
			for _, cell := range c.Cells {
				for word := range strings.FieldsSeq(cell.Text) {
					if !slices.Contains(strings.Fields(text), word) {
						t.Fatalf("%q is missing:\n%s", word, text)
					}
				}
			}
		}
	})
}

func TestWrapKeepsTogetherWhatIsReadTogether(t *testing.T) {
	got := layout.Wrap("On 4 Jan 2027, 21:05 CET, 12 % are free. Run `licet pool list -o wide`.", 5)
	want := []string{"On", "4 Jan 2027, 21:05 CET,", "12 %", "are", "free.", "Run", "`licet pool list -o wide`."}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReflowKeepsExamples(t *testing.T) {
	const example = "  licet pool list --contract a-long-name\n"
	const flag = "  --all  one two three four\n         five\n"
	got := layout.Reflow("One two three four five six\nseven.\n\n"+example+flag, 20)
	want := "One two three four\nfive six seven.\n\n" + example +
		"  --all  one two\n         three four\n         five\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
