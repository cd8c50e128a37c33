package provider

import (
	"maps"
	"slices"
	"strings"
)

// LaterStep is a step that a provider takes late in an update, such as starting a machine again. If the update is
// interrupted before that step, no later plan shows that it is missing, and for most types no status does.
type LaterStep struct {
	// Advice says what may be missing, and what to do.
	Advice string

	// An update has this step only if the resource sets the argument named by option, and the update changes one of the
	// arguments in restartsFor. An empty field imposes no condition.
	option      string
	restartsFor []string
	// repeated is true if a repeat of the interrupted update also takes the step.
	repeated bool
	// setsPower is set for a machine whose status shows whether it is running. It reports whether the configuration or
	// the planned update determines the power state anyway, so that no warning is needed.
	setsPower func(Update) bool
}

var azureRestart = LaterStep{
	restartsFor: []string{
		"size", "os_disk", "network_interface_ids", "encryption_at_host_enabled", "disk_controller_type", "proximity_placement_group_id",
		"capacity_reservation_group_id", "dedicated_host_id", "dedicated_host_group_id", "max_bid_price", "additional_capabilities",
	},
	Advice: "the provider may have switched the machine off, and no apply starts it: check that it runs",
}

// awsRestartsFor has the arguments whose update ends with a start of the machine, even if the machine was off before.
var awsRestartsFor = []string{"instance_type", "user_data", "user_data_base64", "capacity_reservation_specification"}

const leftOff = "the provider has switched the machine off for the update, and no apply starts it: start it"

const unfinishedRotation = "its rotation may be unfinished: check whether the temporary node pool is left"

var laterSteps = map[string]LaterStep{
	GroupType: {
		option: "instance_refresh", repeated: true,
		Advice: "its instance refresh may not have been started: check that, and start one if it is missing",
	},
	"aws_db_instance": {
		option: "blue_green_update",
		Advice: "its blue/green deployment may be unfinished: check which database is in use and in the state, and whether a second one is left",
	},
	"aws_instance": {
		restartsFor: awsRestartsFor,
		setsPower: func(u Update) bool {
			return slices.ContainsFunc(differing(u.Read, u.Planned), func(name string) bool { return slices.Contains(awsRestartsFor, name) })
		},
		Advice: leftOff,
	},
	"aws_lambda_function": {
		option: "publish", repeated: true,
		Advice: "its new version may not have been published, so an alias would keep the old one: publish a version",
	},
	"azurerm_kubernetes_cluster": {
		option: "default_node_pool.0.temporary_name_for_rotation", restartsFor: []string{"default_node_pool"}, repeated: true,
		Advice: unfinishedRotation,
	},
	"azurerm_kubernetes_cluster_node_pool": {
		option: "temporary_name_for_rotation", repeated: true,
		Advice: unfinishedRotation,
	},
	"azurerm_linux_virtual_machine": azureRestart,
	"azurerm_managed_disk": { // a disk's attributes do not show whether it is attached
		restartsFor: []string{"storage_account_type", "tier", "disk_encryption_set_id", "on_demand_bursting_enabled", "disk_size_gb"},
		Advice:      "if the disk is attached, the provider may have switched its machine off, and no apply starts that machine: check that it runs",
	},
	"azurerm_windows_virtual_machine": azureRestart,
	"google_compute_instance": {
		restartsFor: []string{
			"machine_type", "service_account", "min_cpu_platform", "enable_display", "shielded_instance_config",
			"advanced_machine_features", "scheduling", "network_interface",
		},
		setsPower: func(u Update) bool {
			desired := u.Planned["desired_status"]
			return desired != "" && (u.IsPlanned || desired == u.Read["current_status"])
		},
		Advice: leftOff,
	},
}

// Update is what is known about an interrupted update.
type Update struct {
	// Stored is the object in the state, Read is what a plan's refresh has found, and Planned is what that plan leads to.
	Stored, Read, Planned Attributes
	Configured            map[string]bool // the arguments that the root sets, apart from dynamic blocks
	IsPlanned             bool            // the plan has an update of the object
	Status                Status
	Group                 string // the [GroupDigest] from before the update, if one was recorded
}

// LaterStepOf returns the later step that an update of a resource with these arguments may have.
func LaterStepOf(kind string, planned Attributes) (LaterStep, bool) {
	step, listed := laterSteps[kind]
	return step, listed && (step.option == "" || hasOption(planned, step.option))
}

// MayHaveLaterStep reports whether any update of a resource type has a later step.
func MayHaveLaterStep(kind string) bool {
	_, listed := laterSteps[kind]
	return listed
}

// StopsFor returns the arguments for whose update the provider may stop a machine.
func StopsFor(kind string) []string {
	if step := laterSteps[kind]; step.option == "" {
		return step.restartsFor
	}
	return nil
}

// hasOption reports whether the argument at a path, or any argument in the block at that path, has a value other than
// false or 0.
func hasOption(o Attributes, option string) bool {
	for path, value := range o {
		if (path == option || strings.HasPrefix(path, option+".")) && !isZero(value) {
			return true
		}
	}
	return false
}

func isZero(value string) bool { return value == "false" || value == "0" }

// ShowsInStatus reports whether the object's status shows if the step was taken: a machine that is running has been
// started again.
func (s LaterStep) ShowsInStatus() bool { return s.setsPower != nil }

// MayBeMissing reports whether the update may have been interrupted before the step, and no later apply would take the
// step.
func (s LaterStep) MayBeMissing(u Update) bool {
	switch {
	case u.Group != "":
		startsOne := !maps.Equal(refreshCauses(u.Read, u.Planned), refreshCauses(u.Planned, u.Planned))
		return GroupDiffers(u.Group, u.Read, u.Planned) && !startsOne
	case s.repeated && u.IsPlanned:
		return false
	case s.ShowsInStatus() && (u.Status.Phase == Ready || s.setsPower(u)):
		return false
	}
	return !s.wasNeedless(u)
}

// wasNeedless reports whether the interrupted update did not need the step, because the state and the plan differ only
// in arguments that do not cause it. It returns false if they do not differ at all, because a refresh or the cancelled
// update itself may have saved the new values.
func (s LaterStep) wasNeedless(u Update) bool {
	hasOtherCause := false
	for _, name := range differing(u.Stored, u.Planned) {
		switch {
		case isPlainTag(name, u.Planned):
			hasOtherCause = true
		case slices.Contains(volatile, name):
		case s.restartsFor == nil || slices.Contains(s.restartsFor, name):
			return false
		case u.Configured[name]:
			hasOtherCause = true
		}
	}
	return hasOtherCause
}

// isPlainTag reports whether an argument holds tags whose change triggers no later step. The tags of an autoscaling
// group do not qualify if they are a trigger of its instance refresh.
func isPlainTag(name string, planned Attributes) bool {
	return (name == "tags" || name == "tags_all" || name == "tag") && !isRefreshTrigger(name, planned)
}

// volatile has the attributes of a database that change without any update.
var volatile = []string{"status", "latest_restorable_time"}

// differing returns the names of the top-level arguments and blocks in which two objects differ. A missing value counts
// as equal to false and 0.
func differing(a, b Attributes) (names []string) {
	for _, side := range []Attributes{a, b} {
		for path, value := range side {
			isExternalAddress := strings.HasSuffix(path, ".nat_ip") // a Google machine loses it whenever it is switched off
			if a[path] != b[path] && !isZero(value) && !isExternalAddress {
				name, _, _ := strings.Cut(path, ".")
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
