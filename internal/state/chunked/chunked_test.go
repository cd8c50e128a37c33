package chunked

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestOrderOfWrites(t *testing.T) {
	for _, row := range []struct {
		existing []int
		chunks   int
		want     string
	}{
		{nil, 2, "+0 +1"},
		{[]int{0}, 1, "+0"},
		{[]int{0}, 3, "+1 +2 +0"},
		{[]int{2, 0, 1}, 1, "+0 -2 -1"},
		{[]int{0, 3}, 2, "+1 +0 -3"},
	} {
		want := strings.Fields(row.want)
		for accepted := range len(want) + 1 {
			var got []string
			request := func(sign string, part int) error {
				if got = append(got, fmt.Sprint(sign, part)); len(got) > accepted {
					return errors.New("refused")
				}
				return nil
			}
			put := func(part int, _ []byte) error { return request("+", part) }
			err := Write(make([][]byte, row.chunks), slices.Values(row.existing), put, func(part int) error { return request("-", part) })
			if !slices.Equal(got, want[:min(accepted+1, len(want))]) || (err == nil) != (accepted == len(want)) {
				t.Errorf("%v, if %d of %v are accepted: %v", got, accepted, want, err)
			}
		}
	}
}
