package wrap

import "syscall"

// macOS has no parent-death signal, so the program must exit by itself when its socket closes.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
