package approval

// Whereabouts has the facts by which a run tells objects that have vanished from a login for the wrong place.
type Whereabouts struct {
	// Places says where the providers of the last apply have worked, by the kind of place, such as "aws account". The map
	// is replaced as a whole, and never changed.
	Places map[string][]string `json:"places,omitempty"`
	// Moved is true if that apply had other places than the one before it, as through a tunnel whose port changes.
	Moved bool `json:"moved,omitempty"`
	// Destroying is true from the start of a destroy that has found its objects, until a destroy or an apply succeeds.
	Destroying bool `json:"destroying,omitempty"`
	// Applying is true from the start of a state's first apply, until a destroy or an apply succeeds. That apply may itself
	// be why the state's objects are missing.
	Applying bool `json:"applying,omitempty"`
	// Installing has the addresses of the Helm releases whose install was interrupted, until a destroy or an apply succeeds.
	Installing []string `json:"installing,omitempty"`
	// Strayed names the places of an apply that could not be stopped in time, so that the state may be that of the wrong
	// place. It stays until somebody approves a plan, or restores the state.
	Strayed string `json:"strayed,omitempty"`
}

// IsZero reports whether nothing is recorded.
func (w Whereabouts) IsZero() bool {
	return len(w.Places) == 0 && !w.Moved && !w.Destroying && !w.Applying && len(w.Installing) == 0 && w.Strayed == ""
}
