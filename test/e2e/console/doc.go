// Package consoletest tests the web console in Chromium, against real daemons and clusters.
//
// Every page of a test is checked for uncaught exceptions, policy violations and requests to other
// origins. page.check adds axe-core and the layout rules, and with SIGNET_TEST_SCREENSHOTS=DIR it also
// saves pictures. Start reading at page_test.go.
package consoletest
