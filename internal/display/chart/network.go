package chart

import "math"

// Network draws sites on a ring, with a line between each pair. link returns the state of a line: working, broken or
// unknown. Network returns nil for fewer than two sites.
func Network(sites []string, link func(a, b string) string) *Figure {
	if len(sites) < 2 {
		return nil
	}
	figure := &Figure{Kind: "network", Label: "Links between the sites"}
	figure.Legend = []LegendEntry{{"working", "working"}, {"broken", "broken"}, {"unknown", "unknown"}}
	const (
		centreX, radiusX       = 50, 35 // in per cent of the width
		marginY, radiusY       = 36, 90
		labelAbove, labelBelow = 18, 28 // the distance of a name from its dot
	)
	step := 2 * math.Pi / float64(len(sites))
	for i, site := range sites {
		// Angles run clockwise from the top. Starting half a step early puts the first two sites side by side.
		sin, cos := math.Sincos(step * (float64(i) - 0.5))
		belowFirstSite := radiusY * (math.Cos(step/2) - cos)
		dot := Dot{X: Percent(centreX + radiusX*sin), Y: math.Round(marginY + belowFirstSite), Radius: 10}
		for j, other := range figure.Dots {
			figure.Lines = append(figure.Lines, Line{link(site, sites[j]), dot.X, other.X, dot.Y, other.Y})
		}
		// A name goes below its dot, except for the two sites at the top.
		label := Text{"name middle", site, dot.X, dot.Y + labelBelow}
		if i < 2 {
			label.Y = dot.Y - labelAbove
		}
		figure.Dots = append(figure.Dots, dot)
		figure.Texts = append(figure.Texts, label)
		figure.Height = max(figure.Height, dot.Y+marginY)
	}
	return figure
}
