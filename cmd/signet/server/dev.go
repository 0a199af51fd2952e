//go:build linux || darwin

package server

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
)

// devShareFile is where a development node stores its single share, unencrypted, in the data directory.
const devShareFile = "dev-share"

// openDev initializes and unseals a development node. It returns the root token only on the node's
// first start. It does nothing on a production node.
func openDev(ctx context.Context, c *config.Config, rootToken string, service *kms.Service, logger hclog.Logger) (kms.Token, error) {
	if !c.Dev {
		return kms.Token{}, nil
	}
	o := kms.Origin{Method: "DEV", Path: "sys/init", Remote: "local"}
	file := filepath.Join(c.DataDir, devShareFile)
	if service.Core.Replica.Initialized() {
		share, err := os.ReadFile(file)
		if err != nil {
			return kms.Token{}, fmt.Errorf("can't unseal this development node without its share file; to start over, use an empty --data-dir: %w", err)
		}
		_, err = service.Sealing.Unseal(ctx, o, strings.TrimSpace(string(share)))
		if err == nil && rootToken != "" && !acceptsToken(service, o, rootToken) {
			logger.Warn("--dev-root-token is ignored: the data directory keeps the root token of its first start; use that token, or an empty directory", "data_dir", c.DataDir)
		}
		return kms.Token{}, err
	}
	made, err := service.Sealing.Init(ctx, o, sealing.InitRequest{Shares: 1, Threshold: 1, RootToken: rootToken})
	if err != nil {
		return kms.Token{}, err
	}
	share := made.Shares[0].Hex()
	if !c.Temporary {
		if err := os.WriteFile(file, []byte(share+"\n"), 0o600); err != nil {
			return kms.Token{}, err
		}
	}
	if _, err := service.Sealing.Unseal(ctx, o, share); err != nil {
		return kms.Token{}, err
	}
	return made.RootToken, nil
}

// acceptsToken reports whether token is valid on this node.
func acceptsToken(service *kms.Service, o kms.Origin, token string) bool {
	call, err := service.Core.Begin(o)
	return err == nil && service.Core.Identify(call, token) == nil
}

// plainURL returns the URL of a listener without TLS. For a development node that listens on all interfaces, it names
// loopback, which works both inside a container and through a port that is published under the same number.
func plainURL(listener *net.TCPAddr) string {
	if listener.IP.IsUnspecified() {
		return fmt.Sprintf("http://127.0.0.1:%d", listener.Port)
	}
	return "http://" + listener.String()
}
