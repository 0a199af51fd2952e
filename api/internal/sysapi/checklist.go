package sysapi

import (
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/kms"
)

// ChecklistRoutes returns the route of the production checklist.
func ChecklistRoutes(k *kms.Service) []*rest.Route {
	return []*rest.Route{{
		Methods:   "GET",
		Path:      "sys/checklist",
		Operation: "sys/checklist",
		Effect:    rest.SlowRead,
		Summary:   "Report what is left to do before production, on every node.",
		Handler:   rest.Fetch(k.Sys.Checklist),
	}}
}
