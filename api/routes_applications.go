package api

import "github.com/signet-kms/signet/client/wire"

// applicationRoutes returns the routes that manage applications.
func (s *Server) applicationRoutes() []*route {
	k := s.kms
	return []*route{
		{"LIST", "identity/applications", noBody, quick, token, signetAPI, "identity/applications/list",
			"List the applications. With `?detail=true` it [describes them](access.md#lists-with-details).",
			handle(listApplications)},
		{"GET", "identity/applications/{name}", noBody, quick, token, signetAPI, "identity/applications/read",
			"Describe an application.", readNamed(k.Auth.ReadApplication)},
		{"POST PUT", "identity/applications/{name}", controlBody, commit, token, signetAPI,
			"identity/applications/write", "Register an application, or change one.",
			writeBack[wire.ApplicationData](writeApplication)},
		{"DELETE", "identity/applications/{name}", noBody, commit, token, signetAPI, "identity/applications/delete",
			"Delete an application that no role refers to, and revoke its tokens.", remove(k.Auth.DeleteApplication)},
		{"POST PUT", "identity/applications/{name}/block", controlBody, commit, token, signetAPI,
			"identity/applications/block", "Block an application, so that all its requests are refused.",
			updateNamed(k.Auth.BlockApplication)},
		{"POST PUT", "identity/applications/{name}/unblock", controlBody, commit, token, signetAPI,
			"identity/applications/unblock", "Unblock an application.", handle(unblockApplication)},
	}
}
