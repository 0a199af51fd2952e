package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

var (
	// suggestion matches a command line in a message, up to the punctuation or word at which the sentence goes on.
	suggestion = regexp.MustCompile(`(?m)(?:^ *|[:|] |['"(\x60]|\b(?:with|by|of|run|use|see|as) )signet ([a-z][^\n,;:'"\x60()|]*)`)
	prose      = regexp.MustCompile(` (?:and|or|for|to|if|with|which|on|in|instead) .*|\.(?: .*|$)`)
	flagName   = regexp.MustCompile(`(?:^|[ ('"])--([a-z][a-z0-9-]*)`)
	// noSuggestion matches other texts with the program's name, such as the labels of derived keys.
	noSuggestion = regexp.MustCompile(`signet (?:[\w ]+ v1\b|wrapped root key|ready |takes |prints )`)
	// otherProgram matches a text whose flags may be those of another program.
	otherProgram = regexp.MustCompile(`\b(?:gpg|curl|kubectl|setpriv|signet-seal-\w+|signet-kube|kube-apiserver|setcap|systemctl)\b`)
)

// The server's errors, the CLI's hints, and the help texts must suggest only commands and flags that exist.
func TestSuggestedCommandsAndFlagsExist(t *testing.T) {
	t.Parallel()
	root := newRootCommand(&cli.Env{})
	root.InitDefaultCompletionCmd()
	anyCommandHas := map[string]bool{"help": true}
	collectFlags(root, anyCommandHas)
	checked := 0
	eachText(t, []string{".", "../../api/internal", "../../kms", "../../seal"}, func(at token.Position, text string) {
		if !strings.Contains(text, "signet ") && !strings.Contains(text, "--") {
			return // the regular expressions are slow
		}
		for _, found := range suggestion.FindAllStringSubmatch(noSuggestion.ReplaceAllString(text, ""), -1) {
			checked++
			if mistake := mistakeIn(root, prose.ReplaceAllString(found[1], "")); mistake != "" {
				t.Errorf("%s: signet %s: %s", at, found[1], mistake)
			}
		}
		for _, found := range flagName.FindAllStringSubmatch(text, -1) {
			if !anyCommandHas[found[1]] && !strings.HasSuffix(found[1], "-") && !otherProgram.MatchString(text) {
				t.Errorf("%s: no command has --%s", at, found[1])
			}
		}
	})
	if checked < 300 {
		t.Errorf("only %d suggestions were found", checked)
	}
}

// mistakeIn says what is wrong with the arguments of a command line, or returns "".
func mistakeIn(cmd *cobra.Command, line string) string {
	words := strings.Fields(line)
	for ; len(words) > 0 && cmd.HasSubCommands(); words = words[1:] {
		if words[0][0] < 'a' || words[0][0] > 'z' {
			return "" // a placeholder or --help
		}
		i := slices.IndexFunc(cmd.Commands(), func(sub *cobra.Command) bool { return sub.Name() == words[0] || sub.HasAlias(words[0]) })
		if i < 0 && cmd.HasParent() && cmd.HasAvailableLocalFlags() {
			break // the command also takes arguments itself
		} else if i < 0 {
			return cmd.CommandPath() + " has no command " + words[0]
		}
		cmd = cmd.Commands()[i]
	}
	for _, found := range flagName.FindAllStringSubmatch(strings.Join(words, " "), -1) {
		if found[1] != "help" && cmd.Flag(found[1]) == nil {
			return cmd.CommandPath() + " has no flag --" + found[1]
		}
	}
	return ""
}

func collectFlags(cmd *cobra.Command, names map[string]bool) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { names[f.Name] = true })
	for _, sub := range cmd.Commands() {
		collectFlags(sub, names)
	}
}

// eachText calls fn for each string expression in the Go files below dirs, except in tests.
func eachText(t *testing.T, dirs []string, fn func(token.Position, string)) {
	t.Helper()
	files := token.NewFileSet()
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n.(type) {
			case *ast.BasicLit, *ast.BinaryExpr:
				fn(files.Position(n.Pos()), textOf(n))
			}
			return true
		})
		return nil
	}
	for _, dir := range dirs {
		if err := filepath.WalkDir(dir, visit); err != nil {
			t.Fatal(err)
		}
	}
}

// textOf joins the string literals of a concatenation, with a placeholder for each other operand.
func textOf(n ast.Node) string {
	if sum, ok := n.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		return textOf(sum.X) + textOf(sum.Y)
	}
	if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		text, _ := strconv.Unquote(literal.Value)
		return text
	}
	return " VALUE"
}
