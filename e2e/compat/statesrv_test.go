package compat

import (
	"regexp"
	"testing"
)

// The states in each store: prod has 66 versions and is locked.
const (
	prod  = " $SERVER/states/team%2Fprod"
	large = " $SERVER/states/large"
)

var lockID = regexp.MustCompile(`"ID":"(.*?)"`)

func TestDirStore(t *testing.T) {
	unpack(t, "store-dir.tar.gz").wantStore("dir:states")
}

// wantStore reads every version and event. Then the holder of the lock, and nobody else, carries on.
func (s *shell) wantStore(store string) {
	s.serve(store)
	s.wantAnswers()

	const next = `{"version":4,"serial":67,"lineage":"l"}`
	s.write("next", next)
	s.run(1, "statesrv push"+prod+" next")
	id := lockID.FindStringSubmatch(s.run(0, "statesrv status -o json"+prod))[1]
	s.run(0, "statesrv push --id "+id+prod+" next")
	s.run(0, "statesrv unlock --id "+id+prod)
	if got := s.run(0, "statesrv pull --version 67"+prod); got != next {
		s.t.Errorf("version 67 = %s, want %s", got, next)
	}
	s.run(0, "statesrv restore --version 1"+prod)
}

func TestUsers(t *testing.T) {
	s := unpack(t, "store-dir.tar.gz")
	s.serve("dir:states")
	s.login("ci")
	s.run(0, "statesrv pull"+prod)
	s.run(1, "statesrv pull"+large)
	s.login("audit")
	s.run(0, "statesrv pull"+large)
	s.run(1, "statesrv lock"+large)
	s.login("ann")
	s.run(0, "statesrv lock"+large)
	s.env = append(s.env, "STATESRV_PASSWORD=wrong")
	s.run(1, "statesrv pull"+large)
}
