package members

import (
	"net/url"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
)

const maxAPIAddress = 512 // maximum length of a member's API address, in bytes

// CheckAPIAddress returns errs.BadRequest if clients could not use the address to reach a node's
// API. An empty address is valid. The error omits the address, which may contain a password.
func CheckAPIAddress(text string) error {
	if text != "" && !isBaseURL(text) {
		return errs.Errorf(errs.BadRequest,
			"api_addr must be a URL with only a scheme, host, and port, such as https://10.0.0.1:8200")
	}
	return nil
}

func isBaseURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || len(text) > maxAPIAddress {
		return false
	}

	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasOtherParts := strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil
	return isHTTP && u.Hostname() != "" && !hasOtherParts
}
