package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestLoginOutputWithoutThePIN(t *testing.T) {
	const pin = "open-sesame-says-ali"
	for text, shown := range map[string]bool{
		"the partition is deactivated\n":                true,
		"C_Login(pin=open-sesame-says-ali)\n":           false,
		"0000  6F 70 65 6E  o p e n - s e s a m e - \n": false,
	} {
		if got := withoutPIN([]byte(text), pin) == text; got != shown {
			t.Errorf("%q is shown: %t, want %t", text, got, shown)
		}
	}
}

func TestStderrIsFilteredOnlyDuringTheLogin(t *testing.T) {
	const variable = "SIGNET_TEST_PRINT_PIN"
	if os.Getenv(variable) != "" {
		for _, text := range []string{"the PIN is sesame", strings.Repeat("harmless\n", maxLoginOutput)} {
			_ = hidingPIN("sesame", func() error {
				_, err := fmt.Fprintln(os.Stderr, text)
				return err
			})
		}
		fmt.Fprintln(os.Stderr, "afterward")
		return
	}

	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"=1")
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}

	for text, want := range map[string]bool{"sesame": false, "not shown": true, "harmless": true, "afterward": true} {
		if got := strings.Contains(string(output), text); got != want {
			t.Errorf("the output has %q: %t, want %t", text, got, want)
		}
	}
}
