package result

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// Dialect is the form in which a result is written. [Decode] reads all of them.
type Dialect string

// The dialects.
const (
	Native Dialect = ""
	// CAPTF is what the controller of cluster-api-provider-terraform reads. It ignores unknown
	// fields, but discards a document in which a field that it knows has another type.
	CAPTF Dialect = "captf"
)

// Open is like [Open] for a file in this dialect.
func (d Dialect) Open(path string) (*File, error) {
	f, err := Open(path)
	if err == nil {
		f.dialect = d
	}
	return f, err
}

// The limits of CAPTF's lists, and of one failed resource in bytes.
const captfPlanned, captfDrifted, captfFailed, captfFailure = 50, 20, 10, 512

// CAPTF knows a crashed run only by a result that it cannot read, so a partial one starts otherwise.
const finishedHead, unfinishedHead = `{"version":1,`, `{"version":"unfinished",`

func (d Dialect) marshal(r *Result) []byte {
	if d != CAPTF {
		return marshal(r)
	}
	// An outer field hides the embedded one of the same name.
	type plan struct {
		Plan
		Resources []string `json:"resources,omitempty"`
	}
	type drift struct {
		Drift
		Resources []string `json:"resources"`
	}
	type failure struct {
		Error
		Resources []string `json:"resources,omitempty"`
	}
	doc := struct {
		*Result
		Error *failure `json:"error"`
		Plan  *plan    `json:"plan,omitempty"`
		Drift *drift   `json:"drift"`
	}{Result: r}
	if p := r.Plan; p != nil {
		sorted := slices.SortedFunc(slices.Values(p.Resources), byAddress)
		slices.SortStableFunc(sorted, byAction) // the action decides which ones fit, but CAPTF has them by address
		slices.SortFunc(sorted[:min(len(sorted), captfPlanned)], byAddress)
		doc.Plan = &plan{*p, texts(sorted, captfPlanned, Change.labelled)}
		doc.Plan.Truncated = p.Truncated || len(sorted) > captfPlanned
	}
	if d := r.Drift; d != nil {
		doc.Drift = &drift{*d, texts(d.Resources, captfDrifted, func(c Change) string { return c.Address })}
		doc.Drift.Truncated = d.Truncated || len(d.Resources) > captfDrifted
	}
	if e := r.Error; e != nil {
		doc.Error = &failure{*e, texts(e.Resources, captfFailed, func(f ErrorResource) string { return Cut(f.Address+": "+f.Summary, captfFailure) })}
	}
	if r.Partial {
		return swapHead(marshal(doc), finishedHead, unfinishedHead)
	}
	return marshal(doc)
}

func swapHead(doc []byte, from, to string) []byte {
	if rest, ok := bytes.CutPrefix(doc, []byte(from)); ok {
		return append([]byte(to), rest...)
	}
	return doc
}

func texts[T any](list []T, limit int, text func(T) string) []string {
	all := make([]string, min(len(list), limit))
	for i := range all {
		all[i] = text(list[i])
	}
	return all
}

func (c Change) labelled() string {
	labels := c.Action
	if c.AlsoImported {
		labels += ", import"
	}
	if c.AlsoMoved {
		labels += ", move"
	}
	return c.Address + " (" + labels + ")"
}

// UnmarshalJSON also reads CAPTF's "ADDRESS (LABEL, …)" and "ADDRESS".
func (c *Change) UnmarshalJSON(doc []byte) error {
	type object Change
	var text string
	if json.Unmarshal(doc, &text) != nil {
		return json.Unmarshal(doc, (*object)(c))
	}
	address, rest := cutAddress(text, " (")
	labels := strings.Split(strings.TrimSuffix(rest, ")"), ", ")
	*c = Change{Address: address, Action: labels[0], AlsoImported: slices.Contains(labels[1:], "import"), AlsoMoved: slices.Contains(labels[1:], "move")}
	return nil
}

// UnmarshalJSON also reads CAPTF's "ADDRESS: SUMMARY".
func (e *ErrorResource) UnmarshalJSON(doc []byte) error {
	type object ErrorResource
	var text string
	if json.Unmarshal(doc, &text) != nil {
		return json.Unmarshal(doc, (*object)(e))
	}
	e.Address, e.Summary = cutAddress(text, ": ")
	return nil
}

// cutAddress cuts at the first sep that is not in the quoted key of an instance.
func cutAddress(text, sep string) (address, rest string) {
	for i, quoted := 0, false; i < len(text); i++ {
		switch {
		case text[i] == '\\':
			i++
		case text[i] == '"':
			quoted = !quoted
		case !quoted && strings.HasPrefix(text[i:], sep):
			return text[:i], text[i+len(sep):]
		}
	}
	return text, ""
}
