package clients

import (
	"os"
	"testing"
)

// setting returns an environment variable that describes the development node.
func setting(t *testing.T, name string) string {
	t.Helper()
	value := os.Getenv(name)
	if value == "" {
		t.Fatalf("%s isn't set; run scripts/openapi --go", name)
	}
	return value
}

// as checks that a call succeeded with a response of the type T, and returns the response.
func as[T any](t *testing.T, response any, err error) T {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}

	typed, ok := response.(T)
	if !ok {
		t.Fatalf("got the response %+v, want a %T", response, typed)
	}
	return typed
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s is %v, want %v", what, got, want)
	}
}
