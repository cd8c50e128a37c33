package replay

import (
	"slices"
	"testing"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestRestoreNeedsNoBackup(t *testing.T) {
	const name = "captf-c-a-restore-a1-abcdef"
	job, err := launch.NewJob(launch.Order{
		Name: name, Object: naming.Object{Kind: naming.Cluster, Namespace: "n", Name: "a", Cluster: "a"},
		Desired: launch.Desired{Op: naming.Restore}, Template: launch.Template{Image: "i", RunnerImage: "i"}, Chunks: []string{"pruned"},
	})
	if err != nil {
		t.Fatal(err)
	}
	var read []string
	for _, v := range job.Spec.Template.Spec.Volumes {
		sources, _ := sourcesOf(v)
		for _, s := range sources {
			read = append(read, s.name)
		}
	}
	if !slices.Equal(read, []string{name + "-config"}) {
		t.Errorf("it reads %v", read)
	}
}
