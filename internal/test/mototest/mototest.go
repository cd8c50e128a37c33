// Package mototest runs moto, a simulator of AWS, on loopback for tests. Start with [Start].
package mototest

import (
	_ "embed"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
)

// Stack is the text of a root module with a network, two instances and a load balancer.
//
//go:embed stack.tf
var Stack string

// Region is the AWS region that [Cloud.Env] gives the provider.
const Region = "us-east-1"

// Cloud is a simulated AWS, behind a proxy that can delay, drop or change the provider's requests.
type Cloud struct {
	direct, proxied string
	turn            sync.Mutex // moto is not safe for concurrent requests
	decide          atomic.Pointer[func(Call) Fate]
	held            atomic.Int32
}

// Start starts an empty cloud, which ends with the test.
func Start(tb testing.TB) *Cloud {
	tb.Helper()
	address := kubetest.FreeAddress(tb)
	host, port, _ := net.SplitHostPort(address)
	cmd := exec.Command(tools.Bin(tb, "moto_server"), "-H", host, "-p", port)
	cmd.Env = []string{"HOME=" + tb.TempDir(), "AWS_EC2_METADATA_DISABLED=true"}
	child.Serve(tb, cmd, address)
	c := &Cloud{direct: "http://" + address}
	proxy := httptest.NewServer(http.HandlerFunc(c.serve))
	tb.Cleanup(func() { proxy.CloseClientConnections(); proxy.Close() })
	c.proxied = proxy.URL
	return c
}

// Env returns the environment variables that send the aws provider's requests to this cloud, and nowhere else. They
// include HTTP_PROXY, because for a bucket the provider prefixes the host name with the account ID, and would otherwise
// look that name up in DNS.
func (c *Cloud) Env() []string {
	return []string{
		"AWS_ENDPOINT_URL=" + c.proxied, "AWS_REGION=" + Region, "AWS_ACCESS_KEY_ID=made-up", "AWS_SECRET_ACCESS_KEY=made-up", "AWS_EC2_METADATA_DISABLED=true",
		"HTTP_PROXY=" + c.proxied, "HTTPS_PROXY=" + c.proxied, "NO_PROXY=",
	}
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

// REST calls a service that takes paths, such as lambda or route53, and returns the answer.
func (c *Cloud) REST(tb testing.TB, service, method, path, body string) string {
	tb.Helper()
	return c.send(tb, method, path, Region, service, body, http.Header{"Content-Type": {"application/json"}})
}

// OtherJSON is [Cloud.JSON] in [OtherAccount].
func (c *Cloud) OtherJSON(tb testing.TB, service, target, body string) string {
	tb.Helper()
	return c.call(tb, Region, service, body, http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {target}, "X-Moto-Account-Id": {OtherAccount}})
}

func (c *Cloud) call(tb testing.TB, region, service, body string, header http.Header) string {
	tb.Helper()
	return c.send(tb, http.MethodPost, "/", region, service, body, header)
}

func (c *Cloud) send(tb testing.TB, method, path, region, service, body string, header http.Header) string {
	tb.Helper()
	c.turn.Lock()
	defer c.turn.Unlock()
	request, err := http.NewRequestWithContext(tb.Context(), method, c.direct+path, strings.NewReader(body))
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
	if err != nil || response.StatusCode >= http.StatusMultipleChoices {
		tb.Fatalf("%s %s: %s, %v\n%s", service, body, response.Status, err, answer)
	}
	return string(answer)
}
