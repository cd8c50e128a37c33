//go:build integration

package compat

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
)

func TestS3Store(t *testing.T) {
	s := unpack(t, "store-s3.tar.gz")
	client := s.bucket()
	for _, o := range decode[[]s3Object](t, read(t, s.path("objects.json"))) {
		_, err := client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("states"), Key: &o.Key, Body: strings.NewReader(o.Body), Metadata: o.Metadata})
		check(t, err)
	}
	s.wantStore("s3://states/team")
}
