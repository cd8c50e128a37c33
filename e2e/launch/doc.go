// Package launch tests captf launch with the real runner and runtime on a real API server. The test
// starts each Job's runner in the place of a kubelet.
package launch
