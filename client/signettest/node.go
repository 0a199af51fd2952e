package signettest

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

const (
	startTimeout   = time.Minute
	stopTimeout    = 10 * time.Second // after this, the node is killed
	maxStartOutput = 64 << 10         // bytes
)

// Node is a running development node, which is initialized and unsealed.
type Node struct {
	Address   string         // the node's URL, such as http://127.0.0.1:41234
	RootToken client.Secret  // a token that may do everything
	Client    *client.Client // a client that uses RootToken

	stop func()
}

// Start runs a node until the test ends. It fails the test if the node doesn't start.
func Start(t testing.TB) *Node {
	t.Helper()

	node, err := New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(node.Close)
	return node
}

// New runs a node until [Node.Close]. Use it in TestMain, if several tests share one node.
func New() (*Node, error) {
	output, stop, err := startProcess()
	if err != nil {
		return nil, err
	}
	node := &Node{stop: stop}

	timeout := time.AfterFunc(startTimeout, stop)
	defer timeout.Stop()

	err = node.awaitReady(output)
	if err == nil {
		node.Client, err = client.New(node.Config())
	}
	if err != nil {
		stop()
		return nil, err
	}

	go func() { _, _ = io.Copy(io.Discard, output) }()
	return node, nil
}

// Config returns the configuration of [Node.Client]. To test your service's policy, replace its Token.
func (n *Node) Config() client.Config {
	return client.Config{Addresses: []string{n.Address}, Token: client.StaticToken(n.RootToken)}
}

// Close stops the node, which deletes its data. You can call it early to test an outage.
func (n *Node) Close() {
	n.Client.Close()
	n.stop()
}

// startProcess returns the server's stdout and stderr, and a function that stops the server and waits for it.
func startProcess() (output io.Reader, stop func(), err error) {
	binary, err := exec.LookPath(cmp.Or(os.Getenv("SIGNET_TEST_BINARY"), "signet"))
	if err != nil {
		return nil, nil, fmt.Errorf("signettest: %w; install signet in your PATH, or set SIGNET_TEST_BINARY", err)
	}

	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, binary, "server", "--dev", "--listen", "127.0.0.1:0")
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopTimeout
	stopWithParent(cmd)

	// The developer's own settings are meant for another server.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "SIGNET_")
	})

	exited := make(chan struct{})
	output, err = cmd.StdoutPipe()
	if err == nil {
		cmd.Stderr = cmd.Stdout
		started := make(chan error)
		go run(ctx, cmd, started, exited)
		err = <-started
	}
	if err != nil {
		cancel()
		return nil, nil, fmt.Errorf("signettest: start %s: %w", binary, err)
	}

	return output, func() {
		cancel()
		<-exited
	}, nil
}

// run starts cmd, and closes exited after ctx has ended and the process has exited.
func run(ctx context.Context, cmd *exec.Cmd, started chan<- error, exited chan<- struct{}) {
	// Linux signals the node when the thread that started it ends, so that thread must not be given to other work.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer close(exited)

	err := cmd.Start()
	started <- err
	if err != nil {
		return
	}

	<-ctx.Done()   // Wait closes the output, which still has to explain a failed start
	_ = cmd.Wait() // it reports the cancellation
}

// awaitReady reads the node's address and root token from its output.
func (n *Node) awaitReady(output io.Reader) error {
	var otherLines strings.Builder
	for lines := bufio.NewScanner(io.LimitReader(output, maxStartOutput)); lines.Scan(); {
		line := strings.TrimSpace(lines.Text())
		if token, ok := strings.CutPrefix(line, "export SIGNET_TOKEN="); ok {
			n.RootToken = wire.SecretOf(token)
		} else if fields, ok := strings.CutPrefix(line, "signet ready addr="); ok {
			n.Address, _, _ = strings.Cut(fields, " ")
		} else {
			otherLines.WriteString("\n" + line)
		}

		if n.Address != "" && !n.RootToken.IsZero() {
			return nil
		}
	}
	return fmt.Errorf("signettest: the node didn't start; its output was:%s", &otherLines)
}
