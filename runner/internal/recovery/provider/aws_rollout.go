package provider

import "strings"

const ecsService = "aws_ecs_service"

// ecsServiceStatus says whether a service has reached its steady state.
//
// The log usually truncates a service within its long list of events. That list follows the deployments and the
// desiredCount, and hides the service's runningCount and status. The runningCount of the primary deployment is used
// then. A missing status does no harm, because the provider returns no service that is not ACTIVE.
func ecsServiceStatus(service *element) Status {
	if service.shows("status") && service.get("status") != "ACTIVE" {
		return Status{}
	}
	deployments := service.all("deployments.*")
	primary := &element{}
	for _, deployment := range deployments {
		if deployment.get("status") == "PRIMARY" {
			primary = deployment
		}
	}
	counted := service
	if !service.shows("runningCount") {
		counted = primary
	}
	rollout := primary.get("rolloutState")
	running := counted.count("runningCount")
	desired := service.count("desiredCount")
	hasCounts := counted.shows("runningCount") && service.shows("desiredCount")
	switch {
	case rollout == "FAILED":
		return Status{Failed, "its deployment has failed"}
	case !service.whole && !primary.whole:
		return Status{}
	case hasCounts && running != desired:
		return tooFew(running, desired, "tasks are running")
	case len(deployments) > 1 || rollout == "IN_PROGRESS":
		return Status{Busy, "its deployment has not ended"}
	case !hasCounts || !service.shows("deployments"):
		return Status{}
	}
	return Status{Ready, "it is steady"}
}

// isTaskDefinition reports whether a service has the planned task definition. Either may be an ARN, or only a family
// with or without its revision.
func isTaskDefinition(actual, planned string) bool {
	withoutARN := func(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }
	actual = withoutARN(actual)
	planned = withoutARN(planned)
	return actual == planned || strings.HasPrefix(actual, planned+":")
}

// autoscalingStatus says whether an autoscaling group has as many healthy instances as it should. It returns the zero
// Status if the log has truncated too much of the group to tell.
func autoscalingStatus(group *element) Status {
	if !group.shows("DesiredCapacity") || !group.shows("MinSize") {
		return Status{}
	}
	healthy, isStarting := 0, false
	for _, instance := range group.all("Instances.member") {
		state := instance.get("LifecycleState")
		isStarting = isStarting || strings.HasPrefix(state, "Pending")
		if state == "InService" && strings.EqualFold(instance.get("HealthStatus"), "Healthy") {
			healthy += max(instance.count("WeightedCapacity"), 1)
		}
	}
	desired := max(group.count("DesiredCapacity"), group.count("MinSize"))
	unit := group.get("DesiredCapacityType")
	// The missing part of a truncated group might have healthy instances, or name another unit. The count would then stay
	// too low for ever. Waiting for an instance that is starting is safe even without the unit, because that wait ends.
	isCounted := group.shows("Instances") && (group.shows("DesiredCapacityType") || isStarting)
	switch {
	case unit != "" && unit != "units": // such as vcpu, which the answer does not give for an instance
		return Status{}
	case healthy >= desired:
		return Status{Ready, "it has its capacity"}
	case isCounted:
		return tooFew(healthy, desired, "instances are healthy")
	}
	return Status{}
}
