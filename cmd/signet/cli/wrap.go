package cli

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/internal/secrettext"
)

// WrapFlag is the name of the flag that Wrappable adds.
const WrapFlag = "wrap-ttl"

// Wrappable adds --wrap-ttl to cmd and returns cmd. Use it only for a command whose first request
// returns its result.
func Wrappable(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Var(DurationFlag{To: &wire.Duration{}}, WrapFlag, "print a wrapping token with this lifetime instead of the result; see 'signet unwrap'")
	return cmd
}

// runWrapped runs a command's action, and wraps its result if --wrap-ttl asks for that. As in Vault, 0
// means no wrapping.
func (c *Env) runWrapped(ctx context.Context, cmd *cobra.Command, do func(ctx context.Context) error) error {
	if !cmd.Flags().Changed(WrapFlag) {
		return do(ctx)
	}
	ttl, err := wire.ParseDuration(cmd.Flag(WrapFlag).Value.String())
	if err != nil {
		return Usage(cmd, "--"+WrapFlag+" needs a duration, such as 2m")
	}
	if ttl == 0 {
		return do(ctx)
	}
	info, err := client.Wrap(ctx, ttl, do)
	if err != nil {
		return err
	}
	return c.PrintWrapInfo(info)
}

// PrintWrapInfo prints a new wrapping token.
func (c *Env) PrintWrapInfo(info *wire.WrapInfo) error {
	rows := []Row{
		{"wrapping token", info.Token.Reveal()}, {"accessor", info.Accessor}, {"lifetime", Seconds(info.TTL, "")},
		{"created", info.CreationTime}, {"creation path", info.CreationPath},
	}
	if info.WrappedAccessor != "" {
		rows = append(rows, Row{"wrapped accessor", info.WrappedAccessor})
	}
	c.Announce("created a wrapping token, which can be unwrapped once")
	return c.PrintOnce(info, Columns(rows...),
		"the wrapping token is lost and will expire; run the command again to get a new one")
}

// HasWrappingToken reports whether text seems to contain a wrapping token.
func HasWrappingToken(text string) bool { return strings.Contains(text, "sgw.") }

// bareCredential matches the beginning of a token, batch token or secret id.
var bareCredential = regexp.MustCompile(`^sg[tbs]\.`)

// wrappingTokensAmong drops the other fields of a table or of YAML from the lines of stdin. secrets
// has the secret of each line. A line without a label stays, because it may be a piece of the token.
func wrappingTokensAmong(lines []secrettext.Line, secrets []string) (tokens []string, err error) {
	if !slices.ContainsFunc(secrets, HasWrappingToken) {
		if slices.ContainsFunc(secrets, bareCredential.MatchString) {
			return nil, UsageError("stdin contains a token or secret ID that is not wrapped",
				"use the value directly, or create a wrapped one with --wrap-ttl")
		}
		return secrets, nil
	}
	for i, secret := range secrets {
		if HasWrappingToken(secret) || !strings.ContainsAny(strings.TrimSpace(lines[i].Text), ": \t`") {
			tokens = append(tokens, secret)
		}
	}
	return tokens, nil
}

// UnwrapHint is the hint for a wrapping token that was given in the place of its content.
const UnwrapHint = "this is a wrapping token; unwrap it with signet unwrap, or if it contains a secret ID, " +
	"use signet approle login --wrapped"
