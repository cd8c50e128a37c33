package provider

import "strings"

const ecsService = "aws_ecs_service"

// ecsServiceStatus says whether a service has reached its steady state.
func ecsServiceStatus(service *element) Status {
	if !service.whole || service.get("status") != "ACTIVE" {
		return Status{}
	}
	deployments := service.all("deployments.*")
	rollout := ""
	for _, deployment := range deployments {
		if deployment.get("status") == "PRIMARY" {
			rollout = deployment.get("rolloutState")
		}
	}
	running := service.count("runningCount")
	desired := service.count("desiredCount")
	switch {
	case rollout == "FAILED":
		return Status{Failed, "its deployment has failed"}
	case running != desired:
		return tooFew(running, desired, "tasks are running")
	case len(deployments) > 1 || rollout == "IN_PROGRESS":
		return Status{Busy, "its deployment has not ended"}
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
// Status if the log has truncated the response.
func autoscalingStatus(group *element) Status {
	if !group.whole {
		return Status{}
	}
	healthy := 0
	for _, instance := range group.all("Instances.member") {
		if instance.get("LifecycleState") == "InService" && strings.EqualFold(instance.get("HealthStatus"), "Healthy") {
			healthy += max(instance.count("WeightedCapacity"), 1)
		}
	}
	desired := max(group.count("DesiredCapacity"), group.count("MinSize"))
	unit := group.get("DesiredCapacityType")
	switch {
	case unit != "" && unit != "units": // such as vcpu, which the answer does not give for an instance
		return Status{}
	case healthy < desired:
		return tooFew(healthy, desired, "instances are healthy")
	}
	return Status{Ready, "it has its capacity"}
}
