# This node accepts connections only from this machine. It stores its data in /var/lib/signet.
# All settings are described in /usr/share/doc/signet/docs/configuration.md
# Check your changes before you restart the node:
#   sudo -u signet signet server --config /etc/signet/signet.hcl --check
#
# Each node of a cluster needs a unique ID. Set it before the first start, because you can't change it later.
# node_id = "n1"

listener "tcp" {
  address     = "127.0.0.1:8200"
  tls_disable = true
}

# To accept connections from other machines, or to form a cluster, replace the listener above with these lines:
#
# listener "tcp" {
#   address       = "0.0.0.0:8200"
#   tls_cert_file = "/etc/signet/tls.crt"
#   tls_key_file  = "/etc/signet/tls.key"
# }
# api_addr     = "https://signet-1.example.com:8200"
# cluster_addr = "https://signet-1.example.com:8201"
