package auditquery

import (
	"cmp"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

// record has the fields of an audit record that histories and lineages need.
type record struct {
	Type        string            `json:"type"`
	RequestID   string            `json:"request_id"`
	Operation   string            `json:"operation"`
	Path        string            `json:"path"`
	Accessor    string            `json:"accessor"`
	DisplayName string            `json:"display_name"`
	Application string            `json:"application"`
	Remote      string            `json:"remote"`
	Key         string            `json:"key"`
	Issuer      string            `json:"issuer"`
	KeyVersion  uint32            `json:"key_version"`
	KID         string            `json:"kid"`
	Alg         string            `json:"alg"`
	Outcome     string            `json:"outcome"`
	Proposal    string            `json:"proposal"`
	Fields      map[string]string `json:"fields"`
	Truncated   bool              `json:"truncated"`
}

func parseRecord(line string) *record {
	r := new(record)
	_ = json.Unmarshal([]byte(line), r) // the node that found the line has parsed it already
	return r
}

// caller names who made the request. It prefers an external login's name, because many people share an application.
func (r *record) caller() string {
	for name := range r.Fields {
		if strings.HasPrefix(name, "metadata.") {
			return cmp.Or(r.Fields["login"], r.DisplayName)
		}
	}

	name := cmp.Or(r.Application, wire.AuditCaller(r.DisplayName, r.Fields[wire.AuditCallerRole]), r.Accessor)
	unnamed := name == "" && r.Remote != "" // this would pass for the node's own change
	byShareHolders := name == "no token" && r.Accessor == ""
	if unnamed || byShareHolders {
		return "anonymous"
	}
	return name
}
