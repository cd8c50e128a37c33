//go:build privileged

package torture

import (
	"slices"
	"strings"
)

// task is what the run with the fault has to do. It starts from a state with resources, except at
// the moment init and for the task begin.
type task string

const (
	creates  task = "create"  // apply creates two more resources
	replaces task = "replace" // apply changes one resource in place, and replaces another one
	destroys task = "destroy" // destroys all of three resources
	begins   task = "begin"   // apply creates three resources, and the very first state
)

var tasks = []task{creates, replaces, destroys, begins}

// object is something that really exists. If a resource is replaced, the new one is another object.
type object struct{ name, address string }

var (
	first       = object{"first", "probe_file.first"}
	second      = object{"second", "probe_file.second"}
	third       = object{"third", "probe_file.third"}
	replacement = object{"third-b", "probe_file.third"}

	objects = []object{first, second, third, replacement}
)

func (k task) op() string {
	if k == destroys {
		return "destroy"
	}
	return "apply"
}

// goal returns what exists when the task is done.
func (k task) goal() []object {
	switch k {
	case destroys:
		return nil
	case replaces:
		return []object{first, second, replacement}
	}
	return []object{first, second, third}
}

// gate returns where the provider stops for a moment, empty if the run is held elsewhere.
func (k task) gate(m moment) string {
	return gates[k][m]
}

var gates = map[task]map[moment]string{
	creates:  {atPlan: "plan-second", beforeChange: "read-first", duringChange: "after-create-second", afterChange: "before-create-third"},
	replaces: {atPlan: "plan-second", beforeChange: "read-first", duringChange: "after-create-third-b", afterChange: "before-create-third-b"},
	begins:   {duringChange: "after-create-second", afterChange: "before-create-third"},
	destroys: {beforeChange: "read-first", duringChange: "after-delete-second", afterChange: "before-delete-second"},
}

// moments returns those for which the task makes a difference. The test provider cannot be held
// while it plans to delete.
func (k task) moments() []moment {
	switch k {
	case replaces:
		return []moment{atPlan, beforeChange, duringChange, afterChange, atStateWrite, atUnlock, atResult}
	case destroys:
		return []moment{beforeChange, duringChange, afterChange, atStateWrite, atUnlock, atResult}
	case begins:
		return []moment{duringChange, afterChange, atStateWrite}
	}
	return moments
}

// faults returns those for which the task makes a difference, because something may be lost after them.
func (k task) faults() []fault {
	switch k {
	case creates:
		return faults
	case begins:
		return slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !slices.Contains(atFirst, f.name) })
	}
	return slices.DeleteFunc(slices.Clone(faults), func(f fault) bool {
		return slices.Contains([]string{interruptGroup, stopServer, serverErrors, hangServer, fullDisk}, f.name)
	})
}

// atFirst are the faults after which a first run may have to save a state that was never stored anywhere.
var atFirst = []string{crashChild, killPod, serverGone, fullDisk, gonePlus, killRescue, killContainerRescue}

// prepare creates the state that the task starts from, if any, and then declares what the task has
// to do. The resources that it declares also get this argument.
func (tr *trial) prepare(empty bool, argument string) {
	with := func(root string) string { return strings.ReplaceAll(root, "\n}", argument+"\n}") }
	if tr.task == replaces || tr.task == destroys {
		tr.grow(with(twoMore))
	}
	if !empty {
		tr.succeedIn("apply", "seed")
	}
	switch tr.task {
	case creates, begins:
		tr.grow(with(twoMore))
	case replaces:
		tr.grow(with(twoOther))
	}
}

// reached reports whether a state contains exactly the task's goal.
func (k task) reached(d document) bool {
	goal := k.goal()
	for _, o := range objects {
		want := 0
		if slices.Contains(goal, o) {
			want = 1
		}
		if d.has(o) != want {
			return false
		}
	}
	return true
}
