package main

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"github.com/signet-kms/signet/cmd/internal/deviceserver"
)

// An ecdsaAlgorithm is the only algorithm that KMS offers for a curve.
type ecdsaAlgorithm struct {
	name       types.SigningAlgorithmSpec
	digestSize int
}

var ecdsaAlgorithms = map[types.KeySpec]ecdsaAlgorithm{
	types.KeySpecEccNistP256: {types.SigningAlgorithmSpecEcdsaSha256, 32},
	types.KeySpecEccNistP384: {types.SigningAlgorithmSpecEcdsaSha384, 48},
	types.KeySpecEccNistP521: {types.SigningAlgorithmSpecEcdsaSha512, 64},
}

// rsaAlgorithms maps a scheme and a hash to their algorithm.
var rsaAlgorithms = map[string]types.SigningAlgorithmSpec{
	"pss sha2-256":      types.SigningAlgorithmSpecRsassaPssSha256,
	"pss sha2-384":      types.SigningAlgorithmSpecRsassaPssSha384,
	"pss sha2-512":      types.SigningAlgorithmSpecRsassaPssSha512,
	"pkcs1v15 sha2-256": types.SigningAlgorithmSpecRsassaPkcs1V15Sha256,
	"pkcs1v15 sha2-384": types.SigningAlgorithmSpecRsassaPkcs1V15Sha384,
	"pkcs1v15 sha2-512": types.SigningAlgorithmSpecRsassaPkcs1V15Sha512,
}

// sign rejects options that KMS doesn't offer without calling it, so an error from KMS is never the caller's fault.
func (d *device) sign(ctx context.Context, client *kms.Client, q deviceserver.Request) ([]byte, error) {
	if err := checkName(client, q.Key); err != nil {
		return nil, err
	}
	if q.Scheme == "ecdsa" {
		return d.signECDSA(ctx, client, q)
	}

	algorithm, offered := rsaAlgorithms[q.Scheme+" "+q.Hash]
	if !offered {
		return nil, deviceserver.Unsupported.Errorf("AWS KMS doesn't offer %s with %s", q.Scheme, q.Hash)
	}
	if q.Scheme == "pss" && q.Salt != uint(len(q.Digest)) {
		return nil, deviceserver.Unsupported.Errorf("AWS KMS offers only a salt that is as long as the hash")
	}
	return signDigest(ctx, client, q.Key, algorithm, q.Digest)
}

func (d *device) signECDSA(ctx context.Context, client *kms.Client, q deviceserver.Request) ([]byte, error) {
	algorithm, err := d.ecdsaAlgorithm(ctx, client, q.Key)
	if err != nil {
		return nil, err
	}

	signature, err := signDigest(ctx, client, q.Key, algorithm.name, resize(q.Digest, algorithm.digestSize))
	if errorCode(err) == invalidKeyUsage {
		d.specs.Delete(q.Key) // its alias has moved to a key on another curve, or back from one
	}
	return signature, err
}

func (d *device) ecdsaAlgorithm(ctx context.Context, client *kms.Client, name string) (ecdsaAlgorithm, error) {
	if spec, cached := d.specs.Load(name); cached {
		return ecdsaAlgorithms[spec.(types.KeySpec)], nil
	}

	key, err := lookUp(ctx, client, name)
	if err != nil {
		return ecdsaAlgorithm{}, err
	}
	algorithm, isECDSA := ecdsaAlgorithms[key.KeySpec]
	if !isECDSA {
		return ecdsaAlgorithm{}, deviceserver.KeyUnusable.Errorf("its alias now belongs to a key of another type")
	}

	d.specs.Store(name, key.KeySpec)
	return algorithm, nil
}

// resize gives a digest the one size that KMS accepts for a curve, so that a P-384 key can sign with Signet's default
// hash, SHA-256. The signature is the same, because ECDSA reads a digest's leftmost bits, up to the size of the curve,
// as an integer (FIPS 186-5, section 6.4.1).
func resize(digest []byte, size int) []byte {
	if len(digest) >= size {
		return digest[:size]
	}
	return append(make([]byte, size-len(digest)), digest...)
}

func signDigest(
	ctx context.Context, client *kms.Client, name string, algorithm types.SigningAlgorithmSpec, digest []byte,
) ([]byte, error) {
	out, err := client.Sign(ctx, &kms.SignInput{
		KeyId:            &name,
		SigningAlgorithm: algorithm,
		Message:          digest,
		MessageType:      types.MessageTypeDigest, // the default, RAW, would hash it again
	})
	if err != nil {
		return nil, err
	}
	return out.Signature, nil // for ECDSA, it is already in DER
}
