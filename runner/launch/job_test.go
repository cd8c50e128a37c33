package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/runner/naming"
)

// order returns an order for a Job of worker in the namespace infra.
func order(t *testing.T, op naming.Op, change ...func(*Order)) Order {
	t.Helper()
	o := Order{
		Object: worker, Reference: corev1.ObjectReference{APIVersion: "x.io/v1", Kind: "TerraformMachine", Name: "worker", UID: "uid-1"},
		Desired:  Desired{Op: op, InputsHash: "h2:0"},
		Template: Template{Image: "registry/module:1", RunnerImage: "registry/runner:1"}, LockVersion: "12",
	}
	for _, c := range change {
		c(&o)
	}
	name, err := naming.JobName(o.Object, op, 1, o.Desired.InputsHash, o.Desired.Tick)
	if err != nil {
		t.Fatal(err)
	}
	o.Name = name
	return o
}

// The whole Job is compared with a readable file. UPDATE=1 updates the files.
func TestNewJob(t *testing.T) {
	tests := map[string]Order{
		"apply": order(t, naming.Apply, func(o *Order) {
			o.Desired.Approval = Approval{GuardDeletes: true, AllowDeletesHash: "h2:0", ExpectPlan: "p2:1"}
			o.Desired.Tick = "monday"
			o.ForceUnlock = "0f-$(HOME)"
			o.Template.VarFiles = []string{"0.tfvars"}
			o.Template.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{Name: "cloud"}}}
		}),
		"restore": order(t, naming.Restore, func(o *Order) {
			o.Reference = corev1.ObjectReference{}
			o.Chunks, o.Resources = []string{"backup-7", "backup-7-part-1"}, 12
			o.Template.PullPolicy, o.Template.PullSecrets = corev1.PullNever, []string{"registry"}
			o.Template.Deadline, o.Template.LockTimeout, o.Template.Grace = time.Minute, new(time.Duration(0)), 2*time.Minute
		}),
	}
	for name, o := range tests {
		t.Run(name, func(t *testing.T) {
			job, err := NewJob(o)
			if err != nil {
				t.Fatal(err)
			}
			got, err := yaml.Marshal(job)
			if err != nil {
				t.Fatal(err)
			}
			file := filepath.Join("testdata", name+".yaml")
			if os.Getenv("UPDATE") != "" {
				if err := os.WriteFile(file, got, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), string(got)); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

func TestNewJobRefuses(t *testing.T) {
	template := func(change func(*Template)) Order {
		return order(t, naming.Apply, func(o *Order) { change(&o.Template) })
	}
	tests := map[string]Order{
		"image is missing":        template(func(t *Template) { t.Image = "" }),
		"runner image is missing": template(func(t *Template) { t.RunnerImage = "" }),
		"lockTimeoutSeconds 60 is not below activeDeadlineSeconds 60": template(func(t *Template) { t.Deadline, t.LockTimeout = time.Minute, new(time.Minute) }),
		"lockTimeoutSeconds 3601 is not between 0 and 3600":           template(func(t *Template) { t.Deadline, t.LockTimeout = 2*time.Hour, new(time.Hour+time.Second) }),
		"lockTimeoutSeconds -1 is not between":                        template(func(t *Template) { t.LockTimeout = new(-time.Second) }),
		"grace period of 30 seconds is not above 30":                  template(func(t *Template) { t.Grace = 30 * time.Second }),
		`runtime "pulumi" is unknown`:                                 template(func(t *Template) { t.Runtime = "pulumi" }),
		"restore has no backup":                                       order(t, naming.Restore),
		"it is not the name of a Job of infra/TerraformMachine/other": func() Order {
			o := order(t, naming.Apply)
			o.Object.Name = "other"
			return o
		}(),
	}
	for want, o := range tests {
		if _, err := NewJob(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want one with %q", err, want)
		}
	}
}
