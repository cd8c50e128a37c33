package naming

import (
	"fmt"
	"strconv"
	"strings"
)

const (
	// MaxJobName is the maximum length of a Job name. A pod's name is its Job's plus six
	// characters, and it must fit into a hostname of 63 characters, because the lock info names the
	// holder only by its hostname.
	MaxJobName = 57
	// MaxAttempt is the highest attempt number that a Job name can carry.
	MaxAttempt = 999_999_999

	podRandom = 5
	hashLen   = 6
	shortLen  = 16
)

// Job holds the parts of a Job name, see [ParseJob].
type Job struct {
	Op      Op
	Attempt int
	// Hash is six hex characters derived from the inputs hash, the operation, the attempt and the tick; see [JobName].
	Hash string
}

// JobName returns the name of a Job, captf-<kind>-<name>-<op>-a<attempt>-<hash>, where kind is
// [Kind.Short] and hash has six hex characters. The name is a DNS label of at most [MaxJobName]
// characters.
//
// The name depends only on the arguments, so creating the same Job twice is a conflict and not a
// second run. The tick distinguishes runs with the same inputs, such as the scheduled drift checks
// of one day; it may be empty.
//
// If the object's name is too long, contains a dot, or looks like such a hash itself, the first 16
// hex characters of its SHA-256 take its place.
//
// JobName returns the error of [Object.Validate], or an error if the operation is unknown or the
// attempt is not between 1 and [MaxAttempt].
func JobName(o Object, op Op, attempt int, inputsHash, tick string) (string, error) {
	if err := o.Validate(); err != nil {
		return "", fmt.Errorf("job name: %w", err)
	}
	if _, err := ParseOp(string(op)); err != nil {
		return "", fmt.Errorf("job name for %s: %w", o, err)
	}
	if attempt < 1 || attempt > MaxAttempt {
		return "", fmt.Errorf("job name for %s: attempt %d is not between 1 and %d", o, attempt, MaxAttempt)
	}
	hash := shortHash(strings.Join([]string{inputsHash, string(op), strconv.Itoa(attempt), tick}, "\x00"))
	return Job{Op: op, Attempt: attempt, Hash: hash[:hashLen]}.name(o), nil
}

// frame returns the parts of a Job's name that stand before and after the object's name.
func (j Job) frame(o Object) (head, tail string) {
	return "captf-" + o.Kind.Short() + "-", "-" + string(j.Op) + "-a" + strconv.Itoa(j.Attempt) + "-" + j.Hash
}

func (j Job) name(o Object) string {
	head, tail := j.frame(o)
	return head + namePart(o.Name, MaxJobName-len(head)-len(tail)) + tail
}

// namePart returns the name itself if it has at most room characters and no dot, and its hash otherwise. A name that
// has the shape of a hash is hashed too: otherwise an object could be named like the hash of another object's name, and
// would own its pods.
func namePart(name string, room int) string {
	if len(name) > room || !isDNSPart(name) || len(name) == shortLen && hasOnly(name, lowerHex) {
		return shortHash(name)
	}
	return name
}

// ParseJob is the inverse of [JobName]. It returns false if name is not the name of one of the
// object's Jobs.
func ParseJob(o Object, name string) (Job, bool) {
	fields := strings.Split(name, "-")
	if len(fields) < 6 || o.Validate() != nil {
		return Job{}, false
	}
	fields = fields[len(fields)-3:]
	op, err := ParseOp(fields[0])
	digits, isAttempt := strings.CutPrefix(fields[1], "a")
	attempt, errAttempt := strconv.Atoi(digits)
	j := Job{Op: op, Attempt: attempt, Hash: fields[2]}
	switch {
	case err != nil || !isAttempt || errAttempt != nil:
		return Job{}, false
	case attempt < 1 || attempt > MaxAttempt:
		return Job{}, false
	case len(j.Hash) != hashLen || !hasOnly(j.Hash, lowerHex):
		return Job{}, false
	}
	// Building the name again and comparing catches every other mismatch, even a leading zero. One more form is
	// accepted: CAPTF's controller does not hash an object's name with dots if it fits.
	head, tail := j.frame(o)
	dotted := strings.Contains(o.Name, ".") && len(name) <= MaxJobName && name == head+o.Name+tail
	if j.name(o) != name && !dotted {
		return Job{}, false
	}
	return j, true
}

// NextAttempt returns the attempt number for the object's next Job of op: one more than the highest
// in jobNames, the names of the Jobs that still exist. Names that belong to other objects or
// operations are ignored.
func NextAttempt(o Object, op Op, jobNames []string) int {
	highest := 0
	for _, name := range jobNames {
		if j, ok := ParseJob(o, name); ok && j.Op == op {
			highest = max(highest, j.Attempt)
		}
	}
	return highest + 1
}

// OwnsPod reports whether podName is the name of a pod of one of the object's Jobs. It is the exact
// inverse of [JobName] plus the hyphen and the five characters that the Job controller appends.
//
// A pod name says nothing about the namespace: the caller has to make sure that it is the object's.
func OwnsPod(o Object, podName string) bool {
	i := len(podName) - podRandom - 1
	if i < 0 || podName[i] != '-' || !hasOnly(podName[i+1:], lowerAlnum) {
		return false
	}
	_, ok := ParseJob(o, podName[:i])
	return ok
}
