package backend

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
)

// Server returns a hash of the settings that tell two states with the same [Settings.Fingerprint] apart, such as the
// endpoint of an S3 service. It takes the same arguments. These settings cannot be added to the fingerprint itself,
// because stored pointers, journals and the hashes of plans depend on it.
func (s *Settings) Server(configured string, getenv func(string) string) string {
	recorded := Configured(configured)
	value := func(key string) string { return cmp.Or(recorded.Values[key], s.Values[key]) }
	var parts []string
	switch s.Kind {
	case "s3":
		var endpoints struct{ S3 string }
		_ = json.Unmarshal([]byte(value("endpoints")), &endpoints) // most root modules do not set it
		url := cmp.Or(endpoints.S3, value("endpoint"), getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_S3_ENDPOINT"), getenv("AWS_ENDPOINT_URL"))
		parts = []string{strings.TrimSuffix(url, "/")}
	case "consul": // CONSUL_HTTP_ADDR does not count, because it often names the agent on the pod's own node
		parts = []string{value("datacenter")}
	case "http":
		parts = []string{pgLogin().ReplaceAllString(cmp.Or(value("address"), getenv("TF_HTTP_ADDRESS")), "")}
	case "oci":
		parts = []string{value("region")}
	case "remote":
		parts = []string{value("hostname"), value("organization"), value("workspaces")}
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}
