package signedfile

import (
	"bytes"
	"crypto/x509"
	"regexp"

	"github.com/signet-kms/signet/client/savedtext"
)

// HeadSize is the number of bytes that [Identify] needs from a file that is too large to read.
const HeadSize = 4096

// Format names a kind of signed file. The zero value is an unknown format.
type Format struct {
	Name     string // a noun phrase, such as "an rpm package"
	Verifier string // the program that verifies the file's signature
	Opaque   bool   // Signet can't extract the signature
}

var (
	pemLabel       = regexp.MustCompile(`(?m)^-----BEGIN ([A-Z\d ]+)-----`)
	sshCertificate = regexp.MustCompile(`^\S+-cert-v01@openssh\.com `)
)

// Identify names the format of a signed file, for commands that can't read it. It doesn't check that a package or an
// executable really contains a signature. No pattern is so short that a raw signature is likely to match it.
func Identify(file []byte) Format {
	if format := identifyBinary(file); format.Name != "" {
		return format
	}

	if signature, err := Parse(file); err == nil && signature.Packets == nil {
		return Format{Name: string(signature.Kind), Verifier: "cosign"}
	}

	if text, err := savedtext.Decode(file); err == nil {
		file = text
	}
	return identifyText(file)
}

func opaque(name, verifier string) Format {
	return Format{Name: name, Verifier: verifier, Opaque: true}
}

func identifyBinary(file []byte) Format {
	const signedDataOID = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"
	begins := func(magic string) bool { return bytes.HasPrefix(file, []byte(magic)) }
	hasWithin := func(size int, magic string) bool { return bytes.Contains(file[:min(len(file), size)], []byte(magic)) }

	switch {
	case begins("PK\x03\x04"):
		return opaque("a JAR, APK, or other ZIP archive", "jarsigner or apksigner")
	case begins("\xed\xab\xee\xdb"):
		return opaque("an rpm package", "rpmkeys -K")
	case begins("!<arch>\ndebian-binary"):
		return opaque("a Debian package", "apt")
	case begins("MZ") && hasWithin(HeadSize, "PE\x00\x00"):
		return opaque("a Windows or EFI executable", "osslsigncode or sbverify")
	case begins("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"), begins("MSCF\x00"):
		return opaque("a Windows installer or cabinet", "osslsigncode")
	case begins("\xcf\xfa\xed\xfe"):
		return opaque("a macOS executable", "codesign")
	case begins("\x7fELF") && bytes.HasSuffix(file, []byte("~Module signature appended~\n")):
		return opaque("a Linux kernel module", "the kernel's module loader")
	case begins("%PDF-"):
		return opaque("a PDF document", "pdfsig")
	case begins("\x30") && hasWithin(20, signedDataOID):
		return formatOfLabel("PKCS7")
	case beginsWithSignaturePacket(file):
		return formatOfLabel("PGP SIGNATURE")
	}

	if _, err := x509.ParseCertificate(file); err == nil {
		return formatOfLabel("CERTIFICATE")
	}
	if _, err := x509.ParseCertificateRequest(file); err == nil {
		return formatOfLabel("CERTIFICATE REQUEST")
	}
	if _, err := x509.ParseRevocationList(file); err == nil {
		return formatOfLabel("X509 CRL")
	}
	return Format{}
}

func identifyText(text []byte) Format {
	contains := func(marker string) bool { return bytes.Contains(text, []byte(marker)) }

	switch {
	case contains(beginSignature), hasLine(text, beginMessage):
		return formatOfLabel("PGP SIGNATURE")
	case contains("-----BEGIN SSH SIGNATURE-----"): // in a Git commit, this doesn't start a line
		return opaque("an SSH signature", "ssh-keygen -Y verify")
	case sshCertificate.Match(text):
		return opaque("an SSH certificate", "ssh-keygen -L")
	case bytes.HasPrefix(text, []byte("Signature-Version: ")):
		return opaque("a JAR's signature file", "jarsigner")
	case hasLine(text, "# SIG # Begin signature block"):
		return opaque("a signed PowerShell script", "osslsigncode")
	case contains("www.w3.org/2000/09/xmldsig#"):
		return opaque("a signed XML document", "xmlsec1")
	}

	if match := pemLabel.FindSubmatch(text); match != nil {
		return formatOfLabel(string(match[1]))
	}
	return Format{}
}

func formatOfLabel(label string) Format {
	switch label {
	case "PGP SIGNATURE":
		return Format{Name: "an OpenPGP signature", Verifier: "gpg or sqv, and the certificate from: signet pgp export"}
	case "PGP MESSAGE":
		return opaque("an OpenPGP message", "gpg")
	case "PGP PUBLIC KEY BLOCK":
		return opaque("an OpenPGP certificate", "gpg")
	case "CERTIFICATE":
		return opaque("an X.509 certificate", "openssl verify")
	case "CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST":
		return opaque("a certificate request", "openssl req -verify")
	case "X509 CRL":
		return opaque("a certificate revocation list", "openssl crl")
	case "PKCS7", "CMS":
		return opaque("a PKCS #7 (CMS) signature", "openssl cms -verify")
	}
	return Format{}
}
