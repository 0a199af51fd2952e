package cli

import (
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// parseIssuerPath returns the issuer and profile named in a jwt/ path. Either may be empty.
func parseIssuerPath(path string) (issuer, profile string) {
	parts := strings.Split(path, "/")
	if parts[0] != "jwt" || len(parts) < 3 {
		return "", ""
	}
	if (parts[1] == "sign" || parts[1] == "grant") && len(parts) > 3 {
		return parts[2], parts[3]
	}
	if len(parts) > 4 && parts[3] == "profiles" {
		return parts[2], parts[4]
	}
	return parts[2], ""
}

// issuerHints returns hints specific to issuers, or nil if the general ones apply.
func issuerHints(err *client.Error) []string {
	if err.Code == wire.KeyBound {
		return []string{"see the issuers with: signet issuer list", "for other uses, create a separate key: signet key create"}
	}
	if !strings.HasPrefix(err.Path, "jwt/") {
		return nil
	}
	issuer, _ := parseIssuerPath(err.Path)
	issuer = Printable(issuer)
	switch err.Code {
	case wire.ProfileNotFound:
		return []string{"see the profiles with: signet profile list " + issuer}
	case wire.IssuerNotFound, wire.NotFound:
		if strings.HasPrefix(err.Path, "jwt/foreign") {
			return []string{"see the foreign issuers with: signet issuer foreign list"}
		}
		if strings.Contains(err.Path, "/profiles") {
			return []string{"see the profiles with: signet profile list " + issuer, "see the issuers with: signet issuer list"}
		}
		return []string{"see the issuers with: signet issuer list"}
	case wire.IssuerUnavailable:
		return []string{"see why with: signet issuer foreign read " + issuer}
	case wire.BadTransition, wire.NoSigningKey:
		return []string{"see its keys and their schedule with: signet issuer rotation " + issuer}
	case wire.KeyDeleted:
		return []string{"restore it with: signet issuer undelete " + issuer, "see the deadline with: signet issuer list --deleted"}
	case wire.DeletionNotAllowed:
		return []string{"allow it first with: signet issuer config " + issuer + " --deletion-allowed"}
	}
	return nil
}

// issuerCapability returns the policy capability that a failed jwt/ request requires. It returns ""
// if the HTTP method alone determines the capability.
func issuerCapability(err *client.Error) string {
	if !strings.HasPrefix(err.Path, "jwt/issuers") && !strings.HasPrefix(err.Path, "jwt/foreign") {
		return ""
	}
	issuer, profile := parseIssuerPath(err.Path)
	_, name, clients := parseClientPath(err.Path)
	list := issuer == "" || strings.HasSuffix(err.Path, "/profiles") && !clients || clients && name == ""
	write := profile != "" || strings.Count(err.Path, "/") == 2
	switch {
	case err.Method == http.MethodGet && list:
		return "list"
	case err.Method != http.MethodGet && err.Method != http.MethodDelete && write:
		return "create or update"
	}
	return ""
}

// jwtHints returns hints for a failed jwt/sign or jwt/grant request.
func jwtHints(err *client.Error) []string {
	parts := strings.Split(err.Path, "/")
	if len(parts) < 4 {
		return nil
	}
	issuer, profile := Printable(parts[2]), Printable(parts[3])
	if err.Code == wire.NoSigningKey {
		return []string{"see the versions of its key with: signet issuer read " + issuer}
	}
	return []string{"see the profile's rules with: signet profile read " + issuer + " " + profile}
}
