package proc

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// SignalAtEnd makes the kernel send a signal once a pipe has lost its last writer. reader is the pipe's reading end,
// which some process has to keep open. target is a process ID, the negative ID of a group, or 0 for nobody.
func SignalAtEnd(reader uintptr, target int, signal syscall.Signal) {
	_, _ = unix.FcntlInt(reader, unix.F_SETOWN, target)
	_, _ = unix.FcntlInt(reader, unix.F_SETSIG, int(signal))
	_, _ = unix.FcntlInt(reader, unix.F_SETFL, unix.O_ASYNC)
}

// StartedAs returns the path by which this program was executed, with its symbolic links unresolved. The first argument
// does not tell that: it may be a bare name, which the caller has looked up in a PATH that it has not passed on.
func StartedAs() string {
	const execFilename = 31 // AT_EXECFN, whose value is the address of a string on the process's first stack
	pairs, _ := unix.Auxv()
	for _, pair := range pairs {
		if pair[0] == execFilename {
			return unix.BytePtrToString(*(**byte)(unsafe.Pointer(&pair[1])))
		}
	}
	return ""
}
