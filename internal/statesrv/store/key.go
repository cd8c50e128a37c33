package store

import (
	"context"
	"fmt"
	"strings"
)

// The limits of a key. They make every segment a valid file name on any file system.
const (
	MaxSegment  = 240
	MaxSegments = 8
)

// CheckKey returns an error that wraps [ErrKey] if key is malformed.
func CheckKey(key string) error {
	segments := strings.Split(key, "/")
	if len(segments) > MaxSegments {
		return fmt.Errorf("%w %.64q: more than %d segments", ErrKey, key, MaxSegments)
	}
	for _, s := range segments {
		if !validSegment(s) {
			return fmt.Errorf("%w %.64q", ErrKey, key)
		}
	}
	return nil
}

// Check returns the error of ctx if that is done, and otherwise the result of [CheckKey]. A [Store] calls it in each
// method that takes the key of a record.
func Check(ctx context.Context, key string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return CheckKey(key)
}

func validSegment(s string) bool {
	if s == "" || len(s) > MaxSegment || s[0] == '.' {
		return false
	}
	for i := range len(s) {
		if !validByte(s[i]) {
			return false
		}
	}
	return true
}

func validByte(c byte) bool {
	switch {
	case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		return true
	}
	return c == '.' || c == '_' || c == '-' || c == '%'
}
