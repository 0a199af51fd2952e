package kmstest

func Ptr[T any](v T) *T { return &v }
