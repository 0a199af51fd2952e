package upgrade_test

type object = map[string]any
