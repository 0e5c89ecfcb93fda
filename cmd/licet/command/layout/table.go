package layout

import (
	"cmp"
	"slices"
	"strings"
)

// gap is the space between two columns.
const gap = 2

// Rank says how useful a column is.
type Rank int

// Key columns are always shown, Ordinary ones as long as they fit, and Minor ones if no text has to wrap for them.
const (
	Key Rank = iota - 1
	Ordinary
	Minor
)

// Cell is a text of one line, which the table may wrap.
type Cell struct {
	Text string
	// Whole keeps the text on one line, such as a time or an amount.
	Whole bool
	// Paint adds colours to each line of the text. It may be nil.
	Paint func(string) string
}

func (c Cell) paint(line string) string {
	if c.Paint == nil || line == "" {
		return line
	}
	return c.Paint(line)
}

func (c Cell) wrap(width int) []string {
	if c.Whole {
		return []string{c.Text}
	}
	return Wrap(c.Text, width)
}

// Column is a column with a cell for each row.
type Column struct {
	Heading Cell
	Cells   []Cell
	Rank    Rank
	// Right aligns the column to the right.
	Right bool

	// least is the smallest width at which the column is readable, and full is the width at which no cell wraps.
	least, full, width int
}

func (c *Column) measure(terminalWidth int) {
	// A text that is wrapped gets room for a few words on a line, and for a third of itself if the terminal allows.
	const fewWords, lines = 16, 3
	cells := c.Cells
	// A few very long names would push out the other columns, so they get a line of their own instead.
	isVeryLong := func(cell Cell) bool { return widest(cell.wrap(terminalWidth/2)) > terminalWidth/2 }
	if usual := slices.DeleteFunc(slices.Clone(cells), isVeryLong); 2*len(usual) >= len(cells) {
		cells = usual
	}

	for _, cell := range cells {
		width := Width(cell.Text)
		c.full = max(c.full, width)
		if width > c.least {
			room := max(fewWords, min(width, terminalWidth)/lines)
			c.least = max(c.least, widest(cell.wrap(room)))
		}
	}

	heading := widest(c.Heading.wrap((Width(c.Heading.Text) + 1) * 2 / lines)) // about two lines
	c.least, c.full = max(c.least, heading), max(c.full, heading)
	c.width = c.least
}

func widest(lines []string) (width int) {
	for _, line := range lines {
		width = max(width, Width(line))
	}
	return width
}

// Table lays out columns within a width, and returns the headings of those that it has left out. If even the key
// columns don't fit, it writes each row as a block with one value on each line.
func Table(columns []*Column, width int) (text string, omitted []string) {
	if len(columns) == 0 {
		return "", nil
	}
	for _, c := range columns {
		c.measure(width)
	}

	shown := choose(columns, width)
	if total(shown, func(c *Column) int { return c.least }) > width {
		return blocks(columns, width), nil
	}
	for _, c := range columns {
		if !slices.Contains(shown, c) {
			omitted = append(omitted, c.Heading.Text)
		}
	}

	widen(shown, width)

	var out strings.Builder
	writeRow(&out, shown, -1, width)
	for row := range shown[0].Cells {
		writeRow(&out, shown, row, width)
	}
	return out.String(), omitted
}

// choose returns the columns that fit, trying them by rank and then from the left. The order stays the same.
func choose(columns []*Column, width int) []*Column {
	byRank := slices.Clone(columns)
	slices.SortStableFunc(byRank, func(a, b *Column) int { return cmp.Compare(a.Rank, b.Rank) })

	var chosen []*Column
	for _, candidate := range byRank {
		need := func(c *Column) int { return c.least }
		if candidate.Rank == Minor {
			need = func(c *Column) int { return max(c.full, Width(c.Heading.Text)) }
		}
		if more := append(slices.Clip(chosen), candidate); candidate.Rank == Key || total(more, need) <= width {
			chosen = more
		}
	}
	return slices.DeleteFunc(slices.Clone(columns), func(c *Column) bool { return !slices.Contains(chosen, c) })
}

func total(columns []*Column, width func(*Column) int) int {
	sum := -gap
	for _, c := range columns {
		sum += gap + width(c)
	}
	return sum
}

// widen shares the unused width evenly among the columns whose cells wrap. What is left goes to headings that wrap.
func widen(columns []*Column, width int) {
	spare := width - total(columns, func(c *Column) int { return c.width })
	for before := -1; spare != before; {
		before = spare
		for _, c := range columns {
			if spare > 0 && c.width < c.full {
				c.width++
				spare--
			}
		}
	}

	for _, c := range columns {
		if more := Width(c.Heading.Text) - c.width; more > 0 && more <= spare {
			c.width += more
			spare -= more
		}
	}
}

// writeRow writes a row, or the headings if row is negative. These end on the same line, and cells begin on the same.
func writeRow(out *strings.Builder, columns []*Column, row, width int) {
	cells, texts := make([]Cell, len(columns)), make([][]string, len(columns))
	height := 0
	for i, c := range columns {
		cells[i] = c.Heading
		if row >= 0 {
			cells[i] = c.Cells[row]
		}
		texts[i] = cells[i].wrap(c.width)
		height = max(height, len(texts[i]))
	}

	for n := range height {
		line := cursor{out: out, width: width}
		start := 0
		for i, c := range columns {
			if row < 0 && n == 0 {
				texts[i] = append(make([]string, height-len(texts[i])), texts[i]...)
			}
			if n < len(texts[i]) {
				line.write(cells[i], texts[i][n], start+c.indent(texts[i][n]))
			}
			start += c.width + gap
		}
		out.WriteString("\n")
	}
}

func (c *Column) indent(text string) int {
	if c.Right {
		return max(c.width-Width(text), 0)
	}
	return 0
}

// cursor places texts on a line.
type cursor struct {
	out           *strings.Builder
	column, width int
}

// write puts a text of a cell at a column, or further left if it would not fit. It begins a new line if that place is
// taken.
func (c *cursor) write(cell Cell, text string, column int) {
	if text == "" {
		return
	}

	column = max(min(column, c.width-Width(text)), 0)
	if c.column > 0 && column < c.column+gap {
		c.out.WriteString("\n")
		c.column = 0
	}
	c.out.WriteString(spaces(column-c.column) + cell.paint(strings.TrimRight(text, " ")))
	c.column = column + Width(strings.TrimRight(text, " "))
}

func blocks(columns []*Column, width int) string {
	var list []string
	for row := range columns[0].Cells {
		var fields []Field
		for _, c := range columns {
			label := c.Heading
			label.Text = strings.ToLower(label.Text)
			fields = append(fields, Field{label, c.Cells[row]})
		}
		list = append(list, Fields(fields, width))
	}
	return strings.Join(list, "\n")
}

// Field is a value with its label.
type Field struct{ Label, Value Cell }

// Fields lays out labels with their values beside them. A value that begins with a long word goes below its label.
func Fields(fields []Field, width int) string {
	indent := 0
	for _, f := range fields {
		indent = max(indent, Width(f.Label.Text)+gap)
	}

	var out strings.Builder
	for _, f := range fields {
		label := f.Label.Text
		for _, text := range f.Value.wrap(width - indent) {
			line := cursor{out: &out, width: width}
			line.write(f.Label, label, 0)
			line.write(f.Value, text, indent)
			out.WriteString("\n")
			label = ""
		}
	}
	return out.String()
}
