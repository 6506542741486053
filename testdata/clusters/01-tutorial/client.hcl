datacenter = "dc1"
bind_addr  = "0.0.0.0"

client {
  enabled = true
  servers = ["10.77.0.11:4647"]
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
