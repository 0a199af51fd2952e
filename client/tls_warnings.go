package client

import "github.com/signet-kms/signet/client/savedtext"

// warnOfCertificates reports damaged or repaired certificates in the TLS settings. They aren't errors, because a
// service may be working with the other certificates of its bundle.
func warnOfCertificates(cfg Config) {
	if cfg.Warn == nil {
		return
	}

	for _, path := range []string{cfg.CACert, cfg.ClientCert} {
		if warning := savedtext.CertificateFileWarning(path); warning != "" {
			cfg.Warn(warning)
		}
	}
	if warning := savedtext.CertificateWarning("the CA bundle", cfg.CACertPEM); warning != "" {
		cfg.Warn(warning)
	}
}
