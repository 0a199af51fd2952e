package kms

import "github.com/signet-kms/signet/kms/internal/device"

// Device configures an HSM that contains signing keys.
type Device = device.Config
