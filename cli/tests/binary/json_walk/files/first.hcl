name     = "first"
data_dir = "{DIR}/first"
log_file = "{DIR}/first.log"

ports {
  http = {PORT0}
  rpc  = {PORT1}
}

client {
  enabled           = true
  network_interface = "lo"
  options           = { "driver.allowlist" = "raw_exec" }
}

plugin "raw_exec" {
  config {
    enabled = true
  }
}
