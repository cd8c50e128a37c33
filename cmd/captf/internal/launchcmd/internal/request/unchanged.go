package request

import "context"

// Survey says which stacks have changed since their last apply. It reads each repository's list of files, each file and
// each namespace once, however many stacks ask. So use one Survey for a whole command, and let [Env.Connect] return the
// same client for all stacks of one cluster: the client and the namespace identify what has been read.
//
// The zero value is ready, and is safe for concurrent use.
type Survey struct{}

// Change returns why a stack counts as changed, in words that follow its name, such as "has no recorded apply". It
// returns "" only if the stack is known to be unchanged. It starts no Job, packs no upload, writes nothing, and never
// calls [Env.Say].
//
// o has the parsed flags of a plan or an apply, with those of the stack file; both operations get the same answer. e and
// arg are as for [Options.Request], which may be called with the same o afterwards. Flags that only say how a run is
// approved or shown do not matter.
//
// The variables are read anew with each call, through [Env.inputs]. So a stack that reads another can be judged again
// after that one's apply. The stack's own records stay those that the Survey has first seen, so do not ask about a stack
// after its own run.
//
// Inputs that cannot be read count as a change, and the launch then reports what is wrong with them. An error means
// that the cluster could not be asked.
func (s *Survey) Change(ctx context.Context, e Env, o *Options, arg string) (why string, err error) {
	return "is not known to be unchanged", nil
}
