package wrap

import (
	"fmt"
	"net"
	"os/exec"
	"runtime"
)

// A Child is a long-lived program that is connected to the server by a socket on its descriptor 3. Its stdout is
// discarded, because a vendor's library may print there.
type Child struct {
	net.Conn

	cmd    *exec.Cmd
	stderr *messageLog
	exited chan struct{}
}

// StartChild starts command with the same path checks and environment as a seal's commands. The caller must close the
// Child. On Linux, the kernel kills the program if the server dies or replaces its process.
func StartChild(command []string) (*Child, error) {
	if err := checkCommand(command, trustedUsers()); err != nil {
		return nil, err
	}

	c := &Child{
		cmd:    exec.Command(command[0], command[1:]...),
		stderr: &messageLog{},
		exited: make(chan struct{}),
	}
	c.cmd.Dir = "/"
	c.cmd.Env = environment()
	c.cmd.Stderr = c.stderr
	c.cmd.WaitDelay = afterKill

	started := make(chan error)
	go c.run(started)
	if err := <-started; err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Child) run(started chan<- error) {
	// Linux kills the program when the thread that started it ends, so that thread must not be given to other work.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	var err error
	c.Conn, err = startConnected(c.cmd)
	started <- err
	if err != nil {
		return
	}

	_ = c.cmd.Wait() // Outcome reports the status
	killGroup(c.cmd)
	close(c.exited)
}

// Kill kills the program and its process group, without waiting.
func (c *Child) Kill() {
	if c.cmd.Process.Kill() == nil {
		killGroup(c.cmd)
	}
}

// Exited returns a channel that is closed once the program has exited.
func (c *Child) Exited() <-chan struct{} { return c.exited }

// Outcome waits for the program to exit, and returns a summary that is safe to show.
func (c *Child) Outcome() string {
	<-c.exited

	if status := c.cmd.ProcessState.ExitCode(); status >= 0 {
		return fmt.Sprintf("its program exited with status %d%s", status, statusMeaning(status))
	}
	return "its program was killed by a signal"
}

// Messages returns the first and the last lines that the program has written to stderr since the previous call. They
// are filtered like those of a seal's commands, and belong only in the server log.
func (c *Child) Messages() string { return c.stderr.take() }
