//go:build integration

package lock

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	awss3 "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/s3test"
	"github.com/captf/captf-runner/internal/test/tools"
)

// s3 is a bucket with a state in a real S3 gateway, which stores objects as files. The lock is
// either an object next to the state or an item in a DynamoDB table.
type s3 struct {
	runtime tools.Release
	dir     string // the bucket's
	url     string
	table   *table // nil if the lock is an object
}

const (
	s3Key      = "object.tfstate"
	s3Lock     = s3Key + ".tflock"
	s3LockItem = "states/" + s3Key
)

func newS3LockFile(t *testing.T, f *harness.Fixture) harness.Backend { return newS3(t, f) }

func newS3LockTable(t *testing.T, f *harness.Fixture) harness.Backend {
	s := newS3(t, f)
	s.table = newTable(t)
	return s
}

func newS3(t *testing.T, f *harness.Fixture) *s3 {
	t.Helper()
	s := &s3{runtime: tools.Default(t, f.Runtime.Name), dir: filepath.Join(t.TempDir(), "states")}
	if err := os.Mkdir(s.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	s.url = s3test.Start(t, filepath.Dir(s.dir))
	return s
}

func (s *s3) Flags() []string {
	settings := []string{
		"bucket=states", "key=" + s3Key, "region=us-east-1", "access_key=" + s3test.AccessKey, "secret_key=" + s3test.SecretKey,
		"skip_credentials_validation=true", "skip_metadata_api_check=true", "skip_region_validation=true",
		"force_path_style=true",
	}
	endpoints := `s3="` + s.url + `"`
	if s.table == nil {
		settings = append(settings, "use_lockfile=true")
	} else {
		settings = append(settings, "dynamodb_table=locks")
		endpoints += `,dynamodb="` + s.table.url + `"`
	}
	// Without skip_requesting_account_id, a newer runtime would send requests to AWS.
	if s.runtime.Name == "tofu" || s.runtime.Since("terraform", "1.6") {
		settings = append(settings, "endpoints={"+endpoints+"}", "skip_requesting_account_id=true", "skip_s3_checksum=true")
	} else {
		settings = append(settings, "endpoint="+s.url, "dynamodb_endpoint="+s.table.url)
	}
	flags := []string{"--backend", "s3"}
	for _, setting := range settings {
		flags = append(flags, "--backend-config", setting)
	}
	return flags
}

func (s *s3) State(t *testing.T) []byte { return s.read(t, s3Key) }

// read returns an object, nil if there is none.
func (s *s3) read(t *testing.T, key string) []byte {
	data, err := os.ReadFile(filepath.Join(s.dir, key))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return data
}

func (s *s3) Holder(t *testing.T) string {
	info := string(s.read(t, s3Lock))
	if s.table != nil {
		info = s.table.info(s3LockItem)
	}
	if info == "" {
		return ""
	}
	var held struct{ ID string }
	if err := json.Unmarshal([]byte(info), &held); err != nil {
		t.Fatal(err)
	}
	return held.ID
}

func (s *s3) Hold(t *testing.T, id, who string) {
	if s.table == nil {
		s.upload(t, s3Lock, harness.LockBody(id, who))
		return
	}
	s.table.put(item{"LockID": {"S": s3LockItem}, "Info": {"S": harness.LockBody(id, who)}})
}

// upload stores an object through the API: a file written by hand would have no ETag to compare.
func (s *s3) upload(t *testing.T, key, text string) {
	t.Helper()
	client := awss3.New(awss3.Options{
		BaseEndpoint: &s.url, UsePathStyle: true, Region: "us-east-1",
		Credentials: credentials.NewStaticCredentialsProvider(s3test.AccessKey, s3test.SecretKey, ""),
	})
	_, err := client.PutObject(t.Context(), &awss3.PutObjectInput{
		Bucket: aws.String("states"), Key: &key, Body: strings.NewReader(text),
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (s *s3) Release(t *testing.T, _ string) {
	if s.table == nil {
		harness.Remove(t, filepath.Join(s.dir, s3Lock))
		return
	}
	s.table.delete(s3LockItem)
}

// table is a DynamoDB table. There is no server to run tests on, so this implements the three calls
// that both runtimes' backend makes.
type table struct {
	mu    sync.Mutex
	url   string
	items map[string]item
}

// item maps the names of attributes to their types and values.
type item map[string]map[string]string

func newTable(t *testing.T) *table {
	db := &table{items: map[string]item{}}
	server := httptest.NewServer(db)
	t.Cleanup(server.Close)
	db.url = server.URL
	return db
}

func (db *table) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct {
		Item, Key           item
		ConditionExpression string
	}
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/x-amz-json-1.0")
	_, call, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	answer := map[string]any{}
	switch call {
	case "PutItem":
		if db.info(request.Item["LockID"]["S"]) != "" && request.ConditionExpression != "" {
			w.WriteHeader(http.StatusBadRequest)
			answer["__type"] = "com.amazonaws.dynamodb.v20120810#ConditionalCheckFailedException"
			answer["message"] = "The conditional request failed"
			break
		}
		db.put(request.Item)
	case "GetItem":
		if found := db.get(request.Key["LockID"]["S"]); found != nil {
			answer["Item"] = found
		}
	case "DeleteItem":
		db.delete(request.Key["LockID"]["S"])
	default:
		w.WriteHeader(http.StatusBadRequest)
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func (db *table) put(i item) {
	db.mu.Lock()
	defer db.mu.Unlock()
	db.items[i["LockID"]["S"]] = i
}

func (db *table) get(id string) item {
	db.mu.Lock()
	defer db.mu.Unlock()
	return db.items[id]
}

func (db *table) info(id string) string { return db.get(id)["Info"]["S"] }

func (db *table) delete(id string) {
	db.mu.Lock()
	defer db.mu.Unlock()
	delete(db.items, id)
}
