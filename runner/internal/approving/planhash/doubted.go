package planhash

// Doubted returns the hash of a plan that seems to be for the wrong account or cluster, given the hash h of its content.
// No form of h approves it, so only somebody who has seen the doubt can.
func (r Run) Doubted(h Hash) Hash {
	return Hash{P3: "p3:" + r.sign(h.P3, "doubted"), Inputs: h.Inputs}
}
