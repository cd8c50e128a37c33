//go:build matrix

package manager

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/statetest"
)

// ending is what it takes to finish a machine after a kill.
type ending int

const (
	unattended ending = iota
	dismissal         // a person says that there is no object
	acceptance        // a person imports it
	newMachine        // the same, after the warning that the apply then replaces the machine
	noSuchMoment
)

const replaces = "the apply deletes it and makes another"

func TestKillAtEachWrite(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		on      machineCloud
		write   string
		receipt string    // its type
		endings [3]ending // by moment
	}{
		{onGoogle, googleSecret, "", [3]ending{dismissal, acceptance, acceptance}},
		{onGoogle, googleVersion, "", [3]ending{}},
		{onGoogle, googleReader, "", [3]ending{}},
		{onGoogle, launch, "instances", [3]ending{beforeAnswer: acceptance}},
		{onGoogle, googleMembership, "", [3]ending{}},
		{onAzure, azureInterface, "networkInterfaces", [3]ending{dismissal, acceptance, unattended}},
		{onAzure, azureSecurityGroup, "", [3]ending{}},
		{onAzure, azureApplicationGroup, "", [3]ending{}},
		{onAzure, azurePool, "", [3]ending{}},
		{onAzure, launch, "virtualMachines", [3]ending{beforeAnswer: newMachine}},
		{onAWS, awsPayload, awsPayload, [3]ending{}},
		{onAWS, launch, "aws_instance", [3]ending{}},
		{onAWS, awsAttachment, "", [3]ending{unattended, acceptance, noSuchMoment}},
		{onOCI, launch, "", [3]ending{}},
		{onOCI, ociBackend, "", [3]ending{unattended, acceptance, acceptance}},
		{onOpenStack, openstackPort, openstackPort, [3]ending{dismissal, acceptance, unattended}},
		{onOpenStack, openstackMember, "", [3]ending{unattended, acceptance, acceptance}},
		{onOpenStack, launch, openstackServer, [3]ending{dismissal, newMachine, unattended}},
	} {
		for i, end := range tt.endings {
			if end == noSuchMoment {
				continue
			}
			at := moment(i)
			t.Run(tt.on.name+"/"+tt.write+"/"+at.String(), func(t *testing.T) {
				r := tt.on.newMachine(t)
				if at == duringWait && tt.receipt != "" {
					r.killAt(tt.write, at, tt.receipt)
				} else {
					r.killAt(tt.write, at)
				}
				r.help(end, tt.write)
				tt.on.finishes(r)
			})
		}
	}
}

// help lets a person give the printed answer to the question about a write.
func (r *rendered) help(end ending, write string) {
	r.t.Helper()
	if end == unattended {
		return
	}
	r.retry()
	if strings.Contains(r.shown(), replaces) != (end == newMachine) && end != dismissal {
		r.t.Fatalf("the person is misled about a replacement: %s", r.shown())
	}
	r.wantUntouched(min(r.count(launch), 1))
	if end == dismissal {
		r.follow("--dismiss", "")
		return
	}
	r.follow("--import", r.lookUp(write))
	if end == newMachine {
		r.replaced++
	}
}

// lookUp returns the import ID that a person finds in the cloud's console, if the question lacks it.
func (r *rendered) lookUp(write string) string {
	switch {
	case !strings.Contains(r.shown(), "IMPORT_ID"):
		return ""
	case write == azureInterface:
		return azureInterfaces + r.idOf(write)
	case slices.Contains(r.objects(), azureMachine+" "+machineName):
		return azureMachines + machineName
	case write == ociBackend:
		return "networkLoadBalancers/" + r.outputs["balancer"] + "/backendSets/kube-apiserver/backends/" + r.idOf(write)
	case write == openstackMember:
		return "api/" + r.idOf(write)
	}
	return r.idOf(openstackServer)
}

func TestPayloadIsWrittenAgainWithNewBootstrapData(t *testing.T) {
	r := onAWS.newMachine(t)
	r.killAt(awsPayload, beforeAnswer)
	r.renewals++
	r.render()
	onAWS.finishes(r)
	if r.count(awsPayload) != 2 {
		t.Errorf("the writes are %q", r.writes)
	}
}

// The kill comes between the ends of these creates and their checkpoint.
func TestUnsavedPartsOfAGoogleSecretAreImported(t *testing.T) {
	t.Parallel()
	for name, data := range map[string]string{"text": "var.bootstrap_data", "gzipped": "base64gzip(var.bootstrap_data)"} {
		t.Run(name, func(t *testing.T) {
			r := onGoogle.newMachine(t)
			filetest.Put(t, filepath.Join(r.module, "override.tf"), fmt.Sprintf("resource %q payload { secret_data = %s }", googleVersion, data))
			r.importsUnsavedParts()
		})
	}
}

func (r *rendered) importsUnsavedParts() {
	t := r.t
	r.killAt(launch, beforeArrival)
	state, _ := tfstate.Parse(r.kube.State(t))
	doc, err := tfstate.Edit(state.Bytes)
	r.must(err)
	doc.Remove(map[string]bool{"module.role." + googleVersion + ".payload[0]": true, "module.role." + googleReader + ".reader[0]": true})
	secret := r.kube.Secret(t)
	secret.Data["tfstate"] = statetest.Gzip(doc.After(state).Bytes)
	_, err = r.kube.Server.Clientset().CoreV1().Secrets(secret.Namespace).Update(t.Context(), secret, metav1.UpdateOptions{})
	r.must(err)

	if r.retry(); r.outcome.Code != 0 || r.count(googleVersion) != 1 || !strings.Contains(r.outcome.Raw, `"imported":1,`) {
		t.Fatalf("the writes are %q\n%s", r.writes, r.outcome)
	}
	onGoogle.finishes(r)
}

func TestMachineThatAppearsAfterTheSearch(t *testing.T) {
	t.Parallel()
	for end, on := range map[ending]machineCloud{acceptance: onGoogle, newMachine: onAzure} {
		t.Run(on.name, func(t *testing.T) {
			r := on.newMachine(t)
			r.killAt(launch, beforeArrival)
			r.deliversLate.Store(true)
			if r.retry(); !strings.Contains(r.outcome.String(), "already exists") {
				t.Fatalf("the cloud has not refused a repeat\n%s", r.outcome)
			}
			r.help(end, launch)
			on.finishes(r)
		})
	}
}
