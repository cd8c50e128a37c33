package report

// MarkSteps returns a function that removes the steps recorded after this call from the result. A wait that repeats a
// plan for an hour would otherwise push everything else out of the result.
func (r *Report) MarkSteps() (rewind func()) {
	var n int
	r.locked(func() { n = len(r.doc.Steps) })
	return func() {
		r.saver.settle()
		r.locked(func() { r.doc.Steps = r.doc.Steps[:n:n] })
	}
}
