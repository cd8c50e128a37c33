// Package mototest runs moto, a simulator of AWS, on loopback for tests. Start with [Start].
package mototest

import (
	"bytes"
	_ "embed"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// Stack is a root with a network, two instances and a load balancer.
//
//go:embed stack.tf
var Stack string

// Region is the provider's default.
const Region = "us-east-1"

// Cloud is a simulator, behind a proxy that can hold up the provider's requests.
type Cloud struct {
	direct, proxied string
	hold            atomic.Pointer[hold]
	held            atomic.Int32
}

type hold struct {
	action  string
	arrives bool
}

// Start starts an empty cloud, which ends with the test.
func Start(tb testing.TB) *Cloud {
	tb.Helper()
	address := kubetest.FreeAddress(tb)
	host, port, _ := net.SplitHostPort(address)
	cmd := exec.Command(tools.Bin(tb, "moto_server"), "-H", host, "-p", port)
	cmd.Env = []string{"HOME=" + tb.TempDir(), "AWS_EC2_METADATA_DISABLED=true"}
	server, err := child.Start(cmd, filepath.Join(tb.TempDir(), "moto.log"))
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(server.Kill)
	if err := server.AwaitListening(tb.Context(), address, 2*time.Minute); err != nil {
		tb.Fatalf("wait for moto: %v\n%s", err, server.Tail())
	}
	c := &Cloud{direct: "http://" + address}
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) } // the client was killed
	proxy := httptest.NewServer(c.holding(forward))
	tb.Cleanup(func() { proxy.CloseClientConnections(); proxy.Close() })
	c.proxied = proxy.URL
	return c
}

// Env returns the variables that send the aws provider to this cloud, and nowhere else.
func (c *Cloud) Env() []string {
	return []string{
		"AWS_ENDPOINT_URL=" + c.proxied, "AWS_REGION=" + Region, "AWS_ACCESS_KEY_ID=made-up", "AWS_SECRET_ACCESS_KEY=made-up", "AWS_EC2_METADATA_DISABLED=true",
	}
}

// Hold gives the provider no answer to an action, such as RunInstances, until release is called. With
// arrives, the cloud carries the action out all the same.
func (c *Cloud) Hold(action string, arrives bool) (release func()) {
	c.hold.Store(&hold{action, arrives})
	return func() { c.hold.Store(nil) }
}

// Held returns how many requests were held.
func (c *Cloud) Held() int { return int(c.held.Load()) }

func (c *Cloud) holding(forward http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		form, _ := url.ParseQuery(string(body))
		h := c.hold.Load()
		if h == nil || form.Get("Action") != h.action && !strings.HasSuffix(r.Header.Get("X-Amz-Target"), "."+h.action) {
			forward.ServeHTTP(w, r)
			return
		}
		if h.arrives {
			forward.ServeHTTP(httptest.NewRecorder(), r)
		}
		c.held.Add(1)
		<-r.Context().Done()
	})
}

// Query calls a service that takes a form, such as ec2 or iam, and returns the answer.
func (c *Cloud) Query(tb testing.TB, service, form string) string {
	tb.Helper()
	return c.call(tb, Region, service, form, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
}

// JSON calls a service that takes JSON, such as ssm or dynamodb, and returns the answer.
func (c *Cloud) JSON(tb testing.TB, region, service, target, body string) string {
	tb.Helper()
	return c.call(tb, region, service, body, http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {target}})
}

func (c *Cloud) call(tb testing.TB, region, service, body string, header http.Header) string {
	tb.Helper()
	request, err := http.NewRequestWithContext(tb.Context(), http.MethodPost, c.direct, strings.NewReader(body))
	if err != nil {
		tb.Fatal(err)
	}
	request.Header = header // moto takes region and service from the signature, and does not check it
	header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=made-up/20260101/"+region+"/"+service+"/aws4_request, SignedHeaders=host, Signature=0")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		tb.Fatal(err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		tb.Fatalf("%s %s: %s, %v\n%s", service, body, response.Status, err, answer)
	}
	return string(answer)
}
