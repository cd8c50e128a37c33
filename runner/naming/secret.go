package naming

import (
	"strconv"
	"strings"
)

const (
	statePrefix   = "tfstate-default-"
	backupPrefix  = "captf-state-backup-"
	rescuePrefix  = "captf-rescue-"
	damagedPrefix = "captf-damaged-"
	partInfix     = "-part-"
)

// AnnotationFenced is set on every Secret of a state by a run that takes over from a dead lock holder. Setting it
// changes the resource version, so that a late write of that holder fails. Its value is the ID of the holder's lock.
const AnnotationFenced = "captf.io/fenced-lock"

// Suffix returns the secret_suffix of the object's state: the first 16 hex characters of the
// SHA-256 of namespace/kind/name, a hyphen, and [Kind.Short]. It never ends in a hyphen and digits,
// which the backend would read as the index of a chunk
// (https://github.com/hashicorp/terraform/issues/33995).
func Suffix(o Object) string {
	return shortHash(o.String()) + "-" + o.Kind.Short()
}

// StateSecret returns the name of the Secret that holds a chunk of the state. Part 0 is the base
// Secret.
func StateSecret(suffix string, part int) string {
	return Part(statePrefix+suffix, part)
}

// StatePart is the inverse of [StateSecret]: it returns the index of the chunk that name stands
// for. It returns false if name is not the name of a chunk of this state.
func StatePart(suffix, name string) (part int, ok bool) {
	rest, ok := strings.CutPrefix(name, statePrefix+suffix)
	if !ok {
		return 0, false
	}
	return parsePart(rest)
}

// BackupSecret returns the name of a Secret of the backup of the state with this serial. Part 0 is
// the first Secret.
func BackupSecret(suffix string, serial uint64, part int) string {
	return Part(backupPrefix+suffix+"-"+strconv.FormatUint(serial, 10), part)
}

// OtherBackupSecret is [BackupSecret] for the case that the name is taken by the backup of a
// different state with the same serial, which happens because a restore can set the serial back.
// The digest is the hex SHA-256 of the state; the name contains its first eight characters.
func OtherBackupSecret(suffix string, serial uint64, digest string, part int) string {
	return Part(backupPrefix+suffix+"-"+strconv.FormatUint(serial, 10)+digestInfix+digest[:digestLen], part)
}

// BackupPart is the inverse of [BackupSecret] and [OtherBackupSecret]. It returns false if name is
// not the name of a backup of this state.
func BackupPart(suffix, name string) (serial uint64, part int, ok bool) {
	return parseCopy(backupPrefix+suffix, name)
}

// RescueSecret returns the name of a Secret of the rescue set of the state with this serial. Part 0
// is the first Secret.
func RescueSecret(suffix string, serial uint64, part int) string {
	return Part(rescuePrefix+suffix+"-"+strconv.FormatUint(serial, 10), part)
}

// OtherRescueSecret is [RescueSecret] for the case that the name is taken by the rescue set of a
// different state with the same serial, which happens when two runs start from the same state and
// neither can save its own. The digest is the hex SHA-256 of the state; the name contains its first
// eight characters.
func OtherRescueSecret(suffix string, serial uint64, digest string, part int) string {
	return Part(rescuePrefix+suffix+"-"+strconv.FormatUint(serial, 10)+digestInfix+digest[:digestLen], part)
}

const (
	digestInfix = "-x" // no digit after the hyphen, so it cannot be read as a chunk index
	digestLen   = 8
)

// RescuePart is the inverse of [RescueSecret] and [OtherRescueSecret]. It returns false if name is
// not the name of a rescue set of this state.
func RescuePart(suffix, name string) (serial uint64, part int, ok bool) {
	return parseCopy(rescuePrefix+suffix, name)
}

// DamagedSecret returns the name under which a restore keeps a chunk of a damaged state. The version
// is a hex SHA-256 that tells such states apart; the name contains its first eight characters.
func DamagedSecret(suffix, version string, part int) string {
	return Part(damagedPrefix+suffix+digestInfix+version[:digestLen], part)
}

// AppliedSecret returns the name of the Secret with the root that was applied last.
func AppliedSecret(suffix string) string { return "captf-applied-" + suffix }

// Part returns the name of a Secret of the state or copy whose first Secret is named base.
func Part(base string, part int) string {
	if part == 0 {
		return base
	}
	return base + partInfix + strconv.Itoa(part)
}

// CutPart is the inverse of [Part]. A name that does not end in -part-N is returned as it is, with part 0.
func CutPart(name string) (base string, part int) {
	if i := strings.LastIndex(name, partInfix); i >= 0 {
		if part, ok := parsePart(name[i:]); ok {
			return name[:i], part
		}
	}
	return name, 0
}

// parsePart parses what Part appended to a base name.
func parsePart(rest string) (int, bool) {
	if rest == "" {
		return 0, true
	}
	digits, ok := strings.CutPrefix(rest, partInfix)
	if !ok {
		return 0, false
	}
	n, err := strconv.Atoi(digits)
	// The last comparison rejects signs and leading zeros.
	return n, err == nil && n > 0 && strconv.Itoa(n) == digits
}

// parseCopy parses the name of a backup or a rescue set: the serial, the digest if there is one,
// and the part.
func parseCopy(prefix, name string) (serial uint64, part int, ok bool) {
	rest, ok := strings.CutPrefix(name, prefix+"-")
	if !ok {
		return 0, 0, false
	}
	digits, _, _ := strings.Cut(rest, "-")
	serial, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || strconv.FormatUint(serial, 10) != digits {
		return 0, 0, false
	}
	part, ok = parsePart(withoutDigest(rest[len(digits):]))
	return serial, part, ok
}

// withoutDigest removes the digest that OtherBackupSecret and OtherRescueSecret add.
func withoutDigest(rest string) string {
	digest, ok := strings.CutPrefix(rest, digestInfix)
	if !ok || len(digest) < digestLen || !hasOnly(digest[:digestLen], lowerHex) {
		return rest
	}
	return digest[digestLen:]
}
