package members

import (
	"net/url"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
)

const maxAPIAddress = 512 // bytes; every member keeps it, and sys/leader shows it to everybody

// CheckAPIAddress refuses an address that clients could not use to reach a node's API;
// none is fine. It does not repeat it, since it may hold a password. Error: errs.BadRequest.
func CheckAPIAddress(text string) error {
	if text == "" {
		return nil
	}
	u, err := url.Parse(text)
	if err != nil || len(text) > maxAPIAddress || (u.Scheme != "https" && u.Scheme != "http") || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.User != nil {
		return errs.Errorf(errs.BadRequest, "api_addr: want a URL of scheme, host and port, such as https://10.0.0.1:8200")
	}
	return nil
}
