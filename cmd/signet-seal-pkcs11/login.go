package main

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/miekg/pkcs11"
)

// A token is what a library reports about the token in one of its slots.
type token struct {
	pkcs11.TokenInfo
	slot uint
}

// findToken returns the one token that has the name as its label, or else as its serial number. Slot numbers change
// between starts.
func findToken(module *pkcs11.Ctx, name string) (token, error) {
	slots, err := module.GetSlotList(true)
	if err != nil {
		return token{}, fail(exitUnavailable, "can't list the library's tokens\n%w", err)
	}

	var all []token
	var unreadable error
	for _, slot := range slots {
		info, err := module.GetTokenInfo(slot)
		if err != nil {
			unreadable = cmp.Or(unreadable, err)
			continue
		}

		isBlank := info.Label == "" && info.Flags&pkcs11.CKF_TOKEN_INITIALIZED == 0
		if !isBlank {
			all = append(all, token{TokenInfo: info, slot: slot})
		}
	}

	found, err := chooseToken(all, name)
	if err != nil && unreadable != nil {
		return token{}, fmt.Errorf("%w\nanother token can't be read (%w)", err, unreadable)
	}
	return found, err
}

func chooseToken(all []token, name string) (token, error) {
	var byLabel, bySerial []token
	for _, t := range all {
		if t.Label == name {
			byLabel = append(byLabel, t)
		}
		if t.serial() == name {
			bySerial = append(bySerial, t)
		}
	}

	switch {
	case len(byLabel) == 1:
		return byLabel[0], nil
	case len(byLabel) > 1:
		return token{}, fail(exitUsage, "several tokens have this label; set --token to a serial number: %s",
			nameTokens(byLabel))
	case len(bySerial) == 1:
		return bySerial[0], nil
	case len(bySerial) > 1:
		return token{}, fail(exitUsage, "several tokens have this serial number; set --token to a unique label: %s",
			nameTokens(bySerial))
	}
	return token{}, fail(exitUnavailable, "no token has this label or serial number; this user can see %s",
		cmp.Or(nameTokens(all), "no tokens"))
}

func (t token) serial() string { return strings.Trim(t.SerialNumber, " \x00") }

// nameTokens lists as many tokens as fit in a message.
func nameTokens(tokens []token) string {
	const most = 4

	var names []string
	for _, t := range tokens[:min(len(tokens), most)] {
		names = append(names, fmt.Sprintf("%q (serial %s)", t.Label, t.serial()))
	}
	if more := len(tokens) - most; more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}

// needsLogin decides whether to log in with the PIN, which may be empty. It fails rather than waste an attempt.
func (t token) needsLogin(pin string) (bool, error) {
	required := t.Flags&pkcs11.CKF_LOGIN_REQUIRED != 0
	hasOwnPINEntry := t.Flags&pkcs11.CKF_PROTECTED_AUTHENTICATION_PATH != 0

	switch {
	case pin == "" && !required: // with a PIN, try it anyway, because some tokens forget the flag
		return false, nil
	case pin == "" && !hasOwnPINEntry:
		return false, fail(exitUsage, "the PIN file is empty, but the token requires a PIN")
	}
	return true, checkAttempts(t.Flags)
}

// checkAttempts refuses the login that could lock a token. The server repeats a failed unwrap, so a
// wrong PIN would use up all attempts within seconds.
func checkAttempts(flags uint) error {
	switch {
	case flags&pkcs11.CKF_USER_PIN_LOCKED != 0:
		return fail(exitDenied, "the PIN is locked; the token's security officer can reset it")
	case flags&pkcs11.CKF_USER_PIN_FINAL_TRY != 0:
		return fail(exitDenied, "one more wrong PIN would lock the token; correct the PIN file, "+
			"and log in once with the token's own tool")
	}
	return nil
}

// logIn logs the user in. The binding passes an empty PIN as NULL, which a token with its own PIN entry expects.
func (s session) logIn(pin string) error {
	err := s.module.Login(s.handle, pkcs11.CKU_USER, pin)
	if codeOf(err) == pkcs11.CKR_USER_ALREADY_LOGGED_IN {
		return nil
	}
	return err
}

// explainLogin gives a failed login its cause. before and after are the token's flags. The server never tries a wrong
// PIN again, so that cause needs evidence: the token either says so, or has counted this very attempt.
func explainLogin(err error, pin string, before, after uint) causeError {
	const warnings = pkcs11.CKF_USER_PIN_COUNT_LOW | pkcs11.CKF_USER_PIN_FINAL_TRY | pkcs11.CKF_USER_PIN_LOCKED

	code := codeOf(err)
	rejected := code == pkcs11.CKR_PIN_INCORRECT || code == pkcs11.CKR_PIN_INVALID || code == pkcs11.CKR_PIN_LEN_RANGE
	counted := (after&^before)&warnings != 0

	advice := ""
	switch {
	case before&pkcs11.CKF_LOGIN_REQUIRED == 0:
		advice = "; the token says that it needs no login, so try an empty PIN file"
	case strings.Trim(pin, ` "'`) != pin:
		advice = "; the spaces or quotes around the PIN in its file count as part of the PIN"
	}

	switch {
	case rejected || counted:
		return wrongPIN.errorf("the login failed (%w)%s", err, advice)
	case code == pkcs11.CKR_PIN_LOCKED:
		return pinLocked.errorf("the PIN is locked; the token's security officer can reset it (%w)", err)
	case code == pkcs11.CKR_PIN_EXPIRED:
		return pinLocked.errorf("the PIN has expired; change it in the token and in the PIN file (%w)", err)
	}
	return unreachable.errorf("can't log in to the token (%w)%s", err, advice)
}
