module github.com/signet-kms/signet/docs/examples/database-column

go 1.26.0

require (
	github.com/jackc/pgx/v5 v5.14.1
	github.com/signet-kms/signet v0.0.0
)

require (
	github.com/go-json-experiment/json v0.0.0-20260820222146-c27c302e5fc3 // indirect
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/tink-crypto/tink-go/v2 v2.9.0 // indirect
	golang.org/x/text v0.43.0 // indirect
)

replace github.com/signet-kms/signet => ../../..
