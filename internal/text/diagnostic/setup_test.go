package diagnostic

import "testing"

func TestProxyRefusalInAnyWords(t *testing.T) {
	for text, want := range map[string]bool{
		"Forbidden": true, "Filtered": true, "Access denied": true, "Access violation": true, "URLBlocked": true,
		"Method Not Allowed": true, "Proxy Authentication Required": true,
		"Bad Gateway": false, "Service Unavailable": false, "Unable to connect": false, "EOF": false,
		"dial tcp 127.0.0.1:1: connect: permission denied": false,
	} {
		inLog := SetupAdvice(`Get "https://registry.test/": `+text) != ""
		if IsProxyRefusal(text) != want || inLog != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}
