package authcmd

import (
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// addFileFlag adds --file to the write command of a group, such as "token role".
func addFileFlag(cmd *cobra.Command, group string) {
	cmd.Flags().StringP("file", "f", "", "JSON `file` with the settings, as signet "+group+" read -o json prints them; - is stdin; flags override it")
}

// withFile returns the settings in the command's --file, if it has one, overridden by those of its flags.
// read returns the object as it is stored.
func withFile[Request, Response any](c *cli.Env, cmd *cobra.Command, flags Request, read func() (Response, error)) (Request, error) {
	file := cmd.Flag("file")
	if !file.Changed {
		return flags, nil
	}
	saved, err := cli.ReadDocument[Request](c, file.Value.String(), "see one with: "+cmd.Parent().CommandPath()+" read NAME -o json", read)
	if err == nil {
		err = cli.Overlay(&saved, flags)
	}
	return saved, err
}
