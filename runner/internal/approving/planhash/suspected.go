package planhash

// Suspected returns the hash of a plan that seems to be for the wrong account or cluster, given the hash h of its content.
// No form of h approves it, so only somebody who has seen the suspicion can.
func (r Run) Suspected(h Hash) Hash {
	return Hash{P3: "p3:" + r.sign(h.P3, "doubted"), Inputs: h.Inputs} // the word is part of stored hashes
}
