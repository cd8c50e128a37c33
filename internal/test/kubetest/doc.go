// Package kubetest runs a real etcd and kube-apiserver for tests.
//
// Start gives a test its own server. If the tests of a package can share one, its TestMain calls Run, and the tests
// call Shared: the first call starts the server. Every test uses a new Namespace, and accesses it with a Kubeconfig or
// ServiceAccountDir, so that RBAC is tested too.
//
// No controllers run: Jobs stay as they were written, pods do not start, a deleted namespace stays Terminating, and a
// namespace has no default ServiceAccount. A test does the controllers' work itself, through Clientset. On a server
// of its own, it can also start one of them with RunController.
//
// On Linux the servers die with the test process, however it ends. Their data and logs are next to the test binary, in
// the work directory of the go command, which removes them.
package kubetest
