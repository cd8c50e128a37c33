package runflag

import (
	"encoding/hex"
	"strings"
)

// captf launch gives each variable a [VarFile] of its own. So the applied record can leave one out
// without parsing anything, and a later launch can replace one.
const varPrefix = "var-"

// VarFileName returns the name of that file, which is a key of a Secret. ext starts with a dot.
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
