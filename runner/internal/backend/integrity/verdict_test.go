package integrity

import (
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestVerdict(t *testing.T) {
	full := func(part int) chunk { return chunk{part: part, filled: true, full: true} }
	short := func(part int) chunk { return chunk{part: part, filled: true} }
	empty := func(part int) chunk { return chunk{part: part} }
	scan := func(used int, err error, chunks ...chunk) Scan { return Scan{Used: used, readErr: err, chunks: chunks} }
	tests := map[string]struct {
		scan Scan
		says string // follows the name of the first Secret; empty if there is no damage
	}{
		"no Secret":           {scan(0, io.EOF), ""},
		"a killed first init": {scan(0, io.EOF, empty(0)), ""},
		"one chunk":           {scan(1, nil, short(0)), ""},
		"two chunks":          {scan(2, nil, full(0), short(1)), ""},
		"surplus chunks":      {scan(1, nil, short(0), full(1), short(2)), ""},

		"only a stray":        {Scan{strays: []string{"tfstate-default-x-old"}}, "-old has the labels"},
		"an empty surplus":    {scan(1, nil, short(0), empty(1)), "-part-1 has no data: the state is complete"},
		"surplus after a gap": {scan(1, nil, short(0), short(2)), "-part-2 follows a gap"},
		"a copy as a part":    {scan(1, nil, short(0), chunk{part: 1, filled: true, header: true}), "-part-1 holds a second state"},
		"an empty base":       {scan(0, io.EOF, empty(0), short(1)), " has no data"},
		"only an empty part":  {scan(0, io.EOF, empty(1)), " is missing"},
		"a new chunk empty":   {scan(1, io.ErrUnexpectedEOF, full(0), empty(1)), "-part-1 has no data"},
		"the middle missing":  {scan(1, io.ErrUnexpectedEOF, full(0), short(2)), "-part-1 is missing"},
		"the end missing":     {scan(2, io.ErrUnexpectedEOF, full(0), full(1)), "-part-2 is missing"},
		"cut short":           {scan(1, io.ErrUnexpectedEOF, short(0)), " is cut short"},
		"a wrong checksum":    {scan(1, gzip.ErrChecksum, short(0)), " cannot be read"},
		"torn":                {scan(2, gzip.ErrChecksum, full(0), short(1)), " and its chunks up to tfstate-default-x-part-1"},
	}
	for name, tt := range tests {
		tt.scan.location = location{namespace: "n", suffix: "x"}
		switch err := tt.scan.Verdict(); {
		case tt.says == "" && err == nil:
		case tt.says == "" || !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "Secret n/tfstate-default-x"+tt.says):
			t.Errorf("%s: verdict %v, want %q", name, err, tt.says)
		}
	}
}

func TestVerdictOnLabels(t *testing.T) {
	labels := map[string]string{"team": "a"}
	s := Scan{location: location{"n", "x", labels}, Used: 2, chunks: []chunk{{filled: true, labels: labels}, {part: 1, filled: true}}}
	if err := s.Verdict(); !errors.Is(err, ErrMislabelled) || !strings.Contains(err.Error(), "-part-1 has label team") {
		t.Errorf("verdict %v, want that part 1 is mislabelled", err)
	}
}
