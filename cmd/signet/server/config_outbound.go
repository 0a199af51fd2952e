//go:build linux || darwin

package server

// outboundConfig is the outbound block. It concerns the servers that are named through the API, such as
// an issuer of JWTs, and not those that the configuration file names.
type outboundConfig struct {
	AllowLoopback bool `hcl:"allow_loopback,optional"`
}

// allowsLoopback reports whether the block, which may be absent, allows loopback addresses.
func (o *outboundConfig) allowsLoopback() bool { return o != nil && o.AllowLoopback }
