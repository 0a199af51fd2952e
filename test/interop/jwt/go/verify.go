package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"runtime/debug"
)

// library is a third-party verifier. Like a resource server, it checks a token's issuer, audience,
// algorithm and signature.
type library struct {
	name      string
	version   string
	discovers bool              // true if the library finds the JWKS through OIDC discovery
	lacks     map[string]string // unsupported algorithm → explanation
	verify    func(ctx context.Context, q question) (subject string, err error)
	reason    func(err error) string // classifies an error as badSignature, isExpired, badAudience or ""
}

type question struct {
	alg, name, issuer, audience string
	jwksURI                     string // URL of the JWKS, for libraries that fetch it themselves
	jwks                        []byte // contents of the JWKS, for the other libraries
	token                       string
}

func libraries() []library {
	return []library{goJose(), jwxLibrary(), golangJWT(), goOIDC()}
}

// verify checks every sample with every library and with the node, and writes one verdict per line.
func verify(ctx context.Context, node *server, r io.Reader, w io.Writer) error {
	s, err := readSamples(r)
	if err != nil {
		return err
	}
	out := json.NewEncoder(w)
	for _, l := range append([]library{node.asLibrary()}, libraries()...) {
		for _, issuer := range s.Issuers {
			if issuer.Kept && l.name != signet {
				continue
			}
			for _, v := range l.judge(ctx, s, issuer) {
				if err := out.Encode(v); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func readSamples(r io.Reader) (*samples, error) {
	dec := json.NewDecoder(r)
	dec.DisallowUnknownFields()
	s := &samples{}
	if err := dec.Decode(s); err != nil {
		return nil, fmt.Errorf("the samples: %w", err)
	}
	return s, nil
}

// judge verifies each of one issuer's tokens with the library and returns the verdicts. It tries
// even the algorithms listed as unsupported, because a newer version of the library may have added
// them.
func (l library) judge(ctx context.Context, s *samples, of sample) []verdict {
	var out []verdict
	for _, kind := range kinds() {
		v := verdict{Language: l.language(), Library: l.name, Version: l.version, Alg: of.Alg, Kind: kind}
		subject, err := l.verify(ctx, question{
			alg: of.Alg, name: of.Name, issuer: of.Issuer, audience: s.Audience, jwksURI: of.JWKSURI, jwks: of.JWKS, token: of.Tokens[kind],
		})
		why, lacks := l.lacks[of.Alg]
		switch {
		case err == nil:
			v.Verdict = accepted
			if subject != s.Subject {
				v.Reason = "its sub is " + subject
			}
		case lacks:
			v.Verdict, v.Reason, v.Error = lacking, why, err.Error()
		default:
			v.Verdict, v.Reason, v.Error = refused, l.reason(err), err.Error()
		}
		out = append(out, v)
	}
	return out
}

func (l library) language() string {
	if l.name == signet {
		return ""
	}
	return "Go"
}

// versionOf returns the version of a module linked into this program.
func versionOf(module string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	for _, d := range info.Deps {
		if d.Path == module {
			return d.Version
		}
	}
	return "unknown"
}
