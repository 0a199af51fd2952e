package daemon

import "runtime"

// StartOnOwnThread calls start and returns its error. After a success, it calls wait in the background on the same
// thread, which does nothing else until wait returns.
//
// Linux sends the signal of [SignalOnParentExit] when the thread that started the child ends. Go ends a thread if any
// goroutine returns while it is locked to it, so a child is safe only while its thread is reserved.
func StartOnOwnThread(start func() error, wait func()) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()

		err := start()
		started <- err
		if err == nil {
			wait()
		}
	}()
	return <-started
}
