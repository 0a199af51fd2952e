//go:build linux || darwin

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	externaljwt "k8s.io/externaljwt/apis/v1"
	kms "k8s.io/kms/apis/v2"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/internal/service"
)

// Names of the sockets in the socket directory.
const (
	signerSocket  = "signer.sock"
	secretsSocket = "kms.sock"
)

const (
	maxRequest  = 1 << 20          // bytes
	maxCallTime = time.Minute      // for a caller without a deadline
	stopTimeout = 10 * time.Second // for calls in flight
)

// serve answers kube-apiserver until ctx ends. It starts whether or not Signet is there.
func serve(ctx context.Context, c *config, signet *client.Client, log hclog.Logger) (err error) {
	for _, d := range [][2]string{{"--socket-dir", c.socketDir}, {"--state-dir", c.stateDir}} {
		dir, err := service.OwnDirectory("signet-kube", d[0], d[1])
		if err != nil {
			return err
		}
		defer dir.Close()
	}
	ctx, stop := context.WithCancel(ctx)
	group, ctx := errgroup.WithContext(ctx)
	defer func() {
		stop()
		err = errors.Join(err, group.Wait())
	}()
	m := newMonitor()

	// open serves one socket, and keeps its key fresh.
	open := func(socket string, desc *grpc.ServiceDesc, handler any, watch func(context.Context, time.Duration)) error {
		listener, err := service.Listen(c.socketDir, socket)
		if err != nil {
			return err
		}
		server := grpc.NewServer(grpc.MaxRecvMsgSize(maxRequest), grpc.UnaryInterceptor(intercept(m, log)))
		server.RegisterService(desc, handler)
		group.Go(func() error { watch(ctx, c.refresh); return nil })
		group.Go(func() error { return unless(server.Serve(listener), grpc.ErrServerStopped) })
		group.Go(func() error {
			<-ctx.Done()
			defer time.AfterFunc(stopTimeout, server.Stop).Stop()
			server.GracefulStop()
			return nil
		})
		log.Info("listening", "socket", listener.Addr().String())
		return nil
	}
	if c.signingKey != (keyName{}) {
		s, err := newSigner(c, signet, stateDir(c.stateDir), log)
		if err != nil {
			return err
		}
		m.add("signing", c.signingKey, s.health)
		if err := open(signerSocket, &externaljwt.ExternalJWTSigner_ServiceDesc, s, s.key.run); err != nil {
			return err
		}
	}
	if c.encryptionKey != (keyName{}) {
		s, err := newSecrets(c, signet, stateDir(c.stateDir), log)
		if err != nil {
			return err
		}
		m.add("encryption", c.encryptionKey, s.health)
		if err := open(secretsSocket, &kms.KeyManagementService_ServiceDesc, s, s.key.run); err != nil {
			return err
		}
	}

	listener, err := net.Listen("tcp", c.listen)
	if err != nil {
		return fmt.Errorf("--listen: %w", err)
	}
	web := &http.Server{Handler: m.handler(), ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
	defer web.Close()
	group.Go(func() error { return unless(web.Serve(listener), http.ErrServerClosed) })
	log.Info("started", "version", version, "listen", listener.Addr().String())
	<-ctx.Done()
	return nil
}

func unless(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// intercept counts calls and logs failures. It ends a call shortly before the caller would, so that
// kube-apiserver reports the cause and not a timeout.
func intercept(m *monitor, log hclog.Logger) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
		began, call, limit := time.Now(), path.Base(info.FullMethod), maxCallTime
		if deadline, ok := ctx.Deadline(); ok {
			left := deadline.Sub(began)
			limit = left - min(left/4, time.Second)
		}
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		out, err := handler(ctx, req)
		m.observe(call, err, time.Since(began))
		if err == nil {
			return out, nil
		}
		log.Error("call from kube-apiserver failed", "call", call, "error", err)
		if _, coded := status.FromError(err); coded {
			return nil, err
		}
		code := codes.FailedPrecondition
		if errors.Is(err, client.ErrUnavailable) {
			code = codes.Unavailable
		}
		return nil, status.Error(code, "signet-kube: "+err.Error())
	}
}
