package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// WithDashValues lets a positional argument start with a dash, as one in 64 key IDs (kids) does. If
// the command line has such an argument, it moves all positional arguments after "--".
//
// A word with a leading dash counts as an argument if it does not look like a flag and the command
// accepts another argument.
func WithDashValues(root *cobra.Command, line []string) []string {
	cmd, words, err := root.Find(line)
	if err != nil || cmd.HasSubCommands() || cmd.DisableFlagParsing {
		return line
	}
	cmd.InitDefaultHelpFlag()
	path := strings.Fields(cmd.CommandPath())[1:]
	var flags, args []string
	found := false
	for i := 0; i < len(words); i++ {
		word := words[i]
		switch known, takesNext := lookUpFlag(cmd, word); {
		case word == "--":
			args, i = append(args, words[i+1:]...), len(words)
		case word == "-" || !strings.HasPrefix(word, "-"):
			args = append(args, word)
		case takesNext && i+1 < len(words):
			flags = append(flags, word, words[i+1])
			i++
		case known && !takesNext:
			flags = append(flags, word)
		case !known && !looksLikeFlag(word):
			args, found = append(args, word), true
		case found: // word is an invalid flag; omit the earlier arguments, so that cobra's error names word
			return slices.Concat(path, flags, words[i:])
		default:
			return line
		}
	}
	if !found || cmd.ValidateArgs(args) != nil {
		return line
	}
	return slices.Concat(path, flags, []string{"--"}, args)
}

// lookUpFlag reports whether word is a flag of cmd, and whether the next word is its value.
func lookUpFlag(cmd *cobra.Command, word string) (known, takesNext bool) {
	if long, ok := strings.CutPrefix(word, "--"); ok {
		name, _, hasValue := strings.Cut(long, "=")
		f := cmd.Flags().Lookup(name)
		return f != nil, f != nil && !hasValue && f.NoOptDefVal == ""
	}
	if len(word) < 2 || word[0] != '-' {
		return false, false
	}
	switch f, attached := cmd.Flags().ShorthandLookup(word[1:2]), word[2:]; {
	case f == nil:
		return false, false
	case attached == "":
		return true, f.NoOptDefVal == ""
	case f.Name == "output" || f.Name == "help": // word starts with -o or -h, but so can a random key ID
		return looksLikeFlag(word), false
	}
	return true, false
}

// flagForm matches words that were probably meant as flags. The chance that a random key ID matches
// is below 1 in 10^15, because key IDs are long and mix cases and digits.
var flagForm = regexp.MustCompile(`^(?:` +
	`-[a-z_-]+=?$` + // -dry-run, --dry_run, -ttl=$UNSET
	`|-\S*\s` + // "-o json" in one word
	`|-[A-Za-z_-]{1,15}$` + // -V, -dryRun
	`|--.{1,18}$` + // --sha256
	`|--?[A-Za-z][\w-]*=[^=]` + // -ttl=1h, but not base64 that ends in "="
	`|-.*(?:sg[tsrcbwo]|sgj1|hv[sb])\.` + // a token attached to a flag (-tTOKEN); if taken for an argument, it could be sent or echoed
	`)`)

func looksLikeFlag(word string) bool { return flagForm.MatchString(word) }

// flagError returns the usage error for a flag that could not be parsed.
func flagError(cmd *cobra.Command, text string) error {
	// Cut the user's input from the error message: an unknown flag such as -tTOKEN may contain a
	// secret.
	text, word, short := strings.Cut(text, " in -")
	if !short {
		word, _ = strings.CutPrefix(text, "unknown flag: --")
	}
	name, _, _ := strings.Cut(word, "=")
	if ours := equivalentFlag(cmd, name); ours != "" && strings.HasPrefix(text, "unknown ") {
		return UsageError(text, "the equivalent is: "+ours)
	}
	if argument := argumentForFlag(cmd, name); argument != "" && strings.HasPrefix(text, "unknown ") {
		return UsageError(text, "pass "+argument+" as an argument: "+synopsis(cmd))
	}
	lacksArgument := !cmd.HasSubCommands() && cmd.ValidateArgs(nil) != nil && cmd.ValidateArgs(cmd.Flags().Args()) != nil
	if !lacksArgument || !strings.HasPrefix(text, "unknown ") {
		return Usage(cmd, text)
	}
	return UsageError(text, "see: "+cmd.CommandPath()+" --help; to pass an argument that starts with a dash, "+
		"put it last, after --")
}
