package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/signet-kms/signet/test/harness/softhsm"
)

const deviceCallers = 16 // as in direct/direct.c

// deviceRow has the results for a node with a key in SoftHSM. Each of its costs is a number of signatures per second.
type deviceRow struct {
	Signet, Direct   cost // RSA-3072 in the device
	Hanging, Working cost // ES256 with a software key, by the state of the device
}

func (b *bench) device(ctx context.Context) error {
	if b.deviceProgram == "" {
		return nil
	}
	log.Print("sign with a key in SoftHSM")
	token, err := softhsm.Create(filepath.Join(b.dir, "softhsm"))
	if err != nil {
		return err
	}
	s, err := b.newDeviceNode(ctx, token)
	if err != nil {
		return err
	}

	turn := 4 * b.Turn
	row := &deviceRow{}
	measurements := []struct {
		result  *cost
		measure func() (float64, error)
	}{
		{&row.Direct, func() (float64, error) { return b.directRate(ctx, token, turn) }},
		{&row.Signet, func() (float64, error) { return s.signingRate(ctx, "in-device", turn) }},
		{&row.Working, func() (float64, error) { return s.signingRate(ctx, "ecdsa-p256", turn) }},
		{&row.Hanging, func() (float64, error) { return s.softwareRateDuringHang(ctx, turn) }},
	}
	for range b.Rounds {
		for _, m := range measurements {
			rate, err := m.measure()
			if err != nil {
				return err
			}
			m.result.addRound(rate, b.Rounds)
		}
	}

	b.Device = row
	return nil
}

// newDeviceNode starts a node whose key "in-device" is in SoftHSM.
func (b *bench) newDeviceNode(ctx context.Context, token softhsm.Store) (*server, error) {
	if err := token.Generate("signet-rsa", "rsa:3072"); err != nil {
		return nil, err
	}

	s, err := b.newNode(ctx, signet, "")
	if err != nil {
		return nil, err
	}
	s.Kill()
	s.config.ExtraHCL = token.DeviceBlock(b.deviceProgram)
	if err := s.start(ctx); err != nil {
		return nil, err
	}
	if err := s.unseal(ctx); err != nil {
		return nil, err
	}

	adopt := write{"transit/keys/in-device/import", `{"device":"hsm","device_key":"signet-rsa"}`}
	return s, s.await(ctx, func() error { return s.apply(ctx, adopt) })
}

func (b *bench) directRate(ctx context.Context, token softhsm.Store, d time.Duration) (float64, error) {
	direct := exec.CommandContext(ctx, b.deviceBaseline, softhsm.Module, softhsm.PIN, fmt.Sprint(d.Milliseconds()))
	direct.Env = append(os.Environ(), token.Setting())
	direct.Stderr = os.Stderr
	out, err := direct.Output()
	if err != nil {
		return 0, fmt.Errorf("calling SoftHSM directly: %w", err)
	}
	return strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
}

func (s *server) signWith(key string) call {
	body := withMessage("input")
	return func(ctx context.Context) error {
		_, err := s.send(ctx, s.http1, s.token, "POST", "transit/sign/"+key, body)
		return err
	}
}

func (s *server) signingRate(ctx context.Context, key string, d time.Duration) (float64, error) {
	requests, seconds, err := load(ctx, s.signWith(key), deviceCallers, d)
	return requests / seconds, err
}

// softwareRateDuringHang measures a software key while the device's process is stopped and other callers wait for it.
func (s *server) softwareRateDuringHang(ctx context.Context, d time.Duration) (float64, error) {
	out, err := exec.Command("pgrep", "-P", strconv.Itoa(s.Pid())).Output()
	if err != nil {
		return 0, fmt.Errorf("finding the device's process: %w", err)
	}
	child, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil {
		return 0, err
	}
	if err := syscall.Kill(child, syscall.SIGSTOP); err != nil {
		return 0, err
	}

	signInDevice := s.signWith("in-device")
	var waiting sync.WaitGroup
	for range deviceCallers {
		waiting.Go(func() { _ = signInDevice(ctx) }) // these requests may time out
	}
	rate, err := s.signingRate(ctx, "ecdsa-p256", d)

	_ = syscall.Kill(child, syscall.SIGCONT) // on a slow machine, the node has already replaced the process
	waiting.Wait()
	return rate, errors.Join(err, s.await(ctx, func() error { return signInDevice(ctx) }))
}
