package rest

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// Networks is a list of IP networks. IPv4 networks are in IPv4 form.
type Networks []netip.Prefix

// Contains reports whether addr is in one of the networks.
func (n Networks) Contains(addr netip.Addr) bool {
	return slices.ContainsFunc(n, func(p netip.Prefix) bool { return p.Contains(addr.Unmap().WithZone("")) })
}

// Proxies says which peers may name a request's client in its headers. The fields are the listener's
// x_forwarded_for settings. The zero value trusts nobody.
type Proxies struct {
	Authorized          Networks
	HopSkips            int    // entries at the end of X-Forwarded-For that name further proxies
	RejectNotAuthorized bool   // refuse X-Forwarded-For from other peers, instead of ignoring it
	RejectNotPresent    bool   // refuse every request without X-Forwarded-For
	CertHeader          string // header with the client's certificate chain, or ""
	CertDecoders        []CertDecoder
}

var (
	errNotForwarded  = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Forwarded-For is missing, and this node has x_forwarded_for_reject_not_present: send the request through its proxy")
	errUnlistedProxy = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Forwarded-For isn't accepted from this "+
		"address: leave the header out, or add the address to the node's x_forwarded_for_authorized_addrs")
	errTooFewHops      = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Forwarded-For has too few entries for the node's x_forwarded_for_hop_skips: the request has bypassed a proxy, or the setting is too high")
	errBadHop          = errs.New(http.StatusBadRequest, wire.BadRequest, "the client's entry in X-Forwarded-For is not an IP address: check what the proxy sends, and the node's x_forwarded_for_hop_skips")
	errTwoCertificates = errs.New(http.StatusBadRequest, wire.BadRequest, "the header with the client's certificate "+
		"was sent twice: the proxy must replace it, not add to it")
	errBadCertificate = errs.New(http.StatusBadRequest, wire.BadRequest, "the header with the client's certificate cannot be read: check what the proxy sends, and the node's x_forwarded_for_client_cert_header_decoders")
)

// locateClient sets the address and the certificates of rq.Origin, from which every limit, bound and
// record takes them. After an error, the address is the best one known.
func (rq *Request) locateClient() (err error) {
	r, o, p := rq.HTTP, &rq.Origin, &rq.Server.Config.Proxies
	o.Remote = r.RemoteAddr
	peer := peerOf(r)
	if peer.IsValid() {
		o.Remote = peer.String()
	}
	lines := r.Header["X-Forwarded-For"]
	switch listed := p.Authorized.Contains(peer); {
	case lines == nil && p.RejectNotPresent:
		return errNotForwarded
	case lines != nil && !listed && p.RejectNotAuthorized:
		return errUnlistedProxy
	case !listed:
		if r.TLS != nil {
			o.Certificates, o.CertificateAsked = r.TLS.PeerCertificates, rq.Server.Config.AsksForCertificates
		}
		return nil
	case lines != nil:
		client, err := forwardedClient(lines, p.HopSkips)
		if err != nil {
			return err
		}
		o.Remote = client.String()
	}
	// A certificate on this connection is the proxy's own, and its clients must not log in with it.
	o.Certificates, err = p.forwardedChain(r.Header)
	o.CertificateAsked = p.CertHeader != ""
	return err
}

// peerOf returns the address of the connection's other end, or the one in its PROXY header.
func peerOf(r *http.Request) netip.Addr {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // the zero address is in no network, and is not loopback
	return peer.Addr().Unmap()
}

// forwardedClient returns the address that precedes the last skips entries of X-Forwarded-For. The entries
// before it are the client's own claims, and are not read. An empty entry counts, because skipping it
// would select such a claim.
func forwardedClient(lines []string, skips int) (netip.Addr, error) {
	entry, rest := "", ","+strings.Join(lines, ",")
	for i := 0; i <= skips; i++ {
		comma := strings.LastIndexByte(rest, ',')
		if comma < 0 {
			return netip.Addr{}, errTooFewHops
		}
		rest, entry = rest[:comma], strings.TrimSpace(rest[comma+1:])
	}
	if strings.HasSuffix(entry, "]") {
		entry += ":0"
	}
	addr, err := netip.ParseAddr(entry)
	if err != nil {
		withPort, err := netip.ParseAddrPort(entry)
		if err != nil {
			return netip.Addr{}, errBadHop
		}
		addr = withPort.Addr()
	}
	return addr.Unmap().WithZone(""), nil // a zone is free text, and means nothing on this machine
}

// forwardedChain returns the certificates in p.CertHeader, or nil if it is absent or empty.
func (p *Proxies) forwardedChain(h http.Header) ([]*x509.Certificate, error) {
	lines := h.Values(p.CertHeader)
	switch {
	case len(lines) > 1:
		return nil, errTwoCertificates
	case len(lines) == 0 || lines[0] == "":
		return nil, nil
	}
	value, err := lines[0], error(nil)
	for _, decode := range p.CertDecoders {
		if value, err = decode(value); err != nil {
			return nil, errBadCertificate
		}
	}
	chain, err := x509.ParseCertificates([]byte(value))
	if err != nil || len(chain) == 0 {
		return nil, errBadCertificate
	}
	return chain, nil
}

// ThroughProxy reports whether a request came from a listed proxy, or with a PROXY header.
func (s *Server) ThroughProxy(r *http.Request) bool {
	return connectionOf(r).Proxied || s.Config.Proxies.Authorized.Contains(peerOf(r))
}

// CertDecoder undoes one layer of the encoding in which a proxy sends certificates. The last one must
// yield their DER, concatenated.
type CertDecoder func(string) (string, error)

// CertDecoderNamed returns the decoder that Vault calls URL, BASE64 or DER, or nil for another name.
func CertDecoderNamed(name string) CertDecoder {
	return map[string]CertDecoder{"URL": unescapeCertificates, "BASE64": decodeBase64List, "DER": pemToDER}[strings.ToUpper(name)]
}

// unescapeCertificates undoes percent-encoding. Some proxies leave the "+" of base64 as it is, and others
// write "+" for the space in a PEM label.
func unescapeCertificates(text string) (string, error) {
	return url.PathUnescape(strings.ReplaceAll(text, "+CERTIFICATE-", " CERTIFICATE-"))
}

// decodeBase64List decodes items that are separated by commas, and may stand between colons (RFC 9440).
func decodeBase64List(text string) (string, error) {
	var out []byte
	for item := range strings.SplitSeq(text, ",") {
		var err error
		if out, err = base64.StdEncoding.AppendDecode(out, []byte(strings.Trim(item, " :"))); err != nil {
			return "", err
		}
	}
	return string(out), nil
}

func pemToDER(text string) (string, error) {
	blocks, err := savedtext.PEMBlocks([]byte(text))
	if err != nil {
		return "", err
	}

	// A proxy's header isn't pasted text, so every block must also be readable without repairs.
	var out []byte
	rest := []byte(text)
	for range blocks {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return "", errors.New("a PEM block is malformed")
		}
		out = append(out, block.Bytes...)
	}
	return string(out), nil
}

// relayHeaders show that a proxy or a web page sent a request on somebody else's behalf.
var relayHeaders = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip", "Via", "Origin", "Sec-Fetch-Site"}

// AtNode reports whether a request comes from a loopback address and shows no sign of a relay. A
// listener on one particular IP address cannot be reached over loopback, so that address counts too.
//
// A listed proxy never counts, whichever client it names. One that is not listed and leaves no trace
// cannot be told from an operator; see Config.NoLocalCeremonies.
func (s *Server) AtNode(r *http.Request) bool {
	if s.ThroughProxy(r) || slices.ContainsFunc(relayHeaders, func(name string) bool { return r.Header[name] != nil }) {
		return false
	}
	if !r.ProtoAtLeast(1, 1) { // nginx relays in HTTP/1.0 unless told otherwise, and an operator's tools do not speak it
		return false
	}
	addr := peerOf(r)
	return (addr.IsLoopback() || addr.IsValid() && addr == s.Config.Listener.Addr().Unmap()) && s.addressedDirectly(r)
}

// addressedDirectly reports whether a request's Host names this listener. HAProxy and TCP proxies pass
// on the Host under which their client reached them.
func (s *Server) addressedDirectly(r *http.Request) bool {
	if loopbackHost(r.Host) {
		return true // at any port, for an operator's ssh tunnel
	}
	host := url.URL{Host: r.Host}
	port := host.Port()
	switch {
	case port != "":
	case r.TLS != nil:
		port = "443"
	default:
		port = "80"
	}
	if port != strconv.Itoa(int(s.Config.Listener.Port())) {
		return false
	}
	if addr, err := netip.ParseAddr(host.Hostname()); err == nil {
		return addr.IsUnspecified() || addr.Unmap().WithZone("") == s.Config.Listener.Addr().Unmap().WithZone("")
	}
	// A client that connects to a name sends it in the handshake. A proxy that connects again does not by default.
	return r.TLS != nil && r.TLS.ServerName != ""
}
