package pod

import (
	"os"
	"path/filepath"
)

// Bound returns the pod that the process's token names. Unlike [Process.Find], it works with any host name.
func (p Process) Bound() (name, uid string, err error) {
	token, err := os.ReadFile(filepath.Join(p.Account, "token"))
	if err != nil {
		return "", "", err
	}
	bound, err := parseToken(string(token))
	return bound.Pod.Name, bound.Pod.UID, err
}
