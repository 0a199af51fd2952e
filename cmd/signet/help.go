package main

import "github.com/spf13/cobra"

const introduction = `Signet signs, verifies, encrypts, and issues JWTs with private keys that never
leave its server, and records every use in an audit log.

To try it, run "signet server --dev", and set the SIGNET_ADDR and SIGNET_TOKEN
that it prints. Then sign a file:

  signet key create release --type ed25519
  signet sign release app.tar > app.tar.sig
  signet verify release app.tar --signature-file app.tar.sig`

const manualHelp = "The manual is in /usr/share/doc/signet/docs, or in docs/ in the release archive."

const environmentHelp = `  SIGNET_ADDR         address of the server (default https://127.0.0.1:8200), or
                      the comma-separated addresses of a cluster's nodes. Most
                      commands use the first node that is ready. The status and
                      unseal commands use every node. Commands that act on one
                      node, such as seal, use only the first address.
  SIGNET_TOKEN        token to use (default: the one that "signet login" stored)
  SIGNET_ROLE         role that each command logs in with if there is no token
  SIGNET_JWT_FILE     file with the JWT for that login, from a CI job or a Pod
  SIGNET_JWT          the JWT itself, as an alternative to SIGNET_JWT_FILE
  SIGNET_ROLE_ID_FILE, SIGNET_SECRET_ID_FILE
                      files with a role ID and a secret ID, to log in with
                      AppRole instead
  SIGNET_AUTH_METHOD  auth method for the login: approle, jwt, kubernetes, or cert
                      (default: approle with a role ID, and jwt with a JWT)
  SIGNET_AUTH_MOUNT   the method's mount path, without auth/ (default: its name)
  SIGNET_CACERT       PEM file with the CA of the server's certificate
  SIGNET_CLIENT_CERT  PEM file with a client certificate
  SIGNET_CLIENT_KEY   PEM file with the client certificate's private key
  SIGNET_ALLOW_HTTP   set to true to allow an http:// address outside loopback,
                      for a development node in another container
  SIGNET_FORMAT       output format: table or json
  SIGNET_MIN_STREAM_VERSION
                      set to 2 to make decrypt and rewrap reject version 1 streams`

const exitCodeHelp = `  0  success
  1  server or network error
  2  incorrect usage
  3  the server is sealed
  4  a check failed, such as the verification of a signature
  5  the result from the audit logs may be incomplete
  6  a key has leaked
  7  the cluster differs from the files (signet apply --dry-run)`

// addHelpTopics adds the help pages that belong to no command, and ends the main help with the manual's location.
func addHelpTopics(root *cobra.Command) {
	root.AddCommand(
		&cobra.Command{
			Use:   "environment",
			Short: "variables such as SIGNET_ADDR and SIGNET_TOKEN",
			Long:  "Environment:\n" + environmentHelp,
		},
		&cobra.Command{
			Use:   "exit-codes",
			Short: "what each exit code means",
			Long:  "Exit codes:\n" + exitCodeHelp,
		},
	)
	root.SetUsageTemplate(root.UsageTemplate() + "{{if not .HasParent}}" + manualHelp + "\n{{end}}")
}
