// Package logqueue keeps a blocked stderr from stopping the server. Raft logs from its own goroutines, so a log
// collector that stops reading would otherwise stop the whole cluster's writes.
//
// It never handles the audit log, whose records must not be dropped. It also leaves stderr in blocking mode, because
// other processes share that setting, and because the setting has no effect on a file on a hung volume.
//
// While the output keeps up, a line has been written by the time that Write returns. The line then precedes the
// response that it explains, and it survives a crash. Otherwise, lines wait in a bounded queue. A full queue drops its
// oldest lines, because the newest ones say why the server stopped. A notice in the log marks each gap.
//
// Start reading at [Queue.Write].
package logqueue
