package client

import (
	"context"
	"log/slog"
	"slices"
	"strings"
)

// These fields keep one tenant's or row's data apart from another's, so a caller must learn if they are ignored.
const (
	fieldContext        = "context"
	fieldAssociatedData = "associated_data"
)

// ignoredWarning returns the warning that says that the server ignored a request field, or "". Released servers send
// no subcode for these warnings, so it recognizes their two forms:
//
//	Endpoint ignored FIELD: reason
//	Endpoint ignored these ...: [FIELD FIELD]
func ignoredWarning(warnings []string, field string) string {
	for _, warning := range warnings {
		subject, isIgnored := strings.CutPrefix(warning, "Endpoint ignored ")
		if !isIgnored {
			continue
		}

		_, list, _ := strings.Cut(subject, "[")
		listed := strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" .]", r) })
		if strings.HasPrefix(subject, field+":") || slices.Contains(listed, field) {
			return warning
		}
	}
	return ""
}

// logIgnoredFields logs the client's first warning about each of the two fields, unless the program handles warnings.
func (c *Client) logIgnoredFields(ctx context.Context, path string, warnings []string) {
	if c.warn != nil || c.warnCoded != nil {
		return
	}

	for _, field := range []string{fieldContext, fieldAssociatedData} {
		warning := ignoredWarning(warnings, field)
		if warning == "" {
			continue
		}

		_, logged := c.loggedFields.LoadOrStore(field, true)
		if !logged {
			slog.WarnContext(ctx, "Signet ignored a request field",
				"field", field, "path", path, "warning", oneLine(warning))
		}
	}
}
