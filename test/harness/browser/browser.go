// Package browser drives a headless Chromium for tests, by the DevTools protocol. It reaches only
// 127.0.0.1 and, as another site, 127.0.0.2.
//
// It has the few commands that these tests need. chromedp has all of them, but its generated bindings
// take longer to compile than the tests take to run.
package browser

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// timeout bounds every wait. It is long because tests share few cores.
const timeout = 60 * time.Second

// Browser is one Chromium process. It is safe for concurrent use.
type Browser struct {
	frugal   bool
	cmd      *exec.Cmd
	dir      string
	log      daemon.Log
	commands *os.File // each message is JSON followed by a zero byte
	ended    chan struct{}

	mu      sync.Mutex
	lastID  int
	pending map[int]chan message // by command id
	tabs    map[string]*Tab      // by session id
}

type object = map[string]any

// message is a reply if it has an ID, and otherwise an event.
type message struct {
	ID                    int
	SessionID, Method     string
	Params, Result, Error json.RawMessage
}

// Start starts Chromium for tests. To save CPU time, it does not optimize scripts, which a short-lived
// page never repays, and paints only a corner of the viewport. Layout and screenshots are not affected.
// The error wraps exec.ErrNotFound if Chromium is not installed.
func Start() (*Browser, error) { return start(true) }

// StartForBenchmarks is like [Start], but the browser compiles and paints as a user's does.
func StartForBenchmarks() (*Browser, error) { return start(false) }

func start(frugal bool) (*Browser, error) {
	program, err := exec.LookPath("chromium")
	if err != nil {
		return nil, err
	}
	b := &Browser{frugal: frugal, ended: make(chan struct{}), pending: map[int]chan message{}, tabs: map[string]*Tab{}}
	if b.dir, err = os.MkdirTemp("", "chromium"); err != nil { // t.TempDir can be too long for the browser's socket path
		return nil, err
	}
	theirInput, commands, inputErr := os.Pipe()
	replies, theirOutput, outputErr := os.Pipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return nil, err
	}
	b.commands, b.cmd = commands, exec.Command(program, "--headless", "--remote-debugging-pipe", "--user-data-dir="+b.dir,
		// Nothing but these addresses resolves, and the browser makes no requests of its own.
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE 127.0.0.2", "--no-proxy-server", "--disable-background-networking",
		"--disable-component-update", "--disable-sync", "--disable-extensions", "--disable-breakpad", "--no-first-run",
		"--password-store=basic", "--disable-background-timer-throttling", "--disable-renderer-backgrounding", "--hide-scrollbars",
		// These save CPU time.
		"--disable-gpu", "--disable-software-rasterizer", "--disable-dev-shm-usage", "--no-startup-window",
		"--disable-features=BackForwardCache,SpareRendererForSitePerProcess,RenderDocument,MediaRouter,OptimizationHints,AutofillServerCommunication,"+
			"NetworkTimeServiceQuerying,WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,PreloadTopChromeWebUI")
	if frugal {
		b.cmd.Args = append(b.cmd.Args, "--js-flags=--no-turbofan --no-maglev", "--window-size=200,200",
			"--in-process-gpu", "--enable-features=NetworkServiceInProcess2")
	}
	if os.Geteuid() == 0 { // the sandbox does not work for root, and only this repository's pages are loaded
		b.cmd.Args = append(b.cmd.Args, "--no-sandbox")
	}
	b.cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + b.dir, "TMPDIR=" + b.dir, "DBUS_SESSION_BUS_ADDRESS=disabled:", "DBUS_SYSTEM_BUS_ADDRESS=disabled:"}
	if fonts := os.Getenv("FONTCONFIG_FILE"); fonts != "" {
		b.cmd.Env = append(b.cmd.Env, "FONTCONFIG_FILE="+fonts)
	}
	b.cmd.Stdout, b.cmd.Stderr, b.cmd.ExtraFiles, b.cmd.WaitDelay = &b.log, &b.log, []*os.File{theirInput, theirOutput}, 10*time.Second
	daemon.SignalOnParentExit(b.cmd, syscall.SIGKILL)
	if err := errors.Join(b.cmd.Start(), theirInput.Close(), theirOutput.Close()); err != nil {
		return nil, err
	}
	go b.read(replies)
	return b, nil
}

// Close ends the browser and removes its files.
func (b *Browser) Close() {
	_ = b.commands.Close() // the browser exits at the end of its input
	defer time.AfterFunc(30*time.Second, func() { _ = b.cmd.Process.Kill() }).Stop()
	_ = b.cmd.Wait()
	_ = os.RemoveAll(b.dir)
}

func (b *Browser) read(replies *os.File) {
	defer close(b.ended)
	defer replies.Close()
	for reader := bufio.NewReader(replies); ; {
		var m message
		text, err := reader.ReadBytes(0)
		if err != nil || json.Unmarshal(text[:len(text)-1], &m) != nil {
			return
		}
		b.mu.Lock()
		reply, tab := b.pending[m.ID], b.tabs[m.SessionID]
		delete(b.pending, m.ID)
		b.mu.Unlock()
		if reply != nil {
			reply <- m
		} else if tab != nil {
			tab.observe(m)
		}
	}
}

// call sends a command to a tab's session, or with "" to the browser. result may be nil.
func (b *Browser) call(session, method string, params object, result any) error {
	reply := make(chan message, 1)
	b.mu.Lock()
	b.lastID++
	b.pending[b.lastID] = reply
	text, err := json.Marshal(struct {
		ID      int    `json:"id"`
		Session string `json:"sessionId,omitempty"`
		Method  string `json:"method"`
		Params  object `json:"params,omitempty"`
	}{b.lastID, session, method, params})
	b.mu.Unlock()
	if err == nil {
		_, err = b.commands.Write(append(text, 0)) // os.File does not interleave writes
	}
	if err != nil {
		return err
	}
	select {
	case m := <-reply:
		if m.Error != nil {
			return fmt.Errorf("%s: %s", method, m.Error)
		}
		if result == nil {
			return nil
		}
		return json.Unmarshal(m.Result, result)
	case <-b.ended:
		return fmt.Errorf("%s: the browser has exited:\n%s", method, b.log.String())
	case <-time.After(2 * timeout):
		return fmt.Errorf("%s: no reply", method)
	}
}
