package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
)

// applicationRoutes returns the routes that manage applications.
func applicationRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "LIST", pattern: "identity/applications", action: "identity/applications/list",
			doc:   "List the applications. With `?detail=true` it [describes them](access.md#lists-with-details).",
			serve: listDetailed[wire.ApplicationData](k.Auth.ListApplications, auth.ApplicationListing())},
		{methods: "GET", pattern: "identity/applications/{name}", action: "identity/applications/read",
			doc: "Describe an application.", serve: readNamed(k.Auth.ReadApplication)},
		{methods: "POST PUT", pattern: "identity/applications/{name}", action: "identity/applications/write",
			doc:   "Register an application, or change one.",
			serve: writeBack[wire.ApplicationData](writeApplication)},
		{methods: "DELETE", pattern: "identity/applications/{name}", action: "identity/applications/delete",
			doc:   "Delete an application that no role refers to, and revoke its tokens.",
			serve: remove(k.Auth.DeleteApplication)},
		{methods: "POST PUT", pattern: "identity/applications/{name}/block", action: "identity/applications/block",
			doc:   "Block an application, so that all its requests are refused.",
			serve: updateNamed(k.Auth.BlockApplication)},
		{methods: "POST PUT", pattern: "identity/applications/{name}/unblock", action: "identity/applications/unblock",
			doc: "Unblock an application.", serve: handle(unblockApplication)},
	}
}
