package report

// MarkSteps returns a function that forgets the steps recorded after this call. Steps that are repeated for
// an hour would push all else out of a result.
func (r *Report) MarkSteps() (rewind func()) {
	var n int
	r.locked(func() { n = len(r.doc.Steps) })
	return func() {
		r.saver.settle()
		r.locked(func() { r.doc.Steps = r.doc.Steps[:n:n] })
	}
}
