package supervisor

import (
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// poll is how often a process checks for what no flock can tell it.
const poll = 20 * time.Millisecond

// Leave finds the folder of the link by which this process was started as program, and reads its settings. It also
// takes the links out of this process's PATH, so that the runtime and its provisioners see none.
func Leave(program string) (_ Folder, settings []byte, _ error) {
	link, _ := exec.LookPath(program) // if this fails, so does the read
	os.Setenv("PATH", withoutLinks(os.Getenv("PATH")))
	f := Folder(filepath.Dir(link))
	settings, err := os.ReadFile(f.path(settingsFile))
	return f, settings, err
}

// AwaitStop reports whether a stop is under way. If so, it returns only once the command has got its signal.
func (f Folder) AwaitStop() bool {
	if !f.has(stoppingFile) {
		return false
	}
	release, _ := f.flock(gateFile, unix.LOCK_SH)
	release()
	return true
}

// Work calls the function do, unless a stop is under way. If a stop is announced meanwhile, it calls the function stop,
// and the supervisor waits until do has returned. The result of do is the exit code that captf-runner run would have.
func (f Folder) Work(do func() (code int), stop func()) {
	// The supervisor announces a stop before it waits for this file. So either it waits for this link, or the link sees
	// the announcement.
	release, _ := f.flock(workingFile, unix.LOCK_SH)
	if !f.has(stoppingFile) {
		go func() {
			for !f.has(stoppingFile) {
				time.Sleep(poll)
			}
			stop()
		}()
		code := do()
		// If this fails, wrap only exits with the code of its command.
		ends, _ := os.OpenFile(f.path(endsFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		_, _ = ends.Write([]byte{byte(code)})
		ends.Close()
	}
	release()
	f.AwaitStop()
}
