package keyring

import (
	"bytes"
	"encoding"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/big"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

func TestKeyHoldingTypesAreRedacted(t *testing.T) {
	t.Parallel()
	w := shared(t)
	k, b := w.Keyring, w.session.Load().b
	values := map[string]any{"Keyring": k, "session": k.session.Load()}
	var traces []string // fragments of private keys that must not appear in any output
	for _, typ := range keystate.KeyTypes() {
		v := w.version(typ)
		s := k.session.Load()
		x, err := s.secret(v)
		if err != nil {
			t.Fatal(err)
		}
		e, err := s.lookup(v)
		if err != nil {
			t.Fatal(err)
		}
		opened, _, err := openKeyset(b, v)
		if err != nil {
			t.Fatal(err)
		}
		a := newVersionAEAD(b, v)
		if _, err := a.Decrypt(v.Sealed, a.label); err != nil {
			t.Fatal(err)
		}
		u, err := k.Open(pass.Mint(pass.Sign, v.ID()), pass.Sign, v.ID())
		if err != nil {
			t.Fatal(err)
		}
		values["secret "+string(typ)], values["entry "+string(typ)] = x, e
		values["versionAEAD "+string(typ)], values["Use "+string(typ)] = a, u
		values["macKey "+string(typ)] = x.mac
		values["oaep "+string(typ)] = &oaep{key: x.rsa}
		if typ.MLDSA() {
			values["mldsa "+string(typ)] = x.mldsa
		}
		if typ.AEAD() {
			values["cipher "+string(typ)] = x.aead
		}
		values["foreign "+string(typ)] = struct {
			Shown  any
			hidden *secret
			both   []*entry
		}{x, x, []*entry{e}}
		traces = append(traces, privateTraces(t, x)...)
		// Our types avoid holding Tink keys, because printing a Tink key reveals its key material.
		// Check that Tink still behaves this way.
		if typ == keystate.Ed25519 && !strings.Contains(fmt.Sprintf("%+v", opened), fmt.Sprint(x.ed[:32])[1:90]) {
			t.Error("Tink's key does not print itself any more: revisit this test")
		}
	}
	logKey, err := NewLogKey(make([]byte, 32), "signet/cluster/node/log")
	if err != nil {
		t.Fatal(err)
	}
	values["LogKey"] = logKey
	for name, v := range values {
		var out bytes.Buffer
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d", "%T"} {
			fmt.Fprintf(&out, verb, v)
			if typ := reflect.TypeOf(v); typ.Kind() == reflect.Pointer {
				fmt.Fprintf(&out, verb, reflect.ValueOf(v).Elem().Interface())
			}
		}
		slog.New(slog.NewJSONHandler(&out, nil)).Info("x", "v", v)
		slog.New(slog.NewTextHandler(&out, nil)).Info("x", "v", v)
		encoded, err := json.Marshal(v)
		if err == nil {
			t.Errorf("%s marshals to %s", name, encoded)
		}
		out.Write(encoded)
		for _, trace := range traces {
			if strings.Contains(out.String(), trace) {
				t.Errorf("%s shows a private key", name)
			}
		}
		if strings.HasPrefix(name, "foreign") {
			continue
		}
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
			if got := fmt.Sprintf(verb, v); got != redact.Text {
				t.Errorf("%s prints %s under %s", name, got, verb)
			}
		}
		if _, err := v.(json.Marshaler).MarshalJSON(); err == nil {
			t.Errorf("%s marshals as JSON", name)
		}
		if _, err := v.(encoding.TextMarshaler).MarshalText(); err == nil {
			t.Errorf("%s marshals as text", name)
		}
		if _, err := v.(encoding.BinaryMarshaler).MarshalBinary(); err == nil {
			t.Errorf("%s marshals as binary", name)
		}
		if reflect.TypeOf(v).Elem().Comparable() {
			t.Errorf("%s is comparable", name)
		}
	}
}

// privateTraces returns fragments of the private key in the formats it could be printed in.
func privateTraces(t testing.TB, x *secret) []string {
	t.Helper()
	raw := x.mac.bytes
	traces := []string{hex.EncodeToString(raw[4:20]), strings.ToUpper(hex.EncodeToString(raw[4:20])),
		string(raw[4:20]), strings.Trim(fmt.Sprint(raw[4:20]), "[]"), encode(raw[3:21])}
	switch {
	case x.ec != nil:
		d, err := x.ec.Bytes()
		if err != nil {
			t.Fatal(err)
		}
		raw = d
		traces = append(traces, new(big.Int).SetBytes(d).String())
	case x.rsa != nil:
		raw = x.rsa.D.Bytes()
		traces = append(traces, x.rsa.D.String(), x.rsa.Primes[0].String())
	case x.ed != nil:
		raw = x.ed[:32]
	case x.mldsa != nil:
		raw = x.mldsa.(*circlSigner).expanded()[32:64] // the secret K
	default:
		return traces
	}
	return append(traces, hex.EncodeToString(raw[4:20]), strings.ToUpper(hex.EncodeToString(raw[4:20])),
		string(raw[4:20]), strings.Trim(fmt.Sprint(raw[4:20]), "[]"), encode(raw[3:21]))
}
