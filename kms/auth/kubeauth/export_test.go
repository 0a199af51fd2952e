package kubeauth

// RunInPod makes the node behave as in a Pod with its files in dir, and its API server at address.
func (s *Service) RunInPod(dir, address string) { s.pod = &pod{dir: dir, servers: []string{address}} }

// RunOutsidePods makes the node ignore a Pod in which the test runs.
func (s *Service) RunOutsidePods() { s.pod = &pod{} }
