//go:build privileged && torture

package wrap

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// clusterUnit is a module for the real kubernetes provider. The server picks the names of its ConfigMaps, so a repeated
// create leaves a second object. The second day updates three objects, and replaces one.
const clusterUnit = `
variable "namespace" {}
variable "api" {}
variable "day" {}
variable "name" { default = "app" }
variable "upstream" { default = "none" }
variable "size" { default = 0 }
variable "content" {}
provider "kubernetes" {
  host     = var.api
  insecure = true
  token    = file("/var/run/secrets/kubernetes.io/serviceaccount/token")
}
resource "kubernetes_config_map_v1" "base" {
  count = 2
  metadata {
    namespace     = var.namespace
    generate_name = "${var.name}-base${count.index}-"
    labels        = { day = var.day }
  }
  data = { content = var.content, size = var.size, upstream = var.upstream }
}
resource "kubernetes_secret_v1" "login" {
  metadata {
    namespace = var.namespace
    name      = "${var.name}-login"
    labels    = { day = var.day }
  }
  data       = { user = var.name }
  depends_on = [kubernetes_config_map_v1.base]
}
resource "kubernetes_config_map_v1" "release" {
  metadata {
    namespace     = var.namespace
    generate_name = "${var.name}-release${var.day}-"
    labels        = { day = var.day }
  }
  data = { login = kubernetes_secret_v1.login.metadata[0].name }
}
output "id" { value = kubernetes_secret_v1.login.metadata[0].name }
`

// latency is how long each write of the provider takes, half before and half after the API server has it. Without that,
// hardly any kill would hit a change.
const latency = 300 * time.Millisecond

// subject is a command whose rate is measured.
type subject struct {
	name string
	// kills is the published rate after a kill. Evictions need no floor, because each of them must finish.
	kills harness.Rate
	// aims puts each signal at the start of a random change, plus up to twice the time that a change takes. Otherwise
	// it comes at any moment from the start of the first change to the start of the last, plus the same.
	aims           bool
	repo           func(trial int) map[string]string
	apply, destroy func(trial int) string
}

func backendOf(trial int) string { return []string{"s3", "kubernetes"}[trial/2%2] }

func ofTerragrunt(c subject) subject {
	c.repo = func(int) map[string]string { return terragruntRepo(clusterUnit) }
	c.apply = func(int) string { return "exec terragrunt run --all apply" }
	c.destroy = func(int) string { return "exec terragrunt run --all destroy" }
	return c
}

var subjects = []subject{
	ofTerragrunt(subject{name: "anytime", kills: harness.Rate{Finished: 22, Of: 24}}),
	ofTerragrunt(subject{name: "aimed", aims: true, kills: harness.Rate{Finished: 16, Of: 24}}),
	{
		name: "script", aims: true, kills: harness.Rate{Finished: 20, Of: 24},
		repo:  func(trial int) map[string]string { return scriptRepo(backendOf(trial), clusterUnit) },
		apply: func(trial int) string { return opening(backendOf(trial)) + planAndApply },
		destroy: func(trial int) string {
			return opening(backendOf(trial)) + "$TF destroy -auto-approve -var-file=prod.tfvars"
		},
	},
}

// newClusterSite returns a site whose account may also manage ConfigMaps, through a slow proxy, and has the shipped
// right to list CRDs.
func newClusterSite(t *testing.T, runtime tools.Runtime, repo map[string]string) *site {
	s := newSite(t, runtime, repo)
	s.useMirror(tools.Providers(t))
	s.grant("deployer", rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps", "secrets"}, Verbs: []string{"*"}})
	s.grantListCRDs()
	forward := s.server.Forward(t)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			forward.ServeHTTP(w, r)
			return
		}
		time.Sleep(latency / 2)
		answer := httptest.NewRecorder()
		forward.ServeHTTP(answer, r)
		time.Sleep(latency / 2)
		w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
		w.Header().Set("Content-Encoding", answer.Header().Get("Content-Encoding"))
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w)
	}))
	t.Cleanup(proxy.Close)
	s.env = append(s.env, "TF_VAR_api="+proxy.URL, "TF_VAR_namespace="+s.namespace)
	return s
}

// day is the first apply, the second, or the destroy.
type day int

func (c subject) start(s *site, trial int, d day) *pod {
	s.env = append(s.env, fmt.Sprint("TF_VAR_day=", min(d, 2)))
	if d == 3 {
		return s.start(c.destroy(trial))
	}
	return s.start(c.apply(trial))
}

func (s *site) objects() (all []string) {
	core, ours := s.client.CoreV1(), metav1.ListOptions{LabelSelector: "day"}
	maps, err := core.ConfigMaps(s.namespace).List(s.Context(), ours)
	s.check(err)
	for _, m := range maps.Items {
		all = append(all, fmt.Sprint(m.GenerateName, m.Labels, m.Data))
	}
	secrets, err := core.Secrets(s.namespace).List(s.Context(), ours)
	s.check(err)
	for _, secret := range secrets.Items {
		all = append(all, fmt.Sprint(secret.Name, secret.Labels, secret.Data))
	}
	return slices.Sorted(slices.Values(all))
}

var changeBegins = regexp.MustCompile(`: (Creating|Modifying|Destroying)\.\.\.`)

func (p *pod) changesBegun() int { return len(changeBegins.FindAllString(p.String(), -1)) }

// maxAnswers is how often a person answers before a trial counts as wrong. Each unit of Terragrunt may ask in its turn.
const maxAnswers = 4

var (
	// printedCommand matches an answer in a pod's output, without the prefix that Terragrunt gives each line.
	printedCommand = regexp.MustCompile(`if the run has made .*?: (captf state recover .*)`)
	// askedAbout matches a command from its first answer on, and has the resource as a group.
	askedAbout = regexp.MustCompile(`--(?:import|dismiss) '?([^=' ]+).*`)
)

// answerTruthfully runs the commands that a pod has printed. Nobody else makes objects at a site, so a person accepts each
// candidate, and dismisses a question that has none.
func (s *site) answerTruthfully(asked *pod) {
	s.Helper()
	isAnswered := map[string]bool{} // an import is printed before the dismissal, and Terragrunt may print both twice
	for _, answer := range printedCommand.FindAllStringSubmatch(asked.String(), -1) {
		command := answer[1]
		subject := askedAbout.ReplaceAllString(command, "$1")
		if !strings.Contains(command, "IMPORT_ID") && !isAnswered[subject] {
			isAnswered[subject] = true
			s.captf(strings.Replace(command, "--dismiss ADDRESS", "--dismiss-unknown", 1))
		}
	}
}

// killTrials is how many of the trials are kills, each on three days. The others are evictions.
const killTrials = 8

// TestRates disturbs each command at random moments, lets the next pod repeat it with wrap's defaults, answers its
// questions, and compares the objects with those of the bare, undisturbed command.
func TestRates(t *testing.T) {
	for _, c := range subjects {
		t.Run(c.name, func(t *testing.T) {
			objects, changes := map[day][]string{}, map[day]int{}
			bare := newClusterSite(t, tools.Runtimes(t)[0], c.repo(0))
			bare.isBare = true
			for d := day(1); d <= 3; d++ {
				changes[d] = c.start(bare, 0, d).ends(0).changesBegun()
				objects[d] = bare.objects()
			}
			spans := map[day]time.Duration{}
			for d, s := day(1), newClusterSite(t, tools.Runtimes(t)[0], c.repo(0)); d <= 3 && !c.aims; d++ {
				p := c.start(s, 0, d)
				p.await("the first change", func() bool { return p.changesBegun() > 0 })
				began := time.Now()
				p.await("the last change", func() bool { return p.changesBegun() == changes[d] })
				spans[d] = time.Since(began)
				p.ends(0)
			}
			var mu sync.Mutex
			endings := map[string]int{}
			finish := func(t *testing.T, how string, retry func() (isAsked bool)) {
				ending := "wrong" // unless the retry returns, and has failed no check
				defer func() {
					mu.Lock()
					defer mu.Unlock()
					endings[how+", "+ending]++
				}()
				isAsked := retry()
				if t.Failed() {
					t.FailNow()
				}
				ending = map[bool]string{false: "finished", true: "asked"}[isAsked]
			}
			t.Cleanup(func() {
				t.Logf("%s: %v", c.name, endings)
				finished := endings["killed, finished"]
				c.kills.Want(t, c.name+", killed", finished, finished+endings["killed, asked"]+endings["killed, wrong"], 3*killTrials)
			})
			// Each trial takes a site through the three days, and disturbs each of them. A day that ends before its
			// signal is tried again, on a new site.
			for trial := range 12 {
				if trial >= killTrials && !c.aims {
					break // the aimed evictions are the harder ones
				}
				t.Run(fmt.Sprint(trial), func(t *testing.T) {
					t.Parallel()
					signal, how := syscall.SIGKILL, "killed"
					if trial >= killTrials {
						signal, how = syscall.SIGTERM, "evicted"
					}
					random, runtime := rand.New(rand.NewPCG(123, uint64(trial))), tools.Runtimes(t)[trial%2]
					var s *site
					for d := day(1); d <= 3; d++ {
						if s == nil {
							s = newClusterSite(t, runtime, c.repo(trial))
							if d > 1 {
								c.start(s, trial, d-1).ends(0)
							}
						}
						first, nth := c.start(s, trial, d), 1+random.IntN(changes[d])
						if !c.aims {
							nth = 1
						}
						first.await("the change", func() bool { return first.changesBegun() >= nth })
						time.Sleep(time.Duration(random.Float64() * float64(spans[d]+2*latency)))
						first.signal(signal)
						if code := first.wait(); code == 0 {
							t.Logf("day %d had ended before its signal", d)
							d, s = d-1, nil
							continue
						} else if signal == syscall.SIGTERM && code != result.ExitRetry {
							t.Errorf("exit %d after an eviction\n%s", code, first)
						}
						finish(t, how, func() (isAsked bool) {
							retry := c.start(s, trial, d)
							for answers := 0; retry.wait() == result.ExitPerson && signal == syscall.SIGKILL && answers < maxAnswers; answers++ {
								isAsked = true
								t.Logf("day %d asks:\n%s", d, retry)
								s.answerTruthfully(retry)
								retry = c.start(s, trial, d)
							}
							retry.ends(0).isProtected()
							wantSame(t, fmt.Sprintf("objects of day %d\n%s%s", d, first, retry), objects[d], s.objects())
							s.wantNothingLeft()
							return isAsked
						})
					}
				})
			}
		})
	}
}
