package main

// #include <unistd.h>
import "C"

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode"
)

const (
	// pinPart is how many consecutive letters and digits of the PIN count as a leak. A hex dump has 16 in each line.
	pinPart = 8

	maxLoginOutput = 64 << 10

	// outputTimeout ends the wait for more output if the library has passed stderr on to another process.
	outputTimeout = time.Second
)

// hidingPIN runs a call that gives the library the PIN. It withholds what the library prints meanwhile if that contains
// the PIN, as a debug log may. The server logs stderr, and doesn't know the PIN.
func hidingPIN(pin string, call func() error) error {
	reader, writer, err := os.Pipe()
	if err != nil {
		return startFailed.errorf("can't redirect the library's messages: %w", err)
	}
	restore, err := redirectStderr(writer)
	_ = writer.Close()
	if err != nil {
		_ = reader.Close()
		return startFailed.errorf("can't redirect the library's messages: %w", err)
	}

	printed := make(chan []byte)
	go func() {
		text, _ := io.ReadAll(io.LimitReader(reader, maxLoginOutput))
		_, _ = io.Copy(io.Discard, reader)
		printed <- text

		// A full or closed pipe would harm a process that still writes to it.
		_ = reader.SetReadDeadline(time.Time{})
		_, _ = io.Copy(io.Discard, reader)
		_ = reader.Close()
	}()

	err = call()
	restore()
	_ = reader.SetReadDeadline(time.Now().Add(outputTimeout))
	fmt.Fprint(os.Stderr, withoutPIN(<-printed, pin))
	return err
}

func redirectStderr(to *os.File) (restore func(), _ error) {
	saved, err := C.dup(C.STDERR_FILENO)
	if saved < 0 {
		return nil, err
	}
	if result, err := C.dup2(C.int(to.Fd()), C.STDERR_FILENO); result < 0 {
		C.close(saved)
		return nil, err
	}

	return func() {
		C.dup2(saved, C.STDERR_FILENO)
		C.close(saved)
	}, nil
}

// withoutPIN returns the text, or a notice if it contains a part of the PIN in any layout.
func withoutPIN(text []byte, pin string) string {
	const notice = "(the library's messages during the login contain the PIN, and are not shown)\n"

	if len(text) == maxLoginOutput {
		text = text[:bytes.LastIndexByte(text, '\n')+1] // the last line may end within the PIN
	}
	if pin != "" && bytes.Contains(text, []byte(pin)) {
		return notice
	}

	letters := lettersAndDigits(string(text))
	secret := lettersAndDigits(pin)
	size := min(len(secret), pinPart)
	for start := 0; size > 0 && start+size <= len(secret); start++ {
		if strings.Contains(letters, secret[start:start+size]) {
			return notice
		}
	}
	return string(text)
}

func lettersAndDigits(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, text)
}
