//go:build integration

package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// bareSuffix is also a part of each name and label of a state.
const bareSuffix = "state"

// putBare stores a state in some chunks, with the labels that backend-flags.yaml gives it.
func putBare(t *testing.T, doc string, chunks int) (*statetest.Cluster, program) {
	t.Helper()
	c := statetest.New(t, kubetest.Shared(t))
	c.Suffix = bareSuffix
	data := statetest.Gzip([]byte(doc))
	for i := range chunks {
		c.PutChunk(t, naming.StateSecret(c.Suffix, i), data[len(data)*i/chunks:len(data)*(i+1)/chunks])
		c.Change(t, i, func(s *corev1.Secret) {
			s.Labels = naming.BackendSelector(c.Suffix, map[string]string{"team": "platform"})
		})
	}
	return c, operator(t, c)
}

func withOutput(word string) string {
	return strings.Replace(document(7), `"outputs":{}`, `"outputs":{"word":{"value":"`+word+`","type":"string"}}`, 1)
}

var ofAStack = regexp.MustCompile(`label|launch|backup`)

// onBare runs a command on that state, and checks that it advises nothing that needs a stack.
func (p program) onBare(t *testing.T, command string) ended {
	t.Helper()
	e := p.run(t, append(strings.Fields(command), "--suffix", bareSuffix)...)
	if ofAStack.MatchString(strings.Replace(e.out+e.err, "namespace and labels", "", 1)) {
		t.Errorf("%s advises as for a stack:\n%s%s", command, e.out, e.err)
	}
	return e
}

func TestBareStateIsRead(t *testing.T) {
	t.Parallel()
	doc := withOutput("tfstate")
	c, p := putBare(t, doc, 3)
	if e := p.onBare(t, "state pull"); e.out != doc {
		t.Errorf("it pulls %s%s", e.out, e.err)
	}
	p.onBare(t, "output").want(t, 0, `word = "tfstate"`)
	p.onBare(t, "state show").want(t, 0, "StateRead", "in 3 Secrets")
	p.onBare(t, "state explain").want(t, 0, "3f2a")
	p.run(t, "output", "state").want(t, 1, "give --suffix state in place of the name")
	p.onBare(t, "lock show").want(t, 0, "Free")
	p.onBare(t, "state rescue").want(t, 0, "No rescue sets")
	for _, command := range []string{"doctor", "history", "state forget"} {
		p.onBare(t, command).want(t, 1, "belongs to no stack", "captf lock show --suffix state -n "+c.Object.Namespace, "captf state rescue --suffix state")
	}

	check(t, c.Secrets.Delete(t.Context(), naming.StateSecret(c.Suffix, 2), metav1.DeleteOptions{}))
	p.onBare(t, "state show").want(t, 1, "no whole state", "lock show --suffix state")
	p.onBare(t, "state pull").want(t, 1, "no whole state")
}

func TestBareStatesAreNamedOnStandardError(t *testing.T) {
	t.Parallel()
	c, p := putBare(t, document(7), 2)
	staging := naming.BackendSelector("other", map[string]string{naming.LabelWorkspace: "staging"})
	_, err := c.Secrets.Create(t.Context(), &corev1.Secret{Name: "tfstate-staging-other", Labels: staging}, metav1.CreateOptions{})
	check(t, err)
	second := metav1.ObjectMeta{Name: naming.StateSecret("second", 0), Labels: naming.BackendSelector("second", nil)}
	_, err = c.Secrets.Create(t.Context(), &corev1.Secret{ObjectMeta: second}, metav1.CreateOptions{})
	check(t, err)
	c.Suffix = naming.Suffix(c.Object)
	c.Put(t, statetest.Gzip([]byte(document(7))))
	for _, command := range []string{"status", "status -o json", "state ls"} {
		e := p.run(t, strings.Fields(command)...)
		e.want(t, 0, "worker-0")
		if strings.Count(e.err, "\n") != 1 || !strings.Contains(e.err, "--suffix second -n "+c.Object.Namespace+", --suffix state") || strings.Contains(e.out, "--suffix") {
			t.Errorf("%s prints:\n%s\nand on standard error:\n%s", command, e.out, e.err)
		}
		for _, advised := range strings.Split(e.err, "`captf ")[1:] {
			words, _, _ := strings.Cut(advised, "`")
			p.run(t, strings.Fields(words)...).want(t, 0)
		}
	}
	admin(t).run(t, "status", "-A").want(t, 0, "--suffix state -n "+c.Object.Namespace)
}

func TestBareStateThatIsEncrypted(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("../../runner/state/testdata/tofu-encrypted.json")
	check(t, err)
	c, p := putBare(t, string(doc), 1)
	p.onBare(t, "state show").want(t, 0, "StateEncrypted")
	p.onBare(t, "state pull").want(t, 0, string(doc))
	p.onBare(t, "state explain").want(t, 0, "encrypted")
	p.onBare(t, "output").want(t, 1, "no Job has copied")
	encoded, err := ownoutputs.Encode([]byte(withOutput("copied")))
	check(t, err)
	outputs := &corev1.Secret{Name: ownoutputs.SecretName(c.Suffix), Data: ownoutputs.ForEncrypted(encoded, c.Secret(t, 0).Data)}
	_, err = c.Secrets.Create(t.Context(), outputs, metav1.CreateOptions{})
	check(t, err)
	p.onBare(t, "output").want(t, 0, `word = "copied"`)
}

func TestRescueSetOfABareState(t *testing.T) {
	t.Parallel()
	c, p := putBare(t, document(7), 1)
	putRescue(t, c, 8)
	const source = "tfstate-default-state@captf-rescue-state-8"
	p.onBare(t, "state rescue").want(t, 0, "No Job pushes captf-rescue-state-8", "state diff --suffix state -n "+c.Object.Namespace+" "+source, "state pull "+source)
	p.onBare(t, "state diff "+source).want(t, 0, "7", "8")
	check(t, c.Secrets.Delete(t.Context(), naming.StateSecret(c.Suffix, 0), metav1.DeleteOptions{}))
	p.run(t, "state", "pull", source).want(t, 0, document(8))
}

func TestLockOfABareStateIsReleasedOnlyOnPurpose(t *testing.T) {
	t.Parallel()
	c, p := putBare(t, document(7), 1)
	hold := func(pod string, phase corev1.PodPhase) {
		putPod(t, c, pod, nil, corev1.PodStatus{Phase: phase})
		heldBy(t, c, "runner@"+pod)
	}
	_, err := c.Leases.Create(t.Context(), &coordinationv1.Lease{
		Name: naming.LockLease(c.Suffix), Annotations: map[string]string{lock.InfoAnnotation: `{"ID": "held"}`},
		Spec: coordinationv1.LeaseSpec{HolderIdentity: new("held")},
	}, metav1.CreateOptions{})
	check(t, err)
	hold("running", corev1.PodRunning)
	p.onBare(t, "lock show").want(t, 0, "Alive", "wait for the pod")
	p.onBare(t, "lock release").want(t, 1, "its holder is alive")
	hold("failed", corev1.PodFailed)
	p.onBare(t, "lock release").want(t, 1, "Foreign", "CAPTF_FORCE_UNLOCK=held")
	heldBy(t, c, "ann@laptop")
	p.onBare(t, "lock show").want(t, 0, "ask ann@laptop", "lock release --suffix state -n "+c.Object.Namespace+" --foreign --id held")
	p.onBare(t, "lock release --foreign --id held").want(t, 0, "released the lock held")
}
