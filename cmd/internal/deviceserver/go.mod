module github.com/signet-kms/signet/cmd/internal/deviceserver

go 1.26.0
