//go:build linux || darwin

package server

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/cmd/signet/server/logqueue"
)

type lineChannel chan string

func (c lineChannel) Write(line []byte) (int, error) {
	c <- string(line)
	return len(line), nil
}

func TestLogHidesTheCredentialsOfURLs(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"text", "json"} {
		lines := make(lineChannel, 1)
		logger := newLogger(&config.Config{LogFormat: format, LogLevel: "info"}, logqueue.New(lines))
		logger.Warn("fetch failed", "error", errors.New(`Get "https://ann:pw@idp.example/keys?a=1&key=pw": EOF`))

		const want = `https://[redacted]@idp.example/keys?[redacted]\": EOF`
		if line := <-lines; !strings.Contains(line, want) {
			t.Errorf("the %s line is %s, want %s in it", format, line, want)
		}
	}
}
