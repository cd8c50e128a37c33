package history

// StartedHashes returns the approved plan hashes of the runs that have not succeeded. It leaves out the approvals that
// may be used again (see [Plain.Reusable]).
func (h History) StartedHashes() (hashes []string) {
	for _, r := range h.Runs {
		isReusable := r.Plain != nil && r.Plain.Reusable
		if r.Approved != "" && r.Outcome != succeeded && !isReusable {
			hashes = append(hashes, r.Approved)
		}
	}
	return hashes
}
