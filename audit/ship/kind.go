package ship

import (
	"slices"
	"strings"
)

// kind is one type of sink. Its file has its rules and its transport.
type kind struct {
	name      string
	settings  string                       // the names that it allows, in the order of error messages
	configure func(*Settings, *Sink) error // checks those settings and puts them into the Sink; reads no file
	transport func(*worker) transport

	checkTarget func(target string) error // for Sink.CheckFiles; may be nil
	exclusive   bool                      // two sinks with the same Target would mix their lines
}

// Settings that several kinds allow.
const (
	commonSettings  = "name format hold first_seq "
	networkSettings = commonSettings + "timeout tls_disable tls_ca_cert tls_client_cert tls_client_key tls_server_name "
	httpSettings    = networkSettings + "url token_file on_reject "
	basicSettings   = httpSettings + "username password_file "
)

func findKind(name string) (kind, error) {
	kinds := []kind{syslogKind(), httpKind(), splunkKind(), elasticKind(), lokiKind(), fileKind(), stdoutKind()}
	if i := slices.IndexFunc(kinds, func(k kind) bool { return k.name == name }); i >= 0 {
		return kinds[i], nil
	}
	var names []string
	for _, k := range kinds {
		names = append(names, k.name)
	}
	last := len(names) - 1
	return kind{}, settingErrorf("sink", "type %q is unknown; use %s or %s", name, strings.Join(names[:last], ", "), names[last])
}
