package console

import (
	"cmp"
	"fmt"
	"slices"
)

// chart is bars that the template draws as SVG, in percent of its size. The table below it has the same numbers.
type chart struct {
	Label string
	Bars  []chartBar
	// Columns stand side by side along a time; otherwise each bar has a line with its name.
	Columns bool
	// Top is the value of a full bar.
	Top uint64
}

type chartBar struct {
	Name  string
	Value uint64
	Full  bool
}

// maxBars is how many bars with names a chart has: the longest ones.
const maxBars = 15

func (c *chart) add(name string, value, limit uint64) {
	c.Bars, c.Top = append(c.Bars, chartBar{name, value, limit > 0 && value >= limit}), max(c.Top, value, limit, 1)
	if !c.Columns && len(c.Bars) > maxBars {
		slices.SortStableFunc(c.Bars, func(a, b chartBar) int { return cmp.Compare(b.Value, a.Value) })
		c.Bars = c.Bars[:maxBars]
	}
}

func percent(part, whole float64) string { return fmt.Sprintf("%.2f%%", 100*part/whole) }

// Length is that of a bar.
func (c *chart) Length(b chartBar) string { return percent(float64(b.Value), float64(c.Top)) }

// Left is where a column begins.
func (c *chart) Left(i int) string { return percent(float64(i)+0.1, float64(len(c.Bars))) }

// Width is that of each column.
func (c *chart) Width() string { return percent(0.8, float64(len(c.Bars))) }

// Last is the column on the right.
func (c *chart) Last() chartBar { return c.Bars[len(c.Bars)-1] }
