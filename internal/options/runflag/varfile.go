package runflag

import (
	"encoding/hex"
	"strings"
)

// varPrefix starts the name of a [VarFile] that holds a single variable. captf launch gives each variable a file of its
// own, so that the record of an apply can leave one out without parsing anything, and a later launch can replace one.
const varPrefix = "var-"

// VarFileName returns the name of the file that holds one variable. The name must be a valid key of a Secret, so a
// variable's name with other characters is encoded in hex. ext starts with a dot.
func VarFileName(variable, ext string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
	if strings.Trim(variable, plain) != "" || strings.HasPrefix(variable, "-") {
		variable = "-" + hex.EncodeToString([]byte(variable))
	}
	return varPrefix + variable + ext
}

// VariableOf is the inverse of [VarFileName]. It returns false for a file with another name.
func VariableOf(file string) (variable string, ok bool) {
	stem, _, _ := strings.Cut(file, ".")
	if variable, ok = strings.CutPrefix(stem, varPrefix); !ok {
		return "", false
	}
	if digits, encoded := strings.CutPrefix(variable, "-"); encoded {
		name, err := hex.DecodeString(digits)
		return string(name), err == nil
	}
	return variable, true
}
