package main

import (
	"os"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/miekg/pkcs11"
)

// maxSessions allows for the largest max_parallel, and a probe.
const maxSessions = 64 + 1

// A device is the token that serve signs with. It never logs in twice: the server replaces the whole process instead.
type device struct {
	options

	setup     sync.RWMutex // write-locked while load and logIn set the fields below
	module    *pkcs11.Ctx
	pin       string // empty once it has been tried
	tried     bool   // whether logIn has run
	slot      uint
	usesLogin bool                      // false for a token without a PIN
	idle      chan pkcs11.SessionHandle // nil until the login has succeeded

	keys sync.Map // label → privateKey, because a search can take as long as a signature

	hadKeys atomic.Bool // whether the token has shown this process a signing key
	random  randomCheck
}

// load reads the PIN and loads the library. It returns a value that changes whenever the PIN file is saved.
func (d *device) load() (revision string, err error) {
	d.setup.Lock()
	defer d.setup.Unlock()

	if info, err := os.Stat(d.pinFile); err == nil { // readPIN reports the error
		revision = strconv.FormatInt(info.ModTime().UnixNano(), 10)
	}
	d.pin, err = readPIN(d.pinFile)
	if err != nil {
		return "", err
	}

	d.module, err = loadModule(d.library)
	return revision, err
}

// logIn tries the PIN, unless the token needs none, or a wrong one would lock it.
func (d *device) logIn() error {
	d.setup.Lock()
	defer d.setup.Unlock()

	if d.module == nil || d.tried {
		return protocolError.errorf("its program didn't expect a login")
	}
	pin := d.pin
	d.pin = ""
	d.tried = true

	found, err := findToken(d.module, d.token)
	if err != nil {
		return err
	}
	d.slot = found.slot
	d.usesLogin, err = found.needsLogin(pin)
	if err != nil {
		return err
	}
	handle, err := openSession(d.module, d.slot)
	if err != nil {
		return err
	}

	s := session{module: d.module, handle: handle}
	if d.usesLogin {
		if err := hidingPIN(pin, func() error { return s.logIn(pin) }); err != nil {
			return explainLogin(err, pin, found.Flags, d.tokenFlags())
		}
	}

	d.random.learn(s)
	d.idle = make(chan pkcs11.SessionHandle, maxSessions)
	d.idle <- handle
	return nil
}

// tokenFlags returns the token's current flags, or 0 if it doesn't respond.
func (d *device) tokenFlags() uint {
	info, err := d.module.GetTokenInfo(d.slot)
	if err != nil {
		return 0
	}
	return info.Flags
}

// withSession calls use with a session that no other operation is using. All sessions share the one login.
func (d *device) withSession(use func(session) error) error {
	d.setup.RLock()
	defer d.setup.RUnlock()
	if d.idle == nil {
		return protocolError.errorf("its program isn't logged in")
	}

	handle := d.takeSession()
	defer func() { d.idle <- handle }()
	return use(session{module: d.module, handle: handle})
}

func (d *device) takeSession() pkcs11.SessionHandle {
	select {
	case handle := <-d.idle:
		return handle
	default:
	}

	handle, err := openSession(d.module, d.slot)
	if err != nil {
		return <-d.idle // the token allows fewer sessions than max_parallel
	}
	return handle
}

// close ends the sessions, of which a token may have only a few.
func (d *device) close() {
	if d.module != nil {
		_ = d.module.Finalize()
	}
}
