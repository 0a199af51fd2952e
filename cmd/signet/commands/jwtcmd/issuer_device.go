package jwtcmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/commands/devicecmd"
)

// deviceKey checks the flags of an adoption, has a person confirm it, and returns the key for the request.
func (f *importFlags) deviceKey(ctx context.Context, cmd *cobra.Command, issuer string) (*wire.IssuerImport, error) {
	if err := f.adoption.Check("import", "line-break", "pad-secret"); err != nil {
		return nil, err
	}
	if err := refuseEmpty(cmd, "kid"); err != nil {
		return nil, err
	}

	key := &wire.IssuerImport{
		Device:    f.adoption.Device,
		DeviceKey: f.adoption.Key,
		DryRun:    f.adoption.DryRun,
		TokenTTL:  f.ttl,
	}
	if f.kid != "" {
		key.KID = wire.StringOf(f.kid)
	}
	return key, f.adoption.Confirm(ctx, "issuer", issuer)
}

func (f *importFlags) createWithDeviceKey(
	ctx context.Context, cmd *cobra.Command, j client.JWT, name string, req wire.IssuerRequest,
) (err error) {
	req.Import, err = f.deviceKey(ctx, cmd, name)
	if err != nil {
		return err
	}

	issuer, err := j.WriteIssuer(ctx, name, req)
	if err != nil {
		return f.adoption.Explain(ctx, err)
	}
	return f.adoption.Print(issuer, issuer.Adoption, issuerTable(f.env, issuer))
}

func (f *importFlags) rotateToDeviceKey(
	ctx context.Context, cmd *cobra.Command, j client.JWT, name string, req wire.RotateIssuerRequest,
) (err error) {
	req.Import, err = f.deviceKey(ctx, cmd, name)
	if err != nil {
		return err
	}

	rotation, err := j.RotateWith(ctx, name, req)
	if err != nil {
		return f.adoption.Explain(ctx, err)
	}
	return f.adoption.Print(rotation, rotation.Adoption, rotationTable(rotation, time.Now()))
}

// deviceOf returns the device of the first version that matches, or "".
func deviceOf(issuer wire.IssuerData, matches func(wire.IssuerVersion) bool) string {
	if at := slices.IndexFunc(issuer.Versions, matches); at >= 0 {
		return issuer.Versions[at].Device
	}
	return ""
}

func hasKID(kid string) func(wire.IssuerVersion) bool {
	return func(v wire.IssuerVersion) bool { return v.KID == kid }
}

func signingDevice(issuer wire.IssuerData) string {
	return deviceOf(issuer, func(v wire.IssuerVersion) bool { return v.Version == issuer.ActiveVersion })
}

// deviceCompromiseEffect returns the lines that the prompt for a compromise adds for an issuer with device keys.
func deviceCompromiseEffect(issuer wire.IssuerData, kid string) string {
	effect := devicecmd.Remains(deviceOf(issuer, hasKID(kid)))

	signs := slices.ContainsFunc(issuer.Versions, func(v wire.IssuerVersion) bool {
		return v.KID == kid && v.Version == issuer.ActiveVersion
	})
	hasSuccessor := issuer.Outbound || slices.ContainsFunc(issuer.Versions, isPending)
	if signs && !hasSuccessor && issuer.Device != "" {
		effect += "\nthe issuer stops issuing tokens until you adopt another device key"
	}
	return effect
}
