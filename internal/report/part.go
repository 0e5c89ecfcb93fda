package report

// runPart calls read with a separate reportRun for one span, and adds that run's notes to this report. Meanwhile, the
// progress moves from its current value to donePercent.
func (r *reportRun) runPart(span Span, donePercent int, read func(*reportRun) error) error {
	part := &reportRun{source: r.source, question: r.question, visiblePools: map[string]bool{}, unitPools: r.unitPools, monitored: r.monitored}
	before := r.percent
	part.question.Span = span
	part.source.Yield = func(percent int) error {
		r.percent = max(r.percent, before+(donePercent-before)*percent/100)
		return r.yield()
	}
	err := read(part)
	for _, remark := range part.remarks {
		if remark.overlaps(span.From, span.To) {
			r.addRemark(remark)
		}
	}
	r.Notes = append(r.Notes, part.Notes...)
	r.Rows += part.Rows
	r.percent = max(r.percent, donePercent)
	return err
}
