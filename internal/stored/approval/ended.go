package approval

// Ended reports whether an approval is spent: hash can neither start a new apply nor resume the last one. cause is
// [Apply.EndedBy] if hash is the last apply's, and otherwise empty.
func (r *Ledger) Ended(hash string) (cause string, ended bool) {
	if r.Last.ApprovedBy(hash) {
		return r.Last.EndedBy, !r.Last.Unfinished()
	}
	return "", r.IsUsed(hash)
}
