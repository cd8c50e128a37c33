package cli

import "testing"

func TestOnlyLoopbackServesEverybody(t *testing.T) {
	for name, row := range map[string]struct {
		options   serveOptions
		isRefused bool
	}{
		"no user":      {serveOptions{host: "0.0.0.0"}, true},
		"users":        {serveOptions{host: "0.0.0.0", users: "file"}, false},
		"certificates": {serveOptions{host: "0.0.0.0", clientCA: "file"}, false},
		"--insecure":   {serveOptions{host: "0.0.0.0", insecure: true}, false},
		"loopback":     {serveOptions{host: "127.0.0.1"}, false},
	} {
		row.options.cert, row.options.key = "file", "file"
		if err := row.options.validateAccess(); (err != nil) != row.isRefused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
