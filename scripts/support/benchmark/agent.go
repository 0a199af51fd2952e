package main

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// agentRow compares the two ways to sign. Its costs are elapsed times, because several processes share the work.
type agentRow struct {
	Module, SDK cost
	PeakMiB     float64
}

func (b *bench) agent(ctx context.Context) error {
	if b.pkcs11Client == "" {
		return nil
	}
	log.Print("sign through the agent")
	s, err := b.newNode(ctx, signet, "")
	if err != nil {
		return err
	}
	sdk, err := client.New(client.Config{
		Addresses: []string{s.URL}, CACert: s.config.TLSCert, Token: client.StaticToken(wire.SecretOf(s.token)),
	})
	if err != nil {
		return err
	}
	signer, err := sdk.Transit("transit").Signer(ctx, "ecdsa-p256", client.SignerOptions{})
	if err != nil {
		return err
	}
	agent := exec.CommandContext(ctx, s.binary, "agent", "--key", "ecdsa-p256", "--", b.pkcs11Client)
	agent.Env = []string{"SIGNET_ADDR=" + s.URL, "SIGNET_CACERT=" + s.config.TLSCert, "SIGNET_TOKEN=" + s.token}
	agent.Stderr = os.Stderr
	counts, err1 := agent.StdinPipe()
	done, err2 := agent.StdoutPipe()
	if err := errors.Join(err1, err2, agent.Start()); err != nil {
		return err
	}
	defer func() { _, _ = counts.Close(), agent.Wait() }()

	// The turns are short, so that a change in the disk's speed affects both ways alike.
	const turn = 250
	perRound := b.AgentSignatures / b.Rounds
	row := &agentRow{}
	for range b.Rounds {
		var module, direct time.Duration
		for range perRound / turn {
			began := time.Now()
			_, _ = fmt.Fprintln(counts, turn)
			if _, err := fmt.Fscanln(done, new(string)); err != nil {
				return fmt.Errorf("%s failed: %w", filepath.Base(b.pkcs11Client), err)
			}
			module, began = module+time.Since(began), time.Now()
			for range turn {
				if _, err := signer.SignContext(ctx, make([]byte, 32), crypto.SHA256); err != nil {
					return err
				}
			}
			direct += time.Since(began)
		}
		row.Module.addRound(float64(module.Microseconds())/float64(perRound), b.Rounds)
		row.SDK.addRound(float64(direct.Microseconds())/float64(perRound), b.Rounds)
	}
	b.Agent = row
	row.PeakMiB, err = memoryOf(agent.Process.Pid, "VmHWM")
	return err
}
