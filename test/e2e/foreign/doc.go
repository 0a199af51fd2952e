// Package foreign tests foreign issuers on a real cluster, with npm's oauth2-mock-server as the issuer. It
// has only tests.
package foreign
