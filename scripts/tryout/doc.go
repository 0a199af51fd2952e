// Command tryout helps scripts/quickstart and scripts/cluster with steps that would otherwise need
// extra tools: sending requests, finding audit records and finding free ports.
//
//	tryout sign KEY FILE OUT      sign FILE, write the DER signature to OUT, print "REQUEST-ID SIGNATURE"
//	tryout put PATH JSON          send PUT /v1/PATH
//	tryout token ISSUER PROFILE SUBJECT AUDIENCE OUT
//	                              issue a token, write it to OUT, print "REQUEST-ID"
//	tryout record LOG REQUEST-ID  print the record of that request
//	tryout ports N                print N free ports of loopback
//
// It reads SIGNET_ADDR and SIGNET_TOKEN, and never prints the token. It sends plain HTTP requests
// and shows records as they appear in the log. Verification is left to programs that are
// independent of Signet.
//
// It finds a record by the request ID from the server's response, and fails unless exactly one
// matches.
//
// Start reading at main.go, then sign.go, token.go and record.go.
package main
