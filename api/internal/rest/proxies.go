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
	"github.com/signet-kms/signet/kms"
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
	errNotForwarded = errs.New(http.StatusBadRequest, wire.BadRequest,
		"X-Forwarded-For is missing, and this node has x_forwarded_for_reject_not_present: send the request "+
			"through its proxy")
	errUnlistedProxy = errs.New(http.StatusBadRequest, wire.BadRequest, "X-Forwarded-For isn't accepted from this "+
		"address: leave the header out, or add the address to the node's x_forwarded_for_authorized_addrs")
	errTooFewHops = errs.New(http.StatusBadRequest, wire.BadRequest,
		"X-Forwarded-For has too few entries for the node's x_forwarded_for_hop_skips: the request has "+
			"bypassed a proxy, or the setting is too high")
	errBadHop = errs.New(http.StatusBadRequest, wire.BadRequest,
		"the client's entry in X-Forwarded-For is not an IP address: check what the proxy sends, and the "+
			"node's x_forwarded_for_hop_skips")
	errTwoCertificates = errs.New(http.StatusBadRequest, wire.BadRequest, "the header with the client's certificate "+
		"was sent twice: the proxy must replace it, not add to it")
	errBadCertificate = errs.New(http.StatusBadRequest, wire.BadRequest,
		"the header with the client's certificate cannot be read: check what the proxy sends, and the node's "+
			"x_forwarded_for_client_cert_header_decoders")
)

// locateClient sets the address and the certificates of rq.Origin. After an error, the address is the best one known.
//
// Only a listed proxy may name another client, because audit records (invariant 1) and the access checks of invariant
// 2, such as bound CIDRs and certificate logins, rely on these values.
func (rq *Request) locateClient() error {
	r := rq.HTTP
	proxies := &rq.Server.Config.Proxies

	peer := peerOf(r)
	rq.Origin.Remote = r.RemoteAddr
	if peer.IsValid() {
		rq.Origin.Remote = peer.String()
	}

	forwarded := r.Header["X-Forwarded-For"] != nil
	switch {
	case !forwarded && proxies.RejectNotPresent:
		return errNotForwarded
	case proxies.Authorized.Contains(peer):
		return proxies.readClient(r.Header, &rq.Origin)
	case forwarded && proxies.RejectNotAuthorized:
		return errUnlistedProxy
	}

	if r.TLS != nil {
		rq.Origin.Certificates = r.TLS.PeerCertificates
		rq.Origin.CertificateAsked = rq.Server.Config.AsksForCertificates
	}
	return nil
}

// readClient takes the client's address and certificates from a listed proxy's headers. A certificate on the connection
// is the proxy's own, and its clients must not log in with it.
func (p *Proxies) readClient(h http.Header, origin *kms.Origin) error {
	if lines := h["X-Forwarded-For"]; lines != nil {
		client, err := forwardedClient(lines, p.HopSkips)
		if err != nil {
			return err
		}
		origin.Remote = client.String()
	}

	chain, err := p.forwardedChain(h)
	origin.Certificates = chain
	origin.CertificateAsked = p.CertHeader != ""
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
	entry := ""
	rest := "," + strings.Join(lines, ",")
	for i := 0; i <= skips; i++ {
		comma := strings.LastIndexByte(rest, ',')
		if comma < 0 {
			return netip.Addr{}, errTooFewHops
		}
		entry = strings.TrimSpace(rest[comma+1:])
		rest = rest[:comma]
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

	value := lines[0]
	for _, decode := range p.CertDecoders {
		decoded, err := decode(value)
		if err != nil {
			return nil, errBadCertificate
		}
		value = decoded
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
	decoders := map[string]CertDecoder{"URL": unescapeCertificates, "BASE64": decodeBase64List, "DER": pemToDER}
	return decoders[strings.ToUpper(name)]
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
var relayHeaders = []string{
	"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip", "Via",
	"Origin", "Sec-Fetch-Site",
}

// AtNode reports whether a request comes straight from the node's own machine. Some routes then need no token, which is
// an exception to invariant 2 (nothing happens without a policy check).
//
// A listed proxy never counts, whichever client it names. One that is not listed and leaves no trace can't be told from
// an operator; see Config.NoLocalCeremonies.
func (s *Server) AtNode(r *http.Request) bool {
	if s.ThroughProxy(r) || looksRelayed(r) {
		return false
	}
	return s.isOwnAddress(peerOf(r)) && s.addressedDirectly(r)
}

func looksRelayed(r *http.Request) bool {
	hasRelayHeader := slices.ContainsFunc(relayHeaders, func(name string) bool { return r.Header[name] != nil })
	oldProtocol := !r.ProtoAtLeast(1, 1) // nginx relays in HTTP/1.0 by default, and operators' tools don't use it
	return hasRelayHeader || oldProtocol
}

// isOwnAddress reports whether addr is on the node's machine. A listener on one particular IP address can't be reached
// over loopback, so that address counts too.
func (s *Server) isOwnAddress(addr netip.Addr) bool {
	isListener := addr.IsValid() && addr == s.Config.Listener.Addr().Unmap()
	return addr.IsLoopback() || isListener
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
