package backend

import "strings"

// SuffersFromWrites reports whether the state should not be saved after every resource. Cloud Storage takes
// one write to an object each second. With a DynamoDB table, s3 writes the state and then its digest, and
// a kill between the two blocks every later run.
func (s *Settings) SuffersFromWrites() bool {
	return s.Kind == "gcs" || s.Kind == "s3" && s.Values["dynamodb_table"] != ""
}

// IsOnR2 reports whether the state is in Cloudflare R2, which refuses a second write to an object within a second. One
// refused save halts an apply. No interval avoids that, because the last save can follow a checkpoint at once.
func (s *Settings) IsOnR2(getenv func(string) string) bool {
	return s.Kind == "s3" && strings.Contains(s.lookUp(s3Endpoint, getenv), ".r2.cloudflarestorage.com")
}
