package planhash

// Suspected returns the hash of a plan that seems to be for the wrong account or cluster, given the hash h of its
// content. The result differs from h, so that only somebody who has seen the warning can approve the plan.
func (r Run) Suspected(h Hash) Hash {
	return Hash{P3: "p3:" + r.sign(h.P3, "doubted"), Inputs: h.Inputs} // changing this word would invalidate stored hashes
}
