package history

// StartedHashes returns the hashes that Jobs were started with, and have not applied to the end.
func (h History) StartedHashes() (hashes []string) {
	for _, r := range h.Runs {
		if r.Approved != "" && r.Outcome != succeeded {
			hashes = append(hashes, r.Approved)
		}
	}
	return hashes
}
