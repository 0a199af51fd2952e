package backup_test

type object = map[string]any
