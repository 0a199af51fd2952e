// Package alarm watches the audit records of a node, its disks and its credentials. It reports
// alarms as audit records, server log lines and metrics.
//
// It never refuses a request, and writes nothing to the replicated state.
//
// An alarm is recorded once when it is raised and once when it clears, however many events cause
// it. Memory and label values are bounded, whatever clients send.
//
// Start reading at observe.go, which turns records into events, and evaluate.go, which turns events
// into alarms.
package alarm
