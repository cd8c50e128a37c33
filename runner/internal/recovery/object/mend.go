package object

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// Origin is what is known about the create of an imported object.
type Origin struct {
	// Create is from a plan without the import. It is zero if no plan has shown it.
	Create Change
	// Proven is true if the object is known to have been created with the values that the plans show now.
	Proven bool
	// IsInstalled is true for a Helm release whose planned install is known to have finished.
	IsInstalled bool
	// SkipsRefresh is true if the run plans without a refresh, so that nothing would correct a wrong value in the
	// state.
	SkipsRefresh bool
	// GeneratesSecrets is true if the root has an ephemeral resource that makes a new secret in every run.
	GeneratesSecrets bool
	// Dynamic lists the arguments without a fixed type. Mend does not copy their planned values, because a state
	// encodes them differently from a plan.
	Dynamic []string
	// IsMentioned reports whether the text of the root names an attribute.
	IsMentioned func(attribute string) bool
}

// Mend adds to [Change.Settings] the values that the object's create would have saved. An import reads an object
// without the root module, so an apply would afterwards "finish" the difference, even by stopping or replacing the
// object. Before stays as it was read, because it shows which object this is.
//
// These corrections need no proof:
//
//   - The module sets X_base64, and the import has filled X, as with user_data. The state gets the value in X_base64.
//     Without proof that is the value which was read, and a refresh or the apply corrects it.
//   - The module sets the very value that an update would empty in another argument, as with volume_tags. The state
//     gets the value in the module's argument.
//   - The module sets X_wo, and the import has filled X. The state gets no X. The apply sends the value again, except
//     to Kubernetes with proof.
//
// These need [Origin.Proven], and skip an argument without a fixed type, such as the body of azapi:
//
//   - An argument in ignore_changes gets the value that the plan of the create knows. A collection that the import has
//     read stays as it is.
//   - An argument that no import reads, and that forces a replacement, gets its planned value, unless the module uses
//     an attribute that only a create returns.
//   - A typed Kubernetes object gets each value that the plan of the create knows, except status and write-only
//     revisions. The next refresh corrects what really differs.
//   - So does a Helm release that is deployed at revision 1, with the planned chart, version and values. Any other
//     release is upgraded, and so is one with set_wo.
//
// The values keep their plan's marks of sensitivity. An encrypted plan hides those marks, so the last two rules then
// skip a resource with a sensitive value. The apply sends any other unread argument again, which repairs a step that
// the create had not reached.
func (c *Change) Mend(from Origin) {
	for _, name := range slices.Sorted(maps.Keys(c.Configured)) {
		c.respell(name, from)
		c.moveEqual(name)
	}
	if from.Proven && from.Create.Address != "" {
		c.takeIgnored(from)
		c.takeUnread(from)
		c.takePlanned(from)
	}
	// The plan of an import without changes lacks the timeouts, and the wait for a workload has to end when its create would.
	if limit := from.Create.After["timeouts.create"]; limit != "" {
		c.After["timeouts.create"] = limit
	}
	c.Marks = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Marks, from.Create.Marks))))
}

// IsSpared reports whether [Change.Mend] has averted a replacement: the plan replaces the imported object, but an apply
// will not once the state has the mended values.
func (c Change) IsSpared() bool { return c.spared && len(c.Replacing) == 0 }

// settle records that the values at these paths are mended, so that an apply will not change them, and they no longer
// force a replacement.
func (c *Change) settle(paths ...string) {
	c.settled = append(c.settled, paths...)
	left := slices.DeleteFunc(slices.Clone(c.Replacing), c.isSettled)
	c.spared = c.spared || len(left) < len(c.Replacing)
	c.Replacing = left
}

func (c Change) isSettled(path string) bool {
	return slices.ContainsFunc(c.settled, func(outer string) bool { return within(path, outer) })
}

func (c Change) planned(path string) json.RawMessage {
	return plannedValues(c.raw, []string{path})[path]
}

var (
	// otherForm matches the suffix of an argument that stands for another argument in encoded or write-only form, such
	// as user_data_base64 or password_wo_version.
	otherForm = lazyregexp.New(`_base64$|_wo_(version|revision)$`)
	sha1Hash  = lazyregexp.New(`^[0-9a-f]{40}$`)
	blockEnd  = lazyregexp.New(`\.\d+$`)
	null      = json.RawMessage("null")
)

// twinOf returns the attribute that the import has filled in place of an argument, such as user_data in place of
// user_data_base64. This file calls that attribute the argument's twin. It returns "" if there is none, or if the
// import has filled the argument itself.
func (c Change) twinOf(name string) string {
	stem := otherForm().ReplaceAllString(name, "")
	if stem == name || c.Before.isSet(name) {
		return ""
	}
	for _, twin := range []string{stem, strings.TrimPrefix(stem, "binary_")} {
		if c.Before.hasAny(twin) {
			return twin
		}
	}
	return ""
}

// respell handles an argument such as user_data_base64 or password_wo_version, which the root module sets while the
// import has filled its twin, such as user_data or password. It removes the value from the twin, and sets the argument
// where necessary.
func (c *Change) respell(name string, from Origin) {
	wanted := *c
	mayBeIgnored := !c.After.isSet(name) && c.isKnown(name)
	if mayBeIgnored {
		wanted = from.Create
	}
	twin := c.twinOf(name)
	// An unknown argument does not prove that the root module uses this form: the module may pass null for it, and set
	// the twin.
	usesForm := wanted.After.isSet(name) || (!wanted.isKnown(name) && wanted.isKnown(twin) && !wanted.After.hasAny(twin))
	if twin == "" || !usesForm {
		return
	}
	c.Settings[twin] = null
	if setsBoth := c.After.hasAny(twin) && !maps.Equal(c.After.below(twin), c.Before.below(twin)); setsBoth && !c.hasUnknown(twin) {
		c.Settings[twin] = c.planned(twin)
	}
	isProven := from.Proven && wanted.isKnown(name)
	if strings.HasSuffix(name, "_base64") {
		c.takeEncoded(name, twin, wanted, isProven)
		return
	}
	c.settle(twin)
	// Other providers drop the imported secret from the state in the update that sets its version. The Kubernetes and
	// Helm providers read the secret back unless the state has a version, so set one.
	if provider.CreatesAtOnce(c.Type) {
		version, _ := strconv.Atoi(wanted.After[name])
		if !isProven || from.GeneratesSecrets {
			version++ // so the apply sends the value again
		}
		c.Settings[name] = json.RawMessage(strconv.Itoa(version))
	}
}

// takeEncoded sets an argument such as user_data_base64. If the object is proven to have the planned value, the state
// gets that value. Otherwise the state gets the value that the import has read, in base64. That hides no change: a
// refresh replaces it with the cloud's value, or else the apply sends the planned value.
func (c *Change) takeEncoded(name, twin string, wanted Change, isProven bool) {
	c.Settings[name] = json.RawMessage(strconv.Quote(base64.StdEncoding.EncodeToString([]byte(c.Before[twin]))))
	if isProven {
		c.Settings[name] = wanted.planned(name)
	}
	text, _ := base64.StdEncoding.DecodeString(c.After[name])
	isComparable := utf8.Valid(text) && !sha1Hash().MatchString(c.Before[twin]) // older providers read only a hash
	isIgnored := c.isKnown(name) && len(text) == 0
	if isIgnored || string(text) == c.Before[twin] || (isProven && !isComparable) {
		c.settle(name, twin)
	}
}

// moveEqual moves an imported value to the named argument, if the planned update would only empty the value elsewhere
// and set it there. For example, an import fills the tags of a machine's volume, while the module sets volume_tags.
// Unlike [Change.respell], it goes by equal values and not by the arguments' names.
func (c *Change) moveEqual(name string) {
	_, notNumber := strconv.ParseFloat(c.After[name], 64)
	mayBeChance := notNumber == nil || c.After[name] == "true"
	if c.Before.hasAny(name) || !c.After.isSet(name) || mayBeChance || c.hasUnknown(name) {
		return
	}
	for _, path := range c.emptied() {
		if maps.Equal(c.Before.below(path), c.After.below(name)) {
			c.Settings[path], c.Settings[name] = null, c.planned(name)
			c.settle(path, name)
		}
	}
}

// takeIgnored sets the arguments in ignore_changes to the values that the create had planned, because no apply would
// correct them. It skips a collection that the import has read, which may have more elements than the root module sets.
func (c *Change) takeIgnored(from Origin) {
	create := from.Create
	for name := range c.Configured {
		read, wanted := c.Before.below(name), create.After.below(name)
		isKept := !c.hasUnknown(name) && maps.Equal(c.After.below(name), read)
		_, isScalar := wanted[""]
		canBeStored := (isScalar || len(read) == 0) && !create.hasUnknown(name) && !slices.Contains(from.Dynamic, name)
		if isKept && canBeStored && !maps.Equal(wanted, read) && c.Settings[name] == nil {
			c.Settings[name] = create.planned(name)
		}
	}
}

// takeUnread avoids a replacement that is planned only because an import cannot read some arguments. It gives those
// arguments their planned values. It does nothing if anything else forces the replacement too.
func (c *Change) takeUnread(from Origin) {
	var unread []string
	for _, path := range c.Replacing {
		isWriteOnly := strings.Contains(path, "_wo_") // no plan has a write-only value, so it cannot be proven
		if c.Before.hasAny(path) || !c.After.hasAny(path) || isWriteOnly || slices.Contains(from.Dynamic, argument(path)) {
			return
		}
		unread = append(unread, c.Before.outermostMissing(path))
	}
	// A setting cannot add an element to a list.
	isNewElement := func(path string) bool { return blockEnd().MatchString(path) }
	if slices.ContainsFunc(unread, c.hasUnknown) || slices.ContainsFunc(unread, isNewElement) || c.losesOutput(from) {
		return
	}
	for _, path := range unread {
		c.Settings[path] = c.planned(path)
	}
	c.settle(unread...)
}

var secretName = lazyregexp.New(`password|secret|token|encrypted|key`)

// losesOutput reports whether the configuration uses an attribute that only a create returns, such as a generated
// secret. An import leaves that attribute null, or empty if it is a secret. Any other empty value has really been read,
// such as the public address of a machine that has none.
func (c Change) losesOutput(from Origin) bool {
	return slices.ContainsFunc(from.Create.Unknown, func(path string) bool {
		name := argument(path)
		if c.Before.hasAny(name) || c.Configured[name] || !from.Create.Uses(name) {
			return false
		}
		read := member(member(c.raw, "before"), name)
		isUnread := read == nil || string(read) == string(null)
		// a reference with an index counts as a use of all attributes
		return secretName().MatchString(name) || (isUnread && from.IsMentioned(name))
	})
}
