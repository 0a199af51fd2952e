package api

// mountRoutes returns the routes that manage engines and auth methods.
func (s *Server) mountRoutes() []*route {
	k := s.kms
	return []*route{
		{"GET", "sys/mounts", noBody, quick, token, vaultAPI, "sys/mounts",
			"List the mounted engines.", handle(listMounts)},
		{"GET", "sys/mounts/{name}", noBody, quick, token, vaultAPI, "sys/mounts",
			"Describe a mounted engine. Its name may contain slashes.", readNamed(k.Mounts.Read)},
		{"POST PUT", "sys/mounts/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/write",
			"Enable a transit engine.", updateNamed(k.Mounts.Enable)},
		{"DELETE", "sys/mounts/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/delete",
			"Disable a transit engine. Its keys are destroyed after the grace period.", handle(disableMount)},
		{"GET", "sys/mounts/{name}/tune", noBody, quick, token, vaultAPI, "sys/mounts",
			"Read the settings of an engine, or of an auth method named auth/PATH.", readNamed(k.Mounts.ReadTune)},
		{"POST PUT", "sys/mounts/{name}/tune", controlBody, commit, token, vaultAPI, "sys/mounts/write",
			"Change the settings of an engine, or of an auth method named auth/PATH.", updateNamed(k.Mounts.Tune)},
		{"POST PUT", "sys/remount", controlBody, commit, token, vaultAPI, "sys/mounts/move",
			"Move an engine or an auth method to another path. Needs sudo.", write(k.Mounts.Move)},
		{"GET", "sys/remount/status/{name}", noBody, quick, token, vaultAPI, "sys/mounts",
			"Describe the latest move of a mount, which is always complete.", readNamed(k.Mounts.MoveStatus)},
		{"GET", "sys/deleted-mounts", noBody, quick, token, signetAPI, "sys/mounts",
			"List the disabled engines whose keys are not destroyed yet.", read(k.Mounts.Deleted)},
		{"POST PUT", "sys/deleted-mounts/{name}/undelete", controlBody, commit, token, signetAPI, "sys/mounts/undelete",
			"Recover a disabled engine, by its accessor. Needs sudo.", updateNamed(k.Mounts.Undelete)},
		{"DELETE", "sys/deleted-mounts/{name}", noBody, commit, token, signetAPI, "sys/mounts/destroy",
			"Destroy the keys of a disabled engine now. Needs sudo.", remove(k.Mounts.Destroy)},
		{"GET", "sys/auth", noBody, quick, token, vaultAPI, "sys/mounts",
			"List the auth methods.", handle(listMounts)},
		{"GET", "sys/auth/{name}", noBody, quick, token, vaultAPI, "sys/mounts",
			"Describe an auth method. Its name may contain slashes.", readNamed(k.Mounts.Read)},
		{"POST PUT", "sys/auth/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/write",
			"Enable an auth method, which then serves the routes of auth/TYPE at auth/NAME. Needs sudo.",
			updateNamed(k.Mounts.Enable)},
		{"DELETE", "sys/auth/{name}", controlBody, commit, token, vaultAPI, "sys/mounts/delete",
			"Disable an auth method, delete its roles and revoke its tokens. Needs sudo.", handle(disableMount)},
		{"GET", "sys/auth/{name}/tune", noBody, quick, token, vaultAPI, "sys/mounts",
			"Read an auth method's settings.", readNamed(k.Mounts.ReadTune)},
		{"POST PUT", "sys/auth/{name}/tune", controlBody, commit, token, vaultAPI, "sys/mounts/write",
			"Change an auth method's settings. Needs sudo.", updateNamed(k.Mounts.Tune)},
	}
}
