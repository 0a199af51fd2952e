package quota

// Internals for the tests that run on a whole node.

const MaxQuotas = maxQuotas
