package issuers_test

type object = map[string]any
