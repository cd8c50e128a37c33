// Package relay tests applies whose runtime reaches a state in Secrets through the runner, as in a pod.
package relay
