package naming

const (
	// LabelPlan marks a [PlanSecret]. Its value is the secret_suffix of the state.
	LabelPlan = "captf.io/plan"
	// LabelDrift replaces LabelPlan on the Secret with the diff of a drift check, so that nobody mistakes that diff for
	// the newest plan.
	LabelDrift = "captf.io/drift"
	// AnnotationPlanHash is on a [PlanSecret], and holds the hash of its plan.
	AnnotationPlanHash = "captf.io/plan-hash"
	// AnnotationAnswer is set on a [PlanSecret] to answer a Job that waits for the approval of that plan. The plan's
	// hash means yes, and any other text means no.
	AnnotationAnswer = "captf.io/answer"
)

// PlanSecret returns the name of the Secret in which a Job keeps its plan for review.
func PlanSecret(job string) string { return job + "-plan" }
