// This file keeps the data below it out of the archive that the go command downloads for users of the SDK.
module github.com/signet-kms/signet/test/testdata

go 1.26.0
