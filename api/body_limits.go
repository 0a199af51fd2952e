package api

// Limits on request bodies. Sizes are in bytes.
const (
	controlBody = 1 << 20  // maximum body size on administrative routes, and on those that need no token
	dataBody    = 32 << 20 // maximum body size on routes that process data, such as encrypt and sign

	bodyBudget        = 544 << 20 // total memory for authenticated bodies; one client address may use about half
	smallBodyBudget   = 32 << 20  // the part of bodyBudget that is reserved for small bodies
	publicBudget      = 32 << 20  // total memory for unauthenticated bodies, separate from bodyBudget
	smallPublicBudget = 8 << 20
)
