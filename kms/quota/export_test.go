package quota

// This file exports internals to the external test package.

const MaxQuotas = maxQuotas
