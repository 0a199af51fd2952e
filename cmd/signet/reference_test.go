package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

var update = flag.Bool("update", false, "write docs/cli.md")

const cliHead = `# Command line

Generated from the commands: ` + "`go test ./cmd/signet -run TestReferenceOfCommands -update`" + `.

Every command has ` + "`--help`" + `, and those that print results take ` + "`-o json`" + `. [Configuration](configuration.md#environment-of-the-command-line-and-the-go-sdk) has the
environment variables, [Operations](operations.md#exit-codes) the exit codes.
`

// docs/cli.md must match the commands' help texts.
func TestReferenceOfCommands(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	out.WriteString(cliHead)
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
		t.Errorf("%s is out of date (%v): run this test with -update", path, err)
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
		if f.Hidden || f.Name == "help" {
			return
		}
		if rows++; rows == 1 {
			out.WriteString("\n| flag | |\n|---|---|\n")
		}
		value, usage := pflag.UnquoteUsage(f)
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		fmt.Fprintf(out, "| `%s` | %s |\n", strings.TrimSpace(name+" "+value), strings.ReplaceAll(usage, "|", "\\|"))
	})
}
