package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/miekg/pkcs11"
)

func TestChooseToken(t *testing.T) {
	t.Parallel()
	var all []token
	for slot, label := range []string{"twin", "twin", "", "s0", "other"} {
		info := pkcs11.TokenInfo{Label: label, SerialNumber: fmt.Sprint("s", slot)}
		all = append(all, token{TokenInfo: info, slot: uint(slot)})
	}

	for name, want := range map[string]uint{"other": 4, "s1": 1, "s2": 2, "s0": 3} {
		found, err := chooseToken(all, name)
		if err != nil || found.slot != want {
			t.Errorf("%q: got slot %d and the error %v, want slot %d", name, found.slot, err, want)
		}
	}

	all[3].SerialNumber = "s4"
	for name, words := range map[string]string{
		"twin":   `serial number: "twin" (serial s0), "twin" (serial s1)`,
		"s4":     "several tokens have this serial number",
		"hidden": `"" (serial s2), "s0" (serial s4), and 1 more`,
	} {
		_, err := chooseToken(all, name)
		if text := fmt.Sprint(err); !strings.Contains(text, words) || strings.Contains(text, "hidden") {
			t.Errorf("%q: got the error %v, want one with %q", name, err, words)
		}
	}
}

func TestNeedsLogin(t *testing.T) {
	t.Parallel()
	const required = pkcs11.CKF_LOGIN_REQUIRED

	for _, c := range []struct {
		pin    string
		flags  uint
		want   bool
		status int
	}{
		{"1234", required, true, 0},
		{"1234", 0, true, 0},
		{"1234", required | pkcs11.CKF_USER_PIN_FINAL_TRY, true, exitDenied},
		{"", 0, false, 0},
		{"", required, false, exitUsage},
		{"", required | pkcs11.CKF_PROTECTED_AUTHENTICATION_PATH, true, 0},
	} {
		got, err := token{TokenInfo: pkcs11.TokenInfo{Flags: c.flags}}.needsLogin(c.pin)
		if got != c.want || statusOf(err) != c.status {
			t.Errorf("%+v: got %t and the error %v", c, got, err)
		}
	}
}

func TestOnlyAWrongPINIsRejected(t *testing.T) {
	t.Parallel()
	const (
		low    = pkcs11.CKF_USER_PIN_COUNT_LOW
		last   = low | pkcs11.CKF_USER_PIN_FINAL_TRY
		vendor = pkcs11.CKR_VENDOR_DEFINED + 1
	)

	for _, c := range []struct {
		code          pkcs11.Error
		before, after uint
		want          cause
	}{
		{pkcs11.CKR_PIN_INCORRECT, 0, 0, wrongPIN},
		{pkcs11.CKR_GENERAL_ERROR, 0, low, wrongPIN},
		{vendor, low, last, wrongPIN},
		{pkcs11.CKR_DEVICE_ERROR, low, low, unreachable},
		{vendor, 0, 0, unreachable},
		{pkcs11.CKR_PIN_LOCKED, 0, 0, pinLocked},
		{pkcs11.CKR_PIN_EXPIRED, 0, 0, pinLocked},
	} {
		if got := explainLogin(c.code, "1234", c.before, c.after); got.cause != c.want {
			t.Errorf("%+v: got the cause %s", c, got.cause)
		}
	}
}
