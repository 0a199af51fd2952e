// Package auditlog tests the audit log on real daemons: rotation, search, tamper detection, shipping, and
// alarms. It has only tests.
package auditlog
