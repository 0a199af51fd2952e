package main

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestAFailedPartDoesNotDiscardTheOthers(t *testing.T) {
	t.Parallel()
	b := new(bench)
	fail := func(context.Context) error { return errors.New("a request failed") }
	succeed := func(context.Context) error {
		b.Inventory = []inventoryRow{{Name: "all keys", Time: 700, Size: 30}}
		return nil
	}

	if err := b.measureParts(t.Context(), []part{{"growth", fail}, {"inventory", succeed}}); err != nil {
		t.Fatal(err)
	}

	var text strings.Builder
	if err := page.ExecuteTemplate(&text, "page", b); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"The part `growth` failed", "| all keys | 700 | 30 |"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the page lacks %q:\n%s", want, &text)
		}
	}
}

func TestAnInterruptionEndsTheRun(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	interrupt := func(context.Context) error {
		cancel()
		return ctx.Err()
	}
	later := func(context.Context) error {
		t.Error("a part ran after the interruption")
		return nil
	}

	err := new(bench).measureParts(ctx, []part{{"growth", interrupt}, {"inventory", later}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the interruption", err)
	}
}
