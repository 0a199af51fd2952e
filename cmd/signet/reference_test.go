package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

var update = flag.Bool("update", false, "write docs/cli.md")

const cliHead = `# Command-line reference

This page describes every ´signet´ command and its flags. To read the same text in a terminal, run
´signet key create --help´ or ´man signet-key-create´. The page is generated from the help texts by ´scripts/generate´.

To tell the CLI which server and token to use, set its [environment variables](configuration.md#environment-variables).
If you call it from a script, see [Exit codes](scripting.md#exit-codes).

## Common flags

A command's table lists these flags only if they work differently there. Its ´--help´ shows which of them it accepts.

| Flag | Commands | Description |
|---|---|---|
| ´-h, --help´ | All | Print the command's help. |
| ´-o, --output format´ | Those that print a result | Print a ´table´ or ´json´. The default is ´SIGNET_FORMAT´, or ´table´. |
| ´--field name´ | Those that print a result | Print only the value that has this name in the JSON output. |
| ´--idempotency-key key´ | Most that make a change | Make a retry safe. If you run the command again with the same key within a day, it has no further effect. |
| ´--mount path´ | Those for keys or for an auth method | Use the transit engine or auth method at this [mount](mounts.md) instead of the default one. |
`

// isCommon reports whether cliHead describes a flag. If a command gives such a flag another meaning than
// signet key create does, its table lists the flag too.
func isCommon(cmd *cobra.Command, f *pflag.Flag) bool {
	model, _, _ := cmd.Root().Find([]string{"key", "create"})
	return slices.Contains([]string{"output", "field", "idempotency-key", "mount"}, f.Name) &&
		f.Usage == model.Flag(f.Name).Usage
}

// docs/cli.md must match the commands' help texts.
func TestReferenceOfCommands(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	out.WriteString(strings.ReplaceAll(cliHead, "´", "`"))
	root := newRootCommand(&cli.Env{})
	for _, group := range root.Groups() {
		fmt.Fprintf(&out, "\n## %s\n", strings.TrimSuffix(group.Title, ":"))
		for _, cmd := range root.Commands() {
			if cmd.GroupID == group.ID {
				describeCommand(&out, cmd)
			}
		}
	}
	const path = "../../docs/cli.md"
	if *update {
		if err := os.WriteFile(path, []byte(out.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if have, err := os.ReadFile(path); err != nil || string(have) != out.String() {
		t.Errorf("%s is out of date (%v): run scripts/generate cli", path, err)
	}
}

func describeCommand(out *strings.Builder, cmd *cobra.Command) {
	if cmd.Hidden {
		return
	}
	for _, sub := range cmd.Commands() {
		describeCommand(out, sub)
	}
	if cmd.HasSubCommands() {
		return
	}
	text := cmd.Long
	if text == "" {
		text = strings.ToUpper(cmd.Short[:1]) + cmd.Short[1:] + "."
	}
	fmt.Fprintf(out, "\n### `signet %s`\n\n%s\n", strings.TrimPrefix(cmd.UseLine(), "signet "), text)
	if cmd.Example != "" {
		fmt.Fprintf(out, "\n```console\n%s\n```\n", strings.ReplaceAll(strings.TrimPrefix(cmd.Example, "  "), "\n  ", "\n"))
	}
	rows := 0
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" || isCommon(cmd, f) {
			return
		}
		if rows++; rows == 1 {
			out.WriteString("\n| Flag | Description |\n|---|---|\n")
		}
		value, usage := pflag.UnquoteUsage(f)
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		fmt.Fprintf(out, "| `%s` | %s |\n", strings.TrimSpace(name+" "+value), strings.ReplaceAll(usage, "|", "\\|"))
	})
}
