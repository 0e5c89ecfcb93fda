package report

// part runs a reading of its own for one span of a report, and takes over its notes. Its progress
// counts from the report's present percentage up to done.
func (r *reading) part(span Span, done int, read func(*reading) error) error {
	part := &reading{source: r.source, q: r.q, covered: map[string]bool{}, unitPools: r.unitPools, sights: r.sights}
	before := r.percent
	part.q.Span = span
	part.source.Yield = func(percent int) error {
		r.percent = max(r.percent, before+(done-before)*percent/100)
		return r.yield()
	}
	err := read(part)
	for _, x := range part.remarks {
		if x.overlaps(span.From, span.To) {
			r.remark(x)
		}
	}
	r.Notes = append(r.Notes, part.Notes...)
	r.Rows += part.Rows
	r.percent = max(r.percent, done)
	return err
}
