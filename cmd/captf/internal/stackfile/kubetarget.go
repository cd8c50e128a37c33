package stackfile

import "cmp"

// KubeTarget is the context and the namespace of a stack. Each is empty if it is left to the flags and the kubeconfig.
type KubeTarget struct{ Context, Namespace string }

// KubeTarget returns the context and the namespace that the file gives the stack.
func (s *Stack) KubeTarget() KubeTarget {
	return KubeTarget{Context: s.Value("context"), Namespace: s.Value("namespace")}
}

// KubeTargetOf is [Stack.KubeTarget] for a stack that the file need not list.
func (f *File) KubeTargetOf(name string) KubeTarget {
	return cmp.Or(f.Stack(name), &f.Unlisted).KubeTarget()
}
