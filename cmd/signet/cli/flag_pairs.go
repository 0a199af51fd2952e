package cli

import (
	"errors"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/spf13/cobra"
)

// AddPairsFlag adds two flags that fill the returned map. --NAME takes name=value pairs with commas
// between them. --NAME-literal takes one pair as it is, so that an untrusted value cannot add others.
func AddPairsFlag(cmd *cobra.Command, name, help string) map[string]string {
	pairs := map[string]string{}
	cmd.Flags().Var(pairsFlag{to: pairs}, name, help)
	cmd.Flags().Var(pairsFlag{to: pairs, literal: true}, name+"-literal",
		"like --"+name+", but takes a single `name=value` pair that may contain commas")
	return pairs
}

type pairsFlag struct {
	Repeatable
	to      map[string]string
	literal bool
}

func (pairsFlag) String() string { return "" }
func (pairsFlag) Type() string   { return "pairs" }

func (f pairsFlag) Set(text string) error {
	pairs := []string{text}
	switch {
	case f.literal:
	case strings.Count(text, "=") > 1, strings.Count(text, ",") == 1 && strings.HasSuffix(strings.TrimSpace(text), ","):
		pairs = wire.ParseList(text)
	case strings.HasPrefix(text, `"`):
		pairs[0] = strings.Trim(text, `"`)
	}
	for _, pair := range pairs {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return errors.New("want name=value")
		}
		f.to[name] = value
	}
	return nil
}
