# Everything at its default.
datacenter = "dc1"
bind_addr  = "0.0.0.0"

server {
  enabled          = true
  bootstrap_expect = 1
}
