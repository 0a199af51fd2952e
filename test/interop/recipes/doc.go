// Package recipes follows the documentation of Vault's clients, step by step, on a development
// server. It contains only tests, and from Signet imports only the packages that start servers.
//
// The cheap recipes are ordinary tests: hvac, node-vault, and the requests of SPIRE, SOPS and
// vault-rails as their sources make them. The recipes for the programs vault, terraform, sops and
// spire-server are shell scripts in test/interop/recipes/scripts, and run only with SIGNET_TEST_RECIPES=1.
//
// Every recipe also passes on a real Vault, which SIGNET_RECIPES_SERVER=vault selects. That shows
// that a recipe expects nothing but Vault's behaviour. A step that differs by server says why.
//
// The exceptions are Dex and oidc-provider, whose tests follow Signet's own guide and need its key states.
//
// scripts/recipes sets these variables and prints a table. Start reading at server_test.go.
package recipes
