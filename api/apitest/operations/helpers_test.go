package operations_test

type object = map[string]any
