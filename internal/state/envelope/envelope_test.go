package envelope

import "testing"

func TestParse(t *testing.T) {
	for _, c := range []struct {
		state string
		want  Envelope
		fails bool
	}{
		{`{"version":4,"terraform_version":"1.9.1","serial":0,"lineage":"","x":{"serial":9}}`, Envelope{Version: 4, Tool: "1.9.1", HasSerial: true, HasLineage: true}, false},
		{`{"serial":null,"lineage":null,"encryption_version":"v0"}`, Envelope{Encryption: "v0"}, false},
		{`{"Version":4,"serial":1,"SERIAL":7,"serial":null}`, Envelope{Version: 4, Serial: 7, HasSerial: true}, false},
		{`{"version":"4","serial":7}`, Envelope{Serial: 7, HasSerial: true}, true},
		{`{"serial":7,"resources":[{`, Envelope{Serial: 7, HasSerial: true}, true},
		{`{"version":4}{}`, Envelope{Version: 4}, true},
	} {
		if got, err := Parse([]byte(c.state)); got != c.want || (err != nil) != c.fails {
			t.Errorf("%s: %+v, %v; want %+v", c.state, got, err, c.want)
		}
	}
}
