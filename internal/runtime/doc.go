// Package runtime runs the commands of OpenTofu and Terraform: it builds their environment and arguments, controls
// their processes and reads their output. The runtime is the program tofu or terraform, and a step is one of its
// commands. A stop is the request to end a run early; see [Stop].
//
// A controller does not need this package. It is a part of the runner, which works inside the Job.
//
// [New] returns a [Runtime] for one directory. Its methods run the commands of an operation. All of them get the same
// environment, see [Environ].
//
// On Linux, force-unlock and state pull go through terraform-exec, unless the runtime has arguments of its own, or an
// environment variable that terraform-exec refuses, such as a TF_VAR_*. All other commands are processes of this
// package, because they need what terraform-exec does not offer:
//
//   - -lock-timeout for init
//   - a second SIGINT, and a SIGKILL to the whole process group
//   - the resource usage of the child
//   - a child that is asked to stop, and not killed, if the runner dies
//   - for show, output that is not held in memory while the child runs
//   - for version, a limit on the output, because any program may be configured as the runtime
package runtime
