package provider_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func logLine(plugin, message string) string {
	return "2027-01-08T06:38:10.764Z [DEBUG] provider.terraform-provider-" + plugin + "_v1.0.0: " + message + "\n"
}

func kubernetesRequest(host, uri string) string {
	return logLine("kubernetes", "Sending HTTP Request: Host="+host+" tf_http_req_uri="+uri+" timestamp=2027-01-08T06:38:10.764Z")
}

// Each log is also read in random pieces.
func TestPlacesInALog(t *testing.T) {
	for name, row := range map[string]struct {
		log  string
		want placement.Places
	}{
		"kubernetes":                {recorded(t, "kubernetes.log"), placement.Places{placement.Server: {"127.0.0.1:26386"}}},
		"google":                    {recorded(t, "google.log"), placement.Places{placement.Project: {"shop"}}},
		"an apply of aws":           {recorded(t, "aws.log"), placement.Places{placement.Account: {"123456789012"}, placement.Region: {"us-west-2"}}},
		"only the objects of Azure": {recorded(t, "azurerm.log"), nil},
		"two configurations of aws": {
			recorded(t, "aws-configure.log"), // the first has skip_credentials_validation
			placement.Places{placement.Account: {"123456789012"}, placement.Region: {"eu-west-1", "us-east-2"}},
		},
		"the start of azurerm": {
			logLine("azurerm", "GET /subscriptions/AB-12/providers?api-version=2022-09-01 HTTP/1.1"), placement.Places{placement.Subscription: {"ab-12"}},
		},
		"an image, and a project's number": {
			logLine("google", "GET /compute/v1/projects/debian-cloud/global/images/family/debian-12?alt=json HTTP/1.1") +
				logLine("google-beta", "GET /v1/projects/123/secrets/a?alt=json HTTP/1.1"), nil,
		},
		"clusters behind one proxy": {
			kubernetesRequest("rancher:443", "/k8s/clusters/c-1/api/v1/namespaces/api") + kubernetesRequest("rancher", "/k8s/clusters/c-2/apis/apps/v1") +
				kubernetesRequest("rancher", "/k8s/clusters/c-1/version") + kubernetesRequest("rancher", "/k8s/clusters/c-1/apis"),
			placement.Places{placement.Server: {"rancher/k8s/clusters/c-1", "rancher/k8s/clusters/c-2"}},
		},
		"another provider": {strings.Replace(kubernetesRequest("vault", "/api/v1"), "kubernetes", "vault", 1), nil},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		for _, longest := range []int{len(row.log), 1, 100} {
			var log provider.PlaceLog
			var announced placement.Places
			log.Restart(func(kind, place string) { announced = announced.ReplacedBy(placement.Places{kind: {place}}) })
			for rest := row.log; rest != ""; {
				n := min(len(rest), 1+random.IntN(longest))
				_, _ = log.Write([]byte(rest[:n]))
				rest = rest[n:]
			}
			if diff := cmp.Diff(row.want, log.Places()); diff != "" || len(announced) != len(row.want) {
				t.Errorf("%s, in pieces of up to %d bytes: announced %v (-want +got):\n%s", name, longest, announced, diff)
			}
		}
	}
}
