package approval

// RequirementSecret returns the name of the Secret that exists while a stack requires an approval for each apply and destroy.
func RequirementSecret(suffix string) string { return "captf-require-approval-" + suffix }
