package kubetest

// AsPod is a shell script that gives a command the ServiceAccount and the host name of a pod, and the empty folder
// /var/run/tmp. Its arguments, from $0 on, are the account's folder, the pod's name and the command. Run it under
// unshare, in a mount and a UTS namespace of its own.
const AsPod = `mount -t tmpfs none /var/run && mkdir -p /var/run/tmp /var/run/secrets/kubernetes.io &&
ln -s "$0" /var/run/secrets/kubernetes.io/serviceaccount && hostname "$1" && shift && exec "$@"`
