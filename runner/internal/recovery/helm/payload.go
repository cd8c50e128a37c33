package helm

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"time"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// payloadKey is where a Secret has its revision: as JSON, compressed with gzip, and encoded in base64 once more than
// Kubernetes does. Helm reads the status from there, and not from the label.
const payloadKey = "release"

// maxPayload limits that JSON, in bytes.
const maxPayload = 64 << 20

// errFormat deliberately wraps no other error, because the error of a decoder may quote a secret value of the release.
var errFormat = errors.New("the Secret has no Helm release in a known format")

// revision is what the runner needs of a payload.
type revision struct {
	provider.HelmRelease
	hooks     []string // the events of the revision's hooks, such as pre-upgrade
	holdsData bool
}

// dataKind matches the kinds in a manifest whose deletion destroys data that a new install does not bring back.
var dataKind = lazyregexp.New(`\bkind\W+(PersistentVolume(Claim)?|Namespace|CustomResourceDefinition)\b`)

func decode(payload []byte) (revision, error) {
	var doc struct {
		Name, Namespace string
		Version         int
		Info            struct {
			Status        string
			FirstDeployed time.Time `json:"first_deployed"`
			LastDeployed  time.Time `json:"last_deployed"`
		}
		Chart struct {
			Metadata struct{ Name, Version string }
		}
		Hooks    []struct{ Events []string }
		Manifest string
	}
	if json.Unmarshal(unpack(payload), &doc) != nil {
		return revision{}, errFormat
	}
	r := revision{
		Name: doc.Name, Namespace: doc.Namespace, Revision: doc.Version, Status: doc.Info.Status,
		Chart: doc.Chart.Metadata.Name, Version: doc.Chart.Metadata.Version,
		FirstDeployed: doc.Info.FirstDeployed.Unix(), LastDeployed: doc.Info.LastDeployed.Unix()}
	r.holdsData = dataKind().MatchString(doc.Manifest)
	for _, hook := range doc.Hooks {
		r.hooks = append(r.hooks, hook.Events...)
	}
	return r, nil
}

// markFailed changes the status, and the description that `helm history` shows. It keeps all else.
func markFailed(payload []byte) ([]byte, error) {
	var release, info map[string]json.RawMessage
	if json.Unmarshal(unpack(payload), &release) != nil || json.Unmarshal(release["info"], &info) != nil || info == nil {
		return nil, errFormat
	}
	info["status"] = json.RawMessage(strconv.Quote(provider.HelmFailed))
	info["description"] = json.RawMessage(`"The upgrade was interrupted, and captf-runner repeats it"`)
	release["info"], _ = json.Marshal(info) // cannot fail for what was decoded from JSON
	text, _ := json.Marshal(release)
	return pack(text), nil
}

// unpack returns nil for a damaged payload.
func unpack(payload []byte) []byte {
	z, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(payload)))
	if err != nil {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(z, maxPayload))
	if err != nil {
		return nil
	}
	return text
}

// pack compresses as hard as Helm does, since a release may nearly fill its Secret.
func pack(text []byte) []byte {
	var compressed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&compressed, gzip.BestCompression)
	_, _ = z.Write(text) // cannot fail in memory
	_ = z.Close()
	return base64.StdEncoding.AppendEncode(nil, compressed.Bytes())
}
