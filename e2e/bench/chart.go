package main

import (
	"os"
	"slices"

	"github.com/go-analyze/charts"
)

// chartLoads are the loads in the chart.
var chartLoads = []loadSpec{
	{kind: checkout, target: leader, callers: 64},
	checkouts,
	companyCheckouts,
	companyHandovers,
	{kind: read, target: follower, callers: 64},
	staleReads,
}

// writeChart writes a bar chart of the median rates, as SVG.
func (r results) writeChart(path string) error {
	systems := []string{licetName, etcdName}
	rates := make([][]float64, len(systems))
	names := []string{}
	// A horizontal chart begins at its bottom.
	for _, load := range slices.Backward(chartLoads) {
		if len(r.samples(licetName, load)) == 0 {
			continue
		}
		names = append(names, load.String())
		for i, system := range systems {
			rate := charts.GetNullValue() // no bar
			if list := r.samples(system, load); len(list) > 0 {
				rate = median(list, sample.rate)
			}
			rates[i] = append(rates[i], rate)
		}
	}
	options := charts.NewBarChartOptionWithData(rates)
	options.Horizontal = true
	options.Title.Text = "Operations a second"
	options.Legend.SeriesNames = systems
	options.CategoryAxis.Labels = names
	options.ValueAxis = []charts.ValueAxisOption{{Min: charts.Ptr(0.0)}}
	options.Padding = charts.Box{Top: 20, Right: 40, Bottom: 20, Left: 20}
	p := charts.NewPainter(charts.PainterOptions{OutputFormat: charts.ChartOutputSVG, Width: 900, Height: 400})
	if err := p.BarChart(options); err != nil {
		return err
	}
	text, err := p.Bytes()
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
