package applycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// softMemoryLimit makes the garbage collector work harder as apply approaches 1 GiB, instead of letting the heap double.
const softMemoryLimit = 768 << 20

// Commands returns apply and export.
func Commands(c *cli.Env) []*cobra.Command {
	return []*cobra.Command{newApplyCommand(c), newExportCommand(c)}
}

func newApplyCommand(c *cli.Env) *cobra.Command {
	var files []string
	var dryRun, prune, yes bool
	cmd := &cobra.Command{
		Use:   "apply -f FILE|DIR",
		Short: "make the cluster's configuration what files say",
		Long: `Compares files in HCL or JSON with the cluster, shows the difference, asks, and
makes the changes. A setting that a block leaves out goes back to its default.
All files are checked before the first write, and an interrupted run can be repeated.

The blocks are ` + strings.Join(blockNames()[:7], ", ") + ",\n" + strings.Join(blockNames()[7:], ", ") + `.
Their settings are those of the API; "signet export" prints examples.

With --prune, the built-in mount and auth methods go back to their defaults if the
files have no block for them, except for settings that are stricter than the default.

With --dry-run, the exit code is 7 if the cluster differs from the files.`,
		Example: `  signet export >setup.hcl
  signet apply -f setup.hcl
  signet apply -f config/ --prune --dry-run`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 0 || len(files) == 0 {
				return cli.Usage(cmd, "name each file or directory with -f")
			}
			return nil
		},
	}
	cmd.Flags().StringArrayVarP(&files, "file", "f", nil, "a `FILE`, a directory of .hcl and .json files, or - for stdin; may be repeated")
	cli.Whole(cmd, "file")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show the difference")
	cmd.Flags().BoolVar(&prune, "prune", false, "remove what the files do not have, except keys, issuers and mounts")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		if os.Getenv("GOMEMLIMIT") == "" {
			debug.SetMemoryLimit(softMemoryLimit)
		}
		r, err := readFiles(c, files)
		if err != nil {
			return err
		}
		if err := r.err(); err != nil {
			return err
		}
		api, err := c.Connect()
		if err != nil {
			return err
		}
		cluster := newCluster(ctx, api)
		plan, err := makePlan(cluster, r, prune)
		if err != nil {
			return err
		}
		if err := c.Print(planAsJSON(plan), func(w io.Writer) error { return writePlan(w, plan) }); err != nil || len(plan) == 0 {
			return err
		}
		if dryRun {
			return cli.ErrDrift
		}
		if err := missingSecrets(plan); err != nil {
			return err
		}
		if !yes && !c.Typed() {
			return cli.UsageError("nothing was changed, because nobody can be asked", "give --yes to make these changes, or --dry-run to only see them")
		} else if !yes {
			if err := c.Confirm(ctx, "this changes the cluster at "+cli.AddressInUse(), "yes"); err != nil {
				return err
			}
		}
		done, err := cluster.carryOut(c, plan)
		if err != nil {
			return cli.WithHints(err, append(cli.Hints(err), fmt.Sprintf("%d of %d changes were made; the same command makes the rest", done, len(plan)))...)
		}
		c.Note("applied")
		return nil
	})
}

func newExportCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export",
		Short: "print the cluster's configuration as a file for apply",
		Long: `Prints mounts, keys, issuers, profiles, clients, applications, auth methods, roles,
policies and rate limits in HCL, or with -o json in JSON. Defaults are left out.

It is no backup: it has no key material and no secret. Applied to another cluster,
it makes new keys.`,
		Args: cli.ExactArgs(),
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		api, err := c.Connect()
		if err != nil {
			return err
		}
		objects, err := newCluster(ctx, api).export()
		if err != nil {
			return err
		}
		var imported, closed []string
		for _, o := range objects {
			if o.closed {
				closed = append(closed, o.String())
			}
			if o.imported {
				imported = append(imported, o.String())
			}
		}
		if n := len(imported); n != 0 {
			c.Note(fmt.Sprintf("warning: %d of the keys were imported, such as that of %s; in another cluster, import them before you apply this file", n, imported[0]))
		}
		if n := len(closed); n != 0 {
			c.Note(fmt.Sprintf("warning: a restore has closed %d of the objects, such as %s; applying this file opens them, so check them first", n, closed[0]))
		}
		return c.Print(blocksAsJSON(objects), func(w io.Writer) error { return writeBlocks(w, objects) })
	})
}

// export returns every object, except a built-in one or a configuration that has only defaults.
func (c *cluster) export() ([]*object, error) {
	all, err := c.listAll()
	if err != nil {
		return nil, err
	}
	err = inParallel(all, func(o *object) error {
		found, err := c.read(o.kind, o.id)
		if found != nil && err == nil {
			*o = *found
		} else if errors.Is(err, errIssuersKey) {
			return nil
		}
		return o.explain(err)
	})
	outbound := map[string]*bool{} // by issuer, which comes before its profiles
	for _, o := range all {
		if o.block == "issuer" {
			outbound[o.name] = new(o.settings["outbound"] != nil)
		} else if o.block == "profile" {
			o.outbound = outbound[o.parent]
		}
	}
	return slices.DeleteFunc(all, func(o *object) bool {
		if o.settings == nil {
			return true
		}
		return o.implicit() && len(o.withoutDefaults()) == len(o.kind.required) && o.settings["kubernetes_host"] == nil
	}), err
}
