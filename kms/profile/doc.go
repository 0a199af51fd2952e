// Package profile implements profiles: the rules for the claims of one kind of token. It parses and
// compiles a definition, builds a token's claims from a request, and checks whether a token fits.
//
// It never signs, reads a clock or uses randomness, and knows nothing of issuers, state or policies.
// The caller supplies those as [Facts]. Token formats are in package jose.
//
// Claims that [Rules.Build] returns satisfy the profile, and keep the caller's values byte for byte.
// What the profile does not allow is refused, never capped or dropped.
//
// Start reading at [Profile], then [Profile.Compile] and [Rules.Build]. DESIGN.md explains the
// trade-offs.
package profile
