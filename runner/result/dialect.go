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

// The most elements that CAPTF accepts in the lists of planned, drifted and failed resources, and of steps.
const captfPlanned, captfDrifted, captfFailed, captfSteps = 50, 20, 10, 16

// captfText is the most bytes that CAPTF accepts for an address, the text of a failed resource, or an image's
// reference.
const captfText = 512

// CAPTF ignores the field partial, and recognises a crashed run only by a result that it cannot parse. So in its
// dialect a partial result starts with unfinishedHead, whose version has the wrong type, in place of finishedHead.
const finishedHead, unfinishedHead = `{"version":1,`, `{"version":"unfinished",`

func (d Dialect) marshal(r *Result) []byte {
	if d != CAPTF {
		return marshal(r)
	}
	// An outer field hides the embedded one of the same name.
	type plan struct {
		Plan
		olderCounts
		Outputs   int      `json:"outputs,omitempty"`
		Resources []string `json:"resources,omitempty"`
	}
	type drift struct {
		Drift
		olderCounts
		Resources []string `json:"resources"`
	}
	type failure struct {
		Error
		Step      *string  `json:"step"`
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
		doc.Plan = &plan{*p, olderCountsOf(p.Create, p.Update, p.Replace, p.Delete), p.OutputChanges, texts(sorted, captfPlanned, Change.labelled)}
		doc.Plan.Truncated = p.Truncated || len(sorted) > captfPlanned
	}
	if d := r.Drift; d != nil {
		doc.Drift = &drift{*d, olderCountsOf(d.Create, d.Update, d.Replace, d.Delete), texts(d.Resources, captfDrifted, Change.shortAddress)}
		doc.Drift.Truncated = d.Truncated || len(d.Resources) > captfDrifted
	}
	if e := r.Error; e != nil {
		doc.Error = &failure{Error: *e, Resources: texts(e.Resources, captfFailed, func(f ErrorResource) string { return short(f.Address+": "+f.Summary, captfText) })}
		if e.Step != "" { // CAPTF would print a failed step without a name
			doc.Error.Step = &e.Step
		}
	}
	if r.Partial {
		return swapHead(marshal(doc), finishedHead, unfinishedHead)
	}
	return marshal(doc)
}

// olderCounts are the counts under the names that CAPTF's older manager reads.
type olderCounts struct {
	Add     int `json:"add"`
	Change  int `json:"change"`
	Destroy int `json:"destroy"`
}

func olderCountsOf(creates, updates, replacements, deletes int) olderCounts {
	return olderCounts{Add: creates + replacements, Change: updates, Destroy: deletes + replacements}
}

// limitForCAPTF shortens the lists and strings that would be too long for the status of a CAPTF object, because CAPTF
// could then not write that status. r is a copy made by [normal].
func limitForCAPTF(r *Result) {
	for len(r.Steps) > captfSteps {
		dropSpareStep(r)
	}
	r.Steps = slices.Clone(r.Steps)
	for i, s := range r.Steps {
		r.Steps[i].Name, r.Steps[i].Signal, r.Steps[i].Seconds = word(s.Name), word(s.Signal), max(s.Seconds, 0)
	}
	r.Runtime.Version, r.Image.Ref = word(r.Runtime.Version), short(r.Image.Ref, captfText)
	if r.Error != nil {
		r.Error.Step = word(r.Error.Step)
	}
	if r.Plan != nil {
		r.Plan.Hash = short(r.Plan.Hash, maxHash)
	}
}

// dropSpareStep removes one step from the middle of r.Steps, and reports whether it could. It keeps the last step with
// the name of the failed one, and the last step "apply", by which CAPTF knows that resources may have changed.
func dropSpareStep(r *Result) bool {
	var spare []int
	for i, s := range r.Steps {
		isNeeded := s.Name == "apply" || (r.Error != nil && s.Name == r.Error.Step)
		isSame := func(later Step) bool { return later.Name == s.Name }
		if !isNeeded || slices.ContainsFunc(r.Steps[i+1:], isSame) {
			spare = append(spare, i)
		}
	}
	if len(spare) == 0 {
		return false
	}
	middle := spare[len(spare)/2]
	r.Steps = slices.Concat(r.Steps[:middle], r.Steps[middle+1:])
	return true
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
	return c.shortAddress() + " (" + labels + ")"
}

func (c Change) shortAddress() string { return short(c.Address, captfText) }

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
