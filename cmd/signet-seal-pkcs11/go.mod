module github.com/signet-kms/signet/cmd/signet-seal-pkcs11

go 1.26.0

require (
	github.com/miekg/pkcs11 v1.1.2
	github.com/signet-kms/signet/cmd/internal/deviceserver v0.0.0
)

replace github.com/signet-kms/signet/cmd/internal/deviceserver => ../internal/deviceserver
