//go:build linux

package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestFreshTakesNoReadThatBeganTooEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		w := newWatcher(keyName{}, hclog.NewNullLogger(), func(context.Context) (int, error) {
			time.Sleep(2 * time.Second)
			reads++
			return reads, nil
		})
		go w.refresh(t.Context())
		time.Sleep(time.Second)
		for _, maxAge := range []time.Duration{0, time.Minute} {
			if got, err := w.fresh(t.Context(), maxAge); got != 2 || err != nil {
				t.Errorf("at most %v old: read %d, %v", maxAge, got, err)
			}
		}
	})
}
