package sys

import (
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

// describeTimeAhead returns how far replicated time is ahead of this node's clock, and a public explanation.
func describeTimeAhead(now clusterstate.Clock) (time.Duration, string) {
	if now.Lag == 0 {
		return 0, ""
	}

	ahead := time.Duration(now.Lag)
	if now.Unset {
		return ahead, "this node's clock is years behind the cluster's time, so credentials don't expire"
	}

	warning := fmt.Sprintf("the cluster's time is %s ahead of this node's clock, because a clock was once too fast "+
		"or is now too slow", ahead)
	if now.NeedsLevel {
		warning += fmt.Sprintf("; until all nodes are upgraded to feature level %d, credentials don't expire and "+
			"requests for JWTs fail", feature.TimeAhead)
	}
	return ahead, warning
}
