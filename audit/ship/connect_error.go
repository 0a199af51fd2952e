package ship

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
)

const (
	adviceUseHTTPS   = "the receiver expects TLS; change the sink's url to start with https://"
	adviceClientCert = "the receiver requires a client certificate that it trusts; check tls_client_cert and tls_client_key"
)

var (
	errNotHTTP   = errors.New("the response is not valid HTTP")
	errNotSyslog = errors.New("the receiver sent unexpected data, " +
		"so it is not syslog over plain TCP; check the sink's address and TLS settings")
)

// explainConnection adds the setting that may mend a failed connection to the receiver.
func (s Sink) explainConnection(err error) error {
	useTLS, usePlain := "change the sink's url to start with https://", "change the sink's url to start with http://, "+
		"and set tls_disable = true unless the receiver is on this machine"
	if s.Kind == Syslog {
		useTLS, usePlain = "remove tls_disable", "set tls_disable = true"
	}
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, otherName := errors.AsType[x509.HostnameError](err)
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	dropped := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, errNotHTTP) || errors.Is(err, errNotSyslog)
	var advice string
	switch _, alert, _ := strings.Cut(err.Error(), "remote error: tls: "); { // crypto/tls has no type for a peer's alert
	case unknownCA:
		advice = "set tls_ca_cert to the CA of the receiver's certificate"
	case otherName:
		advice = "use a name that the receiver's certificate has, or set tls_server_name to one"
	case strings.Contains(alert, "certificate"):
		advice = adviceClientCert
	case notTLS || errors.Is(err, http.ErrSchemeMismatch):
		advice = "if the receiver does not use TLS, " + usePlain
	case dropped && s.TLS == nil && s.Kind != File && s.Kind != Stdout:
		advice = "if the receiver expects TLS, " + useTLS
	default:
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
