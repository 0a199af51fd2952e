// Package relyingparties has other people's programs judge OpenID Connect and DPoP: oauth2-proxy, go-oidc,
// openid-client, oauth4webapi, Auth.js and kube-apiserver. They log in through the example in
// docs/examples/login, which is tested here too. It has only tests.
//
// Start reading at startSite in site_test.go.
package relyingparties
