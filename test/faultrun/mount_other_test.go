//go:build slow && !linux

package faultrun

import "errors"

func mount(string, string) error { return errors.New("this is for Linux") }

func unmount(string) error { return nil }
