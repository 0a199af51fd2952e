package cli

import (
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
)

// SetLists copies each list flag that the user gave to its destination, lists[flag name]. A flag
// with an empty value clears its destination.
func SetLists(cmd *cobra.Command, lists map[string]*wire.StringList) error {
	for name, list := range lists {
		if !cmd.Flags().Changed(name) {
			continue
		}
		values, err := cmd.Flags().GetStringSlice(name)
		if err != nil {
			return err
		}
		*list = values
	}
	return nil
}
