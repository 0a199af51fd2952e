package api

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/transit"
)

func readKey(rq *request, _ *nothing) (transit.KeyInfo, error) {
	r, err := rq.versions()
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return transit.KeyInfo{}, err
	}
	return rq.s.kms.Transit.ReadKey(rq.call, rq.key(), r)
}

// versions parses ?version=, ?after=, ?limit= and ?context=. By default it selects the versions
// in use.
func (rq *request) versions() (r transit.VersionRange, err error) {
	if rq.r.URL.RawQuery == "" {
		return transit.VersionRange{InUse: true}, nil
	}
	q := rq.query()
	number := func(name string, least int64) int64 {
		text := q.Get(name)
		if text == "" || err != nil {
			return 0
		}
		n, bad := strconv.ParseInt(text, 10, 32)
		if bad != nil || n < least {
			err = errs.New(http.StatusBadRequest, wire.BadRequest, name+" must be a number of at least "+strconv.FormatInt(least, 10))
		}
		return n
	}
	r.Only, r.Limit = uint32(number("version", 1)), int(number("limit", 1))
	if after := uint32(number("after", 0)); q.Has("after") {
		r.After = &after
	}
	r.InUse, r.Context = r.Only == 0 && r.After == nil && r.Limit == 0, contextOf(q)
	return r, err
}

// contextOf decodes ?context=, which selects the public keys of a derived key.
func contextOf(q query) transit.Field {
	raw, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(q.Get("context"), " ", "+")) // an unescaped + arrives as a space
	return transit.Field{Bytes: raw, Set: q.Has("context"), Err: err}
}

// configKey changes a key's settings. The body may be what a read of the key returned: a field that
// cannot be written gets a warning only if the key has another value.
func configKey(rq *request) error {
	var readOnly readback.ReadOnly
	split := func(text []byte) ([]byte, error) {
		if tooDeep(text) {
			return text, nil
		}
		body, fields, err := readback.Split[wire.KeyConfigRequest, wire.KeyData](trimJSON(text))
		if err != nil {
			return text, nil // decodeJSON explains it or, for a repeated name, accepts it
		}
		readOnly = fields
		delete(readOnly, "keys") // a read and a write show different versions, in different detail
		delete(readOnly, "version_info")
		delete(readOnly, "version_states")
		return body, nil
	}
	return handleRewritten(split, func(rq *request, in *wire.KeyConfigRequest) (transit.KeyInfo, error) {
		ctx, cancel := rq.context()
		defer cancel()
		key, err := rq.s.kms.Transit.ConfigKey(ctx, rq.call, rq.key(), *in)
		if err != nil {
			return key, err
		}
		if warning := readOnly.Warning(key); warning != "" {
			rq.warnings().Warn(warning)
		}
		return key, nil
	})(rq)
}

// listKeys lists active keys or, with ?deleted=true, deleted keys awaiting destruction.
func listKeys(rq *request, _ *nothing) (any, error) {
	if !rq.query().boolean("deleted").Value {
		names := func(c *kms.Call) ([]string, error) { return rq.s.kms.Transit.ListKeys(c, rq.vars["mount"]) }
		return namesOrDetails(rq, names, transit.KeyListing(rq.vars["mount"]))
	}
	keys, err := rq.s.kms.Transit.DeletedKeys(rq.call, rq.vars["mount"])
	if err != nil {
		return nil, err
	}
	out := &wire.DeletedKeys{KeyInfo: make(map[string]wire.DeletedKey, len(keys))}
	for _, k := range keys {
		out.Keys = append(out.Keys, k.Name)
		out.KeyInfo[k.Name] = wire.DeletedKey{DeletionTime: time.Unix(0, k.Deleted).UTC(), DestroyTime: time.Unix(0, k.DestroyAt).UTC()}
	}
	return out, nil
}

func deleteKey(rq *request, _ *nothing) (nothing, error) {
	ctx, cancel := rq.context()
	defer cancel()
	grace, err := rq.grace()
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return nothing{}, err
	}
	// ?undelete=true asks that the key stay recoverable, even if the mount's grace period is zero.
	least := time.Duration(0)
	if rq.query().switchedOn("undelete", rq.warnings()) {
		least = transit.DefaultGrace
	}
	return nothing{}, rq.s.kms.Transit.DeleteKey(ctx, rq.call, rq.key(), grace, least)
}

// grace parses ?grace= as seconds or a duration such as 24h. It returns nil if the parameter is
// absent.
func (rq *request) grace() (*time.Duration, error) {
	if err := rq.refuseInBody("grace", "undelete"); err != nil {
		return nil, err
	}
	q, err := url.ParseQuery(rq.r.URL.RawQuery)
	if err == nil && !q.Has("grace") {
		return nil, nil
	}
	d, bad := wire.ParseDuration(rq.query().Get("grace"))
	// Refuse a malformed or ambiguous query instead of guessing the grace period.
	if err != nil || bad != nil || len(q["grace"]) > 1 {
		return nil, errs.New(http.StatusBadRequest, wire.BadRequest, "grace must be a single duration; write ?grace= once, with seconds or 24h or 30d")
	}
	return &d, nil
}

// export returns the public keys of an asymmetric key. Private keys are never exported.
func export(rq *request, _ *nothing) (*wire.KeyExport, error) {
	chains := rq.vars["kind"] == wire.ExportCertificateChain
	if rq.vars["kind"] != wire.ExportPublicKey && !chains {
		return nil, rq.s.kms.Transit.ExportKey(rq.call, rq.key(), rq.vars["kind"])
	}
	r := transit.VersionRange{InUse: true, Limit: transit.MaxBatch, Context: contextOf(rq.query())}
	format := rq.query().Get("format")
	err := checkExportFormat(format)
	switch version := rq.vars["version"]; version {
	case "":
	case "latest":
		r.Signer = true
	default:
		n, bad := strconv.ParseUint(strings.TrimPrefix(version, "v"), 10, 32)
		if bad != nil || n == 0 {
			err = errs.New(http.StatusBadRequest, wire.BadRequest, "invalid key version: must be a positive number or latest")
		}
		r.Only = uint32(n)
	}
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return nil, err
	}
	if chains && (format == "der" || r.Context.Set) {
		rq.warnings().Warn("Endpoint ignored format and context: a certificate chain is PEM, and derived keys have none")
	}
	if chains {
		return rq.s.kms.Transit.ExportCertificates(rq.call, rq.key(), r)
	}
	k, err := rq.s.kms.Transit.ExportPublicKey(rq.call, rq.key(), r)
	if err != nil {
		return nil, err
	}
	out := &wire.KeyExport{Name: k.Name, Type: k.VaultType(), Keys: make(map[string]string, len(k.Versions))}
	for _, v := range k.Versions {
		text := transit.PublicText(v.Type, v.Public)
		switch format {
		case "der":
			text = base64.StdEncoding.EncodeToString(v.Public)
		case "pem":
			text = transit.PublicPEM(v.Public)
		}
		out.Keys[strconv.Itoa(int(v.Number))] = text
	}
	return out, nil
}

func checkExportFormat(format string) error {
	switch format {
	case "", "der", "pem":
		return nil
	}
	return errs.New(http.StatusBadRequest, wire.BadRequest, "invalid format: must be der, pem or omitted")
}

func backupKey(rq *request, _ *nothing) (nothing, error) {
	return nothing{}, rq.s.kms.Transit.ExportKey(rq.call, rq.key(), "")
}

func wrappingKey(rq *request, _ *nothing) (*wire.WrappingKey, error) {
	ctx, cancel := rq.context()
	defer cancel()
	v, err := rq.s.kms.Transit.WrappingKey(ctx, rq.call, rq.vars["mount"])
	if err != nil {
		return nil, err
	}
	return &wire.WrappingKey{PublicKey: transit.PublicPEM(v.Public)}, nil
}
