package main

import (
	"os"
	"slices"

	"github.com/go-analyze/charts"
)

// chartLoads are the loads in the chart. Both licet and etcd can run them.
var chartLoads = []loadSpec{
	{checkout, leader, 64},
	checkouts,
	{read, follower, 64},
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
			rates[i] = append(rates[i], charts.GetNullValue())
			if list := r.samples(system, load); len(list) > 0 {
				rates[i][len(rates[i])-1] = median(list, sample.rate)
			}
		}
	}
	o := charts.NewBarChartOptionWithData(rates)
	o.Horizontal = true
	o.Title.Text = "Operations a second"
	o.Legend.SeriesNames = systems
	o.CategoryAxis.Labels = names
	o.ValueAxis = []charts.ValueAxisOption{{Min: charts.Ptr(0.0)}}
	o.Padding = charts.Box{Top: 20, Right: 40, Bottom: 20, Left: 20}
	p := charts.NewPainter(charts.PainterOptions{OutputFormat: charts.ChartOutputSVG, Width: 900, Height: 400})
	if err := p.BarChart(o); err != nil {
		return err
	}
	text, err := p.Bytes()
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
