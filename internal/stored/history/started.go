package history

// StartedHashes returns the single-use approvals with which a run was started that has not succeeded.
func (h History) StartedHashes() (hashes []string) {
	for _, r := range h.Runs {
		isReusable := r.Plain != nil && r.Plain.Reusable
		if r.Approved != "" && r.Outcome != succeeded && !isReusable {
			hashes = append(hashes, r.Approved)
		}
	}
	return hashes
}
