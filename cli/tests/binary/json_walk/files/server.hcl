bind_addr = "127.0.0.1"

server {
  enabled = true
  encrypt = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
}

acl {
  enabled = true
}

tls {
  rpc         = true
  ca_file     = "{DIR}/ca.pem"
  ca_key_file = "{DIR}/ca-key.pem"
  cert_file   = "{DIR}/agent.pem"
  key_file    = "{DIR}/agent-key.pem"
}
