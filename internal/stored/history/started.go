package history

// StartedHashes returns the hashes that hold only once, that Jobs were started with, and that they have not applied to the end.
func (h History) StartedHashes() (hashes []string) {
	for _, r := range h.Runs {
		isReusable := r.Plain != nil && r.Plain.Reusable
		if r.Approved != "" && r.Outcome != succeeded && !isReusable {
			hashes = append(hashes, r.Approved)
		}
	}
	return hashes
}
