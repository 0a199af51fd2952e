package authtest

// Clients depend on these limits, so the tests state them independently of package auth.
const (
	maxOwner       = 256
	maxDescription = 1024
	maxReason      = 256
	maxCheckedText = 8 << 10
	maxGenerations = 64
)
