//go:build privileged

package wrap

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// grantAll lets the pods' account manage everything in its namespace.
func (s *site) grantAll() {
	s.grant("all", rbacv1.PolicyRule{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}})
}

// The cloud has accepted the create, and only the provider's log has the ID.
func TestKilledApplyOnAWS(t *testing.T) {
	// Without depends_on, the kill could also cut off a parameter's create before its answer, and the retry would ask.
	const vpc = `resource "aws_vpc" "main" {
	  cidr_block = "10.77.0.0/16"
	  depends_on = [aws_ssm_parameter.setting]
	}`
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s, cloud := newSite(t, runtime, scriptRepo("s3", awsParameters+vpc)), mototest.Start(t)
		s.useMirror(tools.AWS(t))
		s.env = slices.Concat(cloud.Env(), s.env) // the state stays with the site's gateway
		script := opening("s3") + "$TF apply -auto-approve -var content=one"
		release := cloud.Hold("DescribeVpcs", false)
		killed := s.start(script)
		killed.await("the wait for the VPC", func() bool { return cloud.Held() > 0 })
		killed.awaitJournal(restsAt("aws_vpc.main"))
		killed.kill()
		release()
		s.run(0, script+"; $TF plan -detailed-exitcode -var content=one").isProtected().says("aws_vpc.main (ID vpc-")
		if found := cloud.Query(t, "ec2", "Action=DescribeVpcs&Filter.1.Name=cidr&Filter.1.Value.1=10.77.0.0/16"); strings.Count(found, "<vpcId>") != 1 {
			t.Errorf("want one VPC: %s", found)
		}
		s.wantNothingLeft()
	})
}

// waitingRepo has a Helm release that waits for a load balancer if the variable waits is true. Only the test can give it one.
func waitingRepo() map[string]string {
	repo := scriptRepo("s3", `
		variable "waits" { type = bool }
		resource "helm_release" "shop" {
		  name      = "shop"
		  namespace = file("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
		  chart     = "./chart"
		  values    = [yamlencode({ waits = var.waits })]
		}`)
	repo["app/chart/Chart.yaml"] = "apiVersion: v2\nname: shop\nversion: 1.0.0\n"
	repo["app/chart/templates/all.yaml"] = `{{ if .Values.waits }}
{apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {type: LoadBalancer, ports: [{port: 80}]}}
{{ end }}`
	return repo
}

func TestDisturbedHelmRelease(t *testing.T) {
	for name, c := range map[string]struct{ upgrades, evicts bool }{"killed install": {}, "killed upgrade": {upgrades: true}, "evicted upgrade": {true, true}} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				bareAndWrapped(t, runtime, waitingRepo(), func(s *site) []string {
					s.useMirror(tools.Clouds(t))
					s.grantAll()
					apply, services := opening("s3")+"exec $TF apply -auto-approve -var waits=", s.client.CoreV1().Services(s.namespace)
					if c.upgrades {
						s.run(0, apply+"false")
						time.Sleep(10 * time.Second) // two revisions within moments could be of the same update
					}
					p := s.start(apply + "true")
					p.await("the Service", func() bool { _, err := services.Get(t.Context(), "shop", metav1.GetOptions{}); return err == nil })
					isKilled := !c.evicts && !s.isBare
					if c.evicts {
						p.evict()
						time.Sleep(16 * time.Second)
					} else if isKilled {
						time.Sleep(3 * time.Second)
						p.kill()
					}
					if isKilled {
						p = s.start(apply + "true")
					}
					p.await("the end", func() bool { // a retry may make the Service anew
						_, _ = services.Patch(t.Context(), "shop", types.MergePatchType, []byte(`{"status": {"loadBalancer": {"ingress": [{"hostname": "shop.test"}]}}}`), metav1.PatchOptions{}, "status")
						time.Sleep(200 * time.Millisecond)
						return p.hasEnded()
					})
					if p.wait(); !c.evicts {
						p.ends(0).isProtected().says("will perform the following actions")
					}
					revisions, err := s.client.CoreV1().Secrets(s.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "owner=helm"})
					s.check(err)
					return []string{revisions.Items[len(revisions.Items)-1].Labels["status"], fmt.Sprint(s.states())}
				})
			})
		})
	}
}

// grantListCRDs applies the shipped manifest that the search for Kubernetes objects needs.
func (s *site) grantListCRDs() {
	manifest, err := os.ReadFile("../../deploy/list-crds.yaml")
	s.check(err)
	ours := strings.NewReplacer("captf-list-crds", s.namespace, "namespace: demo", "namespace: "+s.namespace)
	documents := strings.Split(ours.Replace(string(manifest)), "---\n")
	role, binding := &rbacv1.ClusterRole{}, &rbacv1.ClusterRoleBinding{}
	s.check(errors.Join(yaml.Unmarshal([]byte(documents[0]), role), yaml.Unmarshal([]byte(documents[1]), binding)))
	_, err = s.client.RbacV1().ClusterRoles().Create(s.Context(), role, metav1.CreateOptions{})
	s.check(err)
	_, err = s.client.RbacV1().ClusterRoleBindings().Create(s.Context(), binding, metav1.CreateOptions{})
	s.check(err)
}
