package approval

// Ended reports whether a hash approves neither a new apply nor the rest of one. cause is [Apply.EndedBy], if that is known.
func (r *Ledger) Ended(hash string) (cause string, ended bool) {
	if r.Last.ApprovedBy(hash) {
		return r.Last.EndedBy, !r.Last.Unfinished()
	}
	return "", r.IsUsed(hash)
}
