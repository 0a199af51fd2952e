package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

func main() {
	if err := run(context.Background(), os.Args[1:], os.Getenv, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "interop:", err)
		os.Exit(1)
	}
}

var errUsage = errors.New("usage: interop with-node BINARY COMMAND… | interop issue | interop verify | interop table [--same-as FILE] VERDICTS…")

// runTimeout is the maximum running time of a subcommand.
const runTimeout = 5 * time.Minute

func run(ctx context.Context, args []string, env func(string) string, stdin io.Reader, stdout io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	node := newServer(strings.TrimSuffix(env("SIGNET_ADDR"), "/"), env("SIGNET_TOKEN"))
	switch {
	case len(args) > 2 && args[0] == "with-node":
		return withNode(ctx, args[1], args[2:], stdout)
	case len(args) == 1 && args[0] == "issue":
		s, err := node.issue(ctx)
		if err != nil {
			return err
		}
		return json.NewEncoder(stdout).Encode(s)
	case len(args) == 1 && args[0] == "verify":
		return verify(ctx, node, stdin, stdout)
	case len(args) > 3 && args[0] == "table" && args[1] == "--same-as":
		return table(args[3:], args[2], stdout)
	case len(args) > 1 && args[0] == "table" && !strings.HasPrefix(args[1], "-"):
		return table(args[1:], "", stdout)
	}
	return errUsage
}

// table prints INTEROP.md from the verdict files. It then returns an error if a verdict is wrong,
// or if the output differs from the file sameAs.
func table(files []string, sameAs string, stdout io.Writer) error {
	var columns []*column
	for _, name := range files {
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		columns, err = readVerdicts(f, columns)
		if err := errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	var text strings.Builder
	faults := render(&text, columns)
	if _, err := io.WriteString(stdout, text.String()); err != nil {
		return err
	}
	if len(faults) > 0 {
		return errors.New(strings.Join(faults, "\n"))
	}
	if sameAs == "" {
		return nil
	}
	before, err := os.ReadFile(sameAs)
	if err != nil {
		return err
	}
	if !sameTable(string(before), text.String()) {
		return fmt.Errorf("%s is out of date: run scripts/interop and commit it", sameAs)
	}
	return nil
}
